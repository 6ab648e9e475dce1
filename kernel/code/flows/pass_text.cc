#include "kernel/code/flows/pass_text.h"

#include <utility>

#include "kernel/code/flows/plan_text.h"

namespace m31::code {
namespace {

using core::Expr;
using core::Op;
using types::TypeKind;

// Returns the outermost expression that the checker has made of this step, or null if it has merged it with the next.
template <class Test>
const Expr* made_of(const Expr& step, const Expr& expr, const Test& test) {
  if (expr.span.end == step.span.end && test(expr)) return &expr;
  for (const Expr* kid : expr.kids)
    if (const Expr* const found = made_of(step, *kid, test)) return found;
  return nullptr;
}

bool is_call_of(const Expr& expr, std::string_view prefix) {
  return is_library_call(expr) && expr.callee->name.starts_with(prefix);
}

// See share/m31/group_stages.m31.
bool is_on_groups(const Expr& expr) {
  if (!is_call_of(expr, "_")) return false;
  const std::string& name = expr.callee->name;
  return name.starts_with("_then") || name.ends_with("OfGroups") ||
         (name.ends_with("Entries") && expr.kids.size() == 1);
}

// Conversions and default arguments have the span of their step too.
bool is_result(const Expr& expr) {
  if (expr.kids.empty() || expr.op == Op::box || expr.op == Op::cast || expr.op == Op::set_local) return false;
  return !is_call_of(expr, "_firstItems") && !is_call_of(last_step_of(expr), "_typedLater");
}

// `count` and `freq` of strings are functions of the library, but a native word does their work.
bool is_native_word(const Expr& call) {
  if (!is_library_call(call) || call.kids.size() != 1) return call.op == Op::native;
  return (call.callee->name == "count" || call.callee->name == "freq") &&
         call.callee->locals[0].type == types::unary_of(TypeKind::stream, types::basic(TypeKind::string));
}

// Only flows over files and pipes are split. A list that is written out or looked up in the store is taken to be short.
bool advises_parallel(const Expr& call) {
  if (!is_library_call(call) || call.callee->name != "map") return false;
  const Expr& items = *call.kids[0];
  return items.type->kind == TypeKind::range ||
         (items.type->kind == TypeKind::list && (items.op == Op::local || items.op == Op::global));
}

void add_step(std::string& steps, std::string_view step) { steps.append(steps.empty() ? "" : " | ").append(step); }

class PassWriter {
 public:
  PassWriter(const Expr& explain, bool has_scratch_file)
      : flow_(*explain.kids[explained_flow]),
        has_scratch_file_(has_scratch_file),
        is_streaming_(is_stream(*explain.kids[explained_source])) {}

  std::string write(std::span<const Expr* const> steps) {
    std::string written;
    for (const Expr* step : steps) {
      add_step(written, step->text);
      const Expr* made = made_of(*step, flow_, is_result);
      if (!made && step == steps.back()) made = &flow_;
      // The values of fused groups are no lists, so their type would mean nothing to the reader.
      if (!made || (std::exchange(has_fused_groups_, false) && step->text == "values")) continue;
      add(*step, std::exchange(written, {}), last_step_of(*made));
      if (step == steps.front() && advises_parallel(last_step_of(*made)))
        lines_ += "\ncores    `map` uses one core here; for a slow function, `parallel` uses them all";
    }
    if (!native_.empty() || !in_vm_.empty()) end_pass("nothing is kept");
    if (is_streaming_) lines_ += "\nruns     when it is shown, or when a loop or a function such as `count` reads it";
    return lines_;
  }

 private:
  void add(const Expr& step, const std::string& written, const Expr& made) {
    if (is_mapped_program(made)) {
      if (!native_.empty() || !in_vm_.empty()) end_pass("nothing is kept");
      lines_ += "\nprogram  " + written + ": one copy for each block, several at a time";
      is_streaming_ = true;
    } else if (std::exchange(is_streaming_, is_stream(made))) {
      add_step(is_native_word(made) && in_vm_.empty() ? native_ : in_vm_, written);
      if (!is_streaming_ || is_call_of(made, "_sortFlow") || is_on_groups(made))
        end_pass("kept: " + kept_by(step, made));
      if (is_on_groups(made))
        lines_ += has_scratch_file_
                      ? "\ngroups   in partitions if they are many, and on disk if they do not fit in memory"
                      : "\ngroups   in one table in memory, because this code gets no scratch file";
    } else if (is_on_groups(made)) {
      lines_ +=
          "\nthen     " + written + ": in the VM, " + (has_scratch_file_ ? "partition by partition" : "in memory");
    } else if (is_streaming_) {
      lines_ += "\nflow     " + written + ": its items one by one, in memory";
    } else {
      lines_ += "\nthen     " + written + (is_native_word(made) ? ": native" : ": in the VM") + ", in memory -> " +
                types::show(made.type);
    }
  }

  std::string kept_by(const Expr& step, const Expr& made) {
    if (is_call_of(made, "_sortFlow"))
      return has_scratch_file_ ? "all items, on disk if they do not fit in memory" : "all items, in memory";
    const Expr* const fused = made_of(step, made, [](const Expr& each) { return is_call_of(each, "_accumulate"); });
    has_fused_groups_ = fused && (is_call_of(made, "_wholeGroups") || is_call_of(made, "_summaryEntries"));
    if (fused)
      return (fused->callee->name.ends_with("_summarize") ? "" : "for each key: ") +
             std::string(fused->kids[fused->kids.size() - 2]->text);
    if (is_on_groups(made)) return "for each key: sum";
    if (is_call_of(made, "summarize")) return "all rows, because the function needs them";
    return (is_call_of(made, "groupBy") ? "all rows, as " : "") + types::show(made.type);
  }

  void end_pass(const std::string& kept) {
    lines_ += "\npass     ";
    if (in_vm_.empty())
      lines_ += native_ + ": native, one pass over the data as it comes";
    else
      lines_ += (native_.empty() ? "" : native_ + ": native; ") + in_vm_ + ": in the VM, one item at a time";
    lines_ += "; " + kept;
    native_.clear();
    in_vm_.clear();
  }

  const Expr& flow_;
  const bool has_scratch_file_;
  bool is_streaming_, has_fused_groups_ = false;
  std::string lines_, native_, in_vm_;  // The last two are the steps of the pass that is open.
};

}  // namespace

std::string pass_text(const Expr& explain, bool has_scratch_file) {
  return PassWriter(explain, has_scratch_file).write(explain.kids.subspan(explained_steps));
}

}  // namespace m31::code
