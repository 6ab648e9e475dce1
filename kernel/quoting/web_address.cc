// Percent-encodes the values in the path and the query of a URL.
#include <algorithm>
#include <cctype>

#include "kernel/data/query_text.h"
#include "kernel/quoting/outline.h"

namespace m31::quoting {
namespace {

bool may_be_encoded(std::string_view text) {
  const auto is_hex = [](unsigned char c) { return std::isxdigit(c) != 0; };
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto c = static_cast<unsigned char>(text[i]);
    if (c <= ' ' || c > '~' || (c == '%' && !(i + 2 < text.size() && is_hex(text[i + 1]) && is_hex(text[i + 2]))))
      return false;
  }
  return text.contains('%');
}

// The two slashes before a host do not begin the path.
bool begins_path(std::string_view text) {
  const std::size_t host = text.find("//");
  return text.find('/', host == text.npos ? 0 : host + 2) != text.npos;
}

std::string path_value(const Part& value) {
  const std::string path = "/" + std::string(value.text) + "/";
  if (path.contains("/../") || path.contains("/./"))
    throw Refusal{&value, "a value with `.` or `..` as a segment would change the path of this URL",
                  "use `raw` for a path that you trust"};
  return data::percent_encoded(value.text, "/:@!$&'()*+,;=");
}

std::string query_value(const Part& value, std::string_view before, std::string_view after) {
  if ((before.ends_with('?') || before.ends_with('&')) && !after.starts_with('=') && value.text.contains('='))
    throw Refusal{&value, "this value is in the place of whole parameters of a URL",
                  "write `name=\\(value)` for each parameter, or use `raw` for a query that is already encoded"};
  return data::percent_encoded(value.text);
}

}  // namespace

// A value before the path is the start of the address, as in "\(server)/items", and stays as it is.
std::string web_address(Parts parts) {
  std::string out;
  bool is_in_path = false, is_in_query = false;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const Part& part = parts[i];
    if (part.kind == Part::Kind::fragment || part.kind == Part::Kind::end) continue;
    i += part.length;
    // The keys of a bucket are not encoded.
    if (part.kind == Part::Kind::text || (!is_in_path && !is_in_query) || out.starts_with("s3://")) {
      is_in_path = is_in_path || (part.kind == Part::Kind::text && begins_path(part.text));
      is_in_query = is_in_query || part.text.find_first_of("?#") != part.text.npos;
      append(out, part.text);
      continue;
    }
    if (may_be_encoded(part.text))
      throw Refusal{&part, "this value in a URL may already be percent-encoded",
                    "write `\\(raw(value))` if it is, and `\\(urlEncode(value))` if it is not"};
    append(out, is_in_query ? query_value(part, out, i + 1 < parts.size() ? parts[i + 1].text : "") : path_value(part));
  }
  return out;
}

}  // namespace m31::quoting
