// What is sent over HTTP and what comes back, and the rules for their headers (RFC 9110). Pure.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/data/text.h"

namespace m31::runtime {

using HttpHeaders = std::vector<std::pair<std::string, std::string>>;

struct HttpRequest {
  std::string method = "GET";
  HttpHeaders headers;
  data::Text body;
  std::int64_t timeout_ms = 0;  // for all of it, in the place of the limit for silence; 0: none
  bool checks_status = true;    // 400 and more is a failure

  // Why it cannot be sent; empty: it can. A `Host` would lead past a sandbox's list of addresses.
  std::string fault(bool may_name_host) const;
  std::string header_lines() const;  // "name: value\n" each
  // As browsers go on: 303, and 301 and 302 of a POST, with a GET. Another origin is told no header that may be a
  // secret.
  void redirect(int status, bool is_same_origin);
};

struct HttpResponse {
  std::string url;  // after redirects, without fragment
  int status = 0;
  std::string content_type;  // lower case, without parameters: "text/html"; "" when not sent
  std::string header_lines;
  data::Text body;

  HttpHeaders headers() const;  // names in lower case, each once
};

// "Text/HTML; charset=utf-8" -> "text/html"
std::string media_type(std::string_view sent);

}  // namespace m31::runtime
