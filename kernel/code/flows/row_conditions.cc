#include "kernel/code/flows/row_conditions.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "kernel/code/flows/flow_functions.h"
#include "kernel/code/flows/flow_joins.h"
#include "kernel/code/flows/used_fields.h"
#include "kernel/code/purity.h"
#include "kernel/data/row_condition.h"

namespace m31::code {
namespace {

using core::Expr;
using core::Op;
using core::Prim;
using Test = data::RowCondition::Test;
using CellPart = data::RowCondition::Part;

constexpr std::size_t condition_steps_max = 500;

const Expr* first_call_of_program(const Expr& expr) {
  if (expr.op == Op::call && !expr.callee->is_of_library) return &expr;
  for (const Expr* kid : expr.kids)
    if (const Expr* const found = first_call_of_program(*kid)) return found;
  return nullptr;
}

class ConditionFinder {
 public:
  explicit ConditionFinder(const ExprBuilder& build) : build_(build) {}

  // Returns false if the stage does anything else than the conditions that it has added.
  bool add_stage(const Expr& stage) {
    if (!is_library_call(stage) || stage.callee->name != "filter" || stage.kids.size() != 2) return false;
    const Expr& loop = *stage.callee->body;
    if (loop.op != Op::for_stream || loop.kids[1]->op != Op::if_) return false;
    Scope scope{{loop.index, {}}};
    if (const std::optional<Term> captures = term_of(*stage.kids[1], nullptr)) scope[1] = *captures;
    return add_test(*loop.kids[1]->kids[0], scope);
  }

  // Returns false unless the key of the probe is a column. `join` is its index.
  bool add_probe(const Expr& probe, const Expr* join) {
    const Expr* const call = first_call_of_program(*probe_of_segment(probe).body);
    if (!call || call->kids.size() != 1 || call->callee->capture_count > 0 || !call->callee->body) return false;
    const Scope scope{{0, {}}};
    const Expr& body = *call->callee->body;
    const std::optional<Term> key =
        term_of(body.op == Op::block && body.kids.size() == 1 ? *body.kids[0] : body, &scope);
    const types::Type* const range = types::list_of(types::basic(types::TypeKind::int_));
    return key && key->field && key->part == CellPart::whole &&
           add(*key, Test::joins, build_.native("join.keyRange", range, {join}));
  }

  ExprBuilder::Kids arguments;  // Each condition has a name, a Part, a Test, and an Any.
  ExprBuilder::Kids evaluated;

 private:
  // This is a field of the row, or a value that can be computed before the flow, or else the row itself.
  struct Term {
    std::optional<std::string_view> field;
    const Expr* value = nullptr;
    CellPart part = CellPart::whole;  // It is this part of the field.
  };
  using Scope = std::map<std::uint32_t, Term>;

  void add_item(std::string_view field, std::uint8_t part, Test test, const Expr* value) {
    arguments.insert(arguments.end(),
                     {build_.string(field), build_.integer(part), build_.integer(std::to_underlying(test)),
                      build_.make(Op::box, types::basic(types::TypeKind::any), {value})});
  }
  bool add(const Term& cell, Test test, const Expr* value) {
    add_item(cell.field.value_or(""), std::to_underlying(cell.part), test, value);
    return true;
  }
  void add_mark(data::AlternativeMark mark) { add_item("", std::to_underlying(mark), Test::any_of, build_.none()); }

  // A method of an Any tests the type for each of its overloads. Returns `whole` unless all of those are the same
  // function of the module `time`, and a missing cell gives None.
  static CellPart part_chosen_by(const Expr& choice, std::uint32_t cell) {
    constexpr std::string_view names[] = {"", "time.year", "time.month", "time.day", "time.date", "time.hour"};
    const auto is_cell = [&](const Expr& expr) { return expr.op == Op::local && expr.index == cell; };
    const auto tests = [&](const Expr& expr, std::string_view native) {
      return expr.op == Op::if_ && expr.kids[0]->op == Op::native && expr.kids[0]->text == native &&
             is_cell(*expr.kids[0]->kids[0]);
    };
    std::string_view name;
    const Expr* rest = &choice;
    for (; tests(*rest, "any.fitsLeniently"); rest = rest->kids[2]) {
      const Expr& call = rest->kids[1]->op == Op::box ? *rest->kids[1]->kids[0] : *rest->kids[1];
      if (!is_library_call(call) || call.kids.size() != 1 || call.kids[0]->op != Op::cast ||
          !is_cell(*call.kids[0]->kids[0]) || (!name.empty() && name != call.callee->name))
        return CellPart::whole;
      name = call.callee->name;
    }
    const auto* const found = std::ranges::find(names, name);
    if (found == std::end(names) || !tests(*rest, "columns.isMissing")) return CellPart::whole;
    return static_cast<CellPart>(found - names);
  }

  std::optional<Term> field_of_date(const Term& cell, std::string_view name) {
    if (cell.part != CellPart::whole || (name != "year" && name != "month" && name != "day")) return std::nullopt;
    add(cell, Test::only_dates, build_.none());
    return Term{.field = cell.field,
                .part = name == "year"    ? CellPart::year
                        : name == "month" ? CellPart::month
                                          : CellPart::day};
  }

  std::optional<Term> part_of_moment(const Expr& block, const Scope* scope) {
    if (block.kids.size() != 2 || block.kids[0]->op != Op::set_local) return std::nullopt;
    const CellPart part = part_chosen_by(*block.kids[1], block.kids[0]->index);
    const std::optional<Term> cell = part == CellPart::whole ? std::nullopt : term_of(*block.kids[0]->kids[0], scope);
    if (!cell || !cell->field || cell->part != CellPart::whole) return std::nullopt;
    return Term{.field = cell->field, .part = part};
  }

  // Evaluating it once more takes no time, and has no effect.
  static bool is_cheap(const Expr& expr) {
    if (expr.op == Op::call)
      return is_library_call(expr) && expr.callee->name.starts_with("time.") && expr.callee->effects.empty();
    if (expr.op == Op::prim) return !expr.kids[0]->type->is_ref;
    return is_constant(expr) || expr.op == Op::global || expr.op == Op::field || expr.op == Op::box ||
           expr.op == Op::make_list || expr.op == Op::make_tuple || expr.op == Op::local;
  }

  // Without a scope, the expression belongs to the function that has the flow.
  std::optional<Term> term_of(const Expr& expr, const Scope* scope) {
    if (++steps_ > condition_steps_max) return std::nullopt;
    if (expr.op == Op::local && scope) {
      const auto known = scope->find(expr.index);
      if (known == scope->end()) return std::nullopt;
      return known->second.value ? term_of(*known->second.value, nullptr) : known->second;
    }
    if (expr.op == Op::native && expr.text.starts_with("any.field") && expr.kids[1]->op == Op::string) {
      const std::optional<Term> row = term_of(*expr.kids[0], scope);
      if (!row || row->value || (row->field && expr.text != "any.field")) return std::nullopt;
      if (row->field) return field_of_date(*row, expr.kids[1]->text);
      add({expr.kids[1]->text}, Test::exists, build_.none());
      return Term{expr.kids[1]->text};
    }
    if (expr.op == Op::block) return part_of_moment(expr, scope);
    if (!is_cheap(expr)) return std::nullopt;
    ExprBuilder::Kids kids;
    for (const Expr* kid : expr.kids) {
      const std::optional<Term> part = term_of(*kid, scope);
      if (!part || !part->value) return std::nullopt;
      kids.push_back(part->value);
    }
    return Term{.value = build_.like(expr, kids)};
  }

  // A value that no condition uses may still raise an error, so it is evaluated too.
  bool bind(Scope& scope, std::uint32_t local, const std::optional<Term>& term) {
    if (!term) return false;
    if (term->value) evaluated.push_back(term->value);
    scope[local] = *term;
    return true;
  }

  bool add_comparison(const Expr& left, Test test, Test reversed, const Expr& right, const Scope& scope) {
    const std::optional<Term> a = term_of(left, &scope), b = term_of(right, &scope);
    if (a && b && a->field && b->value) return add(*a, test, b->value);
    return a && b && b->field && a->value && add(*b, reversed, a->value);
  }

  bool add_native(const Expr& expr, const Scope& scope) {
    if (expr.text == "contains.cell") {
      const std::optional<Term> list = term_of(*expr.kids[0], &scope), cell = term_of(*expr.kids[1], &scope);
      return list && cell && list->value && cell->field && add(*cell, Test::among, list->value);
    }
    if (expr.text != "any.binary") return false;
    const std::string_view name = expr.kids[0]->text;
    if (name == "in") {
      const std::optional<Term> part = term_of(*expr.kids[1], &scope), cell = term_of(*expr.kids[2], &scope);
      return part && cell && part->value && cell->field && cell->part == CellPart::whole &&
             add(*cell, Test::contains, part->value);
    }
    const auto [less, greater] =
        name.size() == 1 ? std::pair(Test::less, Test::greater) : std::pair(Test::less_equal, Test::greater_equal);
    if (name.starts_with('<')) return add_comparison(*expr.kids[1], less, greater, *expr.kids[2], scope);
    return name.starts_with('>') && add_comparison(*expr.kids[1], greater, less, *expr.kids[2], scope);
  }

  bool add_prim(const Expr& expr, const Scope& scope) {
    const auto prim = static_cast<Prim>(expr.index);
    if (const Test test = prim == Prim::equal ? Test::equal : Test::unequal;
        prim == Prim::equal || prim == Prim::not_equal)
      return add_comparison(*expr.kids[0], test, test, *expr.kids[1], scope);
    if (prim != Prim::not_ || expr.kids[0]->op != Op::native || expr.kids[0]->text != "any.isNone") return false;
    const std::optional<Term> cell = term_of(*expr.kids[0]->kids[0], &scope);
    return cell && cell->field && add(*cell, Test::not_none, build_.none());
  }

  bool add_call(const Expr& call, const Scope& scope) {
    if (!call.callee->body || call.callee->capture_count > 0 || changes_arguments(call)) return false;
    Scope inner;
    for (std::uint32_t i = 0; i < call.kids.size(); ++i)
      if (!bind(inner, i, term_of(*call.kids[i], &scope))) return false;
    return add_test(*call.callee->body, inner);
  }

  static bool is_or(const Expr& expr) {
    return expr.op == Op::if_ && expr.kids[1]->op == Op::boolean && expr.kids[1]->integer != 0;
  }

  // `mark` precedes the first of them. Even after an unknown step, the other alternatives still rule out rows.
  bool add_alternatives(const Expr& expr, Scope& scope, data::AlternativeMark mark) {
    if (is_or(expr) && ++steps_ <= condition_steps_max) {
      const bool is_first_known = add_alternatives(*expr.kids[0], scope, mark);
      return add_alternatives(*expr.kids[2], scope, data::AlternativeMark::next) && is_first_known;
    }
    add_mark(mark);
    if (add_test(expr, scope)) return true;
    add({}, Test::unknown, build_.none());
    return false;
  }

  bool add_test(const Expr& expr, Scope& scope) {
    if (++steps_ > condition_steps_max || expr.kids.empty()) return false;
    if (is_or(expr)) {
      const bool is_known = add_alternatives(expr, scope, data::AlternativeMark::first);
      add_mark(data::AlternativeMark::end);
      return is_known;
    }
    switch (expr.op) {
      case Op::if_:
        return expr.kids[2]->op == Op::boolean && expr.kids[2]->integer == 0 && add_test(*expr.kids[0], scope) &&
               add_test(*expr.kids[1], scope);
      case Op::block:
        for (const Expr* each : expr.kids.first(expr.kids.size() - 1))
          if (each->op != Op::set_local || !bind(scope, each->index, term_of(*each->kids[0], &scope))) return false;
        return add_test(*expr.kids.back(), scope);
      case Op::cast:
        return expr.type->kind == types::TypeKind::boolean && add_test(*expr.kids[0], scope);
      case Op::call:
        return add_call(expr, scope);
      case Op::prim:
        return add_prim(expr, scope);
      default:
        return expr.op == Op::native && add_native(expr, scope);
    }
  }

  const ExprBuilder& build_;
  std::size_t steps_ = 0;
};

// NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the arena owns all nodes
const Expr& without_narrowing(const Expr& head) { return is_narrowing(head) ? without_narrowing(*head.kids[0]) : head; }

bool adds_keys(const Expr& stage) { return is_library_call(stage) && stage.callee->name == "withKeys"; }

// Returns the statements that pass the conditions to the reader in this local.
ExprBuilder::Kids telling(const ExprBuilder& build, std::uint32_t reader, ConditionFinder found) {
  if (found.arguments.empty()) return {};
  found.arguments.insert(found.arguments.begin(), build.read(reader));
  found.evaluated.push_back(build.native("parquet.where", ExprBuilder::none_type(), found.arguments));
  return found.evaluated;
}

// The index is only built after the head has been evaluated. The range is only valid after the filters' conditions.
bool add_key_range(const ExprBuilder& build, ExprBuilder::Kids& values, const FlowChain& chain, const Expr& probe,
                   std::uint32_t reader, std::uint32_t knows_filters) {
  if (!is_probe(probe) || probe.kids[3]->type != ExprBuilder::none_type()) return false;
  const std::vector<const Expr*> arguments = FlowFunctions::arguments_of(chain);
  const Expr*& value = values[1 + (std::ranges::find(arguments, probe.kids[1]) - arguments.begin())];
  const std::uint32_t join = build.add_local(value->type);
  ConditionFinder finder(build);
  if (!finder.add_probe(probe, build.read(join))) return false;
  const Expr* const tell = build.block(telling(build, reader, std::move(finder)));
  value = build.block(
      {build.set(join, value), build.if_else(build.read(knows_filters), tell, build.none()), build.read(join)});
  return true;
}

}  // namespace

void add_row_conditions(const ExprBuilder& build, ExprBuilder::Kids& values, const FlowChain& chain) {
  const Expr& source = without_narrowing(value_of(*chain.head));
  if (!is_reader(source) || chain.middle.empty()) return;
  // Other formats than Parquet only use conditions on keys, and only if no variable holds the reader.
  const bool has_keys = adds_keys(*chain.middle[0]), is_parquet = source.text.starts_with("parquet.");
  if (!is_parquet && (!has_keys || source.text.ends_with(".opened"))) return;
  ConditionFinder finder(build);
  auto stage = chain.middle.begin() + (has_keys ? 1 : 0);
  while (stage != chain.middle.end() && finder.add_stage(**stage)) ++stage;
  const std::uint32_t reader = build.add_local(values[0]->type);
  const std::uint32_t is_told = build.add_local(types::basic(types::TypeKind::boolean));
  const bool has_range =
      is_parquet && stage != chain.middle.end() && add_key_range(build, values, chain, **stage, reader, is_told);
  ExprBuilder::Kids statements = telling(build, reader, std::move(finder));
  if (statements.empty() && !has_range) return;
  statements.push_back(build.set(is_told, build.boolean(true)));
  // If a value cannot be computed, the filter raises that error at its own row.
  const Expr* const tell = build.make(Op::try_, ExprBuilder::none_type(), {build.block(statements), build.none()},
                                      build.add_local(types::basic(types::TypeKind::any)));
  values[0] =
      build.block({build.set(reader, values[0]), build.set(is_told, build.boolean(false)), tell, build.read(reader)});
}

const Expr* with_key_conditions(const ExprBuilder& build, const Expr* stage, bool may_globals_change) {
  if (!is_library_call(*stage) || stage->callee->name != "filter" || !adds_keys(*stage->kids[0]) ||
      (may_globals_change && !stage->callee->globals.empty()))
    return stage;
  const auto with_input = [&](const Expr& call, const Expr* input) {
    return build.with_kids(call, [&](const Expr& kid) { return &kid == call.kids[0] ? input : &kid; });
  };
  const Expr& keys = *stage->kids[0];
  const FlowChain chain{keys.kids[0], {&keys, stage}};
  ExprBuilder::Kids values{chain.head};
  add_row_conditions(build, values, chain);
  return with_input(*stage, with_input(keys, values[0]));
}

}  // namespace m31::code
