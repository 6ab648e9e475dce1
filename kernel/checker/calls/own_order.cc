#include "kernel/checker/calls/own_order.h"

#include <algorithm>
#include <unordered_set>

namespace m31::types {
namespace {

struct OrderedCall {
  std::string_view function;  // This is the name of a native function, or else of one in M31.
  std::size_t keys;           // This parameter is the list that is compared.
  std::string_view replacement;
};

constexpr OrderedCall ordered_calls[] = {
    {"sort.list", 0, "_sortRanked"},  {"sort.keys", 1, "_sortByRanked"}, {"top.list", 0, "_topRanked"},
    {"top.map", 0, "_topRanked"},     {"min.list", 0, "_minRanked"},     {"max.list", 0, "_maxRanked"},
    {"min.place", 0, "_leastRanked"}, {"max.place", 0, "_mostRanked"},   {"_least", 0, "_leastRanked"},
    {"_most", 0, "_mostRanked"},      {"sort.plain", 0, "_sortRanked"},
};
// These use `<`, which a key of several cells does not have.
constexpr OrderedCall calls_for_cells[] = {{"_least", 0, "_placeOfLeast"},
                                           {"_most", 0, "_placeOfMost"},
                                           {"_isSmaller", 1, "_isSmallerKey"},
                                           {"_isLarger", 1, "_isLargerKey"}};
constexpr std::size_t ranked_tuple_max = 4;

bool defines_less(Inference& in, const Type* type, syntax::Span span) {
  const Module* const module = type->kind == TypeKind::named ? in.module_of(type) : nullptr;
  if (!module || module->is_library || !module->fns.contains("<")) return false;
  // A `<` that is defined by means of `sort` or `min` relies on their order of the fields.
  std::unordered_set<const Instance*> seen;
  for (const Instance* caller = &in.instance; caller && seen.insert(caller).second; caller = caller->user)
    if (caller->def && caller->def->name == "<" && std::ranges::count(caller->params, type) > 0) return false;
  return !in.try_inferring([&] { return in.call_word("_ranks", {in.empty_of(list_of(type), span)}, span); }).has_errors;
}

// The containers are those that `_ranked` takes apart.
bool has_own_order(Inference& in, const Type* type, syntax::Span span) {
  type = without_none(type);
  if (type->kind == TypeKind::list ||
      (type->kind == TypeKind::tuple && type->args.size() > 1 && type->args.size() <= ranked_tuple_max))
    return std::ranges::any_of(type->args, [&](const Type* part) { return has_own_order(in, part, span); });
  return defines_less(in, type, span);
}

bool has_cells_as_parts(const Type* type) {
  if (type->kind != TypeKind::tuple && type->kind != TypeKind::record && type->kind != TypeKind::list) return false;
  return std::ranges::any_of(type->args, [](const Type* part) {
    return part->kind == TypeKind::any || without_none(part) != part || has_cells_as_parts(part);
  });
}

}  // namespace

Expr* call_with_own_order(Inference& in, const Match& match, const std::vector<Arg>& args, syntax::Span span) {
  const std::string_view function = match.def->native.empty() ? match.def->name : match.def->native;
  const auto item_of = [&](std::size_t parameter) {
    const Type* const list = in.vars.zonk(args[match.arg_of_param[parameter]].value->type);
    return list->args.empty() || in.vars.is_open(list) ? basic(TypeKind::never) : list->args.back();
  };
  if (function == "_ranked" && defines_less(in, item_of(0), span)) return in.call_word("_ranks", {args[0].value}, span);
  // A sort on disk is only tried out (read_once.h), so after this error the stream is sorted in memory.
  if (function == "sorter.start" && has_own_order(in, item_of(item_of(1)->kind == TypeKind::none ? 0 : 1), span))
    return in.error(span, "a type that defines `<` cannot be sorted on disk");
  if (function == "sort.descending" && has_own_order(in, in.vars.zonk(args[0].value->type), span))
    return in.error(span, "`desc` cannot reverse the order of a type that defines `<`",
                    "apply it to the fields that `<` compares");
  const auto* call = std::ranges::find(ordered_calls, function, &OrderedCall::function);
  if (call == std::end(ordered_calls) || !has_own_order(in, item_of(call->keys), span)) {
    call = std::ranges::find(calls_for_cells, function, &OrderedCall::function);
    if (call == std::end(calls_for_cells) || !has_cells_as_parts(item_of(call->keys))) return nullptr;
  }
  std::vector<Expr*> values;
  for (const int at : match.arg_of_param)
    if (at >= 0) values.push_back(args[at].value);
  return in.call_word(call->replacement, values, span);
}

}  // namespace m31::types
