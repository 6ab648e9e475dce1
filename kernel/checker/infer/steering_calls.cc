#include "kernel/checker/infer/steering_calls.h"

#include <algorithm>

namespace m31::types {
namespace {

using Given = Inference::LimitGiven;

constexpr const char* slice_example = "write `sys.slice(nodes: 2, memory: 1gb)`";

// Returns false after an error.
bool read_slice_options(Inference& in, const std::vector<Arg>& args, std::vector<Given>& given) {
  for (const Arg& arg : args) {
    const bool is_record = arg.name.empty() && arg.node && arg.node->is(syntax::Kind::record);
    if (!is_record && (arg.name.empty() || !arg.node))
      return in.error(arg.span, "the arguments of a slice must be named", slice_example), false;
    if (!is_record) given.push_back({arg.name, arg.span, arg.node});
    for (const syntax::Node* field : is_record ? arg.node->kids : std::span<syntax::Node* const>()) {
      if (field->is(syntax::Kind::spread))
        return in.error(field->span, "the options of a slice must be listed explicitly", slice_example), false;
      given.push_back({field->text, field->span, field->kids[0]});
    }
  }
  return true;
}

Expr* infer_slice_nodes(Inference& in, const Given& nodes) {
  const Type* const names = list_of(basic(TypeKind::string));
  if (nodes.value->is(syntax::Kind::list)) return in.infer_as(*nodes.value, names, "the nodes of a slice");
  Expr* const value = in.infer(*nodes.value);
  const Type* const type = in.vars.zonk(value->type);
  if (type == names || type->kind == TypeKind::int_ || type->kind == TypeKind::string || type->kind == TypeKind::never)
    return value;
  return in.error(nodes.span, "`nodes` must be a number, a name, a label or a list of names, found " + show(type),
                  "write `nodes: 2`, `nodes: \"gpu\"` or `nodes: sys.agents() | map(.name)`");
}

// A function that never returns has no type of its own, but that is how many residents are written.
const Type* declared_type_of(Inference& in, const Template& function, syntax::Span span) {
  if (const Type* const own = in.own_fn_type(function, span)) return own;
  std::vector<const Type*> parameters;
  if (function.kind == Template::Kind::lambda) {
    for (std::size_t i = 0; i + 1 < function.node->size(); ++i) {
      const syntax::Node& written = (*function.node)[i][1];
      parameters.push_back(written ? in.resolve_type(written, function.context, function.context.type_args, false)
                                   : nullptr);
    }
  } else if (function.kind == Template::Kind::named) {
    const Callable callable = in.functions_named(function.name, function.context, function.qualifier, {});
    TypeArgs none;
    if (callable.levels.size() == 1 && callable.levels[0].size() == 1 && callable.levels[0][0]->type_params.empty())
      parameters = in.param_types(*callable.levels[0][0], none);
  }
  if (parameters.empty() || std::ranges::count(parameters, nullptr) > 0) return nullptr;
  return fn_of(parameters, basic(TypeKind::none), {});
}

}  // namespace

Expr* call_slice(Inference& in, std::vector<Arg>& args, const syntax::Node& call) {
  std::vector<Given> given;
  if (!read_slice_options(in, args, given)) return in.poison(call.span);
  const auto nodes = std::ranges::find(given, "nodes", &Given::name);
  if (nodes == given.end()) return in.error(call.span, "a slice needs the option `nodes`", slice_example);
  Expr* const chosen = infer_slice_nodes(in, *nodes);
  given.erase(nodes);
  std::vector<Expr*> kids;
  if (!in.read_limits(given, call.span, kids) || in.vars.resolve(chosen->type)->kind == TypeKind::never)
    return in.poison(call.span);
  kids.push_back(chosen);
  return in.host("sandbox.slice", unary_of(TypeKind::sandbox, capability_of("sys")), call.span, kids);
}

bool type_resident_function(Inference& in, std::vector<Arg>& args) {
  const auto function = std::ranges::find_if(args, [](const Arg& arg) { return arg.name.empty() || arg.name == "f"; });
  if (function == args.end()) return true;
  const Type* const type = in.vars.resolve(in.value_of(*function)->type);
  if (!is_template(type)) return true;
  if (const Type* const declared = declared_type_of(in, *template_of(type), function->span)) {
    function->value = in.coerce(function->value, declared, function->span);
    return true;
  }
  in.error(function->span, "the function of a resident must declare the types of its two parameters",
           "write `fn serve(inbox: Receiver[String], outbox: Sender[Int])`");
  return false;
}

Expr* check_remote_values(Inference& in, std::string_view function, Expr* call) {
  const Type* const result = in.vars.zonk(call->type);
  std::vector<const Type*> sent{result};
  if (function == "resident" && result->kind == TypeKind::tuple)
    sent = {result->args[0]->args[0], result->args[1]->args[0]};
  if (std::ranges::any_of(sent, holds_secret))
    return in.error(call->span, "a secret cannot pass between the shell and `sys." + std::string(function) + "`",
                    "a secret stays in the process that sealed it: send only what you have revealed");
  for (const Type* type : sent)
    if (may_hold_handles(type) || in.holds_template(type))
      return in.error(call->span,
                      "a value of type " + in.show(type) + " cannot pass between the shell and `sys." +
                          std::string(function) + "`, because it may hold a function, a channel or a stream",
                      "send plain data, such as numbers, strings, lists and records");
  return call;
}

}  // namespace m31::types
