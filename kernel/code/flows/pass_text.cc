#include "kernel/code/flows/pass_text.h"

#include <set>
#include <utility>

#include "kernel/code/flows/flow_effects.h"
#include "kernel/code/flows/packed_roles.h"
#include "kernel/code/flows/plan_text.h"
#include "kernel/types/packable.h"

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

using Operator = core::Operator;

bool has_kind(const Expr& expr, Operator::Kind kind) { return expr.described && expr.described->kind == kind; }
bool is_on_groups(const Expr& expr) { return has_kind(expr, Operator::Kind::on_groups); }
// Returns whether the checker has put this in place of a call, and it reads all of its input before it returns.
bool gathers(const Expr& expr) {
  return expr.described && !expr.described->is_as_written && !expr.described->keeps.empty();
}

std::string line_about(const Operator& step, bool has_scratch_file) {
  constexpr const char* labels[] = {"\ngroups   ", "\nsort     ", "\njoin     ", "\nbuffer   "};
  const bool groups = step.kind == Operator::Kind::grouping;
  std::string line = labels[std::to_underlying(step.kind)];
  if (step.may_use_disk && has_scratch_file)
    line += groups ? "in partitions if they are many, and on disk if they do not fit in memory"
                   : "on disk if it does not fit in memory";
  else
    line.append(groups ? "in one table " : "")
        .append("in memory, because ")
        .append(step.may_use_disk      ? "this code gets no scratch file"
                : step.why_not.empty() ? "its whole result is kept"
                                       : step.why_not);
  return line.append("; ").append(step.written).append(groups ? " keeps for each key: " : " keeps ").append(step.keeps);
}

// Conversions and default arguments have the span of their step too.
bool is_result(const Expr& expr) {
  if (expr.kids.empty() || expr.op == Op::box || expr.op == Op::cast || expr.op == Op::set_local) return false;
  return !has_kind(last_step_of(expr), Operator::Kind::prelude);
}

// `count` and `freq` of strings are functions of the library, but a native word does their work.
bool is_native_word(const Expr& call) {
  if (!is_library_call(call)) return call.op == Op::native;
  return ((call.callee->name == "count" && call.kids.size() == 1) || stage_name(call) == "freq") &&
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

bool is_inside_packed_form(const Expr& call, const Expr& flow) {
  const Expr* inner = &flow;
  for (std::uint32_t depth = 1; flow.packed_form && depth < flow.packed_form->index; ++depth) {
    inner = inner->kids[0];
    if (inner == &call) return true;
  }
  return std::ranges::any_of(flow.kids, [&](const Expr* kid) { return is_inside_packed_form(call, *kid); });
}

std::string why_not_on_columns(const Expr& call, const PackedRole& role) {
  const std::string_view name = stage_name(call);
  if (call.op == Op::call && !is_library_call(call)) return "gets the columns, and its own calls decide";
  if (name.ends_with("save")) return "makes a few rows at a time";
  if (call.op == Op::call && has_effects(*call.callee)) return "unpacks the rows, because it has effects";
  if (name.starts_with("summarize") || name == "groupBy")
    return "unpacks the rows, because its groups are needed as lists";
  return role.name.empty() ? "unpacks the rows, because it has no form for columns"
                           : "unpacks the rows, because it has no form for columns with these arguments";
}

class PassWriter {
 public:
  PassWriter(const Expr& explain, bool has_scratch_file, bool is_packed)
      : flow_(*explain.kids[explained_flow]),
        has_scratch_file_(has_scratch_file),
        reads_stream_(is_stream(*explain.kids[explained_source])),
        is_packed_(is_packed) {}

  std::string write(std::span<const Expr* const> steps) {
    std::string written;
    for (const Expr* step : steps) {
      add_step(written, step->text);
      const Expr* made = made_of(*step, flow_, is_result);
      if (!made && step == steps.back()) made = &flow_;
      // The values of fused groups are no lists, so their type would mean nothing to the reader.
      if (!made || (std::exchange(has_fused_groups_, false) && step->text == "values")) continue;
      note_operators(*made);
      if (is_packed_) {
        add_packed(std::exchange(written, {}), last_step_of(*made));
        continue;
      }
      add(*step, std::exchange(written, {}), last_step_of(*made));
      if (native_.empty() && in_vm_.empty()) list_operators();
      if (step == steps.front() && advises_parallel(last_step_of(*made)))
        lines_ += "\ncores    `map` uses one core here; for a slow function, `parallel` uses them all";
    }
    note_operators(flow_);
    if (!native_.empty() || !in_vm_.empty()) end_pass();
    list_operators();
    if (is_streaming_) lines_ += "\nruns     when it is shown, or when a loop or a function such as `count` reads it";
    return lines_;
  }

 private:
  void add(const Expr& step, const std::string& written, const Expr& made) {
    if (is_mapped_program(made)) {
      if (!native_.empty() || !in_vm_.empty()) end_pass();
      lines_ += "\nprogram  " + written + ": one copy for each block, several at a time";
      is_streaming_ = true;
    } else if (std::exchange(is_streaming_, is_stream(made))) {
      add_step(is_native_word(made) && in_vm_.empty() ? native_ : in_vm_, written);
      if (!is_streaming_ || gathers(made) || is_on_groups(made)) end_pass(kept_by(step, made));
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

  void add_packed(const std::string& written, const Expr& made) {
    const PackedRole role = packed_role_of(stage_name(made));
    const bool is_fused = is_inside_packed_form(made, flow_);
    const bool has_columns =
        is_fused || made.packed_form || made.text == "count.list" || (!role.name.empty() && role.form.empty());
    lines_ += "\nthen     " + written + ": " + (has_columns ? "on columns" : why_not_on_columns(made, role));
    is_packed_ = is_fused || (has_columns && role.returns_table && types::is_packable(made.type));
    is_streaming_ = is_stream(made);
  }

  // If the source is in memory, the operators that stay there are not listed.
  void note_operators(const Expr& expr) {
    for (const Operator* each : operators_of(expr))
      if ((reads_stream_ || !each->is_as_written || each->may_use_disk) && noted_.insert(each).second)
        unlisted_.push_back(each);
  }

  void list_operators() {
    for (const Operator* each : std::exchange(unlisted_, {})) lines_ += line_about(*each, has_scratch_file_);
  }

  std::string kept_by(const Expr& step, const Expr& made) {
    if (const Expr* const found = made_of(step, made, gathers)) {
      const Operator& gatherer = *found->described;
      const std::string keeps(gatherer.keeps);
      has_fused_groups_ = gatherer.written == "groupBy(..)" && keeps != "all rows";
      if (gatherer.kind == Operator::Kind::grouping) return "for each key: " + keeps;
      return !gatherer.may_use_disk
                 ? keeps
                 : keeps + (has_scratch_file_ ? ", on disk if they do not fit in memory" : ", in memory");
    }
    if (is_on_groups(made)) return "its groups";  // They are made in a function of the program.
    if (is_library_call(made) && made.callee->name.starts_with("summarize"))
      return "all rows, because the function needs them";
    return (is_library_call(made) && made.callee->name == "groupBy" ? "all rows, as " : "") + types::show(made.type);
  }

  void end_pass(std::string kept = {}) {
    if (kept.empty() && !unlisted_.empty()) kept = unlisted_.back()->keeps;
    lines_ += "\npass     ";
    if (in_vm_.empty())
      lines_ += native_ + ": native, one pass over the data as it comes";
    else
      lines_ += (native_.empty() ? "" : native_ + ": native; ") + in_vm_ + ": in the VM, one item at a time";
    lines_ += kept.empty() ? "; nothing is kept" : "; kept: " + kept;
    native_.clear();
    in_vm_.clear();
  }

  const Expr& flow_;
  const bool has_scratch_file_, reads_stream_;
  bool is_packed_;
  bool is_streaming_ = reads_stream_, has_fused_groups_ = false;
  std::set<const Operator*> noted_;
  std::vector<const Operator*> unlisted_;
  std::string lines_, native_, in_vm_;  // The last two are the steps of the pass that is open.
};

}  // namespace

std::string pass_text(const Expr& explain, bool has_scratch_file, bool is_packed) {
  return PassWriter(explain, has_scratch_file, is_packed).write(explain.kids.subspan(explained_steps));
}

}  // namespace m31::code
