#include "kernel/checker/calls/secret_calls.h"

#include <algorithm>

#include "kernel/checker/infer/carried.h"

namespace m31::types {
namespace {

// The functions that take a value of any type, or a string that may have been built by interpolation, and send it out.
struct WayOut {
  std::string_view module, function;  // An empty function stands for all of the module.
  std::string_view use;
  bool refuses_interpolation = false;  // The text `<secret KEY>` is never what a command or a request is meant to have.
};
constexpr WayOut ways_out[] = {
    {"interchange", "toJson", "written as JSON"},
    {"interchange", "toCsv", "written as CSV"},
    {"interchange", "toTsv", "written as TSV"},
    {"workbooks_and_sql", "toXlsx", "written to a workbook"},
    {"duck", "", "passed to DuckDB"},
    {"db", "", "passed to a database", true},
    {"python", "", "passed to Python", true},
    {"output", "sh", "passed to a program", true},
    {"sh", "", "passed to a program", true},
    {"http", "files", "passed to `http.files`", true},
    {"http", "save", "passed to `http.save`", true},
    {"http", "", "sent in a request, except as the whole value of a header", true},
};

bool is_secret_value(Inference& in, const Expr& value) { return value.type && holds_secret(in.vars.zonk(value.type)); }

const Expr* interpolated_secret(Inference& in, const Expr& value) {
  if (value.op == Op::native && value.text == "display" && is_secret_value(in, *value.kids[0])) return value.kids[0];
  const bool is_written_out = value.op == Op::concat || value.op == Op::make_record || value.op == Op::make_map ||
                              value.op == Op::make_list || value.op == Op::block || value.op == Op::box;
  for (const Expr* const part : is_written_out ? value.kids : std::span<const Expr* const>())
    if (const Expr* const found = interpolated_secret(in, *part)) return found;
  return nullptr;
}

std::string name_of_secret(Inference& in, const Expr& value) {
  const bool is_variable = value.op == Op::local || value.op == Op::global;
  const bool is_whole = in.vars.resolve(value.type)->kind == TypeKind::secret;
  return is_variable && is_whole && in.reporter.is_users_text() ? in.reporter.source_text(value.span) : "secret";
}

Expr* check_way_out(Inference& in, const WayOut& way, const Match& match, std::vector<Arg>& args,
                    const syntax::Node& call, syntax::Span name_span) {
  bool may_send_secret = false;
  for (std::size_t i = 0; i < match.arg_of_param.size(); ++i) {
    if (match.arg_of_param[i] < 0) continue;
    const Arg& arg = args[static_cast<std::size_t>(match.arg_of_param[i])];
    const bool is_headers = way.module == "http" && way.function.empty() && match.def->params[i].name == "headers";
    if (const Expr* const part = way.refuses_interpolation ? interpolated_secret(in, *arg.value) : nullptr) {
      const std::string for_header = "build the whole value with `" + name_of_secret(in, *part) +
                                     R"x(.map(k => "Bearer " + k).allow(address, header: name)`, and pass that)x";
      return refuse_interpolated_secret(in, *part, is_headers ? for_header : "");
    }
    const std::string_view param = match.def->params[i].name;
    // The runtime checks whether the owner has allowed it.
    if (param == "env" || (way.module == "db" && (param == "address" || param == "password"))) continue;
    if (is_headers) {
      const Type* const type = in.vars.zonk(arg.value->type);
      may_send_secret = holds_secret(type) || Inference::holds_any(type) || type->kind == TypeKind::any;
    } else if (refuse_secret(in, *arg.value, arg.span.end ? arg.span : arg.value->span, way.use)) {
      return in.poison(call.span);
    }
  }
  if (!may_send_secret) return nullptr;
  Module* const module = in.checker.library.find("http_secrets");
  return in.call_overloads(in.functions_named(match.def->name, in.context, module, args), args, call, name_span);
}

// The closure is made here, so that its effects can be reported at the function that the program wrote.
bool close_for_map(Inference& in, const Arg& secret, Arg& function) {
  const Type* const input = in.vars.resolve(secret.value->type);
  const Type* const given = in.vars.resolve(function.value->type);
  if (input->kind != TypeKind::secret || !in.is_callable(given)) return true;
  // Only a call in the library unpacks a tuple for a function of several parameters.
  if (given->kind == TypeKind::type_value || in.arguments_needed(given) > 1)
    function.value = in.call_word("_calling", {function.value}, function.span, "sys_secrets");
  if (!is_template(in.vars.resolve(function.value->type))) return true;
  const Type* const result = in.vars.fresh();
  const std::size_t errors = in.reporter.error_count(), first_use = in.instance.uses.size();
  function.value = in.close(function.value, fn_of(input->args, result, {}), function.span);
  if (Inference::is_poison(function.value)) return false;
  // Only a function that always raises leaves its result open.
  if (is_variable(in.vars.resolve(result))) {
    in.vars.unify(result, basic(TypeKind::none));
    function.value->type = in.vars.zonk(function.value->type);
  }
  check_sent(in, result, function.span, "map");
  const Expr* const closure = function.value->op == Op::block ? function.value->kids.back() : function.value;
  const auto made = std::ranges::find(in.instance.uses, closure->callee, &Instance::core);
  if (made != in.instance.uses.end())
    for (const auto& [effect, chain] : Inference::reached_effects(**made))
      if (effect != "chan" && effect != "any")
        in.error(function.span, "this function uses `" + effect + "`, but a function on a secret can only compute",
                 "return what you need from it, and `reveal` that");
  return in.reporter.error_count() == errors && !in.reporter.is_wrong_below(first_use);
}

}  // namespace

bool is_function_for_secrets(std::string_view name) {
  return name == "secret" || name == "secretEnv" || name == "secretFile" || name == "secretAsk" || name == "reveals";
}

Expr* call_with_secrets(Inference& in, const Match& match, std::vector<Arg>& args, const syntax::Node& call,
                        syntax::Span name_span) {
  const std::string_view module = match.def->context.module->name, function = match.def->name;
  const auto argument = [&](std::size_t param) -> Arg& {
    return args[static_cast<std::size_t>(match.arg_of_param[param])];
  };
  if (module == "sys" && function == "map")
    return close_for_map(in, argument(0), argument(1)) ? nullptr : in.poison(call.span);
  if (in.context.module->is_library) return nullptr;
  if (module == "sys" && function == "secret" && argument(0).value->op == Op::string)
    in.reporter.warn(argument(0).span,
                     "this secret is part of the source code, which is sent to agents and kept in the history",
                     "read it with `sys.secretEnv`, `sys.secretFile` or `sys.secretAsk`");
  for (const WayOut& way : ways_out)
    if (way.module == module && (way.function.empty() || way.function == function))
      return check_way_out(in, way, match, args, call, name_span);
  return nullptr;
}

Expr* refuse_interpolated_secret(Inference& in, const Expr& value, std::string advice) {
  return in.error(value.span, "this would insert a text such as `<secret KEY>`, and not the secret's value",
                  advice.empty() ? advice_for_secret(in, {&value}) : std::move(advice));
}

bool refuse_secret(Inference& in, const Expr& value, syntax::Span span, std::string_view use) {
  if (!is_secret_value(in, value)) return false;
  const bool is_whole = in.vars.resolve(value.type)->kind == TypeKind::secret;
  in.error(span, (is_whole ? "a secret" : "this value holds a secret, which") + (" cannot be " + std::string(use)),
           advice_for_secret(in, {&value}));
  return true;
}

std::string advice_for_secret(Inference& in, std::initializer_list<const Expr*> values, std::string otherwise) {
  const auto found = std::ranges::find_if(values, [&](const Expr* value) { return is_secret_value(in, *value); });
  if (found == values.end()) return otherwise;
  const std::string name = name_of_secret(in, **found);
  return "`" + name + ".reveal(\"why\")` returns its value, and `" + name +
         ".map(x => ..)` computes with it and returns another secret";
}

}  // namespace m31::types
