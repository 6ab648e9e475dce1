#include "kernel/code/flows/row_conditions.h"

#include <map>
#include <optional>
#include <utility>

#include "kernel/code/flows/used_fields.h"
#include "kernel/code/purity.h"
#include "kernel/data/row_condition.h"

namespace m31::code {
namespace {

using core::Expr;
using core::Op;
using core::Prim;
using Test = data::RowCondition::Test;

constexpr std::size_t condition_steps_max = 500;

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

  ExprBuilder::Kids arguments;  // Each condition has a name, a Test, and an Any.
  ExprBuilder::Kids evaluated;

 private:
  // This is a field of the row, or a value that can be computed before the flow, or else the row itself.
  struct Term {
    std::optional<std::string_view> field;
    const Expr* value = nullptr;
  };
  using Scope = std::map<std::uint32_t, Term>;

  bool add(std::string_view field, Test test, const Expr* value) {
    arguments.insert(arguments.end(), {build_.string(field), build_.integer(std::to_underlying(test)),
                                       build_.make(Op::box, types::basic(types::TypeKind::any), {value})});
    return true;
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
    if (expr.op == Op::native && expr.text == "any.field" && expr.kids[1]->op == Op::string) {
      const std::optional<Term> row = term_of(*expr.kids[0], scope);
      if (!row || row->field || row->value) return std::nullopt;
      add(expr.kids[1]->text, Test::exists, build_.none());
      return Term{expr.kids[1]->text};
    }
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
    if (a && b && a->field && b->value) return add(*a->field, test, b->value);
    return a && b && b->field && a->value && add(*b->field, reversed, a->value);
  }

  bool add_native(const Expr& expr, const Scope& scope) {
    if (expr.text == "contains.cell") {
      const std::optional<Term> list = term_of(*expr.kids[0], &scope), cell = term_of(*expr.kids[1], &scope);
      return list && cell && list->value && cell->field && add(*cell->field, Test::among, list->value);
    }
    if (expr.text != "any.binary") return false;
    const std::string_view name = expr.kids[0]->text;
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
    if (prim != Prim::not_ || expr.kids[0]->op != Op::native ||
        (expr.kids[0]->text != "any.isNone" && expr.kids[0]->text != "any.equalsNone"))
      return false;
    const std::optional<Term> cell = term_of(*expr.kids[0]->kids[0], &scope);
    return cell && cell->field && add(*cell->field, Test::not_none, build_.none());
  }

  bool add_call(const Expr& call, const Scope& scope) {
    if (!call.callee->body || call.callee->capture_count > 0 || changes_arguments(call)) return false;
    Scope inner;
    for (std::uint32_t i = 0; i < call.kids.size(); ++i)
      if (!bind(inner, i, term_of(*call.kids[i], &scope))) return false;
    return add_test(*call.callee->body, inner);
  }

  bool add_test(const Expr& expr, Scope& scope) {
    if (++steps_ > condition_steps_max || expr.kids.empty()) return false;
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

const Expr& without_narrowing(const Expr& head) { return is_narrowing(head) ? without_narrowing(*head.kids[0]) : head; }

bool adds_keys(const Expr& stage) { return is_library_call(stage) && stage.callee->name == "withKeys"; }

}  // namespace

const Expr* with_row_conditions(const ExprBuilder& build, const Expr* head, const FlowChain& chain) {
  const Expr& source = without_narrowing(value_of(*chain.head));
  if (!is_reader(source) || chain.middle.empty()) return head;
  // Other formats than Parquet only use conditions on keys, and only if no variable holds the reader.
  const bool has_keys = adds_keys(*chain.middle[0]);
  if (!source.text.starts_with("parquet.") && (!has_keys || source.text.ends_with(".opened"))) return head;
  ConditionFinder finder(build);
  for (const Expr* stage : std::span(chain.middle).subspan(has_keys ? 1 : 0))
    if (!finder.add_stage(*stage)) break;
  if (finder.arguments.empty()) return head;
  const std::uint32_t reader = build.add_local(head->type);
  finder.arguments.insert(finder.arguments.begin(), build.read(reader));
  finder.evaluated.push_back(build.native("parquet.where", ExprBuilder::none_type(), finder.arguments));
  // If a value cannot be computed, the filter raises that error at its own row.
  const Expr* const tell = build.make(Op::try_, ExprBuilder::none_type(), {build.block(finder.evaluated), build.none()},
                                      build.add_local(types::basic(types::TypeKind::any)));
  return build.block({build.set(reader, head), tell, build.read(reader)});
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
  return with_input(*stage, with_input(keys, with_row_conditions(build, chain.head, chain)));
}

}  // namespace m31::code
