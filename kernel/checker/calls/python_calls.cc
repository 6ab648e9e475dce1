#include "kernel/checker/calls/python_calls.h"

#include <algorithm>

#include "kernel/checker/calls/secret_calls.h"
#include "kernel/types/packable.h"

namespace m31::types {
namespace {

constexpr std::string_view python_module = "python_calls";

Expr* python_description(Inference& in, Expr* function) {
  return in.read_field(function, 0, template_of(in.vars.resolve(function->type))->captures[0].type);
}

bool is_lazy_sequence(const Type* type) { return type->kind == TypeKind::stream || Inference::is_steps(type); }

// Only the encoder opens this box, and that can read a packed list.
Expr* without_unpacking(Inference& in, Expr* value) {
  return is_packable(in.vars.zonk(value->type)) ? in.native("kept.box", basic(TypeKind::any), value->span, {value})
                                                : value;
}

}  // namespace

bool is_python_function(const Type* resolved) {
  if (!is_template(resolved)) return false;
  const Template& function = *template_of(resolved);
  return function.kind == Template::Kind::lambda && !function.sandbox && function.context.module->is_library &&
         function.context.module->name == "python";
}

Expr* call_python(Inference& in, Expr* function, std::vector<Arg>& args, const syntax::Node& call) {
  std::vector<Expr*> values;
  std::vector<std::string_view> names;
  std::vector<const Type*> types;
  for (Arg& arg : args) {
    Expr* value = in.value_of(arg);
    const syntax::Span span = arg.span.end ? arg.span : value->span;
    if (Inference::is_poison(value) || refuse_secret(in, *value, span, "passed to Python")) return in.poison(call.span);
    if (std::ranges::count(names, arg.name) > 0)
      return in.error(span, "the argument `" + std::string(arg.name) + "` is given twice", "remove one of them");
    bool has_function = false;
    in.vars.with_templates(in.vars.zonk(value->type), [&](const Type* each) { return has_function = true, each; });
    if (has_function)
      return in.error(span, "only data can be passed to Python, and not a function", "define it in the Python module");
    if (is_lazy_sequence(in.vars.zonk(value->type))) value = in.call_word("list", {value}, span);
    names.push_back(arg.name.empty() ? in.checker.arena.copy(std::string_view(std::to_string(names.size())))
                                     : arg.name);
    values.push_back(in.coerce(without_unpacking(in, value), types.emplace_back(basic(TypeKind::any)), span));
  }
  Expr* const record = args.empty() ? in.none_const(call.span)
                                    : in.make_with(Op::make_record, record_of(names, types), call.span, values);
  return in.call_word("_call", {python_description(in, function), record}, call.span, python_module);
}

Expr* map_with_python(Inference& in, const Callable& callable, const std::vector<Arg>& args, const syntax::Node& call) {
  const std::string_view name = callable.name;
  if ((name != "map" && name != "flatMap" && name != "mapValues") || args.size() != 2 || callable.empty() ||
      !callable.levels[0][0]->context.module->is_library || !is_python_function(in.vars.resolve(args[1].value->type)))
    return nullptr;
  const Type* const described = template_of(in.vars.resolve(args[1].value->type))->captures[0].type;
  if (in.vars.zonk(described)->args[0]->kind != TypeKind::boolean) return nullptr;
  const TypeKind input = in.vars.resolve(args[0].value->type)->kind;
  const bool is_sequence = input == TypeKind::list || input == TypeKind::stream || input == TypeKind::range;
  if (name == "mapValues" ? input != TypeKind::map : !is_sequence) return nullptr;
  if (refuse_secret(in, *args[0].value, args[0].value->span, "passed to Python")) return in.poison(call.span);
  return in.call_word(in.checker.arena.copy(std::string_view("_" + std::string(name))),
                      {args[0].value, python_description(in, args[1].value)}, call.span, python_module);
}

Expr* as_python_result(Inference& in, Expr* value) {
  const syntax::Span span = value->span;
  if (is_lazy_sequence(in.vars.zonk(value->type))) value = in.as_last_result(in.call_word("list", {value}, span));
  const Type* const type = in.vars.resolve(value->type);
  const bool is_picture = type->kind == TypeKind::named && type->decl->module == "shown";
  if (is_picture || type->kind == TypeKind::none || type->kind == TypeKind::never) return value;
  if (is_template(type)) value = in.block_of({value, in.string_const("<fn>", span)}, span);
  Expr* const makes_tables = in.bool_const(in.checker.environment.stream_value == StreamValue::python_tables, span);
  return in.call_word("_result", {without_unpacking(in, value), makes_tables}, span, python_module);
}

}  // namespace m31::types
