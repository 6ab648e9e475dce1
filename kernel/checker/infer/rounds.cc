#include "kernel/checker/infer/rounds.h"

#include <algorithm>

namespace m31::types {
namespace {

void bind_to_never(Variables& vars, const Type* type) {
  type = vars.resolve(type);
  if (is_variable(type)) vars.bind(type, basic(TypeKind::never));
  for (const Type* part : type->args) bind_to_never(vars, part);
}

bool is_error(const syntax::Diagnostic& diagnostic) { return diagnostic.severity == syntax::Severity::error; }

}  // namespace

bool holds_unknown(const Variables& vars, const Type* type) {
  type = vars.resolve(type);
  if (is_template(type))
    return std::ranges::any_of(template_of(type)->captures,
                               [&](const Capture& capture) { return holds_unknown(vars, capture.type); });
  return is_variable(type) ||
         std::ranges::any_of(type->args, [&](const Type* part) { return holds_unknown(vars, part); });
}

Expr* probe_call(Inference& in, syntax::Span span, const std::function<Instance*()>& check) {
  if (in.instance.effort == Effort::plain) return in.poison(span);
  const std::size_t uses = in.instance.uses.size();
  const Instance* callee = check();
  in.instance.uses.resize(uses);  // Its errors are not reported.
  return callee ? in.make(Op::none, in.vars.with_unknowns(callee->result), span) : in.poison(span);
}

Rounds::Rounds(Checker& checker, Instance& instance) : checker_(checker), instance_(instance) {
  if (instance.plain_hints) {
    instance.name_hints = instance.plain_hints->names;
    instance.literal_hints = instance.plain_hints->literals;
  }
  instance.plain_hints.reset();
  instance.widened.clear();
  if (instance.is_probe)
    leave_plain_rounds();
  else
    instance.effort = Effort::plain;
}

void Rounds::leave_plain_rounds() {
  if (!instance_.plain_hints) instance_.plain_hints = {instance_.name_hints, instance_.literal_hints};
}

void Rounds::begin_round() {
  instance_.wider_arguments.clear();
  if (instance_.effort == Effort::plain) return;
  names_before_ = instance_.name_hints;
  literals_before_.clear();
  for (const auto& [node, type] : instance_.literal_hints) literals_before_[node] = checker_.vars.runtime(type);
}

std::vector<const Type*> Rounds::hinted_types() const {
  std::vector<const Type*> types;
  types.reserve(instance_.literal_hints.size() + instance_.name_hints.size());
  for (const auto& [node, type] : instance_.literal_hints) types.push_back(type);
  for (const auto& [name, type] : instance_.name_hints) types.push_back(type);
  return types;
}

void Rounds::widen_variables(const Inference& round) {
  leave_plain_rounds();
  for (const auto& [name, wider] : round.widenings) {
    instance_.name_hints[name] = wider.type;
    instance_.widened[name] = wider;
  }
}

// A function that read an empty top-level collection before the cell filled it has to be checked again.
bool Rounds::hint_for_functions(const Inference& round) {
  bool found = false;
  for (const auto& [node, type] : round.open_literals_)
    if (!checker_.vars.is_open(type))
      found |= instance_.literal_hints.try_emplace(node, checker_.vars.zonk(type)).second;
  return found;
}

bool Rounds::needs_another(const Inference& round) {
  Variables& vars = checker_.vars;
  const bool is_plain = instance_.effort == Effort::plain;
  const bool is_cell = round.is_cell_;
  if (is_plain && round.learned) return true;
  if (!round.learned && !round.widenings.empty()) {
    const auto is_widened_sooner = [&](const auto& each) {
      const auto before = instance_.widened.find(each.first);
      return each.second.is_of_earlier_cell &&
             (before == instance_.widened.end() || !before->second.is_of_earlier_cell);
    };
    const bool changes_start = std::ranges::any_of(round.widenings, is_widened_sooner);
    widen_variables(round);
    if (is_plain || changes_start) return true;
  }
  if (!is_plain && instance_.name_hints != names_before_) {
    // The collections may have been filled from a variable whose type has just changed.
    instance_.literal_hints.clear();
    if (!instance_.is_probe) instance_.effort = Effort::patient;
    return true;
  }

  const bool has_failed = round.reporter.error_count() > 0 || (is_cell && checker_.open_global_failed);
  const bool is_awaited = is_cell && checker_.open_global_read;
  if (is_plain && is_awaited && hint_for_functions(round)) return true;
  if (!is_plain) {
    for (const auto& [node, type] : round.open_literals_) instance_.literal_hints.try_emplace(node, type);
    const bool has_advanced = std::ranges::any_of(instance_.literal_hints, [&](const auto& hint) {
      const auto before = literals_before_.find(hint.first);
      return before == literals_before_.end() || before->second != vars.runtime(hint.second);
    });
    if (round.learned || (has_advanced && (has_failed || is_awaited))) return true;
  }

  // The unknown types of top-level variables belong to the cell, so a function must not guess sooner than it does.
  const bool reads_unknown =
      !is_cell && std::ranges::any_of(instance_.globals, [&](const auto& each) { return vars.is_open(each.second); });
  const Effort limit = reads_unknown ? std::min(checker_.cell_effort(), Effort::overloads) : Effort::empty;
  if (has_failed && !instance_.is_probe && try_harder(round, limit)) return true;
  checker_.open_global_failed |= reads_unknown && has_failed;
  return false;
}

bool Rounds::try_harder(const Inference& round, Effort limit) {
  if (instance_.effort >= limit) return false;
  if (instance_.effort == Effort::plain) {
    if (round.open_literals_.empty() && round.unknown_.empty() && instance_.literal_hints.empty() &&
        !round.has_empty_result_)
      return false;
    leave_plain_rounds();
    instance_.literal_hints.clear();  // An overload that was chosen too early may have determined them.
    instance_.effort = Effort::patient;
    return true;
  }
  const std::vector<const Type*> types = hinted_types();
  if (std::ranges::none_of(types, [&](const Type* type) { return checker_.vars.is_open(type); })) return false;
  if (instance_.effort == Effort::patient) {
    errors_before_guesses_ = instance_.diagnostics;
    std::erase_if(errors_before_guesses_, std::not_fn(is_error));
    uses_before_guesses_ = instance_.uses;
  }
  instance_.effort = static_cast<Effort>(static_cast<int>(instance_.effort) + 1);
  if (instance_.effort == Effort::empty) {
    for (const Type* type : types) bind_to_never(checker_.vars, type);
    for (auto& [node, type] : instance_.literal_hints) type = checker_.vars.zonk(type);
    for (auto& [name, type] : instance_.name_hints) type = checker_.vars.zonk(type);
  }
  return true;
}

// If a mistake kept a collection from getting its type, the errors that a guess then causes are not the user's.
void Rounds::drop_follow_up_errors(const Inference& round) {
  if (instance_.effort <= Effort::patient || instance_.is_probe) return;
  const std::vector<syntax::Diagnostic> all = instance_.diagnostics;
  const std::vector<Instance*> uses = instance_.uses;
  instance_.diagnostics.clear();
  for (const syntax::Diagnostic& each : all) {
    const auto earlier = std::ranges::find_if(errors_before_guesses_, [&](const syntax::Diagnostic& other) {
      return other.span.begin == each.span.begin && other.span.end == each.span.end;
    });
    if (!is_error(each))
      instance_.diagnostics.push_back(each);
    else if (earlier != errors_before_guesses_.end())  // Its earlier wording shows no guessed type.
      instance_.diagnostics.push_back(earlier->cause == syntax::Cause::not_inferred ? each : *earlier);
  }
  std::erase_if(instance_.uses, [&](Instance* each) { return std::ranges::count(uses_before_guesses_, each) == 0; });
  // The errors of a callee that is still being checked may be gone in its next round.
  const auto is_done = [](const Instance* each) { return each->state == Instance::State::done; };
  if (round.reporter.error_count() > 0 || (std::ranges::all_of(uses, is_done) && round.reporter.is_wrong_below(0)))
    return;
  instance_.diagnostics = all;
  instance_.uses = uses;
}

}  // namespace m31::types
