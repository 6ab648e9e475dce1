#include "runtime/drivers/objects/remote_object.h"

#include "kernel/base/strings.h"

namespace m31::runtime {
namespace {

// Listings and headers do not always agree on the quotes, and caches add "W/".
std::string_view bare(std::string_view etag) {
  if (etag.starts_with("W/")) etag.remove_prefix(2);
  return etag.size() >= 2 && etag.front() == '"' ? etag.substr(1, etag.size() - 2) : etag;
}

}  // namespace

// A part of an object comes with a header such as "Content-Range: bytes 0-99/1000".
ObjectVersion ObjectVersion::of(const HttpResponse& response) {
  const std::string range = response.header("content-range");
  const std::string size =
      response.status == 206 ? range.substr(range.find('/') + 1) : response.header("content-length");
  return {response.header("etag"), response.header("last-modified"), whole_number(size)};
}

bool ObjectVersion::differs_from(const ObjectVersion& other) const {
  if (size_bytes && other.size_bytes && size_bytes != other.size_bytes) return true;
  if (!etag.empty() && !other.etag.empty()) return bare(etag) != bare(other.etag);
  return !modified.empty() && !other.modified.empty() && modified != other.modified;
}

void ObjectVersion::complete_from(const ObjectVersion& other) {
  if (etag.empty()) etag = other.etag;
  if (modified.empty()) modified = other.modified;
  if (!size_bytes) size_bytes = other.size_bytes;
}

// Google Cloud Storage has a header for it. Other servers at least weaken the ETag, and cannot know the length.
bool is_unpacked_by_server(const HttpResponse& response) {
  if (response.status != 200 || !response.header("content-encoding").empty()) return false;
  return response.header("x-goog-stored-content-encoding") == "gzip" ||
         (response.header("etag").starts_with("W/") && response.header("transfer-encoding").contains("chunked"));
}

std::optional<std::uint64_t> offset_of_body(const HttpResponse& response) {
  if (response.status != 206) return 0;
  const std::string range = response.header("content-range");
  return range.starts_with("bytes ") ? whole_number(range.substr(6, range.find('-') - 6)) : std::nullopt;
}

}  // namespace m31::runtime
