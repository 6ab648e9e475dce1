// Types, where the grammar asks for one.
#include <algorithm>
#include <iterator>

#include "kernel/syntax/parser_core.h"

namespace m31::syntax {

bool Parser::begins_type(Tok kind) {
  static constexpr Tok kinds[] = {Tok::name, Tok::word_none, Tok::word_fn, Tok::open_brace, Tok::open_paren, Tok::open_square};   // the last is refused with advice
  return std::ranges::find(kinds, kind) != std::end(kinds);
}

// type1 {"|" type1}
const Node* Parser::type() {
  Nest nest(*this);
  if (panic_) return none();
  std::uint32_t first = at_;
  const Node* node = type_atom();
  if (!see(Tok::bar)) return node;
  Items members{node};
  while (see(Tok::bar)) {
    advance_joined();
    members.push_back(type_atom());
  }
  return make(Kind::type_union, from(first), {}, members);
}

const Node* Parser::type_atom() {
  Nest nest(*this);
  std::uint32_t first = at_;
  const Node* node = nullptr;
  switch (look()) {
    case Tok::word_none:
      advance();
      node = make(Kind::type_name, from(first), "None");
      break;
    case Tok::name:
      node = type_named();
      break;
    case Tok::word_fn:
      node = type_function();
      break;
    case Tok::open_brace: {
      Items fields;
      if (!bracketed_items(fields, &Parser::type_field, Tok::close_brace)) return none();
      node = make(Kind::type_record, from(first), {}, fields);
      break;
    }
    case Tok::open_paren: {
      Keep keep(*this);
      open_bracket();
      bracket_mode();
      Items types;
      bool comma = false;
      while (!panic_ && !see(Tok::close_paren)) {
        types.push_back(type());
        comma = see(Tok::comma);
        if (!next_item(Tok::close_paren)) break;
      }
      if (!close_bracket("`,` or `)`")) return none();
      node = types.size() == 1 && !comma ? types[0] : make(Kind::type_tuple, from(first), {}, types);
      break;
    }
    default:
      if (token().kind == Tok::end_of_text && operand_at_ == at_) wants_more = diagnostics.empty();
      if (!panic_ && see(Tok::open_square))
        error_here("expected a type, found `[`", "write `List[T]` for a list, or `Map[K, V]` for a map");
      else
        unexpected("a type");
      return none();
  }
  if (!panic_ && token_at(first).kind == Tok::open_paren) refuse_arrow_type(first);
  while (!panic_ && (see(Tok::question) || see(Tok::coalesce))) {
    unsigned count = see(Tok::question) ? 1 : 2;
    advance();
    for (; count; --count) node = make(Kind::type_optional, from(first), {}, {node});
  }
  return panic_ ? none() : node;
}

// Reports `(A) -> B` and `(A) => B`, the function types of other languages. The parameters begin at the token `first`.
void Parser::refuse_arrow_type(std::uint32_t first) {
  if (is_in_pattern_type_ || (!see(Tok::arrow) && !see(Tok::fat_arrow)) || !begins_type(token_at(at_ + 1).kind)) return;
  const std::string parameters = source_text(from(first));
  advance();
  const std::uint32_t result = at_;
  type_atom();
  if (panic_) return;
  const std::string right = "fn" + parameters + " -> " + source_text(from(result));
  error(from(first), "a function type begins with `fn`", "write `" + right + "`", {{from(first), right}});
}

// key ":" type
const Node* Parser::type_field() {
  std::uint32_t first = at_;
  std::string_view key;
  if (see(Tok::name) && token_at(at_ + 1).kind != Tok::colon) {
    error_here("a field needs a name and a type", "write `name: " + std::string(token().text) + "`");
    return none();
  }
  if (!field_key(key)) return none();
  if (!expect(Tok::colon, " after the field's name")) return none();
  const Node* declared = type();
  if (see(Tok::assign))
    error_here("fields cannot have default values", "put the default in a function that constructs the value: `fn make(" + source_text(from(first)) + " = ..): ..`");
  return make(Kind::type_field, from(first), key, {declared});
}

// a.b.c as one text
const Node* Parser::qualified_name(Kind kind) {
  std::uint32_t first = at_;
  if (!see(Tok::name)) {
    unexpected("a name");
    return none();
  }
  std::string_view text = token().text;
  advance();
  std::string joined;
  while (see(Tok::dot)) {
    advance();
    if (!see(Tok::name) && !is_word(look())) {
      unexpected("a name after `.`");
      return none();
    }
    if (joined.empty()) joined = text;
    joined += '.';
    joined += token().text;
    advance();
  }
  if (!joined.empty()) text = tree_.arena.copy(std::string_view(joined));
  return make(kind, from(first), text);
}

// qname ["[" type,+ "]"]
const Node* Parser::type_named() {
  std::uint32_t first = at_;
  const Node* name = qualified_name(Kind::type_name);
  if (panic_ || !see(Tok::open_square)) return name;
  Keep keep(*this);
  open_bracket();
  bracket_mode();
  Items args;
  do {
    args.push_back(type());
  } while (next_item(Tok::close_square));
  if (!close_bracket("`,` or `]`")) return none();
  return make(Kind::type_name, from(first), name->text, args);
}

// "fn" "(" type,* ")" "->" type1 ["uses" rec]
const Node* Parser::type_function() {
  std::uint32_t first = at_;
  advance();
  if (!see(Tok::open_paren)) {
    unexpected("`(` after `fn`");
    return none();
  }
  Items types;
  if (!bracketed_items(types, &Parser::type)) return none();
  if (!expect(Tok::arrow, " before the function type's result")) return none();
  types.push_back(type_atom());
  bool effects = see_name("uses");
  if (effects) types.push_back(uses());
  Node* made = make(Kind::type_fn, panic_ ? Span{} : from(first), {}, types);
  made->number = effects;
  return made;
}

}  // namespace m31::syntax
