// BucketListing: the pages of one listing of a bucket. It is used by a native fibril, and throws a Failure.
#pragma once

#include <string>
#include <unordered_set>
#include <vector>

#include "runtime/drivers/objects/object_server.h"
#include "runtime/drivers/objects/remote_object.h"
#include "runtime/drivers/parse_client.h"

namespace m31::runtime {

inline constexpr std::size_t objects_max = 1'000'000;

struct ListedObject {
  std::string key;  // If it ends in a slash, it stands for a folder.
  ObjectVersion version;
};

class BucketListing {
 public:
  struct Place {
    ObjectServer& server;
    ParseClient& parsers;
    std::string name, verb;  // Messages use them.
    std::uint64_t fibril = 0;
  };
  enum class Depth : std::uint8_t { one_level, all };

  BucketListing(Place place, std::string_view prefix, Depth depth);
  void restart_after(std::string key);
  bool has_more() const { return tokens_.empty() || !token_.empty(); }
  std::vector<ListedObject> next_page(NativeFibril& self);
  // They are relative to the folder of the prefix. Marks that a save has overwritten to clear them are left out.
  std::vector<std::string> all_names(NativeFibril& self);

 private:
  std::vector<data::Datum> parse(NativeFibril& self, data::Text xml) const;

  const Place place_;
  const std::string prefix_;
  const Depth depth_;
  std::string token_, start_after_;
  std::unordered_set<std::string> tokens_;
};

}  // namespace m31::runtime
