#include "kernel/checker/infer/loop_globals.h"

#include <algorithm>

#include "kernel/checker/infer/widening.h"

namespace m31::types {
namespace {

// The collection of a `for` is only evaluated once.
std::uint32_t repeated_begin(const syntax::Node& node, std::uint32_t loop_begin) {
  if (node.is(syntax::Kind::for_) && node.span.begin == loop_begin) return node[1].span.end;
  for (const syntax::Node* kid : node.kids)
    if (kid->span.begin <= loop_begin && loop_begin < kid->span.end) return repeated_begin(*kid, loop_begin);
  return loop_begin;
}

void add_names_within(const syntax::Node& node, std::uint32_t begin, syntax::Span assignment,
                      std::set<std::string_view>& names) {
  if (node.span.end <= begin || node.span.begin >= assignment.end) return;
  if (node.is(syntax::Kind::multi_assign)) assignment.end = std::max(assignment.end, node.span.end);
  if (node.is(syntax::Kind::method_call) || (node.is(syntax::Kind::name) && node.span.begin != assignment.begin))
    names.insert(node.text);
  for (const syntax::Node* kid : node.kids) add_names_within(*kid, begin, assignment, names);
}

bool is_read_again(Inference& in, const std::string& name, std::uint32_t loop_begin, syntax::Span assignment) {
  const std::uint32_t begin = repeated_begin(*in.context.root, loop_begin);
  std::set<std::string_view> names;
  add_names_within(*in.context.root, begin, assignment, names);
  if (names.contains(name) && in.instance.globals.contains(name)) return true;
  std::vector<const Instance*> called;
  for (const Instance* each : in.instance.uses)
    if (each->def && !each->def->context.module->is_library ? names.contains(each->def->name)
                                                            : each->used_at.begin >= begin)
      called.push_back(each);
  std::unordered_set<const Instance*> seen(called.begin(), called.end());
  for (std::size_t i = 0; i < called.size(); ++i)
    for (const Instance* each : called[i]->uses)
      if (seen.insert(each).second) called.push_back(each);
  return std::ranges::any_of(called, [&](const Instance* each) { return each->globals.contains(name); });
}

}  // namespace

const Type* type_assigned_in_loop(Inference& in, std::string_view name, const Type* given, std::uint32_t loop_begin,
                                  syntax::Span assignment) {
  const auto earlier = in.checker.globals.find(name);
  if (earlier == in.checker.globals.end() || !earlier->second.type || in.widenings.contains(earlier->first))
    return given;
  const Type *const before = in.vars.zonk(earlier->second.type), *const after = in.vars.zonk(given);
  if (before == after || after->kind == TypeKind::never || in.vars.is_open(before) || in.vars.is_open(after) ||
      in.instance.widened.contains(name) || !is_read_again(in, earlier->first, loop_begin, assignment))
    return given;
  if (before->kind == TypeKind::any || is_subset(after, before)) return before;
  const Type* const both = is_wider(before, after) ? after : is_wider(after, before) ? before : basic(TypeKind::any);
  in.widenings.try_emplace(earlier->first, both, assignment, true);
  return given;
}

}  // namespace m31::types
