#include "kernel/code/used_fields.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "kernel/code/expr_builder.h"
#include "kernel/code/purity.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;
using types::TypeKind;

// What is needed of a row, or of the rows of a stream.
struct Need {
  bool is_whole = false;
  bool is_passed_on = false;  // It becomes the result or an item of its function, so that depends on the caller.
  std::set<std::string_view> fields;

  void add(const Need& other) {
    is_whole = is_whole || other.is_whole;
    is_passed_on = is_passed_on || other.is_passed_on;
    fields.insert(other.fields.begin(), other.fields.end());
  }
};

bool may_be_row(const types::Type* type) {
  return (type->kind == TypeKind::stream ? type->args[0] : type)->kind == TypeKind::any;
}

bool is_dynamic_reader(const Expr& expr) { return is_reader(expr) && may_be_row(expr.type); }

bool has_dynamic_reader(const Expr& expr) {
  return is_dynamic_reader(expr) ||
         std::ranges::any_of(expr.kids, [](const Expr* kid) { return has_dynamic_reader(*kid); });
}

// Returns the name in row.name, row?.name or row["name"], or null.
const Expr* field_read_by(const Expr& native) {
  if (native.text != "any.field" && native.text != "any.fieldUnlessNone" && native.text != "any.index") return nullptr;
  const Expr* const name = native.kids[1]->op == Op::box ? native.kids[1]->kids[0] : native.kids[1];
  return name->op == Op::string ? name : nullptr;
}

class Needs {
 public:
  using IsSought = std::function<bool(const Expr&)>;
  // Returns what `function` needs of the values of the expressions that are sought.
  Need of(const FnInstance& function, const IsSought& is_sought) {
    Search search{function, is_sought};
    visit(search, *function.body, [] { return Need{.is_passed_on = true}; });
    return search.found;
  }

 private:
  // What is needed of an expression is only worked out if something that is sought stands in it.
  using Lazy = std::function<Need()>;
  struct Search {
    const FnInstance& function;
    const IsSought& is_sought;
    Need found;
  };
  static constexpr std::size_t locals_max = 200;
  static Need whole() { return {.is_whole = true}; }

  Need of_local(const FnInstance& function, std::uint32_t local) {
    if (!function.body || !may_be_row(function.locals[local].type) || known_.size() > locals_max) return whole();
    // A variable that is reached again while it is being followed counts as needed whole.
    const auto [entry, is_new] = known_.try_emplace({&function, local}, whole());
    if (is_new)
      entry->second = of(function, [&](const Expr& expr) {
        return expr.place ? !expr.place->is_global && expr.place->local == local
                          : expr.op == Op::local && expr.index == local;
      });
    return entry->second;
  }

  Need of_argument(const Expr& call, std::uint32_t number, const Lazy& of_result) {
    const FnInstance& callee = *call.callee;
    if (number >= callee.parameter_count || (number < callee.is_var.size() && callee.is_var[number])) return whole();
    Need need = of_local(callee, number);
    if (std::exchange(need.is_passed_on, false)) need.add(of_result());
    return need;
  }

  Need of_kid(const FnInstance& function, const Expr& expr, std::uint32_t number, const Lazy& of_expr) {
    switch (expr.op) {
      case Op::block:
        return number + 1 == expr.kids.size() ? of_expr() : Need();
      case Op::if_:
        return number > 0 ? of_expr() : whole();
      case Op::set_local:
        return of_local(function, expr.index);
      case Op::for_stream:
        return number == 0 ? of_local(function, expr.index) : Need();
      case Op::return_:
        return {.is_passed_on = true};
      case Op::call:
        return of_argument(expr, number, of_expr);
      case Op::native:
        if (gives_item(expr)) return {.is_passed_on = true};
        if (expr.text == "rows.source") return {};
        if (const Expr* const name = field_read_by(expr); name && number == 0) return {.fields = {name->text}};
        return whole();
      default:
        return whole();
    }
  }

  void visit(Search& search, const Expr& expr, const Lazy& need) {
    if (search.is_sought(expr)) search.found.add(expr.place ? whole() : need());
    for (std::uint32_t i = 0; i < expr.kids.size(); ++i) {
      const auto of_this = [&] { return of_kid(search.function, expr, i, need); };
      visit(search, *expr.kids[i], std::cref(of_this));
    }
    if (expr.place)
      for (const core::Step& step : expr.place->steps)
        if (step.key) visit(search, *step.key, whole);
    for (const core::SelectArm& arm : expr.arms)
      for (const Expr* part : {arm.channel, arm.value, arm.body})
        if (part) visit(search, *part, whole);
  }

  std::map<std::pair<const FnInstance*, std::uint32_t>, Need> known_;
};

const Expr* narrowed(const Expr& expr, FnInstance& function, Arena& arena, Needs& needs) {
  if (!has_dynamic_reader(expr)) return &expr;
  const ExprBuilder build(arena, function, expr);
  const Expr* const copy =
      build.with_kids(expr, [&](const Expr& kid) { return narrowed(kid, function, arena, needs); });
  if (!is_dynamic_reader(expr)) return copy;
  const Need need = needs.of(function, [&](const Expr& each) { return &each == &expr; });
  if (need.is_whole || need.is_passed_on) return copy;
  ExprBuilder::Kids arguments{copy};
  for (const std::string_view name : need.fields) arguments.push_back(build.string(name));
  return build.native("rows.only", expr.type, arguments);
}

}  // namespace

bool is_reader(const Expr& expr) {
  return expr.op == Op::native && (expr.text == "csv.stream" || expr.text == "tsv.stream" || expr.text == "json.lines");
}

const Expr* with_used_fields(FnInstance& function, Arena& arena) {
  Needs needs;
  return narrowed(*function.body, function, arena, needs);
}

}  // namespace m31::code
