// RevokedUpdates: the contents of a mark `_M31_REVOKED_`, with which a reader recognises a write that arrived after
// another update had replaced all files of its writer. README.md in this folder describes the protocol.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace m31::runtime {

// This metadata of an object identifies the upload or the update that wrote it.
inline constexpr const char* upload_mark_header = "x-amz-meta-m31-upload";

class RevokedUpdates {
 public:
  void merge(std::string_view text);  // It takes what `text` has returned.
  std::string text() const;

  void add_writer(std::string_view writer);  // Only the latest ones are kept.
  bool has_writer(std::string_view writer) const;

  // `keys` is a folder such as "year=2026/". The ETag is that of a valid file in it, or is empty if none is known.
  void set_etag(std::string_view keys, std::string_view etag) { etags_[std::string(keys)] = etag; }
  bool may_have_written(std::string_view keys, std::string_view etag) const;

 private:
  std::vector<std::string> writers_;
  std::map<std::string, std::string, std::less<>> etags_;
};

}  // namespace m31::runtime
