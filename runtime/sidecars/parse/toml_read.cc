// Reads TOML 1.0 with toml++. That library keeps neither the order of keys nor the digits of numbers, so both are
// recovered from the positions that it records.
#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "kernel/base/utf8.h"
#include "kernel/data/cell_format.h"
#include "runtime/sidecars/parse/documents.h"
#include "runtime/sidecars/parse/toml_library.h"

namespace m31::runtime {
namespace {

class TomlWriter {
 public:
  TomlWriter(std::string_view text, DocumentWriter& out) : text_(text), out_(out) {
    for (std::size_t at = 0; (at = text.find('\n', at)) != std::string_view::npos;) line_offsets_.push_back(++at);
  }

  void write(const toml::node& node, unsigned level) {
    using Kind = data::PackedCell::Kind;
    if (const auto* const string = node.as_string()) return out_.string(string->get());
    if (const auto* const integer = node.as_integer()) return out_.cell(std::to_string(integer->get()));
    if (const auto* const real = node.as_floating_point()) return write_float(*real);
    if (const auto* const truth = node.as_boolean()) return out_.scalar({Kind::boolean, truth->get() ? 1U : 0U});
    if (const auto* const day = node.as_date()) return out_.scalar({Kind::day, 0, iso(day->get())});
    if (const auto* const time = node.as_date_time()) return out_.scalar({Kind::time, 0, iso(time->get())});
    if (const auto* const clock = node.as_time()) return out_.string(iso(clock->get()));
    if (level >= data::document_levels_max)
      throw DocumentError(node.source().begin.line, node.source().begin.column, about_deep_nesting());
    if (const auto* const table = node.as_table()) return write_table(*table, level);
    out_.mark(data::DocumentMark::list);
    for (const toml::node& item : *node.as_array()) write(item, level + 1);
    out_.mark(data::DocumentMark::end);
  }

 private:
  static std::string iso(const auto& moment) {
    std::ostringstream text;
    text << moment;
    return text.str();
  }

  void write_table(const toml::table& table, unsigned level) {
    std::vector<std::pair<const toml::key*, const toml::node*>> entries;
    for (const auto& [key, value] : table) entries.emplace_back(&key, &value);
    std::ranges::sort(entries,
                      [](const auto& a, const auto& b) { return a.first->source().begin < b.first->source().begin; });
    out_.mark(data::DocumentMark::map);
    for (const auto& [key, value] : entries) {
      out_.key(key->str());
      write(*value, level + 1);
    }
    out_.mark(data::DocumentMark::end);
  }

  void write_float(const toml::value<double>& real) {
    std::string_view digits = text_from(real.source().begin);
    digits = digits.substr(0, digits.find_first_not_of("0123456789+-.eE_"));
    data::CellNumber number;
    if (data::read_number(digits, number) && number.is_float && number.real == real.get()) return out_.cell(digits);
    out_.scalar(data::PackedCell::of(real.get()));
  }

  // Columns count code points. The search resumes at the previous position, so that a long array takes linear time.
  std::string_view text_from(toml::source_position wanted) {
    if (!wanted || wanted.line > line_offsets_.size()) return {};
    if (wanted.line != position_.line || wanted.column < position_.column) {
      position_ = {wanted.line, 1};
      rest_ = text_.substr(line_offsets_[wanted.line - 1]);
    }
    for (; position_.column < wanted.column && !rest_.empty(); ++position_.column)
      rest_.remove_prefix(words::decode(rest_.begin(), rest_.end()).size);
    return rest_;
  }

  const std::string_view text_;
  DocumentWriter& out_;
  std::vector<std::size_t> line_offsets_{0};
  toml::source_position position_{};
  std::string_view rest_;  // This is the text from position_ on.
};

// After a backslash at the end of a line, toml++ would also remove spaces that TOML counts as text.
void check_continuation(std::string_view text, std::size_t after_backslash) {
  constexpr std::string_view spaces[] = {"\u0085", "\u00a0", "\u1680", "\u180e", "\u2028", "\u2029",
                                         "\u202f", "\u205f", "\u2060", "\u3000", "\ufeff"};
  const std::size_t next = text.find_first_not_of(" \t\r\n", after_backslash);
  if (next == after_backslash || next == std::string_view::npos) return;
  const std::string_view first = text.substr(next, 3);
  if ((first >= "\u2000" && first <= "\u200b") ||
      std::ranges::any_of(spaces, [&](std::string_view space) { return first.starts_with(space); }))
    throw DocumentError(fmt::format(
        "line {}: a continued string cannot resume with a Unicode space; write it as an escape, such as \\u00A0",
        std::ranges::count(text.substr(0, next), '\n') + 1));
}

// toml++ limits the nesting of values, but a key with very many dots overflows its stack. Strings and comments are
// skipped here, and no valid value has more than one dot.
void check_before_parsing(std::string_view text) {
  for (std::size_t at = 0, dots = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"' || c == '\'') {
      const std::string quotes(text.substr(at, 3) == std::string(3, c) ? 3 : 1, c);
      for (at += quotes.size(); at < text.size() && !text.substr(at).starts_with(quotes); ++at)
        if (c == '"' && text[at] == '\\') check_continuation(text, ++at);
      while (at + 1 < text.size() && text[at + 1] == c) ++at;
    } else if (c == '#') {
      at = std::min(text.find('\n', at), text.size()) - 1;
    } else if (c == '\n' || c == ',' || c == '=') {
      dots = 0;
    } else if (c == '.' && ++dots > data::document_levels_max) {
      throw DocumentError(
          fmt::format("line {}: {}", std::ranges::count(text.substr(0, at), '\n') + 1, about_deep_nesting()));
    }
  }
}

}  // namespace

void read_toml(std::string_view text, DocumentWriter& out) {
  check_before_parsing(text);
  try {
    TomlWriter(text, out).write(toml::parse(text), 0);
  } catch (const toml::parse_error& error) {
    throw DocumentError(error.source().begin.line, error.source().begin.column, error.description());
  }
}

}  // namespace m31::runtime
