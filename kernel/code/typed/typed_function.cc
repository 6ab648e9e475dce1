#include "kernel/code/typed/typed_function.h"

#include <algorithm>
#include <unordered_map>

#include "kernel/code/flows/flow_shape.h"
#include "kernel/code/invariants.h"
#include "kernel/code/loop_shape.h"
#include "kernel/code/purity.h"
#include "kernel/code/typed/body_facts.h"
#include "kernel/code/typed/operators.h"
#include "kernel/types/packable.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;
using types::TypeKind;

// Functions stay calls once so many expressions have been copied. Beyond the other two limits, there is no typed loop.
constexpr std::size_t copied_nodes_max = 2000, visited_nodes_max = 6000, visit_depth_max = 400;
// Larger functions of the library that are passed a cell only deal with rare cases.
constexpr std::size_t library_nodes_max = 32;

// Such a value has no state, so all rows can share it.
bool is_inert(const types::Type* type) {
  constexpr TypeKind kinds[] = {TypeKind::string, TypeKind::bytes,  TypeKind::list,  TypeKind::map,
                                TypeKind::tuple,  TypeKind::record, TypeKind::union_};
  const bool is_of_library = type->kind == TypeKind::named &&
                             (types::is_set(type) || type->decl->module == "time" || type->decl->name == "Regex");
  if (!type->is_ref) return type->kind != TypeKind::never && type->kind != TypeKind::none;
  return (is_of_library || std::ranges::count(kinds, type->kind) > 0) && std::ranges::all_of(type->args, is_inert);
}

bool reads_field(const Expr& expr) {
  const bool is_named = expr.op == Op::native && (expr.text.starts_with("any.field") || expr.text == "any.index") &&
                        is_constant(expr.kids[1]->op == Op::box ? *expr.kids[1]->kids[0] : *expr.kids[1]);
  return (is_named || expr.op == Op::field) && expr.kids[0]->op == Op::local;
}

// Otherwise its value only passes on or combines other values, and can stay unmade.
bool computes(const Expr& expr) {
  constexpr Op passing[] = {Op::box, Op::make_tuple, Op::make_record, Op::make_list};
  const Expr& value = value_of(expr);
  return !value.kids.empty() && !reads_field(value) && std::ranges::count(passing, value.op) == 0 &&
         value.text != "any.merge";
}

bool calls_function(const Expr& expr) {
  return expr.op == Op::call || expr.op == Op::concat ||
         std::ranges::any_of(expr.kids, [](const Expr* kid) { return calls_function(*kid); });
}

bool holds_cells(const LoopValue& value) {
  return value.form == LoopValue::Form::delayed ? std::ranges::any_of(value.parts, holds_cells) : !value.is_plain();
}

// This copies a function, and those to which it passes its stream, its rows or its cells, and evaluates as much as it
// can.
class Specializer {
 public:
  Specializer(FnInstance& function, const RowLayout& layout, Arena& arena)
      : build_(arena, function, layout), arena_(arena) {}

  const Expr* body_for(const FnInstance& flow) {
    Frame frame{flow, facts_of(flow)};
    for (std::uint32_t i = 0; i < flow.parameter_count; ++i) frame.variables.emplace(i, variable(frame, i, i));
    const Expr* const body = code_of(*flow.body, frame);
    return build_.has_row_loop() ? body : nullptr;
  }

 private:
  using Piece = LoopBuilder::Piece;
  using Taker = std::function<void(const LoopValue& item)>;
  struct Frame {
    const FnInstance& function;
    const BodyFacts& facts;
    std::unordered_map<std::uint32_t, LoopValue> variables;
    const Taker* taker = nullptr;         // It gets the items that the function gives.
    std::optional<std::uint32_t> result;  // A `return` of a copied function sets this local.
    std::vector<Invariant> invariants = invariants_of(function);
  };

  const BodyFacts& facts_of(const FnInstance& function) {
    return facts_.try_emplace(&function, function).first->second;
  }
  LoopValue nothing() const { return {.type = LoopBuilder::none_type(), .expr = build_.none(), .is_invariant = true}; }
  Piece piece_of(const Expr& expr, Frame& frame) {
    return build_.apart([&] { return visit(expr, frame); });
  }
  const Expr* code_of(const Expr& expr, Frame& frame) { return build_.code_of(piece_of(expr, frame)); }
  void discard(const LoopValue& value) {
    if (!value.is_fixed) build_.add(build_.code_of(value));
  }

  LoopValue variable(const Frame& frame, std::uint32_t index, std::uint32_t local) const {
    LoopValue value = LoopValue::of(build_.read(local));
    value.is_fixed = frame.facts.is_set_once(index);
    value.is_invariant = value.is_fixed && !build_.is_in_row_loop();
    return value;
  }

  // Returns the local in which a variable is kept.
  std::uint32_t local_for(Frame& frame, std::uint32_t index) {
    if (frame.facts.is_set_once(index) || !frame.variables.contains(index))
      frame.variables[index] = variable(frame, index, build_.add_local(frame.function.locals[index].type));
    return frame.variables[index].expr->index;
  }

  void assign(Frame& frame, std::uint32_t index, const LoopValue& value) {
    if (frame.facts.is_set_once(index) && value.type == frame.function.locals[index].type)
      frame.variables[index] = build_.fixed(value);
    else
      build_.add(build_.set(local_for(frame, index), build_.code_of(value)));
  }

  // A block or a branch may drop the value of its last expression, or never have one.
  LoopValue as_result(const LoopValue& value, const types::Type* type) {
    if (value.type == type) return value;
    if (type->kind == TypeKind::none) return discard(value), nothing();
    return LoopValue::of(build_.make(Op::block, type, {build_.code_of(value)}));
  }

  LoopValue visit(const Expr& expr, Frame& frame) {
    if (++visited_ > visited_nodes_max || ++depth_ > visit_depth_max) throw NoTypedLoop();
    const Expr* const own = part_for_mapper(expr);
    const auto evaluated = [&] { return own ? evaluate(*own, frame) : nothing(); };
    const CodedFields inputs = coded_inputs_of(expr, frame);
    const bool was_remembering = std::exchange(is_remembering_, is_remembering_ || !inputs.empty());
    LoopValue value = is_same_for_all_rows(expr, frame) ? build_.once(build_.code_of(build_.apart(evaluated)))
                      : inputs.empty()                  ? evaluated()
                                       : build_.once_for_each(inputs, build_.code_of(build_.apart(evaluated)));
    is_remembering_ = was_remembering;
    --depth_;
    return value;
  }

  bool is_same_for_all_rows(const Expr& expr, const Frame& frame) const {
    const auto found = std::ranges::find(frame.invariants, &expr, &Invariant::expr);
    return found != frame.invariants.end() && build_.is_in_row_loop() &&
           std::ranges::all_of(found->locals, [&](std::uint32_t local) {
             return frame.variables.contains(local) && frame.variables.at(local).is_invariant;
           });
  }

  // Returns the fields with codes on which alone an expression of the program depends, if it is worth remembering.
  CodedFields coded_inputs_of(const Expr& expr, Frame& frame) {
    if (!has_codes_ || is_remembering_ || frame.function.is_of_library || !build_.is_in_row_loop() || !computes(expr) ||
        !(is_inert(expr.type) || expr.type->kind == TypeKind::any))
      return {};
    CodedFields fields;
    if (!add_coded_inputs(expr, expr, frame, fields)) return {};
    // Arithmetic is quicker than looking up its result.
    const auto is_number = [&](std::uint32_t field) {
      return field < first_period && build_.layout().columns[field].kind <= CellKind::real;
    };
    return std::ranges::all_of(fields, is_number) && !calls_function(expr) ? CodedFields() : fields;
  }

  bool add_coded_inputs(const Expr& expr, const Expr& whole, Frame& frame, CodedFields& fields) {
    const auto is_own = [&](std::uint32_t local) {
      return local >= frame.function.parameter_count && uses_of(whole, local) == uses_of(*frame.function.body, local);
    };
    const Expr& variable = reads_field(expr) ? *expr.kids[0] : expr;
    if (variable.op == Op::local && !is_own(variable.index)) {
      const auto known = frame.variables.find(variable.index);
      if (known == frame.variables.end()) return false;
      const bool is_row = known->second.form == LoopValue::Form::row || known->second.unboxed().has_fields();
      return build_.add_inputs(is_row ? build_.apart([&] { return evaluate(expr, frame); }).value : known->second,
                               fields);
    }
    if ((expr.op >= Op::while_ && expr.op <= Op::finally_) || expr.place ||
        (expr.op == Op::set_local && !is_own(expr.index)))
      return false;
    return std::ranges::all_of(expr.kids,
                               [&](const Expr* kid) { return add_coded_inputs(*kid, whole, frame, fields); });
  }

  LoopValue evaluate(const Expr& expr, Frame& frame) {
    if (is_constant(expr)) return {.type = expr.type, .expr = build_.like(expr, {}), .is_invariant = true};
    switch (expr.op) {
      case Op::local:
        if (!frame.variables.contains(expr.index) && frame.facts.is_set_once(expr.index)) throw NoTypedLoop();
        if (!frame.variables.contains(expr.index)) local_for(frame, expr.index);
        return with_type(frame.variables[expr.index], expr.type);
      case Op::set_local:
        return assign(frame, expr.index, visit(*expr.kids[0], frame)), nothing();
      case Op::block:
        for (std::size_t i = 0; i + 1 < expr.kids.size(); ++i) discard(visit(*expr.kids[i], frame));
        return expr.kids.empty() ? nothing() : as_result(visit(*expr.kids.back(), frame), expr.type);
      case Op::if_:
        return branch(expr, frame);
      case Op::for_stream:
        return loop_over_stream(expr, frame);
      case Op::return_:
        if (!frame.result) return control(expr, frame);
        build_.add(build_.set(*frame.result, code_of(*expr.kids[0], frame)));
        return LoopValue::of(build_.make(Op::break_, expr.type));
      case Op::try_:
        return frame.function.defers_errors ? as_result(visit(*expr.kids[0], frame), expr.type) : control(expr, frame);
      case Op::while_:
      case Op::for_range:
      case Op::for_list:
      case Op::for_map:
      case Op::finally_:
      case Op::place_set:
      case Op::place_modify:
        return control(expr, frame);
      default:
        return expr.op == Op::native ? native(expr, frame) : operation(expr, frame);
    }
  }

  // A variable may be read as a narrower union than it was declared with.
  LoopValue with_type(LoopValue value, const types::Type* type) {
    if (value.type == type) return value;
    if (!value.is_plain()) value = build_.fixed(LoopValue::of(build_.code_of(value)));
    Expr* const read = build_.like(*value.expr, {});
    value.type = read->type = type;
    value.expr = read;
    return value;
  }

  LoopValue branch(const Expr& expr, Frame& frame) {
    const LoopValue condition = visit(*expr.kids[0], frame);
    if (condition.expr->op == Op::boolean)
      return as_result(visit(*expr.kids[condition.expr->integer != 0 ? 1 : 2], frame), expr.type);
    const auto fits = [&](const Expr* side) { return side->type == expr.type || side->type->kind == TypeKind::never; };
    if (expr.type == LoopBuilder::any_type() && std::ranges::all_of(expr.kids.subspan(1), fits)) {
      const auto side = [&](std::size_t kid) {
        return build_.apart([&] { return as_result(visit(*expr.kids[kid], frame), expr.type); });
      };
      const Expr* const test = build_.code_of(condition);
      Piece then = side(1);
      return build_.choice(test, std::move(then), side(2));
    }
    return LoopValue::of(
        build_.like(expr, {build_.code_of(condition), code_of(*expr.kids[1], frame), code_of(*expr.kids[2], frame)}));
  }

  // Copies an expression that decides when its parts are evaluated. `first` is its first part, if that is done.
  LoopValue control(const Expr& expr, Frame& frame, const Expr* first = nullptr) {
    Expr changed = expr;
    const bool guards = expr.op == Op::try_;
    if ((expr.op > Op::while_ && expr.op <= Op::for_stream) || guards || expr.op == Op::place_modify)
      changed.index = local_for(frame, expr.index);
    if (expr.op == Op::for_map && expr.integer >= 0)
      changed.integer = local_for(frame, static_cast<std::uint32_t>(expr.integer));
    if (expr.place) changed.place = copy_of_place(*expr.place, frame);
    const bool was_in_try = std::exchange(is_in_try_, is_in_try_ || guards);
    ExprBuilder::Kids kids;
    for (const Expr* kid : expr.kids) kids.push_back(first && kids.empty() ? first : code_of(*kid, frame));
    is_in_try_ = was_in_try;
    return LoopValue::of(build_.like(changed, kids));
  }

  const core::Place* copy_of_place(const core::Place& place, Frame& frame) {
    auto* const copy = arena_.make<core::Place>(place);
    const auto steps = arena_.copy(place.steps);
    for (core::Step& step : steps)
      if (step.key) step.key = code_of(*step.key, frame);
    copy->steps = steps;
    if (!place.is_global) copy->local = local_for(frame, place.local);
    return copy;
  }

  LoopValue loop_over_stream(const Expr& loop, Frame& frame) {
    const LoopValue stream = visit(*loop.kids[0], frame);
    if (stream.is_plain()) return control(loop, frame, build_.code_of(stream));
    if (leaves_loop(*loop.kids[1]) || build_.has_row_loop()) throw NoTypedLoop();
    const Taker taker = [&](const LoopValue& item) {
      assign(frame, loop.index, item);
      discard(visit(*loop.kids[1], frame));
    };
    give_items(stream, taker);
    return nothing();
  }

  void give_items(const LoopValue& stream, const Taker& taker) {
    if (stream.form == LoopValue::Form::rows)
      build_.add_row_loop([&] { taker(item_of_reader(build_, stream.type->args[0])); });
    else if (const std::optional<ColumnChanges> changes = literal_changes(*stream.expr))
      give_items(stream.parts[0], [&](const LoopValue& row) { taker(reshaped_row(build_, row, *changes)); });
    else
      discard(copy_call(*stream.expr, stream.parts, &taker));
  }

  // These are the native functions of kernel/dataflow/splits/natives_flow.cc as a mapper sees them, and those about
  // streams.
  LoopValue native(const Expr& expr, Frame& frame) {
    if (expr.text == "flow.collectsItem") return LoopValue::of(build_.at_row("block.collects", expr.type));
    if (expr.text.starts_with("carry.") || (gives_item(expr) && !frame.taker)) throw NoTypedLoop();
    if (gives_item(expr)) return (*frame.taker)(visit(*expr.kids[0], frame)), nothing();
    if (only_reads_text(expr) && build_.is_in_row_loop()) {
      std::vector operands{build_.fixed(visit(*expr.kids[0]->kids[0], frame))};
      for (const Expr* kid : expr.kids.subspan(1)) operands.push_back(build_.fixed(visit(*kid, frame)));
      return replace_reading_of_text({build_, expr, operands});
    }
    // A join only tells the reader its columns. Other stages would ask it about the row at hand.
    if (expr.text == "rows.source" && frame.function.name == "_probedRows") return with_type(reader_, expr.type);
    if (expr.text != "flow.segment") return operation(expr, frame);
    if (!types::is_packable(types::list_of(expr.type->args[0]))) throw NoTypedLoop();
    reader_ = build_.fixed(operation(expr, frame));
    return {.form = LoopValue::Form::rows, .type = expr.type, .expr = reader_.expr};
  }

  // Evaluates an expression whose operands are all evaluated, in their order.
  LoopValue operation(const Expr& expr, Frame& frame) {
    std::vector<Piece> pieces;
    for (const Expr* kid : expr.kids) pieces.push_back(piece_of(*kid, frame));
    const auto any_operand = [&](auto test) { return std::ranges::any_of(pieces, test, &Piece::value); };
    const bool is_unmade = any_operand([](const LoopValue& each) { return !each.is_plain(); });
    const bool is_invariant = !any_operand([](const LoopValue& each) { return !each.is_invariant; });
    const bool is_reached = !any_operand([](const LoopValue& each) { return each.type->kind == TypeKind::never; });
    const bool is_of_program = !frame.function.is_of_library;
    const bool may_delay =
        expr.op == Op::box || (is_of_program && (expr.op == Op::make_tuple || expr.op == Op::make_record));
    // The replacements of these two also gain for values that have been made.
    const bool takes_any_value =
        expr.text == "kept.add" || (expr.text == "keys.numberOf" && !pieces[1].value.inputs.empty());
    if (is_reached && build_.is_in_row_loop() && (is_unmade || may_delay || takes_any_value)) {
      if (const Replacement replace = cell_replacement(expr) ? cell_replacement(expr) : row_replacement(expr)) {
        const std::vector<LoopValue> operands = settled(expr, pieces);
        const LoopOperation operation{build_, expr, operands, is_in_try_};
        const std::optional<LoopValue> replaced = replace(operation);
        return replaced ? *replaced : LoopValue::of(operation.ordinary());
      }
    }
    if (is_reached && is_unmade && expr.op == Op::call && is_worth_copying(expr, pieces)) {
      std::vector<LoopValue> arguments = settled(expr, pieces);
      if (!facts_of(*expr.callee).gives_items && !literal_changes(expr)) return copy_call(expr, arguments, nullptr);
      for (LoopValue& argument : arguments) argument = build_.fixed(argument);
      return {.form = LoopValue::Form::delayed, .type = expr.type, .expr = &expr, .parts = std::move(arguments)};
    }
    // The program's functions have no effects here, so the same arguments give the same result.
    constexpr Op costly[] = {Op::call, Op::native, Op::make_list, Op::make_map, Op::concat, Op::cast};
    if (is_invariant && is_of_program && build_.is_in_row_loop() && std::ranges::count(costly, expr.op) > 0 &&
        is_inert(expr.type) && (expr.op == Op::call || !expr.kids.empty()))
      return build_.once(build_.ordinary(expr, settled(expr, pieces)));
    ExprBuilder::Kids kids;
    for (Piece& piece : pieces) kids.push_back(build_.code_of(std::move(piece)));
    LoopValue value = LoopValue::of(build_.like(expr, kids));
    value.is_invariant = is_invariant && (expr.op == Op::global || expr.op == Op::field || expr.op == Op::prim);
    return value;
  }

  // Adds the statements of the operands, and returns values that can be used several times.
  std::vector<LoopValue> settled(const Expr& expr, const std::vector<Piece>& pieces) {
    std::vector<LoopValue> values;
    for (const Piece& piece : pieces) {
      for (const Expr* statement : piece.statements) build_.add(statement);
      values.push_back(is_var_argument(expr, values.size()) ? piece.value : build_.fixed(piece.value));
    }
    return values;
  }

  bool is_worth_copying(const Expr& call, const std::vector<Piece>& arguments) {
    const FnInstance& callee = *call.callee;
    const BodyFacts& facts = facts_of(callee);
    if (!facts.can_be_copied || arguments.size() != callee.parameter_count) return false;
    if (!build_.is_in_row_loop()) return !facts.returns_early;
    if (facts.gives_items || visited_ + facts.nodes > copied_nodes_max || std::ranges::count(copying_, &callee) > 0)
      return false;
    if (is_in_try_ && changes_arguments(call)) return false;
    for (std::size_t i = 0; i < arguments.size(); ++i) {
      const LoopValue& value = arguments[i].value;
      const bool is_var = i < callee.is_var.size() && callee.is_var[i];
      if (is_var != is_var_argument(call, i)) return false;
      // In a variable, the state of an end would count as shared, and would be copied for each row.
      const bool may_be_state = !value.is_fixed && !value.is_invariant && value.type->is_ref && !is_var;
      if (callee.is_of_library && may_be_state && value.type->kind != TypeKind::any) return false;
    }
    if (!callee.is_of_library) return true;
    return facts.nodes <= library_nodes_max &&
           (facts.nodes == 1 || std::ranges::any_of(arguments, holds_cells, &Piece::value));
  }

  LoopValue copy_call(const Expr& call, std::span<const LoopValue> arguments, const Taker* taker) {
    const FnInstance& callee = *call.callee;
    Frame frame{.function = callee, .facts = facts_of(callee), .taker = taker};
    for (std::uint32_t i = 0; i < arguments.size(); ++i)
      is_var_argument(call, i) ? void(frame.variables[i] = arguments[i]) : assign(frame, i, arguments[i]);
    copying_.push_back(&callee);
    const types::Type* const type = taker ? LoopBuilder::none_type() : call.type;
    const auto body = [&] { return as_result(visit(*callee.body, frame), type); };
    LoopValue result = nothing();
    if (frame.facts.returns_early) {
      const std::uint32_t local = frame.result.emplace(build_.add_local(type));
      const Expr* const once = build_.block({build_.set(local, build_.code_of(build_.apart(body))),
                                             build_.make(Op::break_, types::basic(TypeKind::never))});
      build_.add(build_.make(Op::while_, LoopBuilder::none_type(), {build_.boolean(true), once}));
      result = {.type = type, .expr = build_.read(local)};
    } else {
      result = body();
    }
    copying_.pop_back();
    return result;
  }

  LoopBuilder build_;
  Arena& arena_;
  std::unordered_map<const FnInstance*, BodyFacts> facts_;
  std::vector<const FnInstance*> copying_;
  LoopValue reader_;
  std::size_t visited_ = 0, depth_ = 0;
  bool is_in_try_ = false, is_remembering_ = false;
  const bool has_codes_ = std::ranges::any_of(build_.layout().columns, &RowLayout::Column::code_count);
};

}  // namespace

std::optional<FnInstance> typed_function(const FnInstance& flow, const RowLayout& layout, Arena& arena) try {
  FnInstance function = flow;
  function.identity += "-typed";
  function.locals.resize(flow.parameter_count);
  function.body = Specializer(function, layout, arena).body_for(flow);
  return function.body ? std::optional(std::move(function)) : std::nullopt;
} catch (const NoTypedLoop&) {
  return std::nullopt;
}

}  // namespace m31::code
