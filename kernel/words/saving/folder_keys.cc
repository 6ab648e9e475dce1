#include "kernel/words/saving/folder_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>

#include "kernel/base/utf8.h"

namespace m31::words {
namespace {

constexpr std::string_view folder_of_none = "__HIVE_DEFAULT_PARTITION__";

// `escapes_first` is for a first character that would give the name another meaning.
void append_escaped(std::string_view text, bool escapes_first, std::string& to) {
  const bool is_utf8 = is_valid(text);
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = byte < 0x80 ? std::isalnum(byte) != 0 || c == '-' || c == '_' || c == '.' : is_utf8;
    if (!std::exchange(escapes_first, false) && is_plain)
      to += c;
    else
      to += fmt::format("%{:02X}", byte);
  }
}

std::string without_escapes(std::string_view text) {
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned char byte = 0;
    const char* const digits = text.data() + i + 1;
    const bool is_escape =
        text[i] == '%' && i + 2 < text.size() && std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2;
    plain += is_escape ? static_cast<char>(byte) : text[i];
    i += is_escape ? 2 : 0;
  }
  return plain;
}

}  // namespace

void append_key_folder(std::string_view name, std::optional<std::string_view> value, std::string& to) {
  append_escaped(name, name.starts_with('.'), to);  // Patterns would skip a hidden folder.
  to += '=';
  append_escaped(value.value_or(folder_of_none), value == folder_of_none, to);
  to += '/';
}

Cell FolderKey::cell() const {
  if (!value) return {.state = Cell::State::none};
  data::CellNumber number;
  if (data::read_number(*value, number))
    return {number.is_float ? Cell::State::real : Cell::State::integer, number.format, number.integer, number.real,
            *value};
  const data::CellFormat format = data::is_code(*value)      ? data::code_cell
                                  : data::is_missing(*value) ? data::missing_cell
                                                             : data::plain_cell;
  return {.state = Cell::State::text, .format = format, .text = *value};
}

std::vector<FolderKey> folder_keys_of(std::string_view path) {
  std::vector<FolderKey> keys;
  for (std::size_t slash = 0; (slash = path.find('/')) != std::string_view::npos; path.remove_prefix(slash + 1)) {
    const std::size_t equals = path.find('=');
    if (equals == 0 || equals > slash) continue;
    const std::string_view value = path.substr(equals + 1, slash - equals - 1);
    FolderKey key{without_escapes(path.substr(0, equals))};
    if (value != folder_of_none) key.value = without_escapes(value);
    std::erase_if(keys, [&](const FolderKey& outer) { return outer.name == key.name; });
    keys.push_back(std::move(key));
  }
  return keys;
}

}  // namespace m31::words
