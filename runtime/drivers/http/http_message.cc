#include "runtime/drivers/http/http_message.h"

#include <algorithm>
#include <unordered_map>

#include "kernel/base/strings.h"
#include "kernel/base/utf8.h"
#include "kernel/data/rows.h"

namespace m31::runtime {
namespace {

constexpr std::size_t sent_header_bytes_max = std::size_t{64} << 10;

bool is_http_token(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return c > ' ' && c < 0x7f && !std::string_view("\"(),/:;<=>?@[\\]{}").contains(c);
  });
}

std::string in_backticks(std::string_view text) { return "`" + data::without_controls(text.substr(0, 60)) + "`"; }

// RFC 9110 requires a recipient to accept three forms.
std::optional<std::time_t> http_date(const std::string& text) {
  for (const char* form : {"%a, %d %b %Y %T", "%a, %d-%b-%y %T", "%a %b %d %T %Y"})
    if (std::tm parts{}; ::strptime(text.c_str(), form, &parts)) return ::timegm(&parts);
  return std::nullopt;
}

}  // namespace

std::string HttpRequest::fault(bool may_name_host) const {
  if (!is_http_token(method) || method == "CONNECT")
    return in_backticks(method) + " is not a supported HTTP method: write GET, POST, PUT, PATCH, DELETE or HEAD";
  if (method == "HEAD" && !body.view().empty()) return "a HEAD request cannot have a body";
  const bool has_secret = !secret_headers.empty();
  if (has_secret && (method == "TRACE" || method == "TRACK"))
    return "a server answers " + method + " with the headers of the request, so it cannot carry a secret";
  std::size_t bytes = 0;
  for (const auto& [name, value] : headers) {
    bytes += name.size() + value.size();
    if (bytes > sent_header_bytes_max) return "its headers have more than 64 KiB";
    if (!is_http_token(name)) return in_backticks(name) + " is not a valid header name";
    if (std::ranges::any_of(value, [](unsigned char c) { return c < ' ' && c != '\t'; }))
      return "the header " + in_backticks(name) +
             " contains a line break or control character; use `trim` to remove a trailing line break";
    const std::string lower = words::lower(name);
    if (lower == "content-length" || lower == "transfer-encoding")
      return in_backticks(name) + " is set automatically from the body: leave it out";
    if (lower == "host" && !may_name_host) return "`Host` cannot be set where a sandbox grants some addresses only";
    if (lower == "host" && has_secret) return "`Host` cannot be set in a request that carries a secret";
  }
  return {};
}

std::string HttpRequest::header_lines() const {
  std::string lines;
  for (const auto& [name, value] : headers) lines.append(name).append(": ").append(words::trim(value)).append("\n");
  for (const SecretHeader& each : secret_headers)
    lines.append(each.name).append(": ").append(words::trim(each.value)).append("\n");
  return lines;
}

void HttpRequest::keep_secrets_for(const Url& url) {
  std::erase_if(secret_headers, [&](const SecretHeader& header) { return !header.allows(url); });
}

void HttpRequest::redirect(int status, bool is_same_origin) {
  const bool becomes_get = status == 303 ? method != "HEAD" : status <= 302 && method == "POST";
  if (becomes_get) {
    method = "GET";
    body = {};
  }
  std::erase_if(headers, [&](const auto& header) {
    const std::string name = words::lower(header.first);
    if (name.starts_with("content-")) return becomes_get;
    return !is_same_origin && !name.starts_with("accept") && name != "user-agent" && name != "range";
  });
}

HttpHeaders HttpResponse::headers() const {
  HttpHeaders all;
  std::unordered_map<std::string, std::size_t> places;
  for (std::string_view rest = header_lines; !rest.empty();) {
    const std::string_view line = take_part(rest, '\n');
    const std::size_t colon = line.find(':');
    if (colon == line.npos) continue;
    const auto [place, is_new] = places.try_emplace(words::lower(line.substr(0, colon)), all.size());
    if (is_new) all.emplace_back(place->first, "");
    all[place->second].second.append(is_new ? "" : ", ").append(words::trim(line.substr(colon + 1)));
  }
  return all;
}

std::string HttpResponse::header(std::string_view lower_name) const {
  for (auto& [name, value] : headers())
    if (name == lower_name) return std::move(value);
  return {};
}

data::Text HttpResponse::attachment(std::string_view content) const {
  constexpr std::size_t content_bytes_max = std::size_t{1} << 20;
  std::string all;
  for (const auto& [name, value] : headers()) all.append(name).append(": ").append(value).append("\n");
  return data::Text(std::string_view(all.append("\n").append(content.substr(0, content_bytes_max))));
}

std::string why_invalid(std::string_view written) {
  const auto url = parse_request_url(without_secrets(written));
  return url ? "a special character in its user name or password must be percent-encoded" : url.error();
}

// A date is compared with the server's own clock if possible, since the two clocks may differ.
std::uint64_t retry_after_s(const HttpResponse& response, std::time_t now) {
  const std::string asked = response.header("retry-after");
  const std::optional<std::time_t> until = http_date(asked);
  if (!until) return whole_number(asked).value_or(0);
  return std::max<std::time_t>(*until - http_date(response.header("date")).value_or(now), 0);
}

std::string media_type(std::string_view sent) {
  std::string type;
  for (char c : sent.substr(0, sent.find(';')))
    if (c != ' ' && c != '\t') type += c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
  return type;
}

}  // namespace m31::runtime
