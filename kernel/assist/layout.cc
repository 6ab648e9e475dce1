// How a text that is being written goes on: the next line's indentation, and whether a next line is needed.
#include <algorithm>
#include <utility>
#include <vector>

#include "kernel/assist/assist.h"
#include "kernel/assist/place.h"
#include "kernel/assist/source_question.h"
#include "kernel/syntax/parser.h"

namespace m31::assist {

namespace {

constexpr std::uint32_t step = 2;

// A cell that nobody's further lines end: an empty line behind it ends its blocks.
bool is_right(std::string text) { return syntax::parse(std::make_shared<const syntax::Source>("", std::move(text))).ok(); }

}  // namespace

std::string next_indent(std::string_view text) {
  using syntax::Tok;
  const auto source = std::make_shared<const syntax::Source>("", std::string(text));
  Arena arena;
  const syntax::Lexed lexed = syntax::lex(source, arena);
  const std::vector<syntax::Token>& tokens = lexed.tokens;
  if (tokens.size() < 2) return {};
  const std::size_t last = tokens.size() - 2;
  // An empty line at the end leaves the blocks; so does the prompt.
  const std::string_view behind = text.substr(std::min<std::size_t>(tokens[last].end, text.size()));
  const std::size_t line_end = behind.find('\n');
  if (line_end != std::string_view::npos && behind.find('\n', line_end + 1) != std::string_view::npos &&
      behind.find_first_not_of(" \t\r\n", line_end) == std::string_view::npos && !lexed.open_at_end)
    return {};
  // The innermost bracket that is open: one step more than the line it stands on, or as what has begun behind it.
  std::vector<std::size_t> open;
  std::size_t first_of_line = 0, line_now = 0;
  std::vector<std::size_t> line_of_open;
  std::size_t end = last;
  while (end > 0 && tokens[end].begin >= text.size()) --end;      // closers that were made up
  for (std::size_t i = 0; i <= end; ++i) {
    if (tokens[i].line_first) first_of_line = line_now = i;
    if (syntax::is_closer(tokens[i].kind) && !open.empty()) {
      first_of_line = line_of_open.back();
      open.pop_back();
      line_of_open.pop_back();
    }
    if (syntax::is_opener(tokens[i].kind) || tokens[i].kind == Tok::string_middle) {
      open.push_back(i);
      line_of_open.push_back(first_of_line);
    }
  }
  const auto column_of_line = [&](std::size_t token) {
    const std::uint32_t begin = tokens[token].begin - tokens[token].column;
    std::uint32_t column = 0;
    while (begin + column < text.size() && text[begin + column] == ' ') ++column;
    return column;
  };
  if (tokens[end].kind == Tok::colon || tokens[end].kind == Tok::fat_arrow) return std::string(column_of_line(line_now) + step, ' ');
  if (!open.empty()) {
    const std::uint32_t base = column_of_line(line_of_open.back()) + step;
    const bool has_begun = line_now > open.back();
    return std::string(has_begun ? std::max(column_of_line(line_now), base) : base, ' ');
  }
  return std::string(column_of_line(first_of_line), ' ');
}

Completeness completeness(std::string_view text) {
  if (!source_asked_for(text).empty()) return Completeness::complete;
  if (syntax::is_incomplete(text)) return Completeness::incomplete;
  return is_right(std::string(text)) ? Completeness::complete : Completeness::invalid;
}

}  // namespace m31::assist
