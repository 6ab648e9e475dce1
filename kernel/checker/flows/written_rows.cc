#include "kernel/checker/flows/written_rows.h"

#include <algorithm>
#include <utility>

#include "kernel/checker/flows/flow_operators.h"
#include "kernel/code/flows/flow_roles.h"
#include "kernel/code/flows/flow_shape.h"

namespace m31::types {

std::string_view library_callee(const Expr& call) {
  if (call.op == Op::native) return call.text == "drop.list" ? "drop" : "";
  const bool is_call = call.op == Op::call && call.callee && call.callee->source;
  return is_call && call.callee->source->name().starts_with("m31/") ? std::string_view(call.callee->name) : "";
}

std::vector<Expr*> changeable_kids(const Expr& expr) {
  std::vector<Expr*> kids;
  for (const Expr* kid : expr.kids) kids.push_back(const_cast<Expr*>(kid));
  return kids;
}

bool is_reducer(const Callable& callable) {
  return !callable.empty() && callable.levels[0][0]->context.module->is_library &&
         code::has_role(callable.name, code::Role::reads_once);
}

Expr* as_flow(Inference& in, Expr* rows) {
  if (rows->kids.empty() || in.vars.resolve(rows->type)->kind != TypeKind::list) return rows;
  std::vector<Expr*> kids = changeable_kids(*rows);
  if (rows->op == Op::block) {
    Expr* const last = std::exchange(kids.back(), as_flow(in, kids.back()));
    return kids.back() == last ? rows : in.block_of(kids, rows->span);
  }
  const std::string_view name = library_callee(*rows);
  if (name == "deltas" && in.vars.resolve(kids[0]->type)->kind == TypeKind::stream)
    return described(in, in.call_word("_deltaFlow", kids, rows->span), {.written = "deltas"}, true);
  if (!code::has_role(name, code::Role::also_for_lists)) return rows;
  Expr* const input = std::exchange(kids[0], as_flow(in, kids[0]));
  return kids[0] == input ? rows : in.call_word(name, kids, rows->span, "streams");
}

Expr* as_typed_later(Inference& in, Expr* rows) {
  std::vector<Expr*> kids = changeable_kids(*rows);
  if (rows->op == Op::block && !kids.empty()) {
    Expr* const last = std::exchange(kids.back(), as_typed_later(in, kids.back()));
    return kids.back() == last ? rows : in.block_of(kids, rows->span);
  }
  const bool has_columns =
      library_callee(*rows) == "typed" && in.vars.resolve(kids[1]->type)->kind == TypeKind::type_value;
  return has_columns
             ? described(in, in.call_word("_typedLater", kids, rows->span), {core::Operator::Kind::prelude, "typed"})
             : rows;
}

bool may_be_program_output(Inference& in, const Expr& value) {
  if (in.checker.environment.at_prompt) return false;
  if (value.op == Op::block && !value.kids.empty()) return may_be_program_output(in, *value.kids.back());
  const Type* const type = in.vars.resolve(value.type);
  const std::string_view callee = library_callee(value);
  if (type->kind == TypeKind::string) return callee == "sh";
  // Other streams go straight to `printLines`, so that their flows can be split.
  const bool is_other =
      value.op == Op::native || value.op == Op::host || (!callee.empty() && callee != "sh" && callee != "sh.lines");
  return type->kind == TypeKind::stream && in.vars.resolve(type->args[0])->kind == TypeKind::string && !is_other;
}

std::string_view printer_of_lines(Inference& in, const Expr& value) {
  const auto has_strings = [&](const Expr& stream) {
    const Type* const type = in.vars.resolve(stream.type);
    return type->kind == TypeKind::stream && in.vars.resolve(type->args[0])->kind == TypeKind::string;
  };
  if (in.checker.environment.at_prompt || !in.checker.environment.sandbox.empty() || !has_strings(value)) return {};
  const code::FlowChain chain = code::FlowChain::of(code::value_of(value));
  const bool is_cheap =
      !code::is_mapped_program(code::value_of(*chain.head)) && std::ranges::all_of(chain.middle, [](const Expr* stage) {
        return stage->op == Op::native && !code::has_role(code::stage_name(*stage), code::Role::matches_regex);
      });
  if (code::is_fresh_source(*chain.head) && has_strings(*chain.head)) return is_cheap ? "_printText" : "_printFlow";
  return is_cheap && library_callee(*chain.head).ends_with("Sorted") ? "_printText" : "";
}

Expr* as_written_rows(Inference& in, Expr* value, StreamValue form) {
  const Type* const type = in.vars.resolve(value->type);
  if (type->kind != TypeKind::stream) return value;
  const Type* const item = in.vars.resolve(type->args[0]);
  if (form == StreamValue::array || item->kind == TypeKind::union_ || item->kind == TypeKind::map)
    return in.call_word("_printInParts",
                        {value, in.string_const(form == StreamValue::array ? "jsonl" : "csv", value->span)},
                        value->span);
  if (item->kind == TypeKind::any) return in.call_word("_printAnyTable", {value}, value->span);
  return in.call_word("_printTable", {value, in.make(Op::make_list, list_of(item), value->span)}, value->span);
}

}  // namespace m31::types
