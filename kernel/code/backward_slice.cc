#include "kernel/code/backward_slice.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <unordered_set>
#include <utility>

#include "kernel/code/expr_builder.h"
#include "kernel/code/purity.h"
#include "kernel/vm/native.h"

namespace m31::code {
namespace {

// Returns whether `start` is the target, or may call it without another function of the program between them.
bool leads_to(const core::FnInstance* start, const core::FnInstance& target) {
  if (!start) return false;
  std::vector<const core::FnInstance*> reached{start};
  std::unordered_set<const core::FnInstance*> seen;
  for (std::size_t i = 0; i < reached.size(); ++i) {
    const core::FnInstance& next = *reached[i];
    if (next.identity == target.identity) return true;
    if ((next.is_of_library || next.is_hidden || !next.node) && seen.insert(&next).second)
      reached.insert(reached.end(), next.callees.begin(), next.callees.end());
  }
  return false;
}

// Walks a function from its end to its beginning, with the set of variables whose values still matter.
class Slicer {
  using Expr = core::Expr;
  using Op = core::Op;
  // It says why something matters, and is 0 if it does not. Bit n stands for a later iteration of the nth loop around
  // the call, and bit 0 for any other way.
  using Need = std::uint32_t;
  using Variable = std::pair<std::uint32_t, std::string_view>;  // A global has the symbol, and a local the number.
  using Live = std::map<Variable, Need>;
  struct Loop {
    Live after, head;
    Need body = 0;
  };
  static constexpr Need directly = 1, at_any_time = Need{1} << 31;
  static constexpr std::uint32_t loops_max = 30;
  static constexpr std::size_t steps_max = 20'000'000;

 public:
  Slicer(const core::FnInstance& function, const SliceCriterion& criterion, bool includes_sends)
      : function_(function), criterion_(criterion), includes_sends_(includes_sends) {}

  std::optional<BackwardSlice> run() {
    // The checker gives the native calls that it adds, as for a comprehension, the offset of their argument.
    if (criterion_.offset && !find_call(*function_.body, 0)) {
      may_be_native_ = true;
      if (!find_call(*function_.body, 0)) return std::nullopt;
    }
    slice_.is_chained = uses_of_callee_ > 1 && !is_callee_written_in_call_;
    if (!criterion_.offset) need_globals(criterion_.globals, directly);
    walk(*function_.body, 0);
    if (steps_ > steps_max) return std::nullopt;
    slice_.is_in_loop = call_depth_ > 0;
    slice_.parameters.resize(function_.parameter_count);
    for (const auto& [local, symbol] : std::views::keys(live_)) {
      if (!symbol.empty()) slice_.globals.insert(symbol);
      if (symbol.empty() && local < function_.parameter_count) slice_.parameters[local] = true;
    }
    return std::move(slice_);
  }

 private:
  static bool is_loop(Op op) {
    return op == Op::while_ || op == Op::for_range || op == Op::for_list || op == Op::for_map || op == Op::for_stream ||
           op == Op::for_receiver;
  }
  static bool may_call(Op op) {
    return op == Op::call || op == Op::call_closure || op == Op::native || op == Op::host || op == Op::spawn ||
           op == Op::for_stream;
  }
  static bool holds(const types::Type* type, types::TypeKind kind) {
    const auto holds_it = [kind](const types::Type* part) { return holds(part, kind); };
    return type && type->kind != types::TypeKind::fn &&
           (type->kind == kind || std::ranges::any_of(type->args, holds_it));
  }
  static Variable variable_of(const Expr& expr) {
    if (expr.place) return expr.place->is_global ? Variable{0, expr.place->symbol} : Variable{expr.place->local, {}};
    return expr.op == Op::global || expr.op == Op::set_global ? Variable{0, expr.text} : Variable{expr.index, {}};
  }

  bool is_call(const Expr& expr) const {
    return expr.span.begin == criterion_.offset && may_call(expr.op) && (may_be_native_ || expr.op != Op::native);
  }

  // All calls of a pipeline begin at the same offset, so several of them may be the one that runs the callee.
  void count_use_of_callee(const Expr& call) {
    const core::FnInstance& callee = *criterion_.callee;
    is_callee_written_in_call_ |=
        callee.source == function_.source && call.span.begin < callee.span.begin && callee.span.end <= call.span.end;
    const auto may_be_callee = [&](const Expr* argument) {
      if (argument->op == Op::closure) return leads_to(argument->callee, callee);
      return argument->type && argument->type->kind == types::TypeKind::fn;
    };
    if (leads_to(call.callee, callee) || std::ranges::any_of(call.kids, may_be_callee)) ++uses_of_callee_;
  }

  bool find_call(const Expr& expr, std::uint32_t depth) {
    bool is_found = is_call(expr);
    if (is_found) call_depth_ = std::max(call_depth_, depth);
    if (is_found && criterion_.callee) count_use_of_callee(expr);
    for_each_part(expr, [&](const Expr& part) {
      const bool is_repeated = is_loop(expr.op) && (expr.op == Op::while_ || &part != expr.kids[0]);
      if (!find_call(part, depth + (is_repeated ? 1 : 0))) return;
      is_found = true;
      if (is_repeated) around_call_.insert(&expr);
    });
    return is_found;
  }

  Need need_of(const Variable& variable) const {
    const auto found = live_.find(variable);
    return found == live_.end() ? 0 : found->second;
  }
  void require(const Variable& variable, Need need) {
    if (need != 0) live_[variable] |= need;
  }
  template <class Symbols>
  void need_globals(const Symbols& symbols, Need need) {
    for (const std::string_view symbol : symbols) require({0, symbol}, need);
  }
  void join(const Live& other) {
    steps_ += other.size();
    for (const auto& [variable, need] : other) require(variable, need);
  }
  Need assign(const Variable& variable) {
    const Need need = need_of(variable);
    if (!criterion_.may_have_stopped && !handled_.contains(variable)) live_.erase(variable);
    return need;
  }
  Need assign_local(std::uint32_t local) { return assign({local, {}}); }

  Need mark(const Expr& expr, Need need) {
    if (need == 0) return 0;
    if (expr.callee) slice_.functions.insert(expr.callee);
    slice_.receives |= expr.op != Op::spawn && holds(expr.type, types::TypeKind::receiver);
    if (!may_call(expr.op) && expr.op != Op::set_local && expr.op != Op::set_global && !expr.place) return need;
    BackwardSlice::Mark& mark = slice_.marks[expr.span.begin];
    mark.is_carried |= need != directly;
    mark.is_outside |= depth_ < call_depth_;
    return need;
  }

  // `need` is that of the expression's value. The result is that of everything inside the expression.
  Need walk(const Expr& expr, Need need) {
    if (++steps_ > steps_max) return 0;
    if (is_call(expr)) {
      need |= directly;
      need_globals(criterion_.globals, directly);
    }
    if (is_loop(expr.op)) return walk_loop(expr, need);
    switch (expr.op) {
      case Op::local:
      case Op::global:
        require(variable_of(expr), need);
        return mark(expr, need);
      case Op::set_local:
      case Op::set_global:
        return walk_parts(expr, assign(variable_of(expr)));
      case Op::place_set:
        return walk_parts(expr, need_of(variable_of(expr)));
      case Op::place_modify:
        return walk_change(expr, need);
      case Op::block:
        return walk_block(expr, need);
      case Op::if_:
        return walk_branches(expr, need);
      case Op::select:
        return walk_select(expr, need);
      case Op::try_:
      case Op::finally_:
        return walk_try(expr, need);
      case Op::break_:
      case Op::continue_:
        return jump(expr.op);
      default:
        return walk_operation(expr, need);
    }
  }

  Need walk_parts(const Expr& expr, Need need) {
    std::vector<const Expr*> parts;
    for_each_part(expr, [&](const Expr& part) { parts.push_back(&part); });
    Need inside = mark(expr, need);
    for (const Expr* part : std::views::reverse(parts)) inside |= walk(*part, need);
    return inside;
  }

  Need walk_operation(const Expr& expr, Need need) {
    const bool has_known_callee = is_call(expr) && expr.op == Op::call && expr.callee == criterion_.callee &&
                                  criterion_.arguments && !slice_.is_chained;
    const Need of_result = need;
    for (const Expr* kid : expr.kids) {
      if (kid->op == Op::local && changes_arguments(expr)) need |= changed_need(expr, *kid);
      if (includes_sends_ && (may_call(expr.op) || expr.op == Op::closure) && holds(kid->type, types::TypeKind::sender))
        need |= at_any_time;
    }
    if (has_known_callee && need == directly && of_result == need && expr.kids.size() == criterion_.arguments->size()) {
      Need inside = mark(expr, need);
      for (std::size_t i = expr.kids.size(); i-- > 0;)
        inside |= walk(*expr.kids[i], (*criterion_.arguments)[i] ? need : 0);
      return inside;
    }
    if (expr.callee) need_globals(expr.callee->globals, need);
    return walk_parts(expr, need);
  }

  Need changed_need(const Expr& call, const Expr& argument) const {
    const auto place = static_cast<std::size_t>(std::ranges::find(call.kids, &argument) - call.kids.begin());
    const vm::NativeEntry* const native = call.callee ? nullptr : vm::find_native_entry(call.text);
    const bool is_changed = call.callee ? place < call.callee->is_var.size() && call.callee->is_var[place]
                                        : !native || (place < 32 && (native->changes >> place & 1) != 0);
    return is_changed ? need_of(variable_of(argument)) : 0;
  }

  Need walk_change(const Expr& expr, Need need) {
    const Variable root = variable_of(expr);
    require({expr.index, {}}, need_of(root));
    Need inside = walk(*expr.kids[0], need);
    const Need of_part = assign_local(expr.index);
    require(root, of_part);
    for (const core::Step& step : expr.place->steps)
      if (step.key) inside |= walk(*step.key, of_part);
    return inside;
  }

  Need walk_block(const Expr& expr, Need need) {
    Need inside = 0;
    for (const Expr* kid : std::views::reverse(expr.kids)) inside |= walk(*kid, std::exchange(need, 0));
    return inside;
  }

  Need walk_branches(const Expr& expr, Need need) {
    Live other = live_;
    Need inside = need | walk(*expr.kids[1], need);
    std::swap(other, live_);
    inside |= walk(*expr.kids[2], need);
    join(other);
    return inside | walk(*expr.kids[0], inside);
  }

  Need walk_select(const Expr& expr, Need need) {
    const Live after = live_;
    Live before;
    Need inside = 0;
    for (const core::SelectArm& arm : expr.arms) {
      live_ = after;
      Need of_arm = walk(*arm.body, need);
      if (arm.kind == core::SelectArm::Kind::receive) of_arm |= assign_local(arm.local);
      if (arm.value) of_arm |= walk(*arm.value, includes_sends_ ? at_any_time : 0);
      inside |= walk(*arm.channel, of_arm) | of_arm;
      join(before);
      before = live_;
    }
    return mark(expr, inside);
  }

  // The body may be left at any point, so it overwrites nothing that is needed from there on.
  Need walk_try(const Expr& expr, Need need) {
    const Live after = live_;
    Need inside = walk(*expr.kids[1], expr.op == Op::try_ ? need : 0);
    const Live outer = handled_;
    handled_.insert(live_.begin(), live_.end());
    if (expr.op == Op::try_) join(after);
    inside |= walk(*expr.kids[0], need);
    handled_ = outer;
    return inside;
  }

  // Whatever matters in a loop also depends on the conditions that skip it.
  Need jump(Op op) {
    if (loops_.empty()) return 0;
    join(op == Op::break_ ? loops_.back().after : loops_.back().head);
    return loops_.back().body;
  }

  Need walk_loop(const Expr& expr, Need need) {
    const bool is_around_call = around_call_.contains(&expr);
    depth_ += is_around_call ? 1 : 0;
    const Need next_iteration = is_around_call ? Need{1} << std::min(depth_, loops_max) : 0;
    loops_.push_back({.after = live_, .head = live_});
    for (bool has_changed = true; has_changed && steps_ <= steps_max;) {
      const Loop before = loops_.back();
      const Need body = walk_iteration(expr);
      const Live at_start = live_;
      Loop& loop = loops_.back();
      loop.body |= body;
      for (const auto& [variable, why] : at_start) loop.head[variable] |= why | next_iteration;
      has_changed = loop.head != before.head || loop.body != before.body;
      steps_ += loop.head.size();
    }
    const Loop loop = std::move(loops_.back());
    loops_.pop_back();
    depth_ -= is_around_call ? 1 : 0;
    // What comes before the loop is the same for all of its iterations.
    const auto before_loop = [&](Need why) {
      return (why & next_iteration) != 0 ? (why & ~next_iteration) | directly : why;
    };
    live_ = loop.head;
    for (Need& why : std::views::values(live_)) why = before_loop(why);
    need |= before_loop(loop.body);
    if (expr.op != Op::while_) need |= walk(*expr.kids[0], need);
    return mark(expr, need);
  }

  Need walk_iteration(const Expr& loop) {
    live_ = loops_.back().head;
    Need inside = walk(*loop.kids[1], 0);
    if (loop.op == Op::while_) {
      join(loops_.back().after);
      return inside | walk(*loop.kids[0], inside);
    }
    inside |= assign_local(loop.index);
    if (loop.op == Op::for_map && loop.integer >= 0) inside |= assign_local(static_cast<std::uint32_t>(loop.integer));
    return inside;
  }

  const core::FnInstance& function_;
  const SliceCriterion& criterion_;
  const bool includes_sends_;
  bool may_be_native_ = false, is_callee_written_in_call_ = false;
  std::unordered_set<const Expr*> around_call_;
  std::uint32_t call_depth_ = 0, depth_ = 0;  // Both count the loops around the call.
  std::size_t steps_ = 0, uses_of_callee_ = 0;
  Live live_, handled_;
  std::vector<Loop> loops_;
  BackwardSlice slice_;
};

}  // namespace

std::optional<BackwardSlice> backward_slice(const core::FnInstance& function, const SliceCriterion& criterion) {
  if (!function.body) return std::nullopt;
  std::optional<BackwardSlice> slice = Slicer(function, criterion, criterion.includes_sends).run();
  // Any end that sends may belong to the channel from which the slice receives.
  return slice && slice->receives && !criterion.includes_sends ? Slicer(function, criterion, true).run() : slice;
}

}  // namespace m31::code
