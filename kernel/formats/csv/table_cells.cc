#include "kernel/formats/csv/table_cells.h"

#include <algorithm>
#include <cstring>

namespace m31::formats {
namespace {

constexpr std::size_t none = std::string_view::npos;
constexpr std::size_t enclosed_bytes_max = std::size_t{64}
                                           << 10;  // of TSV: a quote that is closed later encloses nothing

}  // namespace

std::size_t TableCells::find(std::string_view text, std::size_t from) {
  cut_ = false;
  if (encloses_) {
    const std::size_t size = from == 0 ? marks_.find(text) : 0;
    if (size == 0 || marks_.has_quoted_cells()) return find_enclosed(text, from);
    at_ = At::plain;
    cut_ = !form_.is_padded && (backslash_ == Backslash::text || !std::memchr(text.data(), '\\', size));
    return size;
  }
  if (from == 0) {
    at_ = At::begin;
    if (!form_.is_padded) {
      if (const std::size_t size = marks_.find(text)) {
        cut_ = true;
        return size;
      }
    }
  }
  for (std::size_t i = from; i < text.size(); ++i) {
    const char c = text[i];
    switch (at_) {
      case At::begin:
        if (c == '"')
          at_ = At::quoted;
        else if (c != form_.separator && !(c == ' ' && form_.is_padded))
          at_ = At::plain;
        break;
      case At::plain:
        if (c == form_.separator) at_ = At::begin;
        break;
      case At::quoted:
        if (c == '"') {
          at_ = At::quote;
          continue;
        }
        // Nothing but a quote matters here.
        if (const void* quote = std::memchr(text.data() + i, '"', text.size() - i)) {
          i = static_cast<std::size_t>(static_cast<const char*>(quote) - text.data()) - 1;
          continue;
        }
        return none;
      case At::quote:
        at_ = c == '"' ? At::quoted : c == form_.separator ? At::begin : At::plain;
        break;
    }
    if (c == '\n' && at_ != At::quoted) return i + 1;
  }
  return none;
}

// Where the quote at `at` is closed by one that ends the cell. None: it is text; or it is `open`, as more may come.
std::size_t TableCells::closing_quote(std::string_view text, std::size_t at, bool ends, bool& open) const {
  if (ignores_quotes_) return none;
  for (std::size_t i = at + 1;;) {
    const std::size_t quote = text.find('"', i);
    const std::size_t next = quote + 1;
    if (quote == none || (next == text.size() && !ends)) {
      open = !ends && text.size() - at < enclosed_bytes_max;
      return none;
    }
    if (next < text.size() && text[next] == '"') {
      i = next + 1;
      continue;
    }
    const bool has_separator = next < text.size() && text[next] == form_.separator;
    if (next == text.size() || has_separator || text[next] == '\n') return quote;
    if (text[next] != '\r') return none;
    if (next + 1 < text.size()) return text[next + 1] == '\n' ? quote : none;
    open = !ends;
    return ends ? quote : none;
  }
}

std::size_t TableCells::end_of_row(std::string_view text, bool ends, bool& open) {
  for (std::size_t at = 0;;) {
    if (at < text.size() && text[at] == '"') {
      const std::size_t quote = closing_quote(text, at, ends, open);
      if (open) return none;
      if (quote != none) at = quote + 1;
    }
    while (at < text.size() && text[at] != form_.separator && text[at] != '\n') ++at;
    if (at == text.size()) return ends ? at : none;
    if (text[at++] == '\n') return at;
  }
}

std::size_t TableCells::find_enclosed(std::string_view text, std::size_t from) {
  const void* const end =
      std::memchr(text.data() + (at_ == At::quoted ? 0 : from), '\n', text.size() - (at_ == At::quoted ? 0 : from));
  at_ = At::plain;
  if (!end) return none;
  const auto size = static_cast<std::size_t>(static_cast<const char*>(end) - text.data());
  if (!std::memchr(text.data(), '"', size)) return size + 1;
  bool open = false;
  const std::size_t found = end_of_row(text, false, open);
  if (open) at_ = At::quoted;
  return found;
}

std::size_t TableCells::first_row(std::string_view text) {
  bool open = false;
  at_ = At::plain;
  return encloses_ ? end_of_row(text, true, open) : text.size();
}

bool TableCells::take(std::string_view row, std::size_t& at, bool wanted, std::string_view& cell) {
  if (form_.is_padded) at = std::min(row.find_first_not_of(' ', at), row.size());
  if (at < row.size() && row[at] == '"') {
    if (!encloses_) return take_quoted(row, at, cell);
    bool open = false;
    if (const std::size_t quote = closing_quote(row, at, true, open); quote != none) {
      const std::size_t kept = begin_scratch(row);
      for (std::size_t i = at + 1; i < quote; ++i) {
        scratch_ += row[i];
        if (row[i] == '"') ++i;
      }
      cell = std::string_view(scratch_).substr(kept);
      at = quote + 2;
      if (wanted && backslash_ == Backslash::escape && cell.contains('\\')) unescape(row, cell);
      return true;
    }
  }
  const char* const begin = row.data() + at;
  const void* const end = std::memchr(begin, form_.separator, row.size() - at);
  const std::size_t size = end ? static_cast<std::size_t>(static_cast<const char*>(end) - begin) : row.size() - at;
  cell = row.substr(at, size);
  at += size + 1;
  if (wanted && backslash_ == Backslash::escape && std::memchr(cell.data(), '\\', cell.size())) unescape(row, cell);
  return true;
}

bool TableCells::take_quoted(std::string_view row, std::size_t& at, std::string_view& cell) {
  std::size_t begin = ++at, kept = 0;
  bool doubled = false;
  for (;;) {
    const std::size_t quote = row.find('"', begin);
    if (quote == none) {
      fault_ = "a quote is not closed";
      return false;
    }
    if (quote + 1 < row.size() && row[quote + 1] == '"') {
      if (!doubled) kept = begin_scratch(row);
      scratch_.append(row, begin, quote + 1 - begin);
      doubled = true;
      begin = quote + 2;
      continue;
    }
    if (doubled) {
      scratch_.append(row, begin, quote - begin);
      cell = std::string_view(scratch_).substr(kept);
    } else {
      cell = row.substr(at, quote - at);
    }
    at = quote + 1;
    if (form_.is_padded) at = std::min(row.find_first_not_of(' ', at), row.size());
    if (at < row.size() && row[at] != form_.separator) {
      fault_ =
          row.substr(0, quote + 1).contains("\\\"")
              ? "text follows a closing quote: a backslash before a quote escapes it only if the first 64 KiB of the "
                "file are malformed otherwise"
              : "text follows a closing quote";
      return false;
    }
    ++at;
    return true;
  }
}

void TableCells::set_dialect(const FormSaid::Rows& said) {
  if (said.has_escapes) backslash_ = *said.has_escapes ? Backslash::escape : Backslash::text;
  ignores_quotes_ = said.has_quotes == false;
}

std::size_t TableCells::next_backslash(std::string_view text, std::size_t at) const {
  for (; (at = text.find_first_of("\\\"", at)) != none && text[at] == '"'; ++at) {
    bool open = false;
    if (at > 0 && text[at - 1] != form_.separator && text[at - 1] != '\n') continue;
    if (const std::size_t quote = closing_quote(text, at, true, open); quote != none) at = quote;
  }
  return at;
}

bool TableCells::take_backslashes_as_text(std::string_view text) {
  for (std::size_t at = 0; (at = next_backslash(text, at)) != none && at + 1 < text.size(); at += 2) {
    const char next = text[at + 1];
    const bool is_of_drive = next != '\\' && at >= 2 && text[at - 1] == ':' &&
                             (at == 2 || text[at - 3] == form_.separator || text[at - 3] == '\n');
    if (std::string_view("tnr\\").contains(next) && !is_of_drive) continue;
    backslash_ = Backslash::text;
    return true;
  }
  return false;
}

void TableCells::unescape(std::string_view row, std::string_view& cell) {
  const std::size_t kept = begin_scratch(row);
  for (std::size_t i = 0; i < cell.size(); ++i) {
    char c = cell[i];
    if (c == '\\' && i + 1 < cell.size()) {
      switch (cell[i + 1]) {
        case 't':
          c = '\t';
          ++i;
          break;
        case 'n':
          c = '\n';
          ++i;
          break;
        case 'r':
          c = '\r';
          ++i;
          break;
        case '\\':
          ++i;
          break;
        default:
          break;
      }
    }
    scratch_ += c;
  }
  cell = std::string_view(scratch_).substr(kept);
}

}  // namespace m31::formats
