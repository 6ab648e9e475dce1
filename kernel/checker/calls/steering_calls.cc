#include "kernel/checker/calls/steering_calls.h"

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

// A function has no type of its own if it never returns, as many residents do, or hides another. It then gets `result`.
const Type* declared_type_of(Inference& in, const Template& function, const Type* result, syntax::Span span) {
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
    if (!callable.levels.empty() && callable.levels[0].size() == 1 && callable.levels[0][0]->type_params.empty())
      parameters = in.param_types(*callable.levels[0][0], none);
  }
  if (parameters.empty() || std::ranges::count(parameters, nullptr) > 0) return nullptr;
  return fn_of(parameters, result, {});
}

// Returns false if the argument is a function that does not declare the types of its parameters.
bool give_declared_type(Inference& in, Arg& function, const Type* result) {
  const Type* const type = in.vars.resolve(in.value_of(function)->type);
  if (!is_template(type)) return true;
  const Type* const declared = declared_type_of(in, *template_of(type), result, function.span);
  if (declared) function.value = in.coerce(function.value, declared, function.span);
  return declared != nullptr;
}

// Returns the code by which a later cell can name this function, or an empty string.
std::string name_for_later_cells(Inference& in, Arg& function) {
  const Type* const type = in.vars.resolve(in.value_of(function)->type);
  if (!is_template(type) || !in.context.module->name.empty()) return {};
  const Template& made = *template_of(type);
  in.checker.library.lookups.has_source_text = true;
  const std::string written = in.reporter.source_text(function.node ? function.node->span : function.span);
  const Callable found = in.functions_named(made.name, made.context, made.qualifier, {});
  if (made.kind != Template::Kind::named || !written.ends_with(made.name) || found.levels.empty()) return {};
  return found.levels[0][0]->is_nested ? "" : written;
}

bool can_be_service(Inference& in, const Type* type, bool has_state) {
  if (type->kind != TypeKind::fn) return true;  // The call reports that.
  const Type* const result = in.vars.resolve(type->args.back());
  return has_state ? type->args.size() == 3 && result->kind == TypeKind::tuple && result->args.size() == 2
                   : type->args.size() == 2;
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
  const bool has_state = std::ranges::contains(args, "state", &Arg::name);
  if (function == args.end() || give_declared_type(in, *function, has_state ? in.vars.fresh() : basic(TypeKind::none)))
    return true;
  in.error(function->span, "the function of a resident must declare the types of its two parameters",
           has_state ? "write `fn add(total: Int, n: Int): (total + n, \"done\")`"
                     : "write `fn serve(inbox: Receiver[String], outbox: Sender[Int])`");
  return false;
}

bool type_service_function(Inference& in, std::vector<Arg>& args) {
  const auto function =
      args.size() > 1 && args[1].name.empty() ? args.begin() + 1 : std::ranges::find(args, "f", &Arg::name);
  if (function == args.end()) return true;
  const bool has_state = std::ranges::any_of(
      args, [](const Arg& arg) { return arg.name == "state" || arg.name == "resume" || arg.name == "convert"; });
  const auto convert = std::ranges::find(args, "convert", &Arg::name);
  if (convert != args.end() && !give_declared_type(in, *convert, in.vars.fresh())) {
    in.error(convert->span, "the function `convert` must declare the type of the old state",
             "write `convert: (total: Int) => {total, calls: 0}`");
    return false;
  }
  const std::string source = name_for_later_cells(in, *function);
  if (give_declared_type(in, *function, in.vars.fresh()) &&
      can_be_service(in, in.vars.resolve(function->value->type), has_state)) {
    args.push_back({nullptr, in.string_const(source, function->span), "_source", function->span});
    return true;
  }
  in.error(function->span,
           has_state ? "the function of this service must declare the types of its state and its question, and return "
                       "the next state and the answer"
                     : "the function of a service must have one parameter, and declare its type",
           has_state ? "write `fn add(total: Int, n: Int): (total + n, \"done\")`"
                     : "write `fn price(item: String)`, or add `state: 0` for a function that also takes a state");
  return false;
}

Expr* check_remote_values(Inference& in, std::string_view function, Expr* call) {
  const Type* const result = in.vars.zonk(call->type);
  std::vector<const Type*> sent{result};
  if (function == "resident" && result->kind == TypeKind::tuple)
    sent = {result->args[0]->args[0], result->args[1]->args[0]};
  else if (function == "resident")  // These are the question and the answer of a `sys.Resident`.
    sent.assign_range(result->args);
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
