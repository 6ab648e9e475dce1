#include "kernel/code/typed/vectorizer.h"

#include <algorithm>
#include <bit>
#include <map>
#include <utility>

#include "kernel/code/loop_shape.h"
#include "kernel/code/purity.h"
#include "kernel/code/typed/vector_steps.h"

namespace m31::code {
namespace {

using core::Expr;
using core::Op;
using core::Prim;
using StepKind = VectorStep::Kind;
using types::TypeKind;

constexpr std::size_t vector_steps_max = 400, vector_arguments_max = 48, vector_call_depth_max = 4;

// A native function that adds to its first argument, and the one that does so for the outputs of a run.
struct Accumulator {
  std::string_view of_row, of_block;
  bool has_group = false, has_value = true;
};
constexpr Accumulator accumulators[] = {
    {"sum.add", "sum.addBlock"},         {"sum.addCell", "sum.addBlock"},
    {"sum.addInt", "sum.addBlock"},      {"sum.addAt", "sum.addBlockAt", true},
    {"sums.add", "sums.addBlock", true}, {"groups.count", "groups.countBlock", true, false},
    {"list.append", "block.append"}};

// The fast paths of these have no effects. The bar of a group only rises, so a row that is behind it stays so.
constexpr std::string_view natives_for_each_row[] = {
    "groups.isDateBehind", "groups.isNumberBehind", "word.differs", "word.isIn",
    "word.isPrefix",       "word.isSuffix",         "word.order",   "word.orderCells",
    "word.length",         "trunc.float",           "floor.float",  "ceil.float",
    "round.float",         "round.places",          "sqrt.float",   "exp.float",
    "log.float",           "log10.float",           "float.int"};

bool is_increment(const Expr& expr) {
  if (expr.op != Op::set_local) return false;
  const Expr& sum = *expr.kids[0];
  return sum.op == Op::prim && static_cast<Prim>(sum.index) == Prim::int_add && sum.kids[0]->op == Op::local &&
         sum.kids[0]->index == expr.index && sum.kids[1]->op == Op::integer && sum.kids[1]->integer == 1;
}

// Counts the expressions for which the test is true.
std::size_t count_parts(const Expr& expr, const auto& test) {
  std::size_t count = test(expr) ? 1 : 0;
  for_each_part(expr, [&](const Expr& part) { count += count_parts(part, test); });
  return count;
}

// Follows all rows through the body at once. A row that meets an expression without a step is left to the loop.
class Vectorizer {
 public:
  Vectorizer(const RowLoop& loop, const ExprBuilder& build) : loop_(loop), build_(build) {}

  std::optional<VectorCode> run(Arena& arena) && {
    code_.run = build_.add_local(int_type());
    locals_[loop_.row] = row_number_;
    find_row_counters(*loop_.body);
    visit(*loop_.body);
    if (rows_ == VectorSteps::no_rows || is_too_large()) return std::nullopt;
    code_.plan = std::move(steps_).finish(left_, arena);
    return std::move(code_);
  }

 private:
  // The step of a Bool computes bits, and that of any other value words. An unknown value has none.
  using Value = std::optional<StepNumber>;

  static const types::Type* int_type() { return types::basic(TypeKind::int_); }
  static bool is_bool(const Expr& expr) { return expr.type->kind == TypeKind::boolean; }
  bool is_too_large() const {
    return steps_.size() > vector_steps_max || code_.arguments.size() > vector_arguments_max;
  }
  bool outlives_row(std::uint32_t local) const {
    return depth_ == 0 && (local < loop_.row || loop_.caches.contains(local));
  }

  Value leave() {
    left_ = steps_.either(left_, std::exchange(rows_, VectorSteps::no_rows));
    return std::nullopt;
  }
  void leave_where(StepNumber bits) { left_ = steps_.either(left_, steps_.both(rows_, bits)); }

  void find_row_counters(const Expr& statement) {
    if (statement.op == Op::block)
      for (const Expr* kid : statement.kids) find_row_counters(*kid);
    if (!is_increment(statement) || !outlives_row(statement.index)) return;
    const auto assigns = [&](const Expr& expr) { return expr.op == Op::set_local && expr.index == statement.index; };
    if (count_parts(*loop_.body, assigns) > 1) return;
    code_.row_counters.insert(statement.index);
    locals_[statement.index] =
        steps_.add({StepKind::arithmetic, Prim::wrap_add, {argument(*statement.kids[0]->kids[0]), row_number_}});
  }

  // The expression is evaluated before each block.
  std::uint64_t number_of_argument(const Expr& expr) {
    const auto found = std::ranges::find_if(code_.arguments, [&](const Expr* each) {
      return expr.op == Op::local && each->op == Op::local && each->index == expr.index;
    });
    if (found != code_.arguments.end()) return found - code_.arguments.begin();
    code_.arguments.push_back(build_.copy_of(expr));
    return code_.arguments.size() - 1;
  }
  StepNumber argument(const Expr& expr) {
    return steps_.add({.kind = is_bool(expr) ? StepKind::flag : StepKind::argument, .value = number_of_argument(expr)});
  }
  // No step takes other references, and passing a packed list would unpack it.
  Value same_for_all_rows(const Expr& expr) {
    return !expr.type->is_ref || expr.type->kind == TypeKind::string ? Value(argument(expr)) : std::nullopt;
  }
  Value of_words(const Expr& expr, StepNumber words) { return is_bool(expr) ? steps_.is_nonzero(words) : words; }

  Value visit(const Expr& expr) {
    if (rows_ == VectorSteps::no_rows || is_too_large()) return leave();
    if (loop_.cache_tests.contains(&expr)) return argument(expr);
    switch (expr.op) {
      case Op::none:
        return steps_.constant(0);
      case Op::boolean:
        return expr.integer != 0 ? VectorSteps::all_rows : VectorSteps::no_rows;
      case Op::integer:
        return steps_.constant(static_cast<std::uint64_t>(expr.integer));
      case Op::real:
        return steps_.constant(std::bit_cast<std::uint64_t>(expr.real));
      case Op::string:
      case Op::global:
        return same_for_all_rows(expr);
      case Op::local:
        return read(expr);
      case Op::set_local:
        return assign(expr);
      case Op::block:
        return std::ranges::fold_left(expr.kids, Value(), [&](Value, const Expr* kid) { return visit(*kid); });
      case Op::if_:
        return branch(expr);
      case Op::while_:
        return leave_if(*expr.kids[0]);
      case Op::prim:
        return primitive(expr);
      case Op::list_get:
        return item(expr);
      case Op::call:
        return call(expr);
      case Op::native:
        return native(expr);
      default:
        return leave();
    }
  }

  Value read(const Expr& local) {
    if (locals_.contains(local.index)) return locals_[local.index];
    const bool is_known =
        outlives_row(local.index) && (loop_.caches.contains(local.index) || !changes(*loop_.body, local.index));
    return is_known ? same_for_all_rows(local) : std::nullopt;
  }

  // Returns whether nothing depends on the rows that a counter has seen so far. The review of a table may come at any
  // row.
  bool is_only_counted(std::uint32_t local) const {
    const auto is_review = [&](const Expr& expr) {
      return expr.text == "partitioner.isDue" && expr.kids[0]->op == Op::local && expr.kids[0]->index == local;
    };
    return uses_of(*loop_.body, local) == 2 || count_parts(*loop_.body, is_review) > 0;
  }

  Value assign(const Expr& expr) {
    if (outlives_row(expr.index) && code_.row_counters.contains(expr.index)) {
      const Value before = locals_[expr.index];
      if (!before) return leave();
      return locals_[expr.index] = steps_.add({StepKind::arithmetic, Prim::wrap_add, {*before, steps_.constant(1)}});
    }
    if (!outlives_row(expr.index)) {
      const Value value = visit(*expr.kids[0]);
      return locals_[expr.index] = value;
    }
    const bool is_flag = expr.kids[0]->op == Op::boolean && uses_of(*loop_.body, expr.index) == 1;
    if (!is_flag && !(is_increment(expr) && is_only_counted(expr.index))) return leave();
    const Expr* const count = build_.native("block.outputCount", int_type(),
                                            {build_.read(code_.run), output({.rows = rows_, .has_words = false})});
    code_.commits.push_back(
        is_flag ? build_.if_else(build_.prim(Prim::int_ne, expr.kids[0]->type, {count, build_.integer(0)}),
                                 build_.copy_of(expr), build_.none())
                : build_.set(expr.index, build_.prim(Prim::int_add, int_type(), {build_.read(expr.index), count})));
    return std::nullopt;
  }

  Value leave_if(const Expr& condition) {
    const Value holds = visit(condition);
    if (!holds) return leave();
    leave_where(*holds);
    rows_ = steps_.first_only(rows_, *holds);
    return std::nullopt;
  }

  Value choice(StepNumber condition, Value then, Value otherwise) {
    if (!then || !otherwise || then == otherwise) return then == otherwise ? then : std::nullopt;
    return steps_.is_bool(*then)
               ? steps_.either(steps_.both(condition, *then), steps_.first_only(*otherwise, condition))
               : steps_.add({.kind = StepKind::choose, .inputs = {condition, *then, *otherwise}});
  }

  // Rows that have been left go on with arbitrary words, which saves steps.
  Value branch(const Expr& expr) {
    const Value condition = visit(*expr.kids[0]);
    if (!condition) return leave();
    const StepNumber before = rows_;
    auto other_locals = locals_;
    rows_ = steps_.both(before, *condition);
    const Value then = visit(*expr.kids[1]);
    const bool has_then = std::exchange(rows_, steps_.first_only(before, *condition)) != VectorSteps::no_rows;
    locals_.swap(other_locals);
    const Value otherwise = visit(*expr.kids[2]);
    const bool has_otherwise = rows_ != VectorSteps::no_rows;
    rows_ = has_then || has_otherwise ? before : VectorSteps::no_rows;
    if (!has_otherwise) locals_.swap(other_locals);
    if (!has_then || !has_otherwise) return has_then ? then : otherwise;
    for (const auto& [local, value] : other_locals) locals_[local] = choice(*condition, value, locals_[local]);
    return expr.type->kind == TypeKind::none ? std::nullopt : choice(*condition, then, otherwise);
  }

  Value primitive(const Expr& expr) {
    const Value a = visit(*expr.kids[0]), b = expr.kids.size() > 1 ? visit(*expr.kids[1]) : a;
    const auto prim = static_cast<Prim>(expr.index);
    if (!a || !b) return leave();
    if (prim == Prim::not_) return steps_.first_only(VectorSteps::all_rows, *a);
    if (is_bool(*expr.kids[0])) return leave();
    if ((prim >= Prim::int_eq && prim <= Prim::int_ge) || (prim >= Prim::float_eq && prim <= Prim::float_ge))
      return steps_.add({StepKind::compare, prim, {*a, *b}});
    if (std::ranges::count(vector_arithmetic, prim) == 0) return leave();
    const StepNumber result = steps_.add({StepKind::arithmetic, prim, {*a, *b}});
    leave_where(result);
    return result;
  }

  // The loop only reads its own lists within their bounds.
  Value item(const Expr& expr) {
    const Expr& list = *expr.kids[0];
    const Value index = visit(*expr.kids[1]);
    if (!index || depth_ > 0 || list.op != Op::local || !loop_.caches.contains(list.index)) return leave();
    const bool is_column = index == row_number_;
    return of_words(expr, steps_.add({.kind = is_column ? StepKind::column : StepKind::gather,
                                      .inputs = {is_column ? StepNumber{0} : *index},
                                      .value = number_of_argument(list)}));
  }

  Value call(const Expr& expr) {
    if (depth_ == vector_call_depth_max || changes_arguments(expr) || !expr.callee->body || expr.callee->gives_items)
      return leave();
    std::map<std::uint32_t, Value> locals;
    for (std::uint32_t i = 0; i < expr.kids.size(); ++i) locals[i] = visit(*expr.kids[i]);
    locals_.swap(locals);
    ++depth_;
    const Value result = visit(*expr.callee->body);
    --depth_;
    locals_.swap(locals);
    return expr.callee->body->type == expr.type ? result : std::nullopt;
  }

  Value native(const Expr& expr) {
    const bool has_state = !expr.kids.empty() && expr.kids[0]->op == Op::local && outlives_row(expr.kids[0]->index);
    if (expr.text == "partitioner.isDue" && has_state)
      return steps_.add({.kind = StepKind::earliest, .inputs = {steps_.both(rows_, argument(expr))}});
    if (const auto* const found = std::ranges::find(accumulators, expr.text, &Accumulator::of_row);
        found != std::end(accumulators) && has_state)
      return accumulate(expr, *found);
    if (std::ranges::count(natives_for_each_row, expr.text) == 0) return leave();
    VectorStep step{.kind = StepKind::call, .native = &expr};
    for (std::size_t i = 0; i < expr.kids.size(); ++i) {
      const bool is_state = i == 0 && has_state && expr.kids[0]->type->is_ref;
      const Value value = is_state ? argument(*expr.kids[0]) : visit(*expr.kids[i]);
      if (!value) return leave();
      step.inputs.at(i + 1) = *value;
    }
    step.inputs[0] = steps_.first_only(rows_, left_);
    const StepNumber result = steps_.add(step);
    leave_where(result);
    return of_words(expr, result);
  }

  const Expr* output(const VectorOutput& wanted) {
    return build_.integer(static_cast<std::int64_t>(steps_.add_output(wanted)));
  }

  // The function for a block is passed the state, the run, an output for each argument, and whether those are Floats.
  Value accumulate(const Expr& expr, const Accumulator& accumulator) {
    const bool is_list = accumulator.of_row == "list.append";
    const Expr* operand = expr.kids[accumulator.has_group && accumulator.has_value ? 2 : 1];
    if (operand->op == Op::box && !is_list) operand = operand->kids[0];
    const Value group = accumulator.has_group ? visit(*expr.kids[1]) : Value(0), value = visit(*operand);
    const bool are_floats = operand->type->kind == TypeKind::float_;
    if (!group || !value || (!are_floats && operand->type->kind != TypeKind::int_)) return leave();
    if (is_list && !appended_.insert(expr.kids[0]->index).second) return leave();  // The items would not alternate.
    if (!is_list && !are_floats && accumulator.has_value)
      leave_where(
          steps_.first_only(VectorSteps::all_rows, steps_.add({StepKind::is_small, {}, {*value}, block_summand_max})));
    ExprBuilder::Kids arguments{build_.copy_of(*expr.kids[0]), build_.read(code_.run)};
    if (accumulator.has_group) arguments.push_back(output({rows_, *group}));
    if (accumulator.has_value) arguments.push_back(output({.rows = rows_, .words = *value, .is_ordered = is_list}));
    arguments.push_back(build_.boolean(are_floats));
    code_.commits.push_back(build_.native(accumulator.of_block, ExprBuilder::none_type(), arguments));
    return VectorSteps::all_rows;
  }

  const RowLoop& loop_;
  const ExprBuilder& build_;
  VectorSteps steps_;
  const StepNumber row_number_ = steps_.add({.kind = StepKind::row_number});
  VectorCode code_;
  std::map<std::uint32_t, Value> locals_;
  std::set<std::uint32_t> appended_;
  StepNumber rows_ = VectorSteps::all_rows, left_ = VectorSteps::no_rows;
  std::size_t depth_ = 0;  // So many calls are being followed.
};

}  // namespace

std::optional<VectorCode> vectorize(const RowLoop& loop, const ExprBuilder& build, Arena& arena) {
  return Vectorizer(loop, build).run(arena);
}

}  // namespace m31::code
