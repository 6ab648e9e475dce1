// What is sent over HTTP and what comes back, and the rules for their headers (RFC 9110). Pure.
#pragma once

#include <cstdint>
#include <ctime>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/data/text.h"
#include "runtime/base/addresses/url.h"
#include "runtime/isolation/secrets/secret_header.h"

namespace m31::runtime {

using HttpHeaders = std::vector<std::pair<std::string, std::string>>;

struct HttpResponse;

// A sink takes the body of a successful response as it comes, without decoding it. After `pause` the same bytes are
// offered again when the fibril that waits for the response is woken. After `stop` the response counts as complete.
// It is called from within libcurl, so it must neither wait nor make a request.
enum class BodyWish : std::uint8_t { more, pause, stop };
using BodySink = std::function<BodyWish(const HttpResponse& head, std::string_view bytes)>;

struct HttpRequest {
  std::string method = "GET";
  HttpHeaders headers;
  std::vector<SecretHeader> secret_headers;  // Their values have been checked, and must not affect any error.
  data::Text body;
  std::int64_t timeout_ms = 0;  // for all of it, in the place of the limit for silence; 0: none
  bool checks_status = true;    // 400 and more is a failure
  BodySink sink;                // If it is null, the body is in the response.
  std::string ca_bundle;        // This is the path of a file of trusted certificates, or empty.
  bool avoids_proxy = false;
  bool follows_redirects = true;

  // Why it cannot be sent; empty: it can. A `Host` would lead past a sandbox's list of addresses.
  std::string fault(bool may_name_host) const;
  std::string header_lines() const;  // "name: value\n" each
  // As browsers go on: 303, and 301 and 302 of a POST, with a GET. Another origin is told no header that may be a
  // secret.
  void redirect(int status, bool is_same_origin);
  // Drops the secret headers that may not go to this address.
  void keep_secrets_for(const Url& url);
};

struct HttpResponse {
  std::string url;  // after redirects, without fragment
  int status = 0;
  std::string content_type;  // lower case, without parameters: "text/html"; "" when not sent
  std::string header_lines;
  data::Text body;

  HttpHeaders headers() const;                            // names in lower case, each once
  std::string header(std::string_view lower_name) const;  // It is empty if there is none.
  // Returns the headers and the first MiB of `content` in the form of kernel/data/http_reply.h.
  data::Text attachment(std::string_view content = {}) const;
};

// Returns why parse_request_url refuses a URL. Its own error may quote a part of the password.
std::string why_invalid(std::string_view written);

// Returns how many seconds the header Retry-After asks to wait, or 0. It has either a number or a date.
std::uint64_t retry_after_s(const HttpResponse& response, std::time_t now);

// "Text/HTML; charset=utf-8" -> "text/html"
std::string media_type(std::string_view sent);

}  // namespace m31::runtime
