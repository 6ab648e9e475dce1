#include "runtime/sidecars/parse/yaml_disguise.h"

#include <fmt/format.h>

#include <random>
#include <utility>

#include "kernel/base/strings.h"
#include "kernel/base/utf8.h"

namespace m31::runtime {
namespace {

constexpr std::size_t surrogate_pair_bytes = 12;

bool is_among(std::string_view rest, std::string_view set) { return !rest.empty() && set.contains(rest[0]); }
bool ends_plain_scalar(std::string_view rest) { return rest.empty() || is_among(rest, " \t\r\n,[]{}\"'"); }

std::string_view without_last(std::string_view text, std::string_view set) {
  return text.substr(0, text.find_last_not_of(set) + 1);
}

unsigned hexadecimal(std::string_view digits) { return whole_number<unsigned>(digits, 16).value_or(0); }

// JSON writes an emoji as two escapes. Returns its code point, or 0.
unsigned escaped_pair_in(std::string_view text) {
  if (text.size() < surrogate_pair_bytes || !text.starts_with("\\u") || text.substr(6, 2) != "\\u") return 0;
  const unsigned high = hexadecimal(text.substr(2, 4)) - 0xd800, low = hexadecimal(text.substr(8, 4)) - 0xdc00;
  return high < 0x400 && low < 0x400 ? 0x10000 + (high << 10) + low : 0;
}

// YAML 1.1 takes three of these for line breaks, and refuses the others.
std::size_t bytes_of_control_in(std::string_view text) {
  if (text[0] == '\x7f') return 1;
  if (text[0] == '\xc2') return text.size() > 1 && static_cast<unsigned char>(text[1]) < 0xa0 ? 2 : 0;
  const std::string_view three = text.substr(0, 3);
  return three == "\u2028" || three == "\u2029" || three == "\ufffe" || three == "\uffff" ? 3 : 0;
}

// Returns whether `before` ends with the header of a literal block, and the indentation of its first line.
bool begins_literal_block(std::string_view before) {
  const std::string_view lines = without_last(before, " ");
  if (lines.size() == before.size() || !lines.ends_with('\n')) return false;
  return without_last(without_last(lines, " \r\n"), "+-").ends_with(" |");
}

}  // namespace

YamlDisguise::YamlDisguise(std::string_view text) : mark_("Zq") {
  for (std::random_device random; text.contains(mark_);) mark_ = fmt::format("Zq{:x}x", random());
  text_.reserve(text.size());
  for (std::size_t at = 0; at < text.size();) at += add_next(text.substr(0, at), text.substr(at));
}

// Returns how many bytes of `rest` it has taken.
std::size_t YamlDisguise::add_next(std::string_view before, std::string_view rest) {
  const char c = rest[0];
  const std::string_view after = rest.substr(1);
  const bool is_at_word = before.empty() || is_among(before.substr(before.size() - 1), " \t\n[{,");
  is_in_anchor_ = is_in_anchor_ ? !ends_plain_scalar(rest) : (c == '&' || c == '*') && is_at_word;
  if (const std::size_t bytes = bytes_of_control_in(rest)) return hide(rest.substr(0, bytes));
  if (escaped_pair_in(rest) != 0 && (before.size() - without_last(before, "\\").size()) % 2 == 0) {
    hide(rest.substr(0, 1), 'e');
    return 1 + hide(rest.substr(1, surrogate_pair_bytes - 1));
  }
  const bool is_in_name = is_in_anchor_ && !is_at_word && !before.ends_with('\\') &&
                          (c == '.' || c == '/' || (c == ':' && !ends_plain_scalar(after)));
  const bool begins_item = (c == ':' || c == '?') && !ends_plain_scalar(after) &&
                           (without_last(before, " ").ends_with('[') || without_last(before, " ").ends_with(','));
  if (is_in_name || begins_item || (c == '\t' && begins_literal_block(before))) return hide(rest.substr(0, 1));
  if (c == '\t' && before.ends_with('\n'))
    if (const std::size_t end = std::min(rest.find_first_not_of(" \t"), rest.size());
        end == rest.size() || is_among(rest.substr(end), "\r\n"))
      return end;
  text_ += c;
  return 1;
}

std::size_t YamlDisguise::hide(std::string_view bytes, char kind) {
  for (const unsigned char byte : bytes) fmt::format_to(std::back_inserter(text_), "{}{}{:02x}", mark_, kind, byte);
  return bytes.size();
}

std::string YamlDisguise::restored(std::string_view part, bool is_in_double_quotes) const {
  std::string text;
  std::size_t pair_at = std::string::npos;
  for (std::size_t at = 0; (at = part.find(mark_)) != std::string_view::npos && at + mark_.size() + 3 <= part.size();) {
    const std::string_view code = part.substr(at + mark_.size(), 3);
    text.append(part, 0, at);
    if (code[0] == 'e' && is_in_double_quotes) pair_at = text.size();
    text += static_cast<char>(hexadecimal(code.substr(1)));
    part.remove_prefix(at + mark_.size() + code.size());
    if (pair_at == std::string::npos || text.size() != pair_at + surrogate_pair_bytes) continue;
    char bytes[4];
    const std::size_t size = words::encode(escaped_pair_in(text.substr(pair_at)), bytes);
    text.replace(std::exchange(pair_at, std::string::npos), surrogate_pair_bytes, bytes, size);
  }
  return text.append(part);
}

}  // namespace m31::runtime
