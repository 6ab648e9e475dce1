// How the shell lets another process write one part of a save, and what it hears back. Nothing that such a process
// writes is visible before the shell has adopted it, so a part may be written several times.
#pragma once

#include <string>
#include <tuple>
#include <variant>
#include <vector>

#include "runtime/drivers/objects/url_terms.h"

namespace m31::runtime {

struct PartPermit {
  struct Folder {  // The proof is the name of a new file in this folder.
    std::string path;
    auto fields() { return std::tie(path); }
  };
  struct Store {  // The proof comes from FileWriter::leave_to_other.
    std::uint64_t generation = 0;
    auto fields() { return std::tie(generation); }
  };
  struct Upload {  // The proof has the ETags of the pieces that were put to the first of these signed URLs.
    std::vector<std::string> urls;  // There are none if the requests need a header that may be secret.
    UrlTerms terms;                 // They can be large, so they are sent once for all parts, in a formats::WritingJob.
    auto fields() { return std::tie(urls); }
  };
  using Place = std::variant<Folder, Store, Upload>;

  std::string path;  // This is the part's path, without the folders of keys.
  Place place;
  auto fields() { return std::tie(path, place); }
};

// A part has one file for each folder of keys.
struct WrittenFile {
  std::string keys, proof;
  auto fields() { return std::tie(keys, proof); }
};

}  // namespace m31::runtime
