#include "kernel/code/flows/stream_origins.h"

#include <algorithm>
#include <set>
#include <utility>

#include "kernel/code/expr_builder.h"
#include "kernel/code/flows/plan_text.h"
#include "kernel/code/flows/reshaping_stages.h"
#include "kernel/code/flows/used_fields.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;

constexpr std::size_t origin_size_max = 32, call_depth_max = 8, followed_calls_max = 1000;

OriginPtr source_origin(const Expr& step) {
  for (const std::string_view maker : {"csv.opened", "tsv.opened", "json.opened", "parquet.opened"})
    if (is_reader(step) && maker.starts_with(stage_name(step))) return std::make_shared<Origin>(Origin{&step, maker});
  return std::make_shared<Origin>(Origin{&step, "files.opened"});
}

OriginPtr stage_origin(const Expr& step, std::vector<OriginPtr> inputs) {
  Origin origin{&step, step.callee ? std::string_view(step.callee->identity) : step.text, step.callee,
                std::move(inputs)};
  for (const OriginPtr& input : origin.inputs) {
    origin.size += input ? input->size : 0;
    origin.is_shared |= input && input->is_shared;
  }
  return origin.size > origin_size_max ? nullptr : std::make_shared<Origin>(std::move(origin));
}

OriginPtr in_shared_variable(const OriginPtr& origin) {
  if (!origin) return nullptr;
  const auto copy = std::make_shared<Origin>(*origin);
  copy->is_in_variable = copy->is_shared = true;
  return copy;
}

// Returns whether the function of a stage was compiled for another type of the variable that `assignment` sets.
bool reads_old_type(const Expr& expr, const Expr& assignment, std::set<const FnInstance*>& seen) {
  bool is_found = expr.op == Op::global && expr.text == assignment.text && expr.type != assignment.kids[0]->type;
  if (expr.callee && std::ranges::binary_search(expr.callee->globals, assignment.text) &&
      seen.insert(expr.callee).second)
    is_found = reads_old_type(*expr.callee->body, assignment, seen);
  for_each_part(expr, [&](const Expr& part) { is_found = is_found || reads_old_type(part, assignment, seen); });
  return is_found;
}

bool is_outdated_by(const OriginPtr& origin, const Expr& assignment) {
  if (!origin) return false;
  std::set<const FnInstance*> seen;
  return (origin->frame && reads_old_type(*origin->frame->body, assignment, seen)) ||
         std::ranges::any_of(origin->inputs, [&](const OriginPtr& input) { return is_outdated_by(input, assignment); });
}

// Returns whether the next iteration, or the handler of an error, may read a stream that this part of `expr` has read.
bool may_be_read_again(const Expr& expr, const Expr& part) {
  if (expr.op == Op::try_ || expr.op == Op::finally_) return &part == expr.kids[0];
  return expr.op == Op::while_ || (expr.op > Op::while_ && expr.op <= Op::for_receiver && &part != expr.kids[0]);
}

// It goes through the body once, in order, and takes the last assignment of a variable to be the one that counts.
class OriginFinder {
 public:
  struct Search {
    GlobalOrigins& globals;
    std::size_t calls = 0;
  };

  OriginFinder(const FnInstance& function, std::span<const OriginPtr> parameters, Search& search, std::size_t depth)
      : function_(function), search_(search), depth_(depth) {
    for (std::uint32_t i = 0; i < function.parameter_count + function.capture_count; ++i)
      if (function.locals[i].type->kind == types::TypeKind::stream)
        assign(variables_[{i, {}}], i < parameters.size() ? parameters[i] : nullptr);
  }

  OriginPtr result() {
    find_second_reads(*function_.body);
    const OriginPtr value = visit(*function_.body);
    if (is_stream(value_of(*function_.body))) results_.push_back(value);
    return results_.size() == 1 ? results_[0] : nullptr;
  }
  Origins take_origins() { return std::move(origins_); }

 private:
  struct Variable {
    OriginPtr origin;
    bool is_assigned = false, was_read = false;
    bool may_be_shared = false;  // This stays set, because a later assignment may be skipped.
    unsigned loops = 0;          // It was assigned inside so many loops and `try` blocks.
  };
  Variable& variable_of(const Expr& expr) {
    const bool is_global = expr.op == Op::global || expr.op == Op::set_global;
    return variables_[{is_global ? 0 : expr.index, is_global ? expr.text : ""}];
  }

  // The checker refuses most second uses of a stream, but not one in the guard of a `match`, for example.
  void find_second_reads(const Expr& expr) {
    if (is_explain(expr)) return;
    for_each_part(expr, [this](const Expr& part) { find_second_reads(part); });
    if ((expr.op == Op::set_local || expr.op == Op::set_global) && is_stream(*expr.kids[0]))
      variable_of(expr).was_read = false;
    if ((expr.op == Op::local || expr.op == Op::global) && is_stream(expr) &&
        std::exchange(variable_of(expr).was_read, true))
      variable_of(expr).may_be_shared = true;
  }

  void assign(Variable& variable, OriginPtr origin) const {
    if (variable.is_assigned && branches_ > 0) {
      variable.may_be_shared |= !variable.origin || variable.origin->is_shared;
      // `explain` does not call this function, so it could not tell which stages it returns.
      if (depth_ > 0) origin = nullptr;
    }
    variable = {std::move(origin), true, false, variable.may_be_shared, loops_};
  }

  OriginPtr read(const Expr& expr) {
    const Variable& variable = variable_of(expr);
    const auto reads_it = [&](const FnInstance* other) {
      return std::ranges::binary_search(other->globals, expr.text);
    };
    if (expr.op == Op::global && (!function_.is_last_cell || std::ranges::any_of(function_.callees, reads_it))) {
      const auto found = search_.globals.find(expr.text);
      return found == search_.globals.end() ? nullptr : in_shared_variable(found->second);
    }
    return variable.may_be_shared || loops_ > variable.loops ? in_shared_variable(variable.origin) : variable.origin;
  }

  void note_assignment(const Expr& assignment, const OriginPtr& origin) {
    if (is_stream(*assignment.kids[0])) assign(variable_of(assignment), origin);
    if (assignment.op != Op::set_global) return;
    std::erase_if(search_.globals, [&](const auto& known) {
      return known.first == assignment.text || is_outdated_by(known.second, assignment);
    });
    if (origin) search_.globals[assignment.text] = origin;
  }

  OriginPtr after_call(const Expr& call, std::vector<OriginPtr> arguments) {
    const FnInstance& callee = *call.callee;
    if (!callee.body || std::ranges::count(callee.is_var, true) > 0) return nullptr;
    if (callee.is_of_library && (arguments.empty() || !arguments[0])) return nullptr;
    if (callee.gives_items) return callee.is_of_library ? stage_origin(call, std::move(arguments)) : nullptr;
    // Any other function of the library may read its stream at once, unless it is another name for a stage.
    if (callee.is_of_library && callee.body->op == Op::block && callee.body->kids.size() > 1) return nullptr;
    if (depth_ == call_depth_max || ++search_.calls > followed_calls_max) return nullptr;
    OriginPtr origin = OriginFinder(callee, arguments, search_, depth_ + 1).result();
    if (!origin || !callee.is_of_library) return origin;
    const auto renamed = std::make_shared<Origin>(*origin);  // `uniq` has roles that `uniqBy` lacks.
    if ((call.kids.size() == 1 || is_reshaping(call)) && origin->size == arguments[0]->size + 1) renamed->step = &call;
    renamed->described = call.described;
    return renamed;
  }

  OriginPtr origin_of(const Expr& expr) {
    if (expr.op == Op::local || expr.op == Op::global) return read(expr);
    if (expr.op == Op::host) return is_fresh_source(expr) ? source_origin(expr) : nullptr;
    std::vector<OriginPtr> kids;
    for (const Expr* kid : expr.kids) kids.push_back(known(*kid));
    if (is_mapped_program(expr)) return source_origin(expr);
    if (expr.op == Op::call) return after_call(expr, std::move(kids));
    if (expr.op == Op::block && !kids.empty()) return kids.back();
    if (expr.op != Op::native || kids.empty() || !kids[0]) return nullptr;
    if (is_reader(expr)) return kids[0]->inputs.empty() ? source_origin(expr) : nullptr;
    return is_itemwise(expr) ? stage_origin(expr, std::move(kids)) : nullptr;
  }

  OriginPtr known(const Expr& expr) const {
    const auto found = origins_.find(&expr);
    return found == origins_.end() ? nullptr : found->second;
  }

  OriginPtr visit(const Expr& expr) {
    const bool is_choice = expr.op == Op::if_ || expr.op == Op::try_ || expr.op == Op::select;
    for_each_part(expr, [&](const Expr& part) {
      const unsigned is_repeated = may_be_read_again(expr, part) ? 1 : 0;
      const unsigned may_be_skipped = is_choice ? 1 : is_repeated;
      loops_ += is_repeated, branches_ += may_be_skipped;
      visit(part);
      loops_ -= is_repeated, branches_ -= may_be_skipped;
    });
    if (expr.op == Op::set_local || expr.op == Op::set_global) note_assignment(expr, known(*expr.kids[0]));
    if (expr.op == Op::return_ && depth_ > 0) results_.push_back(known(*expr.kids[0]));
    OriginPtr origin = is_stream(expr) ? origin_of(expr) : nullptr;
    if (!origin || origin->step->type != expr.type) return nullptr;
    return origins_[&expr] = std::move(origin);
  }

  const FnInstance& function_;
  Search& search_;
  const std::size_t depth_;
  std::map<std::pair<std::uint32_t, std::string_view>, Variable> variables_;
  unsigned loops_ = 0, branches_ = 0;  // The expression at hand is inside so many.
  std::vector<OriginPtr> results_;
  Origins origins_;
};

}  // namespace

Origins find_origins(const FnInstance& function, std::span<const OriginPtr> parameters, GlobalOrigins& globals) {
  OriginFinder::Search search{globals};
  OriginFinder finder(function, parameters, search, 0);
  finder.result();
  return finder.take_origins();
}

}  // namespace m31::code
