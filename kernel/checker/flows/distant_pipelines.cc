#include "kernel/checker/flows/distant_pipelines.h"

#include "kernel/checker/flows/group_uses.h"
#include "kernel/checker/infer/visible_names.h"
#include "kernel/code/flows/flow_roles.h"
#include "kernel/types/packable.h"

namespace m31::types {
namespace {

using syntax::Kind;
using syntax::Node;

constexpr std::int64_t checked_as_written = 1;  // This marks the variable in the second form.

// These only slice a list, so they need no flow.
bool only_fetches_rows(const CallStep& step) {
  constexpr std::string_view names[] = {"drop", "first", "isEmpty", "last", "len", "take"};
  return std::ranges::count(names, step.name) > 0 || (step.name == "count" && step.arguments.empty());
}

// Returns whether the function has the same result for a stream as for a list.
bool accepts_stream_alike(const CallStep& step) {
  using enum code::Role;
  constexpr code::Role roles[] = {lazy_stage, drops_items, sieve, carries, mergeable, reads_once};
  constexpr std::string_view others[] = {
      "correlation", "dropColumns", "groupBy",     "joinBy", "mapValues", "median", "quantile", "renameColumns", "sort",
      "sortBy",      "summarize",   "summarizeBy", "values", "chiSquare", "fit",    "fitLine",  "logistic"};
  return only_fetches_rows(step) || std::ranges::count(others, step.name) > 0 ||
         std::ranges::any_of(roles, [&](code::Role role) { return code::has_role(step.name, role); });
}

// Returns the number of the kid that a call of `explain` or of a `save` reads.
std::optional<std::size_t> consumed_kid_of(Inference& in, const Node& call) {
  const Node& callee = call.is(Kind::pipe) ? call[1] : call;
  if (call.is(Kind::call) && call.size() > 1 && call[0].text == "explain" && in.is_reflection("explain")) return 1;
  if (!callee.is(Kind::method_call) || callee.text != "save" || callee.size() < 2 || !callee[0].is(Kind::name) ||
      !Inference::is_capability(callee[0].text) || variable_type(in, callee[0].text))
    return std::nullopt;
  return call.is(Kind::pipe) ? 0 : 1;
}

const Node& first_input_of(Inference& in, const Node& call) {
  const std::optional<std::size_t> consumed = consumed_kid_of(in, call);
  const Node* input = consumed ? call.kids[*consumed] : &call;
  while (const std::optional<CallStep> step = CallStep::of(*input)) input = step->input;
  return *input;
}

class DistantPipeline {
 public:
  DistantPipeline(Inference& in, const Node& call) : in_(in), call_(call), consumed_(consumed_kid_of(in, call)) {
    table_ = consumed_ ? call.kids[*consumed_] : &call;
    for (auto step = CallStep::of(*table_); step; step = CallStep::of(*table_)) {
      if (!accepts_stream_alike(*step) || !means_library_function(in, step->name)) break;
      steps_.insert(steps_.begin(), *step);
      table_ = step->input;
    }
  }

  const Node* rewritten() const {
    if (!may_be_distant(*table_) || (steps_.empty() ? !consumed_ : only_fetches_rows(steps_[0]))) return nullptr;
    // A sort of a stream would make all rows, where that of a packed list only fetches columns.
    const bool is_saved = consumed_ && !call_.is(Kind::call);
    if (!is_saved && !steps_.empty() && steps_.back().name == "sortBy") return nullptr;
    const Node* const written = consuming(steps_over(as_written(*table_), std::identity()));
    const Inference::Trial plain = tried(*written);
    if (plain.has_errors || in_.vars.is_open(plain.type) || has_effects()) return nullptr;
    const Node* flow = flow_with(std::identity(), plain.type);
    if (!flow) return nullptr;
    // The second table of a join has to be a stream to stay on the agents.
    for (const CallStep& step : steps_) {
      if (!is_join(step) || !may_be_distant(*step.arguments[0])) continue;
      const auto scanned = [&](const Node* other) {
        return other == step.arguments[0] ? hidden_call("_scanDistant", other) : other;
      };
      if (const Node* const both = flow_with(scanned, plain.type)) flow = if_distant(step.arguments[0], both, flow);
    }
    return if_distant(table_, flow, written);
  }

 private:
  using Change = std::function<const Node*(const Node*)>;

  static bool is_join(const CallStep& step) { return step.name == "joinBy" && !step.arguments.empty(); }
  bool may_be_distant(const Node& name) const {
    const Type* const type =
        name.is(Kind::name) && name.number != checked_as_written ? variable_type(in_, name.text) : nullptr;
    return type && is_packable(in_.vars.zonk(type));
  }
  Inference::Trial tried(const Node& node) const {
    return in_.try_inferring([&] { return in_.infer(node); });
  }

  // A flow would change their order. Opening the second table of a join does not count.
  bool has_effects() const {
    const Node* const table = as_written(*table_);
    if (!tried(*steps_over(table, std::identity())).has_effects) return false;
    const Inference::Trial rest = tried(*steps_over(table, [&](const Node*) { return table; }));
    return rest.has_errors || rest.has_effects;
  }

  const Node* flow_with(const Change& second_table, const Type* wanted) const {
    const Node* flow = consuming(steps_over(hidden_call("_scanDistant", table_), second_table));
    if (wanted->kind == TypeKind::list && tried(*flow).type->kind == TypeKind::stream)
      flow = hidden_call(is_packable(wanted) ? "_persistedRows" : "_fetchedItems", flow);
    const Inference::Trial trial = tried(*flow);
    return trial.has_errors || trial.type != wanted ? nullptr : flow;
  }

  const Node* steps_over(const Node* input, const Change& second_table) const {
    for (const CallStep& step : steps_) {
      input = step.with(in_.checker.arena, input);
      if (!is_join(step)) continue;
      const Node& call = input->is(Kind::pipe) ? (*input)[1] : *input;
      const Node* const changed = with_kid(call, call.size() - step.arguments.size(), second_table(step.arguments[0]));
      input = input->is(Kind::pipe) ? with_kid(*input, 1, changed) : changed;
    }
    return input;
  }

  const Node* with_kid(const Node& node, std::size_t number, const Node* kid) const {
    std::vector<const Node*> kids(node.kids.begin(), node.kids.end());
    kids[number] = kid;
    return node_with_kids(in_.checker.arena, node, kids);
  }
  const Node* consuming(const Node* input) const { return consumed_ ? with_kid(call_, *consumed_, input) : input; }
  const Node* as_written(Node name) const {
    name.number = checked_as_written;
    return in_.checker.arena.make<Node>(name);
  }
  const Node* hidden_call(std::string_view name, const Node* argument) const {
    return group_call(in_.checker.arena, name, argument->span, {argument}, "kept_tables");
  }
  const Node* if_distant(const Node* table, const Node* then, const Node* otherwise) const {
    const auto make = [&](Kind kind, const std::vector<const Node*>& kids) {
      return node_with_kids(in_.checker.arena, {.kind = kind, .span = call_.span}, kids);
    };
    const auto block = [&](const Node* value) { return make(Kind::block, {make(Kind::expr_stmt, {value})}); };
    return make(Kind::if_, {hidden_call("_isDistant", table), block(then), block(otherwise)});
  }

  Inference& in_;
  const Node& call_;
  const std::optional<std::size_t> consumed_;
  const Node* table_ = nullptr;
  std::vector<CallStep> steps_;
};

}  // namespace

Expr* with_distant_form(Inference& in, const Node& call) {
  if (in.context.module->is_library) return nullptr;
  // An agent checks the cell again, and only knows the variables that it names.
  const auto global = in.checker.globals.find(first_input_of(in, call).text);
  if (!in.checker.may_have_persisted && (global == in.checker.globals.end() || !global->second.may_be_persisted))
    return nullptr;
  const Node* const both = DistantPipeline(in, call).rewritten();
  return both ? in.infer(*both) : nullptr;
}

}  // namespace m31::types
