// RemoteObject: a file on a web server or in a bucket, and the version of it that a flow reads.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "runtime/drivers/http/http_message.h"

namespace m31::runtime {

// Each of these is empty if the server has not told it.
struct ObjectVersion {
  std::string etag, modified;
  std::optional<std::uint64_t> size_bytes;

  static ObjectVersion of(const HttpResponse& response);
  bool is_identified() const { return !etag.empty() || !modified.empty(); }
  bool differs_from(const ObjectVersion& other) const;
  void complete_from(const ObjectVersion& other);  // It copies what this one lacks.
};

struct RemoteObject {
  std::string name;    // Messages call it so. It has no password or query, which may be secret.
  std::string target;  // See ObjectServer::Get.
  ObjectVersion version;
  bool has_ranges = false;  // If it has, its size is known.
};

// Returns whether the server has decompressed the object for this response, so that the listed size does not apply.
bool is_unpacked_by_server(const HttpResponse& response);

// Returns where the body of a response lies in its object, or nothing if the server does not say so properly.
std::optional<std::uint64_t> offset_of_body(const HttpResponse& response);

}  // namespace m31::runtime
