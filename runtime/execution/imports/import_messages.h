// What the shell and an importer's process on an agent say to each other, in frames on a tunnel. Each ImportOrder gets
// several ImportReports.
#pragma once

#include "runtime/drivers/store/file_import.h"

namespace m31::runtime {

inline constexpr std::size_t import_message_bytes_max = std::size_t{64} << 20;

struct ImportOrder {
  std::uint64_t generation = 0;
  std::string labels;
  std::vector<TextAddress> sources;
  std::vector<std::string> targets;
  bool has_stamps = false;
  auto fields() { return std::tie(generation, labels, sources, targets, has_stamps); }
};

struct ImportReport {
  std::uint64_t done_bytes = 0;
  bool is_last = false;
  std::vector<FileImport::Row> rows;  // The last report has these for some of the first files.
  std::string failure;                // Unless it is empty, it is about the next file.
  auto fields() { return std::tie(done_bytes, is_last, rows, failure); }
};

}  // namespace m31::runtime
