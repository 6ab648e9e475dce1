#include "runtime/sidecars/serve/gate.h"

#include <algorithm>
#include <charconv>

#include "kernel/data/query_text.h"
#include "runtime/base/addresses/url.h"

namespace m31::runtime::serve {
namespace {

using data::equal_in_any_case;
using publish::problem;
using publish::Response;
using Refusal = std::optional<Response>;

constexpr std::size_t head_bytes_max = std::size_t{16} << 10;

// W3C Trace Context specifies a version, a trace id, a parent id and flags. Neither id may be zero.
bool is_traceparent(std::string_view text) {
  constexpr std::string_view form = "00-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx-xxxxxxxxxxxxxxxx-xx";
  const auto fits = [](char c, char wanted) {
    return wanted == 'x' ? (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f') : c == wanted;
  };
  return std::ranges::equal(text, form, fits) && text.find_first_not_of('0', 3) < 35 &&
         text.find_first_not_of('0', 36) < 52;
}

class Gate {
 public:
  Gate(const RequestHead& head, const publish::Setup& setup) : head_(head), setup_(setup) {}

  Admission admit() {
    for (const auto check : {&Gate::check_form, &Gate::check_site, &Gate::check_token, &Gate::check_method_and_size}) {
      admission_.answer = (this->*check)();
      if (admission_.answer) break;
    }
    return std::move(admission_);
  }

 private:
  std::size_t count_of(std::string_view name) const {
    return std::ranges::count_if(head_.headers, [&](const auto& each) { return equal_in_any_case(each.first, name); });
  }
  std::string_view header(std::string_view name) const {
    for (const auto& [each, value] : head_.headers)
      if (equal_in_any_case(each, name)) return value;
    return {};
  }

  // libmicrohttpd accepts requests whose length a proxy in front of it could read differently.
  Refusal check_form() {
    std::size_t bytes = head_.target.size();
    bool has_bad_name = false;
    for (const auto& [name, value] : head_.headers) {
      bytes += name.size() + value.size() + 4;
      has_bad_name |= name.empty() || name.find_first_of(" \t") != std::string_view::npos;
    }
    if (bytes > head_bytes_max) return problem(0, 431, "TooLarge", "the URL and the headers may have 16 KiB together");
    const std::size_t encodings = count_of("Transfer-Encoding");
    if (count_of("Content-Length") + encodings > 1 ||
        (encodings && !equal_in_any_case(header("Transfer-Encoding"), "chunked")))
      return problem(0, 400, "BadData", "a request may have either one Content-Length or Transfer-Encoding: chunked");
    if (has_bad_name || count_of("Host") > 1 || count_of("Origin") > 1 || count_of("Authorization") > 1)
      return problem(0, 400, "BadData", "a header has an invalid name, or is repeated although it may occur only once");
    if (!head_.target.starts_with('/')) return problem(0, 400, "BadData", "the path must begin with /");
    return std::nullopt;
  }

  Refusal check_site() {
    const std::string_view host = header("Host"), origin = header("Origin");
    const auto is_of = [](std::string_view name) {
      return [name](std::string_view site) { return equal_in_any_case(site.substr(site.find("//") + 2), name); };
    };
    // A page of another site could otherwise reach this machine by pointing its own name at 127.0.0.1.
    if (setup_.is_loopback && count_of("Host") > 0 && std::ranges::none_of(setup_.origins, is_of(host))) {
      const auto url = host.find_first_of("@/\\?#") == std::string_view::npos
                           ? parse_url("http://" + std::string(host), nullptr)
                           : std::unexpected("");
      if (!url || !is_loopback(url->host))
        return problem(0, 421, "WrongHost",
                       "this server only answers as 127.0.0.1, localhost, or a site in `origins:`");
    }
    if (count_of("Origin") == 0 || (origin.contains("://") && is_of(host)(origin))) return std::nullopt;
    if (std::ranges::count(setup_.origins, origin) == 0)
      return problem(0, 403, "Denied", "pages of this origin may not use the server, because it is not in `origins:`");
    admission_.origin = origin;
    if (head_.method != "OPTIONS") return std::nullopt;
    // A browser asks this before it sends the token.
    return Response{.status = 204,
                    .headers = {{"Access-Control-Allow-Methods", "GET, POST"},
                                {"Access-Control-Allow-Headers", "Authorization, Content-Type"},
                                {"Access-Control-Max-Age", "600"}}};
  }

  Refusal check_token() {
    publish::Request& request = admission_.request;
    const std::size_t mark = std::min(head_.target.find('?'), head_.target.size());
    request.path = head_.target.substr(0, mark);
    request.query = head_.target.substr(std::min(mark + 1, head_.target.size()));
    if (setup_.is_public) return std::nullopt;
    constexpr std::string_view scheme = "Bearer ";
    std::string_view token = header("Authorization");
    if (equal_in_any_case(token.substr(0, scheme.size()), scheme)) {
      token.remove_prefix(scheme.size());
    } else {
      data::QueryPairs pairs = data::read_query_pairs(request.query);
      if (const auto given = std::ranges::find(pairs, "token", &data::QueryPair::name); given != pairs.end()) {
        request.token = given->value;
        pairs.erase(given);
        request.query = data::query_text(pairs);
      }
      token = request.token;
    }
    // Hashes are compared, so the time that this takes says nothing about a token.
    admission_.token_hash = publish::token_hash(token);
    if (std::ranges::count(setup_.tokens.hashes, admission_.token_hash) > 0) return std::nullopt;
    Response refusal =
        problem(0, 401, "Unauthorized", "send a valid token as `Authorization: Bearer TOKEN` or as `?token=TOKEN`");
    refusal.headers.push_back({"WWW-Authenticate", "Bearer"});
    return refusal;
  }

  Refusal check_method_and_size() {
    admission_.request.is_post = head_.method == "POST";
    admission_.request.accept = header("Accept");
    if (is_traceparent(header("traceparent"))) admission_.request.traceparent = header("traceparent");
    if (head_.method != "GET" && head_.method != "HEAD" && head_.method != "POST") {
      Response refusal = problem(0, 405, "WrongMethod", "this server only takes GET, HEAD and POST");
      refusal.headers.push_back({"Allow", "GET, HEAD, POST"});
      return refusal;
    }
    const std::string_view length = header("Content-Length");
    std::uint64_t bytes = 0;
    const auto error = std::from_chars(length.data(), length.data() + length.size(), bytes).ec;
    if (bytes > publish::body_bytes_max || error == std::errc::result_out_of_range) return body_too_large();
    return std::nullopt;
  }

  const RequestHead& head_;
  const publish::Setup& setup_;
  Admission admission_;
};

}  // namespace

Admission admit(const RequestHead& head, const publish::Setup& setup) { return Gate(head, setup).admit(); }

Response body_too_large() { return problem(0, 413, "TooLarge", "the body of a request may have 1 MiB"); }

}  // namespace m31::runtime::serve
