#include "kernel/syntax/parser.h"

#include <algorithm>

#include "kernel/base/cancel.h"
#include "kernel/syntax/look_alike.h"
#include "kernel/syntax/parser_core.h"
#include "kernel/syntax/shell_lines.h"

namespace m31::syntax {

namespace {

// A reserved word in `help(select)`, `:help select` or `select?`.
bool is_asked_about(const std::vector<Token>& tokens, std::uint32_t at) {
  const Tok kind = tokens[at].kind, next = tokens[at + 1].kind;
  if (!is_word(kind) || kind == Tok::word_none || kind == Tok::word_true_ || kind == Tok::word_false_) return false;
  if (at < 2) return tokens.size() == 3 && next == Tok::question;
  const auto is_help = [&](std::uint32_t i) { return tokens[i].kind == Tok::name && tokens[i].text == "help"; };
  return (is_help(at - 2) && tokens[at - 1].kind == Tok::open_paren && next == Tok::close_paren) || (at == 2 && is_help(1) && tokens.size() == 4);
}

}  // namespace

Parser::Parser(const SourcePtr& source, Tree& tree, Lexed& lexed)
    : source_(source), tree_(tree), lexed_(lexed), tokens_(lexed.tokens) {
  none_ = make(Kind::none, {});
  for (std::uint32_t i = 0; i + 1 < tokens_.size(); ++i)
    if (is_asked_about(tokens_, i)) tokens_[i].kind = Tok::name;
}

// ------------------------------------------------------------------------- tokens through layout

Tok Parser::look() const {
  if (panic_) return Tok::end_of_text;
  const Token& raw = tokens_[at_];
  const Context& top = stack_.back();
  if (top.bracket || raw.kind == Tok::end_of_text) return raw.kind;
  if (top.inside_bracket && (is_closer(raw.kind) || raw.kind == Tok::comma)) return Tok::block_end;
  if (raw.line_first && handled_ != at_) {
    if (raw.column < top.column) return Tok::block_end;
    if (!continues_a_line(raw.kind)) return Tok::newline;
  }
  return raw.kind;
}

bool Parser::ends_statement() const {
  Tok kind = look();
  return kind == Tok::newline || kind == Tok::block_end || kind == Tok::end_of_text;
}

bool Parser::same_line(std::uint32_t index) const {
  const Token& other = token_at(index);
  return other.kind != Tok::end_of_text && (stack_.back().bracket || !other.line_first || handled_ == index);
}

bool Parser::take(Tok kind) {
  if (look() != kind) return false;
  advance();
  return true;
}

std::uint32_t Parser::group_end(std::uint32_t opener) const {
  std::uint32_t at = opener;
  while (is_opener(tokens_[at].kind) || tokens_[at].kind == Tok::string_middle) at = tokens_[at].match;
  return at + 1;
}

// ---------------------------------------------------------------------------------------- errors

Span Parser::here() const {
  Tok kind = panic_ ? token().kind : look();
  if (kind == Tok::newline || kind == Tok::block_end || kind == Tok::end_of_text) {
    const Token& last = kind == Tok::block_end && !token().line_first ? token() : previous();
    if (&last == &token()) return {last.begin, last.end};
    return {last.end, last.end};
  }
  return {token().begin, token().end};
}

std::string Parser::found() const {
  Tok kind = look();
  if (kind == Tok::block_end && !token().line_first) kind = token().kind;   // a closing bracket or comma
  if (kind == Tok::name) return "`" + std::string(token().text) + "`";
  if (kind == Tok::int_number || kind == Tok::float_number || kind == Tok::duration)
    return "`" + source_text({token().begin, token().end}) + "`";
  if (kind == Tok::assign_op) return "`" + std::string(token().text) + "`";
  return std::string(spelling_of(kind));
}

Diagnostic* Parser::mistake(Span span, std::string message, std::string advice, std::vector<Edit> edits) {
  if (panic_) return nullptr;
  diagnostics.push_back(
      {.source = source_, .span = span, .message = std::move(message), .advice = std::move(advice), .edits = std::move(edits)});
  return &diagnostics.back();
}

Diagnostic* Parser::error(Span span, std::string message, std::string advice, std::vector<Edit> edits) {
  Diagnostic* made = mistake(span, std::move(message), std::move(advice), std::move(edits));
  panic_ = true;
  return made;
}

Diagnostic* Parser::error_here(std::string message, std::string advice, std::vector<Edit> edits) {
  return error(here(), std::move(message), std::move(advice), std::move(edits));
}

Diagnostic* Parser::unexpected(std::string_view wanted) {
  if (panic_) return nullptr;
  if (token().kind == Tok::bad) {   // said by the lexer
    panic_ = true;
    return nullptr;
  }
  if (foreign_here(wanted)) return &diagnostics.back();
  std::string message = "expected " + std::string(wanted) + ", found " + found();
  // What other languages write there.
  Tok kind = look();
  Span span = here();
  std::string right;
  if (mode_.header && kind == Tok::assign) right = "==";
  if (wanted.starts_with("`:`") && (see_name("then") || see_name("do") || kind == Tok::fat_arrow)) right = ":";
  if (wanted.starts_with("`in`") && see_name("of")) right = "in";
  if (!right.empty())
    return error(span, std::move(message), "write `" + right + "`", {{span, right}});
  std::string advice;
  if (kind == Tok::foreign_bits) advice = "use the functions `bitAnd`, `bitOr`, `bitXor`, `bitNot`, `shl` and `shr` instead; for sets, use `intersect` and `union`";
  if (kind == Tok::word_for_ && wanted.ends_with("`)`")) advice = "write a list comprehension in square brackets: `[x for x in xs]`";
  if (kind == Tok::foreign_step) advice = "write `x += 1` to increment, or use `+` to concatenate strings and lists";
  if (kind == Tok::semicolon && wanted.starts_with("`,`")) return error(span, std::move(message), "write `,`", {{span, ","}});
  if (wanted == "the end of the statement" && token().after_blank && (kind == Tok::name || is_word(kind)))
    return error(span, std::move(message), "begin a new line there, or write `;` before it", {{{previous().end, previous().end}, ";"}});
  if (wanted.starts_with("`:`") && (kind == Tok::newline || (mode_.header && previous().kind == Tok::close_paren && (kind == Tok::name || is_word(kind)))))
    return error(span, std::move(message), "write `:` there", {{{previous().end, previous().end}, ":"}});
  if (advice.empty() && wanted == "the end of the statement") advice = "begin a new line there, or write `;` before it";
  if (advice.empty() && wanted.starts_with("`")) advice = "write " + std::string(wanted) + (kind == Tok::end_of_text ? " there" : " before it");
  return error_here(std::move(message), std::move(advice));
}

bool Parser::expect(Tok kind, std::string_view after) {
  if (take(kind)) return true;
  unexpected(std::string(spelling_of(kind)) + std::string(after));
  return false;
}

void Parser::too_deep() {
  if (fatal_) return;
  panic_ = false;
  Span span{token().begin, token().end};
  error(span, "this code is nested more than " + std::to_string(nesting_max) + " levels deep", "assign the inner parts to variables");
  fatal_ = true;
}

// After an error: on to the next statement of the block whose context is stack_[depth - 1].
void Parser::recover(std::size_t depth) {
  std::uint32_t skip_to = at_;
  // Leave the brackets that the statement opened.
  for (std::size_t i = depth; i < stack_.size(); ++i)
    if (stack_[i].bracket) {
      skip_to = std::max(skip_to, group_end(stack_[i].token));
      break;
    }
  stack_.resize(depth);
  bracket_depth_ = 0;
  for (const Context& context : stack_) bracket_depth_ += context.bracket;
  std::uint32_t limit = static_cast<std::uint32_t>(tokens_.size() - 1);
  for (std::size_t i = depth; i-- > 0;)
    if (stack_[i].bracket) {
      limit = std::min(limit, tokens_[stack_[i].token].match);
      break;
    }
  if (fatal_) {
    at_ = static_cast<std::uint32_t>(tokens_.size() - 1);
    return;
  }
  panic_ = false;
  std::uint32_t column = stack_.back().column;
  at_ = std::min(skip_to, limit);
  bool first = handled_ == at_;   // the statement's own first token
  while (at_ < limit) {
    const Token& raw = tokens_[at_];
    if (raw.line_first && !first && raw.column <= column && !continues_a_line(raw.kind) && !continues_a_block(raw.kind)) break;
    first = false;
    at_ = is_opener(raw.kind) ? std::min(group_end(at_), limit) : at_ + 1;
  }
  handled_ = ~0u;
}

// ----------------------------------------------------------------------------------------- nodes

Node* Parser::make(Kind kind, Span span, std::string_view text, std::span<const Node* const> kids) {
  cancellable_work(sizeof(Node));
  Node* node = tree_.arena.make<Node>();
  node->kind = kind;
  node->span = span;
  node->id = tree_.node_count++;
  node->text = text;
  node->kids = tree_.arena.copy(kids);
  unsigned height = 0;
  for (const Node* kid : kids) height = std::max<unsigned>(height, heights_[kid->id]);
  heights_.push_back(static_cast<std::uint16_t>(height + 1));
  if (height + 1 > height_max && !fatal_) {
    panic_ = false;
    error(span, "this expression has more than " + std::to_string(height_max) + " nested operations",
          "assign parts of it to variables");
    fatal_ = true;
  }
  return node;
}

Node* Parser::make(Kind kind, Span span, std::string_view text, std::initializer_list<const Node*> kids) {
  return make(kind, span, text, std::span<const Node* const>(kids));
}

Span Parser::from(std::uint32_t first_token) const {
  Span span{tokens_[first_token].begin, previous().end};
  if (span.end < span.begin) span.end = span.begin;
  return span;
}

std::string_view Parser::doc_of(std::uint32_t index) const {
  auto found = std::lower_bound(lexed_.docs.begin(), lexed_.docs.end(), index,
                                [](const auto& doc, std::uint32_t wanted) { return doc.first < wanted; });
  return found != lexed_.docs.end() && found->first == index ? found->second : std::string_view();
}

const Node* Parser::program() {
  const Token& first = token();
  stack_.push_back({false, false, first.column, 0});
  Items statements;
  unsigned depth_in_text = 0;
  for (const Token& each : tokens_) {   // inside brackets a tab does not matter, unless a block stands there
    if (depth_in_text == 0 && each.line_first && each.tab_indent) tab_in_indentation(each);
    if (is_closer(each.kind) && depth_in_text) --depth_in_text;
    if (is_opener(each.kind) || each.kind == Tok::string_middle) ++depth_in_text;
  }
  std::size_t depth = stack_.size();
  while (!fatal_) {
    block_lines(statements, &Parser::statement);
    if (fatal_ || token().kind == Tok::end_of_text) break;
    // A line further left than the first one.
    Span span{token().begin, token().end};
    error(span, "this line is indented less than the first line",
          "start every top-level statement in the same column as the first line");
    stack_.back().column = token().column;
    recover(depth);
  }
  check_unreachable(statements, false);
  Span all{0, static_cast<std::uint32_t>(source_->text().size())};
  return make(Kind::program, all, {}, statements);
}

// ----------------------------------------------------------------------------------------- entry

namespace {

// Errors behind a bracket error are its consequences; a place is worth one error.
void merge(std::vector<Diagnostic>& all, std::vector<Diagnostic> parsed, std::uint32_t trusted_end) {
  for (Diagnostic& diagnostic : parsed)
    if (diagnostic.span.begin < trusted_end) all.push_back(std::move(diagnostic));
  std::stable_sort(all.begin(), all.end(),
                   [](const Diagnostic& a, const Diagnostic& b) { return a.span.begin < b.span.begin; });
}

}  // namespace

Parsed parse(SourcePtr source) {
  Parsed result;
  if (source->text().size() >= 0x7fff'0000u) {
    result.diagnostics.push_back({.source = source, .message = "the program is larger than 2 GiB"});
    return result;
  }
  auto tree = std::make_shared<Tree>();
  tree->source = source;
  Lexed lexed = lex(source, tree->arena);
  if (!lexed.fatal) {
    Parser parser(source, *tree, lexed);
    tree->root = parser.program();
    merge(lexed.diagnostics, std::move(parser.diagnostics), lexed.trusted_end);
  }
  result.diagnostics = std::move(lexed.diagnostics);
  report_shell_lines(source, result.diagnostics, false);
  if (!result.diagnostics.empty()) return result;
  result.tree = std::move(tree);
  result.diagnostics = names_that_look_alike(source, lexed.tokens);
  return result;
}

bool is_incomplete(std::string_view text) {
  auto source = std::make_shared<const Source>("", std::string(text));
  Tree tree;
  tree.source = source;
  Lexed lexed = lex(source, tree.arena);
  if (lexed.fatal) return false;
  if (lexed.open_at_end) return lexed.diagnostics.size() == 1;
  if (!lexed.diagnostics.empty()) return false;
  if (lexed.doc_at_end) return true;
  Parser parser(source, tree, lexed);
  parser.program();
  if (parser.wants_more) return parser.diagnostics.size() == 1;
  if (!parser.diagnostics.empty()) return false;
  // The lines after the last token: an empty one ends an indented block; two end a `try` that shall have no catch.
  std::uint32_t last = lexed.tokens.size() > 1 ? lexed.tokens[lexed.tokens.size() - 2].end : 0;
  std::size_t empty_lines = 0;
  bool blank = false;
  for (char c : text.substr(last)) {
    if (c == '\n') {
      empty_lines += blank;
      blank = true;
    } else if (c != ' ' && c != '\t' && c != '\r') {
      blank = false;   // a comment
    }
  }
  if (parser.bare_try_at_end) return empty_lines < 2;
  return parser.open_block_at_end && empty_lines == 0;
}

}  // namespace m31::syntax
