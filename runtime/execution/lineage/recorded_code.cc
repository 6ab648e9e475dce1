#include "runtime/execution/lineage/recorded_code.h"

#include <algorithm>
#include <ranges>

#include "kernel/syntax/lexer.h"
#include "kernel/syntax/parser.h"

namespace m31::runtime::lineage {
namespace {

constexpr std::size_t code_bytes_max = 4096;

std::string_view masked(const syntax::Token& token, std::string_view source) {
  const bool is_empty = token.text.empty();
  switch (token.kind) {
    case syntax::Tok::bytes:
      return "b\"…\"";
    case syntax::Tok::string_open:
      return is_empty ? "\"\\(" : "\"…\\(";
    case syntax::Tok::string_middle:
      return is_empty ? ")\\(" : ")…\\(";
    case syntax::Tok::string_close:
      return is_empty ? ")\"" : ")…\"";
    default:
      return source.substr(token.begin, token.end - token.begin);
  }
}

}  // namespace

void RecordedCode::add(const syntax::SourcePtr& source, const std::set<std::uint32_t>& offsets) {
  const syntax::Parsed parsed = syntax::parse(source);
  if (!parsed.ok()) return;
  Arena arena;
  const std::vector<syntax::Token> tokens = syntax::lex(source, arena).tokens;
  for (const syntax::Node* const node : parsed.tree->root->kids) {
    const auto inside = offsets.lower_bound(node->span.begin);
    if (inside == offsets.end() || *inside >= node->span.end) continue;
    Statement& statement = statements_.emplace_back(1);
    const auto first = std::ranges::lower_bound(tokens, node->span.begin, {}, &syntax::Token::begin);
    for (auto token = first; token->begin < node->span.end && token - first < std::ptrdiff_t{code_bytes_max}; ++token) {
      if (token != first && (token->line_first || token->after_blank))
        statement.back().text += token->line_first ? "\n" + std::string(std::min(token->column, 80U), ' ') : " ";
      const std::string_view text = masked(*token, source->text());
      if (token->kind == syntax::Tok::string)
        statement.insert(statement.end(), {{std::string(text.substr(0, code_bytes_max)),
                                            std::string(token->text.substr(0, code_bytes_max + 1))},
                                           {}});
      else
        statement.back().text += text;
    }
  }
}

// The last statements are the nearest to the write, so those are kept if there are too many.
std::string RecordedCode::text(const std::set<std::string_view>& kept_strings) const {
  std::string all;
  for (const Statement& statement : std::views::reverse(statements_)) {
    std::string line;
    for (const Piece& piece : statement) {
      const bool is_kept = !piece.string || piece.string->empty() || kept_strings.contains(*piece.string);
      line += is_kept ? std::string_view(piece.text) : "\"…\"";
    }
    if (line.size() + all.size() > code_bytes_max)
      return all.empty() ? line.substr(0, line.find_last_of(" ,\n", code_bytes_max) + 1) + "…" : "…\n" + all;
    if (!all.empty()) line += '\n';
    all.insert(0, line);
  }
  return all;
}

}  // namespace m31::runtime::lineage
