#include "kernel/checker/infer/var_arguments.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "kernel/checker/flows/group_uses.h"
#include "kernel/checker/infer/narrowed_place.h"

namespace m31::types {
namespace {

using syntax::Kind;
using syntax::Node;

// A field or an index. The key of a field is its name as a string, because an Any can be reached in both ways.
struct WrittenStep {
  const Node* whole;
  const Node* key;
};

struct WrittenPlace {
  Arg* argument;
  std::string_view parameter;
  const Node* root = nullptr;
  std::vector<WrittenStep> steps = {};
};

bool is_literal_key(const Node& key) { return key.is(Kind::string_lit) || (key.is(Kind::int_lit) && key.number >= 0); }

// Returns false if the node is not a place.
bool read_place(Arena& arena, const Node& node, WrittenPlace& place) {
  if ((node.is(Kind::block) || node.is(Kind::expr_stmt)) && node.size() == 1) return read_place(arena, node[0], place);
  if (node.is(Kind::name)) {
    place.root = &node;
    return true;
  }
  if ((!node.is(Kind::member) && !node.is(Kind::index)) || !read_place(arena, node[0], place)) return false;
  if (node.is(Kind::member))
    place.steps.push_back({&node, node_with_kids(arena, {.kind = Kind::string_lit, .text = node.text}, {})});
  for (const Node* key : node.kids.subspan(1)) place.steps.push_back({&node, key});
  return true;
}

const Node& first_steps(Arena& arena, const WrittenPlace& place, std::size_t count) {
  const Node* node = place.root;
  for (const auto& [whole, key] : std::span(place.steps).first(count))
    node = node_with_kids(arena, *whole, whole->is(Kind::member) ? std::vector{node} : std::vector{node, key});
  return *node;
}

// Returns the steps at which the keys decide whether two places overlap, or nothing if they cannot overlap.
std::optional<std::vector<std::size_t>> deciding_steps(const WrittenPlace& a, const WrittenPlace& b) {
  if (a.root->text != b.root->text) return std::nullopt;
  std::vector<std::size_t> deciding;
  for (std::size_t i = 0; i < std::min(a.steps.size(), b.steps.size()); ++i) {
    const Node &one = *a.steps[i].key, &other = *b.steps[i].key;
    if (!is_literal_key(one) || !is_literal_key(other))
      deciding.push_back(i);
    else if (one.kind != other.kind || (one.is(Kind::int_lit) ? one.number != other.number : one.text != other.text))
      return std::nullopt;
  }
  return deciding;
}

void evaluate_keys_once(Inference& in, WrittenPlace& place, std::vector<Expr*>& before) {
  for (WrittenStep& step : place.steps) {
    if (is_literal_key(*step.key) || step.key->is(Kind::name)) continue;
    Expr* const key = in.infer(*step.key);
    const HiddenVariable kept = hidden_variable(in, "key@", key->type, step.key->span);
    before.push_back(in.set_local(kept.var->local, key, key->span));
    step.key = kept.name;
    place.argument->node = &first_steps(in.checker.arena, place, place.steps.size());
  }
  place.argument->value = in.infer(*place.argument->node);
}

Expr* overlap_test(Inference& in, const WrittenPlace& a, const WrittenPlace& b, const std::vector<std::size_t>& steps,
                   const std::string& message) {
  const syntax::Span span = b.argument->node->span;
  Expr* test = in.call_word("_refuseOverlap", {in.string_const(message, span)}, span, "collections");
  for (const std::size_t i : steps | std::views::reverse) {
    const std::vector operands{in.infer(first_steps(in.checker.arena, a, i)), in.infer(*a.steps[i].key),
                               in.infer(*b.steps[i].key)};
    test = in.if_expr(in.call_word("_isSameKey", operands, span, "collections"), test, in.none_const(span),
                      basic(TypeKind::none), span);
  }
  return test;
}

}  // namespace

void separate_var_arguments(Inference& in, const Match& match, std::vector<Arg>& args, std::vector<Expr*>& before) {
  const FnDef& def = *match.def;
  if (std::ranges::count(def.params, true, &ParamDef::is_var) < 2) return;
  std::vector<WrittenPlace> places;
  for (std::size_t i = 0; i < def.params.size(); ++i) {
    if (!def.params[i].is_var || match.arg_of_param[i] < 0) continue;
    WrittenPlace place{&args[match.arg_of_param[i]], def.params[i].name};
    if (place.argument->node && read_place(in.checker.arena, *place.argument->node, place)) places.push_back(place);
  }
  for (std::size_t second = 1; second < places.size(); ++second)
    for (WrittenPlace& first : std::span(places).first(second)) {
      const auto steps = deciding_steps(first, places[second]);
      if (!steps) continue;
      const std::string message =
          fmt::format("the `var` arguments `{}` and `{}` of `{}` overlap, so one of the changes would be lost",
                      first.parameter, places[second].parameter, def.name);
      if (steps->empty() && !in.checker.environment.is_stored) {
        in.error(places[second].argument->node->span, message, "copy one of them to another variable, and pass that");
        continue;
      }
      evaluate_keys_once(in, first, before);
      evaluate_keys_once(in, places[second], before);
      before.push_back(
          overlap_test(in, first, places[second], *steps, message + "; compare their keys or indices before the call"));
    }
}

}  // namespace m31::types
