#include "runtime/sessions/durable/input_digest.h"

#include <fmt/format.h>

#include <functional>
#include <string>

#include "runtime/drivers/sources/stream_source.h"

namespace m31::runtime {

// Only the build that has written a digest compares it.
void InputDigest::add(std::string_view bytes) { hash = std::hash<std::string>()(fmt::format("{} {}", hash, bytes)); }

void InputDigest::add(const Flow& flow) {
  if (flow.from == Flow::From::space) return;  // No save changes records.
  for (const std::string& path : flow.paths) add(path);
  for (const std::string& version : flow.versions) add(version);
  for (const FileStamp& stamp : flow.stamps)
    add(fmt::format("{} {} {}", stamp.size_bytes, stamp.inode, stamp.modified_ns));
  is_complete = is_complete && flow.stamps.size() + flow.versions.size() == flow.paths.size();
}

}  // namespace m31::runtime
