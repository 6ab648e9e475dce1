#include "kernel/words/streams/folder_keys.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <set>

#include "kernel/base/utf8.h"
#include "kernel/data/query_text.h"
#include "kernel/words/streams/cell_reading.h"

namespace m31::words {
namespace {

using data::folder_of_none;

// `escapes_first` is for a first character that would give the name another meaning.
void append_escaped(std::string_view text, bool escapes_first, std::string& to) {
  const bool is_utf8 = is_valid(text);
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = byte < 0x80 ? std::isalnum(byte) != 0 || c == '-' || c == '_' || c == '.' : is_utf8;
    if (!std::exchange(escapes_first, false) && is_plain)
      to += c;
    else
      data::append_percent_escape(byte, to);
  }
}

}  // namespace

void append_key_folder(std::string_view name, std::optional<std::string_view> value, std::string& to) {
  append_escaped(name, name.starts_with('.'), to);  // Patterns would skip a hidden folder.
  to += '=';
  append_escaped(value.value_or(folder_of_none), value == folder_of_none, to);
  to += '/';
}

data::FolderKinds folder_kinds_of(std::span<const std::string> paths) {
  std::set<std::string> with_codes, with_strings;
  std::map<std::tuple<std::string, std::int64_t, double>, std::string> spellings;
  for (const std::string& path : paths) {
    for (const auto& [name, value] : data::folder_keys_of(path)) {
      if (!value || data::is_missing(*value)) continue;
      if (data::is_code(*value)) with_codes.insert(name);
      // No program writes one number in two ways, so 1.1 beside 1.10 is a version.
      data::CellNumber number;
      if (!data::read_number(*value, number) ||
          spellings.try_emplace({name, number.integer, number.real}, *value).first->second != *value)
        with_strings.insert(name);
    }
  }
  return {{with_codes.begin(), with_codes.end()}, {with_strings.begin(), with_strings.end()}};
}

Cell cell_of_key(const data::FolderKey& key, const data::FolderKinds* kinds) {
  if (!key.value) return {.state = Cell::State::none};
  using Of = data::KindOfColumn::Of;
  const bool is_text = kinds && (std::ranges::binary_search(kinds->with_codes, key.name) ||
                                 std::ranges::binary_search(kinds->with_strings, key.name));
  Cell cell;
  if (is_text || !read_cell(column_of_kind({.of = Of::number}), *key.value, cell, true))
    read_cell(column_of_kind({.of = Of::text}), *key.value, cell, true);
  return cell;
}

}  // namespace m31::words
