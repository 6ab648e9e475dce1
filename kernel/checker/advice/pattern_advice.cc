#include "kernel/checker/advice/pattern_advice.h"

#include <fmt/format.h>

#include <algorithm>

namespace m31::types {

using syntax::Kind;
using syntax::Node;

namespace {

// Returns the pattern of a loop, a `select` arm or a parameter, or null for other nodes.
const Node* irrefutable_pattern_of(const Node& node) {
  if (node.is(Kind::for_) || node.is(Kind::for_clause) || node.is(Kind::select_arm)) return node.kids[0];
  return node.is(Kind::param) ? node.kids[2] : nullptr;
}

const Node* owner_of_pattern(const Node& node, syntax::Span part) {
  const Node* pattern = irrefutable_pattern_of(node);
  if (pattern && *pattern && pattern->span.begin <= part.begin && part.end <= pattern->span.end) return &node;
  const bool is_assignment = node.is(Kind::assign) || node.is(Kind::multi_assign);
  if (is_assignment && node.span.begin <= part.begin && part.end <= node.kids.back()->span.begin) return &node;
  for (const Node* kid : node.kids)
    if (const Node* found = owner_of_pattern(*kid, part)) return found;
  return nullptr;
}

std::string excerpt_of(const Inference& in, syntax::Span span) {
  constexpr std::size_t bytes_max = 60;
  std::string text = in.reporter.source_text(span);
  return text.empty() || text.size() > bytes_max || text.contains('\n') ? ".." : text;
}

// Returns the children of a non-empty node without the brackets around them.
std::string children_of(const Inference& in, const Node& node) {
  return excerpt_of(in, {node[0].span.begin, node.kids.back()->span.end});
}

std::string advice_on_end_of_channel(const std::string& receive, std::string_view raises) {
  return fmt::format("write `{}`; {}, which `try: .. catch (_: Ended): ..` handles", receive, raises);
}

std::string advice_by_type(const Inference& in, const Node& pattern, const Type* type) {
  const bool has_elements = (pattern.is(Kind::pat_list) || pattern.is(Kind::pat_tuple)) && pattern.size() > 0;
  if (type->kind == TypeKind::tuple && has_elements && pattern.size() == type->args.size())
    return "a tuple is matched with parentheses: write `(" + children_of(in, pattern) + ")`";
  if (type->kind == TypeKind::tuple)
    return fmt::format("write {} names in parentheses, with `_` for those that you do not need", type->args.size());
  if (const auto fields = field_names(type); !fields.empty())
    return fmt::format("use a single name, and read the fields with a dot, as in `r.{}`", fields[0]);
  return "use a single name instead of this pattern";
}

// Returns the first argument of a call such as `enumerate(m)` or `m | zip(xs)` if it is a map, and otherwise null.
const Node* map_passed_in(Inference& in, const Node& call) {
  const Node* first = call.is(Kind::call) && call.size() > 1              ? &call[1]
                      : call.is(Kind::method_call) || call.is(Kind::pipe) ? &call[0]
                                                                          : nullptr;
  const bool is_map = first && in.try_inferring([&] { return in.infer(*first); }).type->kind == TypeKind::map;
  return is_map ? first : nullptr;
}

std::string advice_for_loop(Inference& in, const Node& loop, const Node& pattern, const Type* type) {
  const Node& whole = loop[0];
  const std::string iterable = excerpt_of(in, loop[1].span);
  const bool is_whole = pattern.span.begin == whole.span.begin && pattern.span.end == whole.span.end;
  if (whole.size() != 2 || (!whole.is(Kind::pat_tuple) && !whole.is(Kind::pat_list)))
    return advice_by_type(in, pattern, type);
  const bool wants_pair = !is_whole && pattern.is(Kind::pat_tuple) && pattern.size() == 2;
  if (const Node* map = wants_pair && type->kind != TypeKind::tuple ? map_passed_in(in, loop[1]) : nullptr)
    return fmt::format("a function that iterates over a map sees only its keys: write `{}pairs({}){}`",
                       in.reporter.source_text({loop[1].span.begin, map->span.begin}), excerpt_of(in, map->span),
                       in.reporter.source_text({map->span.end, loop[1].span.end}));
  const std::string names = children_of(in, whole);
  const bool is_pair = is_whole && type->kind == TypeKind::tuple && type->args.size() == 2;
  // With a list pattern, a loop over a map yields only the keys.
  if (whole.is(Kind::pat_list) && is_whole && (is_pair || type->kind != TypeKind::tuple))
    return fmt::format("to iterate over pairs or a map, leave out the brackets: `for {} in {}`", names, iterable);
  const bool nests_second = pattern.span.begin == whole[1].span.begin && whole[0].is(Kind::pat_bind);
  if (iterable.contains("enumerate") || !(is_whole ? type->kind != TypeKind::tuple : nests_second))
    return advice_by_type(in, pattern, type);
  if (whole[0].is(Kind::pat_wild) || (whole[0].is(Kind::pat_bind) && whole[0].text == "_"))
    return fmt::format("a loop yields no index: write `for {} in {}`", excerpt_of(in, whole[1].span), iterable);
  return fmt::format("to get the index as well, write `for {} in enumerate({})`", names, iterable);
}

}  // namespace

std::string advice_for_pattern(Inference& in, const Node& pattern, const Type* type) {
  const Node* owner = in.context.root ? owner_of_pattern(*in.context.root, pattern.span) : nullptr;
  if (!owner) return "delete the arm";
  if (owner->is(Kind::for_) || owner->is(Kind::for_clause)) return advice_for_loop(in, *owner, pattern, type);
  if (owner->is(Kind::select_arm) && pattern.is(Kind::pat_tuple) && pattern.size() == 2 &&
      type->kind != TypeKind::tuple)
    return advice_on_end_of_channel(excerpt_of(in, pattern[0].span) + " = " + excerpt_of(in, (*owner)[1].span),
                                    "`select` skips channels that have ended, and raises `Ended` when all have");
  return advice_by_type(in, pattern, type);
}

std::string advice_for_targets(const Inference& in, const Node& assignment, const Type* type) {
  const Node& value = *assignment.kids.back();
  const std::string first = excerpt_of(in, assignment[0].span), second = excerpt_of(in, assignment[1].span);
  const std::string single = first + " = " + excerpt_of(in, value.span);
  const bool is_call = value.is(Kind::call) || value.is(Kind::method_call);
  const bool is_pair = assignment.size() == 3;
  if (is_pair && value.is(Kind::method_call) && value.text == "recv")
    return advice_on_end_of_channel(single, "it raises `Ended` at the end of the channel");
  const bool may_be_none = type->kind == TypeKind::union_ && is_subset(basic(TypeKind::none), type);
  const bool holds_tuple = may_be_none && std::ranges::any_of(type->args, [](const Type* each) {
                             return each->kind == TypeKind::tuple || each->kind == TypeKind::list;
                           });
  const auto fields = field_names(type);
  const bool names_field = std::ranges::count(fields, first) > 0;
  const bool is_lookup =
      value.size() == 2 && (value.is(Kind::index) || (value.is(Kind::method_call) && value.text == "get"));
  if (is_pair && is_lookup && !holds_tuple && !names_field) {
    const std::string map = excerpt_of(in, value[0].span), key = excerpt_of(in, value[1].span);
    const std::string test = fmt::format("to test for the key, write `{} = {} in {}`", second, key, map);
    return first == "_" ? test : fmt::format("{}; `{} = {}.get({})` returns the value or None", test, first, map, key);
  }
  if (may_be_none) return "the value may be None; supply a default with `??`, or use `match`";
  if (is_pair && is_call && (second.starts_with("err") || second == "_" || second == "ok"))
    return "write `" + single + "`; a failure is raised as an error, which `try: .. catch e: ..` handles";
  if (!fields.empty())
    return fmt::format("assign it to a single variable and read its fields: `r = ..; {} = r.{}`", first,
                       names_field ? first : fields[0]);
  return "assign it to a single variable: `x = ..`";
}

}  // namespace m31::types
