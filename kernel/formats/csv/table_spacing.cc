#include "kernel/formats/csv/table_spacing.h"

#include "kernel/formats/csv/table_form.h"

namespace m31::formats {

bool has_rows_ending_in_cr(std::string_view start) {
  start = start.substr(0, form_bytes_max);
  start = start.substr(0, start.find_last_not_of("\r\n") + 1);
  std::size_t crs = 0, lfs = 0;
  bool is_quoted = false;
  for (std::size_t i = 0; i < start.size(); ++i) {
    if (start[i] > '"') continue;
    is_quoted ^= start[i] == '"';
    if (is_quoted) continue;
    if (start[i] == '\n' && (++lfs, crs == 0)) return false;
    // `paste` leaves a CR before a separator when it joins files from Windows.
    crs += start[i] == '\r' && !std::string_view("\r\n,;\t|").contains(start[i + 1]);
  }
  return crs > lfs;
}

std::string with_rows_ending_in_lf(std::string_view piece) {
  std::string made(piece);
  for (std::size_t i = 0; i < made.size(); ++i)
    if (made[i] == '\r' && made[i + 1] != '\n') made[i] = '\n';
  return made;
}

bool has_runs_of_blanks(std::string_view start) {
  const std::string_view names = start.substr(0, start.find('\n'));
  return !names.contains('"') && names.contains("  ");
}

std::string BlankSqueezer::operator()(std::string_view piece) {
  std::string made;
  made.reserve(piece.size());
  for (const char c : piece) {
    if (at_ == At::quoted) {
      if (c == '"') at_ = At::quote;
    } else if (c == ' ' || c == '\t' || c == '\r') {
      if (at_ != At::line_begin) at_ = At::gap;
      continue;
    } else if (c == '\n') {
      at_ = At::line_begin;
    } else {
      if (at_ == At::gap) made += ' ';
      at_ = c == '"' && at_ != At::cell ? At::quoted : At::cell;
    }
    made += c;
  }
  return made;
}

std::string SeparatorShortener::operator()(std::string_view piece) {
  const std::string text = std::exchange(held_, {}).append(piece);
  std::string made;
  made.reserve(text.size());
  for (std::string_view rest = text; !rest.empty();) {
    if (at_ != At::quoted && rest.starts_with(separator_)) {
      made += stand_in;
      at_ = At::cell_begin;
      rest.remove_prefix(separator_.size());
    } else if (at_ != At::quoted && !piece.empty() && separator_.starts_with(rest)) {
      held_ = std::exchange(rest, {});
    } else {
      const char c = rest[0];
      at_ = at_ == At::quoted             ? (c == '"' ? At::quote : At::quoted)
            : c == '"' && at_ != At::cell ? At::quoted
            : c == '\n'                   ? At::cell_begin
                                          : At::cell;
      made += c;
      rest.remove_prefix(1);
    }
  }
  return made;
}

}  // namespace m31::formats
