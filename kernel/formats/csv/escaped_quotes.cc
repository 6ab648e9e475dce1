#include "kernel/formats/csv/escaped_quotes.h"

#include "kernel/formats/csv/table_form.h"

namespace m31::formats {
namespace {

bool ends_cell(char c, std::string_view separators) { return c == '\n' || c == '\r' || separators.contains(c); }

enum class Quoting : char { sound, open, broken };

Quoting quoting_of(std::string_view text, std::string_view separators) {
  for (std::size_t at = text.find('"'); at != std::string_view::npos; at = text.find('"', at + 1)) {
    // The reader allows blanks around quotes in some tables.
    const std::size_t before = text.substr(0, at).find_last_not_of(' ');
    if (before != std::string_view::npos && !ends_cell(text[before], separators)) continue;
    at = text.find('"', at + 1);
    while (at != std::string_view::npos && text.substr(at).starts_with("\"\"")) at = text.find('"', at + 2);
    if (at == std::string_view::npos) return Quoting::open;
    const std::size_t after = text.find_first_not_of(' ', at + 1);
    if (after != std::string_view::npos && !ends_cell(text[after], separators)) return Quoting::broken;
  }
  return Quoting::sound;
}

}  // namespace

bool has_escaped_quotes(std::string_view start, std::string_view separators) {
  start = start.substr(0, form_bytes_max);
  if (!start.contains("\\\"") || separators.contains(' ')) return false;
  // A quote that is still open at the end proves nothing, because more text may follow.
  return quoting_of(start, separators) == Quoting::broken &&
         quoting_of(QuoteDoubler(std::string(separators))(start), separators) != Quoting::broken;
}

std::string QuoteDoubler::operator()(std::string_view piece) {
  std::string made;
  made.reserve(piece.size());
  for (const char c : piece) {
    if (at_ == At::backslash) {
      if (c != '\\') made += c == '"' ? '"' : '\\';
      at_ = At::quoted;
    } else if (at_ == At::quoted) {
      at_ = c == '\\' ? At::backslash : c == '"' ? At::quote : At::quoted;
      if (at_ == At::backslash) continue;
    } else if (c == '"' && at_ != At::plain) {
      at_ = At::quoted;
    } else if (c != ' ' || at_ != At::cell_begin) {
      at_ = ends_cell(c, separators_) ? At::cell_begin : At::plain;
    }
    made += c;
  }
  return made;
}

}  // namespace m31::formats
