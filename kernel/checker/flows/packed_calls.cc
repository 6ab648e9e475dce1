#include "kernel/checker/flows/packed_calls.h"

#include <array>

#include "kernel/checker/flows/flow_rewrites.h"
#include "kernel/checker/flows/packed_columns.h"
#include "kernel/checker/flows/written_rows.h"
#include "kernel/code/flows/packed_roles.h"
#include "kernel/code/purity.h"
#include "kernel/data/moment.h"
#include "kernel/types/packable.h"

namespace m31::types {
namespace {

// Evaluating it uses up no stream and changes no variable of the program.
bool is_repeatable(Inference& in, const Expr& expr) {
  if ((expr.op >= Op::while_ && expr.op <= Op::finally_) || expr.op == Op::call_closure || expr.place ||
      code::stays_in_its_function(expr.op) || code::changes_arguments(expr))
    return false;
  if (expr.op == Op::set_local && !in.core_fn.locals[expr.index].name.empty()) return false;
  if ((expr.op == Op::local || expr.op == Op::global) && declares_handles(in.vars.runtime(expr.type))) return false;
  return std::ranges::all_of(expr.kids, [&](const Expr* kid) { return is_repeatable(in, *kid); });
}

bool is_flat_record(const Type* type) {
  const auto is_cell = [](const Type* field) {
    using enum TypeKind;
    return std::ranges::count(std::array{any, none, boolean, int_, float_, string}, field->kind) > 0 ||
           data::is_moment(field);
  };
  return type->kind == TypeKind::record && is_packable(list_of(type)) && std::ranges::all_of(type->args, is_cell);
}

}  // namespace

bool expects_packed(Inference& in, const Expr& list) {
  if (in.vars.resolve(list.type)->kind != TypeKind::list || !is_packable(in.vars.zonk(list.type))) return false;
  // The parameter of a lambda is mostly a group or a part of a row.
  if (list.op == Op::local) return !in.instance.lambda || list.index >= in.instance.params.size();
  if (list.op == Op::block) return expects_packed(in, *list.kids.back());
  if (list.op == Op::if_ || list.op == Op::list_slice)
    return std::ranges::any_of(list.kids, [&](const Expr* kid) { return expects_packed(in, *kid); });
  const std::string_view name = list_function_of(list);
  if (name.empty()) return list.op == Op::global || list.op == Op::call;
  if (name == "sys.persist" || name == "_listOfRecords") return true;
  const code::PackedRole role = code::packed_role_of(name);
  if (!role.returns_table) return false;
  if (!role.form.empty()) return list.packed_form != nullptr;
  return in.vars.resolve(list.kids[0]->type)->kind == TypeKind::stream ? name == "list" || name == "typed"
                                                                       : expects_packed(in, *list.kids[0]);
}

void add_packed_form(Inference& in, Expr& call, std::uint32_t depth, const std::function<Expr*(Expr*)>& make_form) {
  const Expr* list = &call;
  for (std::uint32_t i = 0; i < depth; ++i) {
    const auto can_wait = [&](const Expr* argument) {
      return is_repeatable(in, *argument) && !has_any_effect(in, *argument);
    };
    if (called_name(*list).empty() || !std::ranges::all_of(list->kids.subspan(1), can_wait)) return;
    list = list->kids[0];
  }
  const bool is_variable = list->op == Op::local || list->op == Op::global;
  Expr* const variable = is_variable ? &(*in.none_const(list->span) = *list)
                                     : in.read_local(in.fresh_local(list->type), list->type, list->span);
  const Expr* tried = nullptr;
  const Inference::Trial trial = in.try_inferring([&] { return const_cast<Expr*>(tried = make_form(variable)); });
  const auto has_handles = [&](const Type* type) { return declares_handles(in.vars.runtime(type)); };
  if (trial.has_errors || trial.has_effects || trial.type != in.vars.zonk(call.type) || in.vars.is_open(trial.type) ||
      has_handles(trial.type) || std::ranges::any_of(trial.globals, has_handles) || !is_repeatable(in, *tried))
    return;
  Expr* const both = in.make(Op::block, call.type, call.span, {variable, make_form(variable)});
  both->index = depth;
  call.packed_form = both;
}

void add_packed_form(Inference& in, Expr& call) {
  in.checker.may_have_persisted |= called_name(call) == "sys.persist";
  if (call.kids.empty() || in.context.module->is_library || !expects_packed(in, *call.kids[0])) return;
  const std::string_view form = code::packed_role_of(list_function_of(call)).form;
  if (form.empty() || call.text == "count.list") return;
  const std::size_t function = form == "_packedColumns" ? 1 : form == "_packedColumnsBy" ? 2 : 0;
  const syntax::Node* const of_columns = function > 0 ? packed_columns_function(in, *call.kids[function]) : nullptr;
  if (form == "_packedColumns" && !of_columns) return;
  add_packed_form(in, call, 1, [&](Expr* list) {
    std::vector<Expr*> values = changeable_kids(call);
    values[0] = list;
    if (of_columns) values.push_back(in.infer(*of_columns));
    return in.call_word(form, values, call.span);
  });
}

Expr* packing_call(Inference& in, const FnDef& def, const std::vector<Expr*>& values, syntax::Span span) {
  if (def.name != "list" || values.size() != 1 || !def.context.module->is_library || in.context.module->is_library)
    return nullptr;
  const Type* const stream = in.vars.zonk(values[0]->type);
  const bool is_flat = stream->kind == TypeKind::stream && is_flat_record(stream->args[0]);
  return is_flat ? in.call_word("_listOfRecords", values, span) : nullptr;
}

Expr* table_as_anys(Inference& in, Expr* value, const Type* declared, syntax::Span span) {
  const Type* const from = in.vars.zonk(value->type);
  if (declared != list_of(basic(TypeKind::any)) || from->kind != TypeKind::list || !is_flat_record(from->args[0]))
    return nullptr;
  return in.native("kept.boxRows", declared, span, {value});
}

}  // namespace m31::types
