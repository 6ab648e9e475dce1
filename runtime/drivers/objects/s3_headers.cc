#include "runtime/drivers/objects/s3_headers.h"

#include <algorithm>
#include <set>

namespace m31::runtime {
namespace {

// A pattern is a name, or a prefix that ends in a hyphen.
bool is_header_among(std::string_view name, std::initializer_list<std::string_view> patterns) {
  return std::ranges::any_of(
      patterns, [&](std::string_view each) { return each.ends_with('-') ? name.starts_with(each) : name == each; });
}

bool describes_new_object(std::string_view name) {
  return is_header_among(name, {"cache-control", "content-", "expires", "x-amz-acl", "x-amz-grant-", "x-amz-meta-",
                                "x-amz-object-lock-", "x-amz-server-side-encryption", "x-amz-server-side-encryption-",
                                "x-amz-storage-class", "x-amz-tagging", "x-amz-website-redirect-location"});
}

bool is_managed_header(std::string_view name, bool is_for_bucket) {
  return is_header_among(name, {"accept-encoding", "host", "if-", "range"}) ||
         (is_for_bucket &&
          is_header_among(name, {"authorization", "content-md5", "x-amz-checksum-", "x-amz-content-sha256",
                                 "x-amz-copy-source", "x-amz-date", "x-amz-meta-m31-", "x-amz-security-token"}));
}

}  // namespace

std::string fault_of_object_headers(const HttpHeaders& headers, bool is_for_bucket) {
  if (std::string fault = HttpRequest{.headers = headers}.fault(true); !fault.empty()) return fault;
  std::set<std::string_view> seen;
  for (const auto& [name, value] : headers) {
    if (is_managed_header(name, is_for_bucket))
      return "`" + name.substr(0, 60) + "` would conflict with the shell's own headers: leave it out";
    if (!seen.insert(name).second) return "`" + name.substr(0, 60) + "` appears twice: join the values with a comma";
  }
  return {};
}

HttpHeaders s3_headers_for(HttpHeaders headers, std::string_view method, std::string_view target) {
  const bool creates = method == "PUT" ? !target.contains('?') : method == "POST" && target.ends_with("?uploads");
  const bool uses_content = method != "DELETE" && !target.starts_with('?');
  std::erase_if(headers, [&](const auto& header) {
    if (header.first.starts_with("x-amz-server-side-encryption-customer-")) return !uses_content;
    return !creates && describes_new_object(header.first);
  });
  return headers;
}

bool may_go_to_agents(const HttpHeaders& headers) {
  return std::ranges::all_of(headers, [](const auto& header) {
    return is_header_among(header.first, {"x-amz-expected-bucket-owner", "x-amz-request-payer", "x-goog-user-project"});
  });
}

}  // namespace m31::runtime
