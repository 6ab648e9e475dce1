// Finds the objects that an address stands for: one URL, one key of a bucket, or the keys that match a pattern.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "runtime/drivers/objects/bucket_access.h"
#include "runtime/drivers/objects/remote_object.h"
#include "runtime/drivers/parse_client.h"
#include "runtime/drivers/tables/table_facts.h"

namespace m31::runtime {

// All readers of a flow share this, on the I/O thread.
struct ObjectSet {
  ObjectServer server;
  std::vector<RemoteObject> objects;   // They are in the order of their keys.
  std::uint64_t total_bytes = 0;       // It is 0 if that is not known.
  std::atomic<bool> has_ranges{true};  // It is cleared once the server is seen to ignore them. Any thread may read it.
  TableFacts tables;
  std::vector<std::string> warnings;
};

// The address is the first argument of `call`.
std::expected<std::shared_ptr<ObjectSet>, Failure> find_objects(NativeFibril& self, IoThread& io,
                                                                const BucketAccess& access, ParseClient& parsers,
                                                                const Call& call);

}  // namespace m31::runtime
