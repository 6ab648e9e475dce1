#include "shell/lsp/document.h"

#include <algorithm>
#include <set>

#include "kernel/assist/bindings.h"
#include "kernel/assist/place.h"
#include "kernel/checker/describe.h"
#include "kernel/syntax/lexer.h"
#include "kernel/syntax/targets.h"
#include "shell/lsp/own_diagnostics.h"
#include "shell/lsp/valid_part.h"

namespace m31::shell {

namespace {

using syntax::Kind;
using syntax::Node;
using syntax::Span;
using assist::Bound;
using assist::each_binding;
using assist::name_in;

bool holds(Span span, std::uint32_t offset) { return span.begin <= offset && offset <= span.end; }

// The bytes of the character that begins with this one, and its UTF-16 units.
unsigned bytes_of(unsigned char c) { return c < 0xC0 ? 1 : c < 0xE0 ? 2 : c < 0xF0 ? 3 : 4; }

Symbol::Kind symbol_kind(Bound::Kind kind) {
  if (kind == Bound::Kind::function) return Symbol::Kind::function;
  return kind == Bound::Kind::type ? Symbol::Kind::type : Symbol::Kind::variable;
}

}  // namespace

Document::Document(std::string name, std::string text, const types::Environment& environment, std::unique_ptr<Document> before)
    : source_(std::make_shared<const syntax::Source>(std::move(name), std::move(text))) {
  const syntax::Parsed parsed = syntax::parse(source_);
  tree_ = parsed.ok() ? parsed.tree : before ? before->tree_ : nullptr;
  auto known = std::make_shared<Known>();
  known->checked = known->program.check(source_, environment);
  diagnostics_ = own_diagnostics(source_, known->checked.diagnostics, environment);
  const bool use_before = !known->checked.ok() && before && before->known_;
  known_ = use_before ? before->known_ : known;
  if (before && !parsed.ok()) {
    since_tree_ = std::move(before->since_tree_);
    since_tree_.add(before->source_->text(), source_->text());
  }
  if (use_before) {
    since_known_ = std::move(before->since_known_);
    since_known_.add(before->source_->text(), source_->text());
  }
  if (!before) check_valid_part(environment);
}

// Removing a statement can break those that use its names, so this takes several rounds.
void Document::check_valid_part(const types::Environment& environment) {
  constexpr int rounds_max = 8;
  syntax::SourcePtr part = source_;
  for (int round = 0; round < rounds_max && !known_->checked.ok(); ++round) {
    part = without_failed_statements(*part, own_diagnostics(part, known_->checked.diagnostics, environment));
    if (!part) return;
    if (!tree_) tree_ = syntax::parse(part).tree;
    known_ = std::make_shared<Known>();
    known_->checked = known_->program.check(part, environment);
  }
}

Span Document::word_at(std::uint32_t offset) const { return assist::word_at(source_->text(), offset); }

std::string Document::qualified(Span word) const { return assist::qualified(source_->text(), word); }

std::string Document::type_of_name(std::string_view name, std::uint32_t offset) const {
  const types::Type* found = known_ ? assist::type_of_name(known_->checked, source_->name(), name, since_known_.earlier_offset(offset)) : nullptr;
  return found ? types::show(found) : std::string();
}

std::string Document::documentation(const std::string& name) {
  const types::Description of = known_->program.describe(name);
  return of.kind == types::Description::Kind::nothing ? std::string() : types::help_text(of);
}

std::optional<std::string> Document::hover(std::uint32_t offset, Span& word) {
  word = word_at(offset);
  if (word.begin == word.end) return std::nullopt;
  const std::string name(source_->text().substr(word.begin, word.end - word.begin));
  const std::string whole = qualified(word);
  if (whole == name)
    if (const std::string type = type_of_name(name, offset); !type.empty()) return name + ": " + type + "\n";
  std::string text = documentation(whole);
  if (text.empty()) text = documentation(name);   // x.f(a) is f(x, a)
  if (text.empty()) return std::nullopt;
  return text;
}

types::Description Document::described(Span word) const {
  types::Description of = known_->program.describe(qualified(word));
  if (of.kind != types::Description::Kind::nothing) return of;
  return known_->program.describe(std::string(source_->text().substr(word.begin, word.end - word.begin)));   // x.f(a) is f(x, a)
}

std::optional<Place> Document::definition(std::uint32_t offset) const {
  if (auto here = definition_here(offset)) return Place{source_, *here};
  const Span word = word_at(offset);
  if (word.begin == word.end) return std::nullopt;
  const types::Description of = described(word);
  const syntax::SourcePtr& place = of.functions.empty() ? of.place : of.functions[0].place;
  const Span span = of.functions.empty() ? of.span : of.functions[0].span;
  if (!place || place->name() == source_->name() || span.end > place->text().size()) return std::nullopt;
  const std::string_view name = source_->text().substr(word.begin, word.end - word.begin);
  const std::size_t at = place->text().substr(0, span.end).find(name, span.begin);
  if (at == std::string_view::npos) return Place{place, span};
  return Place{place, {static_cast<std::uint32_t>(at), static_cast<std::uint32_t>(at + name.size())}};
}

// The node may be from an earlier version, and its name may have been deleted since.
std::optional<Span> Document::find_name(const Node& node, std::string_view name) const {
  Node present = node;
  present.span = since_tree_.present_span(node.span);
  const Span found = name_in(present, name, source_->text());
  if (found.end > present.span.end || !source_->text().substr(found.begin, found.end - found.begin).contains(name)) return std::nullopt;
  return found;
}

std::optional<Span> Document::definition_here(std::uint32_t offset) const {
  const Span word = word_at(offset);
  if (!tree_ || word.begin == word.end) return std::nullopt;
  const std::string_view text = source_->text();
  const std::string_view name = text.substr(word.begin, word.end - word.begin);
  // In the top-level definition around it, else at top level.
  const auto first_in = [&](const Node& node) {
    std::optional<Span> found;
    each_binding(node, [&](std::string_view bound, const Node& at, Bound::Kind) {
      if (bound == name && !found) found = find_name(at, name);
    });
    return found;
  };
  for (const Node* statement : tree_->root->kids)
    if ((statement->is(Kind::fn) || statement->is(Kind::test)) && holds(statement->span, since_tree_.earlier_offset(offset)))
      if (auto found = first_in(*statement)) return found;
  for (const Node* statement : tree_->root->kids) {
    if (statement->is(Kind::fn) || statement->is(Kind::test)) {
      if (statement->text == name && statement->is(Kind::fn)) return find_name(*statement, name);
    } else if (auto found = first_in(*statement)) {
      return found;
    }
  }
  return std::nullopt;
}

std::optional<SignatureHelp> Document::signature_help(std::uint32_t offset) const {
  // The innermost bracket that is open there and follows a name, and the commas behind it.
  struct Open {
    std::uint32_t token;
    std::size_t commas = 0;
  };
  Arena arena;
  const syntax::Lexed lexed = syntax::lex(source_, arena);
  const std::vector<syntax::Token>& tokens = lexed.tokens;
  std::vector<Open> open;
  for (std::uint32_t i = 0; i < tokens.size() && tokens[i].begin < offset; ++i) {
    const syntax::Tok kind = tokens[i].kind;
    if (syntax::is_closer(kind) && tokens[i].end <= offset && !open.empty()) open.pop_back();
    if (syntax::is_opener(kind) || kind == syntax::Tok::string_middle) open.push_back({i});
    if (kind == syntax::Tok::comma && !open.empty()) ++open.back().commas;
  }
  if (open.empty() || tokens[open.back().token].kind != syntax::Tok::open_paren || open.back().token == 0) return std::nullopt;
  const syntax::Token& callee = tokens[open.back().token - 1];
  if (callee.kind != syntax::Tok::name && !syntax::is_word(callee.kind)) return std::nullopt;
  const Span word{callee.begin, callee.end};
  SignatureHelp help;
  help.param = open.back().commas;
  // The value before the dot or the pipe is the first argument, unless a module stands there.
  const syntax::Tok before = open.back().token >= 2 ? tokens[open.back().token - 2].kind : syntax::Tok::end_of_text;
  const bool is_qualified = known_->program.describe(qualified(word)).kind != types::Description::Kind::nothing && qualified(word).find('.') != std::string::npos;
  if (before == syntax::Tok::bar || (before == syntax::Tok::dot && !is_qualified)) ++help.param;
  for (const types::FnDescription& fn : described(word).functions) {
    Signature& made = help.signatures.emplace_back();
    made.label = fn.signature + types::shown_effects(fn.effects);
    for (const types::ParamDescription& param : fn.params) made.params.push_back(param.name + (param.type.empty() ? "" : ": " + param.type));
  }
  if (help.signatures.empty()) return std::nullopt;
  return help;
}

std::vector<Symbol> Document::symbols() const {
  std::vector<Symbol> all;
  if (!tree_) return all;
  std::set<std::string_view> variables;
  for (const Node* statement : tree_->root->kids) {
    const Span whole = since_tree_.present_span(statement->span);
    if (whole.begin == whole.end) continue;
    if (statement->is(Kind::test)) {
      all.push_back({Symbol::Kind::test, "test \"" + std::string(statement->text) + "\"", whole, whole});
    } else if (statement->is(Kind::fn) || statement->is(Kind::type_decl)) {
      if (const auto name = find_name(*statement, statement->text))
        all.push_back({statement->is(Kind::fn) ? Symbol::Kind::function : Symbol::Kind::type, std::string(statement->text), whole, *name});
    } else if (statement->is(Kind::assign) || statement->is(Kind::typed_assign) || statement->is(Kind::multi_assign)) {
      syntax::each_assigned_place(*statement, [&](const Node& target) {
        if (target.is(Kind::name) && variables.insert(target.text).second)
          if (const auto name = find_name(target, target.text)) all.push_back({Symbol::Kind::variable, std::string(target.text), whole, *name});
      });
    }
  }
  return all;
}

std::vector<Candidate> Document::completion(std::uint32_t offset) const {
  const Span word = word_at(offset);
  const std::string whole = qualified({word.begin, offset});
  const std::string_view text = source_->text();
  std::vector<Candidate> all;
  if (const std::size_t dot = whole.find('.'); dot != std::string::npos) {
    for (std::string& each : assist::members_of(known_->program, whole.substr(0, dot))) all.push_back({std::move(each), Symbol::Kind::method});
    if (!all.empty()) return all;
  }
  const bool after_dot = word.begin > 0 && text[word.begin - 1] == '.';
  std::set<std::string> known;
  if (tree_ && !after_dot)
    each_binding(*tree_->root, [&](std::string_view name, const Node&, Bound::Kind kind) {
      if (known.insert(std::string(name)).second) all.push_back({std::string(name), symbol_kind(kind)});
    });
  for (const std::string& name : known_->program.names())
    if (name[0] != '_' && known.insert(name).second) all.push_back({name, after_dot ? Symbol::Kind::method : Symbol::Kind::function});
  if (after_dot) return all;
  for (std::string_view name : assist::built_in_names())
    if (known.insert(std::string(name)).second) all.push_back({std::string(name), Symbol::Kind::function});
  for (std::string_view name : assist::keywords()) all.push_back({std::string(name), Symbol::Kind::test});
  return all;
}

std::vector<assist::Suggestion> Document::fields(std::uint32_t offset, const types::Environment& environment) {
  const std::uint32_t begin = word_at(offset).begin;
  if (begin == 0 || source_->text()[begin - 1] != '.') return {};
  // The assistant loads no module, so the imports become a cell of their own, as if a notebook had run them before.
  std::string text(source_->text()), imports;
  for (std::size_t at = 0, end = 0; (end = text.find('\n', at)) < begin; at = end + 1) {
    if (!std::string_view(text).substr(at).starts_with("import ")) continue;
    imports.append(text, at, end + 1 - at);
    text[at] = '#';
  }
  if (!imports.empty()) known_->program.check(std::make_shared<const syntax::Source>(source_->name(), imports), environment);
  std::vector<assist::Suggestion> found = assist::Assistant(known_->program).complete(text, begin, environment).items;
  std::erase_if(found, [](const assist::Suggestion& each) { return each.kind != "field"; });
  return found;
}

TextPosition position_in(const syntax::Source& source, std::uint32_t offset) {
  const std::string_view text = source.text();
  offset = std::min<std::uint32_t>(offset, static_cast<std::uint32_t>(text.size()));
  const std::uint32_t line = source.position(offset).line;
  TextPosition at{line - 1, 0};
  for (std::uint32_t i = source.line_begin(line); i < offset;) {
    const unsigned bytes = bytes_of(static_cast<unsigned char>(text[i]));
    at.character += bytes == 4 ? 2 : 1;
    i += bytes;
  }
  return at;
}

std::uint32_t Document::offset(TextPosition position) const {
  const std::string_view text = source_->text();
  const std::uint32_t lines = source_->position(static_cast<std::uint32_t>(text.size())).line;
  if (position.line >= lines) return static_cast<std::uint32_t>(text.size());
  std::uint32_t at = source_->line_begin(position.line + 1);
  for (std::uint32_t units = 0; units < position.character && at < text.size() && text[at] != '\n';) {
    const unsigned bytes = bytes_of(static_cast<unsigned char>(text[at]));
    units += bytes == 4 ? 2 : 1;
    at += bytes;
  }
  return std::min<std::uint32_t>(at, static_cast<std::uint32_t>(text.size()));
}

}  // namespace m31::shell
