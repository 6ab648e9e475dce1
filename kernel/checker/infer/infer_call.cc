// Calls in all their forms: f(x), x.f(a), m.f(a), x | f(a), values that can be called.
#include <algorithm>

#include "kernel/checker/advice/foreign_calls.h"
#include "kernel/checker/flows/group_fusion.h"
#include "kernel/checker/calls/gap_passing.h"
#include "kernel/checker/calls/ignored_arguments.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/calls/secret_calls.h"
#include "kernel/checker/calls/serve_call.h"
#include "kernel/checker/calls/moment_methods.h"
#include "kernel/checker/calls/steering_calls.h"
#include "kernel/checker/infer/none_test.h"
#include "kernel/checker/infer/visible_names.h"
#include "kernel/checker/store_words.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

// Reports a name such as the `int` of `chan(int)` as a type, if every overload takes a type there.
bool names_unknown_type(Inference& in, const Callable& callable, const std::vector<Arg>& args) {
  if (callable.empty() || args.empty() || !args[0].node || !args[0].node->is(Kind::name) || !args[0].name.empty() || args[0].value) return false;
  for (const auto& level : callable.levels)
    for (const FnDef* def : level)
      if (def->params.empty() || !def->params[0].type || def->params[0].type->text != "Type") return false;
  const Node& name = *args[0].node;
  if (in.checker.globals.contains(name.text) || in.context.module->constants.contains(name.text)) return false;
  return !in.type_of_expr(name) && in.report_unknown_type(name, true);
}

bool needs_capability(const Qualifier& qualifier, std::string_view function) {
  return !qualifier.capability.empty() && !(qualifier.capability == "sys" && is_function_for_secrets(function));
}

}  // namespace

bool Inference::is_callable(const Type* type) {
  type = vars.resolve(type);
  if (type->kind == TypeKind::named && type->decl->module == "rows" && type->decl->name == "rows.Field") return true;
  return is_template(type) || type->kind == TypeKind::fn || type->kind == TypeKind::type_value || type->kind == TypeKind::never;
}

Expr* Inference::value_of(Arg& arg, const Type* expected) {
  if (!arg.value) {
    const Node* statement = call_statement_;
    call_statement_ = nullptr;
    arg.value = infer(*arg.node, expected);
    call_statement_ = statement;
  }
  return arg.value;
}

std::vector<Arg> Inference::args_of(const Node& node, std::size_t first) {
  std::vector<Arg> args;
  for (std::size_t i = first; i < node.size(); ++i) {
    Arg arg;
    const Node* each = node.kids[i];
    if (each->is(Kind::named_arg)) {
      arg.name = each->text;
      each = each->kids[0];
    } else if (each->is(Kind::spread)) {
      error(each->span, "`...` cannot be used in an argument list", "pass each argument separately, or pass the list itself; to print its elements, write `print(xs | map(display) | join(\" \"))`");
      each = each->kids[0];
    }
    arg.node = each;
    arg.span = each->span;
    args.push_back(arg);
  }
  return args;
}

Expr* Inference::infer_call(const Node& node) {
  const Node& callee = node[0];
  std::vector<Arg> args = args_of(node, 1);
  if (callee.is(Kind::name)) return call_name(callee.text, std::move(args), node, callee.span);
  if (const Type* type = type_of_expr(callee)) {
    if (args.empty() && (type->kind == TypeKind::list || type->kind == TypeKind::map)) return empty_of(type, node.span);
    Expr* value = make(Op::type_const, unary_of(TypeKind::type_value, type), callee.span);
    return apply(value, std::move(args), node, callee.span);
  }
  return apply(infer(callee), std::move(args), node, callee.span);
}

// csv("sales.csv") reads that text, which has no rows, and no file.
void Inference::warn_of_file_name(std::string_view word, const std::vector<Arg>& args) {
  constexpr std::string_view readers[] = {"csv", "tsv", "json", "lines", "words"};
  constexpr std::string_view endings[] = {".csv", ".tsv", ".json", ".jsonl", ".ndjson", ".txt", ".log", ".md"};
  if (args.empty() || !args[0].value || args[0].value->op != Op::string || std::ranges::find(readers, word) == std::end(readers)) return;
  const std::string_view text = args[0].value->text;
  if (text.find_first_of(" \n,{[") != text.npos || std::ranges::none_of(endings, [&](std::string_view each) { return text.ends_with(each); })) return;
  reporter.warn(args[0].span, "`" + std::string(word) + "` parses this string itself, not the file with that name",
       "write `files(\"" + std::string(text) + "\") | " + std::string(word) + "`");
}

Expr* Inference::call_name(std::string_view name, std::vector<Arg> args, const Node& node, Span name_span) {
  if (name == unless_missing_name) return infer_or_none(node, node.span);
  if (name == as_cell_name) return coerce(value_of(args[0]), basic(TypeKind::any), node.span);
  if (name == if_present_name) return if_present(*this, value_of(args[0]));
  if (Expr* call = call_group_function(*this, name, args, node)) return call;
  Var* var = lookup(name);
  if (var && is_callable(fact_of(key_of(*var), vars.resolve(var->type)))) return apply(read_known(*var, name_span), std::move(args), node, name_span);
  auto global = checker.globals.find(name);
  bool is_global = !var && global != checker.globals.end() && context.module->name.empty();
  if (is_global && is_callable(fact_of("$" + global->first, vars.resolve(global->second.type))))
    return apply(as_known(read_global(global->first, global->second, name_span), "$" + global->first, name_span), std::move(args), node, name_span);
  if (name == "print" && context.module->fns.find(name) == context.module->fns.end()) return print(std::move(args), node);
  if (name == "sandbox" && context.module->fns.find(name) == context.module->fns.end()) {
    refuse_repeated_names(*this, args);
    return sandbox(std::move(args), node, name_span);
  }
  if (name == "record" && args.size() == 1 && !lookup(name) && context.module->fns.find(name) == context.module->fns.end()) {
    Expr* box = value_of(args[0]);
    if (is_poison(box)) return poison(node.span);
    if (vars.resolve(box->type)->kind == TypeKind::sandbox) {
      refuse_argument_names(*this, name, args);
      return call_sandbox(name, box, {}, node, name_span);
    }
  }
  if (const Type* function = environment_function(name)) {
    refuse_argument_names(*this, name, args);
    return call_environment(name, function, args, node, name_span);
  }
  if (is_reflection(name)) return reflection(name, std::move(args), node);
  if (name == "orNone" && args.size() == 1 && args[0].node && means_library_function(*this, name))
    return infer_or_none(*args[0].node, node.span);
  if (name == "_isAtPrompt" && context.module->is_library) {
    if (checker.environment.at_prompt) instance.named_calls += name;  // A script must not reuse this code.
    return bool_const(checker.environment.at_prompt, node.span);
  }
  if (name == "_keyFields" && context.module->is_library) return key_fields(value_of(args[0])->type, node.span);
  if (Expr* said = missing_lambda(name, args)) return said;
  // Arguments are read once, before the functions of their types are sought.
  Callable callable = visible_functions(*this, name, nullptr, args);
  if (names_unknown_type(*this, callable, args)) return poison(node.span);
  bool known_function = !callable.empty();
  ConstructorDef constructor;
  Module* module = nullptr;
  if (!known_function && find_constructor(name, context, constructor, module)) {
    if (name == "Set" && module->is_library && args.size() == 1) refuse_argument_names(*this, name, args);
    return apply_constructor(*constructor.type, constructor.index, *module, std::move(args), node, name_span);
  }
  TypeDef* type_def = known_function ? nullptr : find_type(name, context);
  if (type_def && type_def->decl && type_def->decl->is_sum) {
    std::string all;
    for (std::size_t i = 1; i < type_def->node->size(); ++i) all += (i > 1 ? ", " : "") + std::string((*type_def->node)[i].text) + "(..)";
    return error(name_span, "`" + std::string(name) + "` is a sum type; its values are created by its constructors: " + all, "call one of these constructors");
  }
  if (!known_function || callable.levels.size() > 0) {
    std::size_t count = 0;
    for (const auto& level : callable.levels) count += level.size();
    if (count != 1 || !callable.levels[0][0]->type_params.empty())
      for (Arg& arg : args) value_of(arg);
    callable = visible_functions(*this, name, nullptr, args);
  }
  const auto named = context.module->constants.find(name);
  Expr* const held = named != context.module->constants.end() ? constant(*context.module, named->second, name_span) : nullptr;
  if (!callable.empty() && !(callable.is_of_library() && (variable_hides_library(*this, name) || (held && is_callable(held->type))))) {
    warn_of_file_name(name, args);
    refuse_unused_parameter(*this, callable, args);
    return call_overloads(callable, args, node, name_span);
  }
  if (var || is_global) {
    const Type* type = vars.resolve(var ? fact_of(key_of(*var), vars.resolve(var->type)) : global->second.type);
    if (type->kind == TypeKind::any)
      return call_held(var ? read_known(*var, name_span) : read_global(global->first, global->second, name_span), std::move(args), node, name_span);
    return error(name_span, "`" + std::string(name) + "` has type " + show(type) + " and cannot be called", "only functions and types can be called");
  }
  if (held) return apply(held, std::move(args), node, name_span);
  syntax::Node* as_name = checker.arena.make<syntax::Node>();
  as_name->kind = Kind::name;
  as_name->text = name;
  as_name->span = name_span;
  if (const Type* type = type_of_expr(*as_name))
    return apply(make(Op::type_const, unary_of(TypeKind::type_value, type), name_span), std::move(args), node, name_span);
  if (name == "random" && args.empty()) return error_rewrite(name_span, "`random` is not a function", name_span, "random.float");
  if (name == "stdin") return error(name_span, "`stdin` is not a function", "it is a stream: write `for line in stdin: ..`");
  if (name == "PARENT") return error(name_span, "`PARENT` is not a function", "use `PARENT.send(x)` or `PARENT.recv()`");
  const std::string about_module = "call one of its functions, which `help(" + std::string(name) + ")` lists";
  if (is_capability(name)) return error(name_span, "`" + std::string(name) + "` is not a function", about_module);
  if (name == "float" && args.size() == 1 && args[0].node) {
    const Type* from = vars.resolve(value_of(args[0])->type);
    if (from->kind == TypeKind::never) return poison(node.span);
    return error_rewrite(name_span, "`float` is not a function", name_span, from->kind == TypeKind::string ? "Float.parse" : "toFloat");
  }
  if (name == "regex" && args.size() == 1) return error_rewrite(name_span, "`regex` is a module, not a function", name_span, "re");
  if (checker.library.named(*context.module, name)) return error(name_span, "`" + std::string(name) + "` is a module, not a function", about_module);
  for (Arg& arg : args) value_of(arg);
  if (!args.empty() && vars.resolve(args[0].value->type)->kind == TypeKind::any)
    if (Expr* call = call_moment_method(*this, name, args, node, name_span)) return call;
  if (Expr* said = foreign_function(name, args, node, name_span)) return said;
  return unknown_name(name, name_span, "the function", names_in_scope());
}

Expr* Inference::call_qualified(const Qualifier& qualifier, std::string_view name, std::vector<Arg> args, const Node& node, Span name_span) {
  if (qualifier.is_parent) return parent_call(name, std::move(args), node, name_span);
  Span of{node.span.begin, name_span.begin > node.span.begin ? name_span.begin - 1 : name_span.begin};
  if (node.is(Kind::method_call)) of = node[0].span;
  if (node.is(Kind::pipe)) of = node[1][0].span;
  if (needs_capability(qualifier, name) && !use_capability(qualifier.capability, of)) {
    for (Arg& arg : args)
      if (arg.node && !arg.node->is(Kind::name)) value_of(arg);
    return poison(node.span);
  }
  if (qualifier.capability == "sys" && name == "spawn") return call_spawn(std::move(args), node);
  if (qualifier.capability == "sys" && (name == "quota" || name == "slice")) {
    refuse_repeated_names(*this, args);
    return name == "slice" ? call_slice(*this, args, node) : sandbox_quota(args, node);
  }
  if (qualifier.capability == "net")
    if (Expr* done = call_net_word(*this, name, args, node)) return done;
  if (qualifier.capability == "fs")
    if (Expr* done = call_fs(name, args, node, name_span)) return done;
  Module* module = qualifier.module;
  if (module && module->name == "shell" && is_shell_word(name)) return shell_word(name, std::move(args), node);
  if (qualifier.capability == "net" && name == "service" && !type_service_function(*this, args)) return poison(node.span);
  if (qualifier.capability == "sys" && name == "resident" && !type_resident_function(*this, args)) return poison(node.span);
  if (module && has_visible_function(*this, *module, name)) {
    Callable callable = functions_named(name, context, module, args);
    Expr* const call = call_overloads(callable, args, node, name_span);
    return qualifier.capability == "sys" && (name == "resident" || name == "on") ? check_remote_values(*this, name, call) : call;
  }
  if (module && module->constructors.count(name)) {
    ConstructorDef found = module->constructors[name];
    return apply_constructor(*found.type, found.index, *module, std::move(args), node, name_span);
  }
  if (module)
    if (const auto found = module->constants.find(name); found != module->constants.end()) return apply(constant(*module, found->second, name_span), std::move(args), node, name_span);
  for (Arg& arg : args) value_of(arg);
  std::vector<std::string> names;
  if (module) {
    names = suggested_functions(*module);
    for (const auto& [each, def] : module->constructors) names.emplace_back(each);
  }
  if (qualifier.capability == "sys") names.insert(names.end(), {"spawn", "slice"});
  if (qualifier.capability == "net") names.emplace_back("serve");
  if (qualifier.capability == "fs")
    for (const auto& each : store_words) names.emplace_back(each.name);
  std::string near = nearest(name, names);
  std::string of_what = qualifier.type ? show(qualifier.type) : !qualifier.capability.empty() ? qualifier.capability : module->name;
  const std::string message = "`" + of_what + "` has no function `" + std::string(name) + "`";
  if (!module || module->is_library) {
    if (Expr* said = advise_on_call(*this, {of_what + "." + std::string(name), args, node, name_span, message})) return said;
    if (const std::string open = library_function_for(*this, name); !open.empty() && name_with_same_meaning(name, names).empty())
      return error(name_span, message, "write `" + open + "(..)`", {{{of.begin, name_span.end}, open}});
  }
  std::string advice = near.empty() ? "" : "did you mean `" + near + "`?";
  if (near.empty()) {
    std::erase_if(names, [](const std::string& each) { return each[0] == '_' || (each[0] >= 'A' && each[0] <= 'Z'); });
    std::ranges::sort(names);
    constexpr std::size_t names_max = 12;
    for (std::size_t i = 0; i < std::min(names.size(), names_max); ++i) advice += (i ? ", " : "its functions include ") + names[i];
    if (names.size() > names_max) advice += ", ..";
  }
  return error(name_span, message, advice,
               near.empty() ? std::vector<syntax::Edit>{} : std::vector<syntax::Edit>{{name_span, near}});
}

Expr* Inference::infer_method_call(const Node& node) {
  std::vector<Arg> args = args_of(node, 1);
  Span name_span = node.span;
  // The name stands after the object and its dot.
  if (context.source) {
    std::string_view text = context.source->text();
    std::size_t at = text.find(node.text, node[0].span.end);
    if (at != std::string_view::npos && at < node.span.end)
      name_span = {static_cast<std::uint32_t>(at), static_cast<std::uint32_t>(at + node.text.size())};
  }
  if (Expr* said = foreign_namespace(node, name_span)) return said;
  if (node.number != 1)
    if (Qualifier qualifier = qualifier_of(node[0])) return call_qualified(qualifier, node.text, std::move(args), node, name_span);
  if (const Qualifier hidden = node.number == 1 ? Qualifier() : hidden_module_unless_field(*this, node[0], node.text)) {
    // The variable comes first, as long as there is a function that takes it.
    const Node* statement = call_statement_;
    const bool value_fails = try_inferring([&] { return call_method(node.text, infer(node[0]), &node[0], args, node, name_span); }).has_errors;
    const bool is_module = value_fails && (visible_functions(*this, node.text, nullptr, {}).empty() ||
                                           !try_inferring([&] { return call_qualified(hidden, node.text, args, node, name_span); }).has_errors);
    call_statement_ = statement;
    if (is_module) return call_qualified(hidden, node.text, std::move(args), node, name_span);
  }
  const Node* statement = call_statement_;
  call_statement_ = nullptr;
  Expr* object = infer(node[0]);
  call_statement_ = statement;
  if (node.number != 1) return call_method(node.text, object, &node[0], std::move(args), node, name_span);
  // x?.f(a)
  const Type* type = known(object->type, object->span);
  if (type->kind == TypeKind::never) return poison(node.span);
  if (type->kind == TypeKind::none) return object;
  if (type->kind != TypeKind::union_ || !is_subset(basic(TypeKind::none), type)) {
    if (type->kind != TypeKind::any) reporter.warn(name_span, "unnecessary `?.`: this value is never None", "write `.`");
    return call_method(node.text, object, &node[0], std::move(args), node, name_span);
  }
  std::uint32_t local = 0;
  Expr* keep = copy_to_temp(object, local);
  Access subject{type, [=, this] { return read_local(local, type, node.span); }};
  Access part;
  narrowed(subject, without_none(type), part, node.span);
  Expr* value = call_method(node.text, part.make(), nullptr, std::move(args), node, name_span);
  if (vars.resolve(value->type)->kind == TypeKind::never) return poison(node.span);
  const Type* whole = join(basic(TypeKind::none), value->type);
  Expr* test = prim(Prim::is_none, basic(TypeKind::boolean), node.span, {subject.make()});
  return block_of({keep, if_expr(test, coerce(none_const(node.span), whole, node.span), coerce(value, whole, node.span), whole, node.span)},
                  node.span);
}

Expr* Inference::call_method(std::string_view name, Expr* object, const Node* object_node, std::vector<Arg> rest, const Node& node,
                             Span name_span) {
  const Type* type = vars.resolve(object->type);
  if (type->kind == TypeKind::never) {
    for (Arg& arg : rest)
      if (arg.node && !arg.node->is(Kind::lambda) && !arg.node->is(Kind::field_fn)) value_of(arg);
    return poison(node.span);
  }
  if (type->kind == TypeKind::sandbox && (is_sandbox_method(name) || functions_named(name, context, nullptr, rest).empty()))
    return call_sandbox(name, object, std::move(rest), node, name_span);
  warn_of_go_layout(*this, name, type, rest);
  int index = field_index(type, name);
  if (index >= 0) {
    auto at = static_cast<std::size_t>(index);
    const Type* of_field = type->kind == TypeKind::named ? type->constructors[0].types[at] : type->args[at];
    std::optional<Path> path;
    if (object_node && !flow_.facts.empty()) path = path_of(*object_node);
    std::string key = path ? path->key + "." + std::string(name) : "";
    if (is_callable(path ? fact_of(key, vars.resolve(of_field)) : of_field)) {
      Expr* field = make(Op::field, of_field, name_span, {object});
      field->index = static_cast<std::uint32_t>(index);
      return apply(path ? as_known(field, key, name_span) : field, std::move(rest), node, name_span);
    }
  }
  std::vector<Arg> args;
  Arg first;
  first.node = object_node;
  first.value = object;
  first.span = object->span;
  args.push_back(first);
  for (Arg& arg : rest) args.push_back(arg);
  if (name == "print" && context.module->fns.find(name) == context.module->fns.end()) return print(std::move(args), node);
  if (is_reflection(name)) return reflection(name, std::move(args), node);
  if (Var* var = lookup(name); var && is_callable(var->type)) return apply(read_var(*var, name_span), std::move(args), node, name_span);
  auto global = checker.globals.find(name);
  if (global != checker.globals.end() && context.module->name.empty() && is_callable(global->second.type))
    return apply(read_global(global->first, global->second, name_span), std::move(args), node, name_span);
  Callable callable = visible_functions(*this, name, nullptr, args);
  ConstructorDef constructor;
  Module* module = nullptr;
  if (callable.empty() && find_constructor(name, context, constructor, module))
    return apply_constructor(*constructor.type, constructor.index, *module, std::move(args), node, name_span);
  if (Expr* said = missing_lambda(name, args)) return said;
  if (!callable.empty()) return call_overloads(callable, args, node, name_span);
  if (type->kind == TypeKind::any)
    if (Expr* call = call_moment_method(*this, name, args, node, name_span)) return call;
  // No function has that name: a field of an Any, or one that is an Any.
  const bool is_any_field = index >= 0 && vars.resolve(type->kind == TypeKind::named ? type->constructors[0].types[static_cast<std::size_t>(index)]
                                                                                     : type->args[static_cast<std::size_t>(index)])->kind == TypeKind::any;
  if (type->kind == TypeKind::any || is_any_field) return call_held(member_of(object, name, node, name_span), std::move(rest), node, name_span);
  for (Arg& arg : args) value_of(arg);
  if (index < 0)
    if (Expr* said = foreign_function(name, args, node, name_span)) return said;
  const std::string near = index < 0 ? nearest_method(*this, name, vars.zonk(type)) : "";
  std::vector<syntax::Edit> edits;
  if (!near.empty()) edits.push_back({name_span, near});
  std::string advice = near.empty() ? std::string(advice_for_name(name)) : "did you mean `" + near + "`?";
  if (advice.empty()) advice = "`help(x)` lists the functions that take a value `x`";
  if (index >= 0) advice = "its field `" + std::string(name) + "` is not a function: remove the `()`";
  return error(name_span, "no function `" + std::string(name) + "` is known for " + show(type), advice, edits);
}

// x | f, x | f(a), x | e.f(a), x | (function)
Expr* Inference::infer_pipe(const Node& node) {
  const Node& callee = node[1];
  // Two types: a union.
  if (const Type* type = type_of_expr(node)) return make(Op::type_const, unary_of(TypeKind::type_value, type), node.span);
  const Node* statement = call_statement_ == &node ? &node : nullptr;
  call_statement_ = nullptr;
  Arg first;
  first.node = &node[0];
  first.value = infer(node[0]);
  first.span = node[0].span;
  call_statement_ = statement;
  auto with = [&](std::vector<Arg> rest) {
    std::vector<Arg> args{first};
    for (Arg& arg : rest) args.push_back(arg);
    return args;
  };
  switch (callee.kind) {
    case Kind::name: return call_name(callee.text, with({}), node, callee.span);
    case Kind::call:
      if (callee[0].is(Kind::name)) return call_name(callee[0].text, with(args_of(callee, 1)), node, callee[0].span);
      return apply(infer(callee[0]), with(args_of(callee, 1)), node, callee[0].span);
    case Kind::method_call:
    case Kind::member: {
      std::vector<Arg> rest = args_of(callee, 1);
      Span name_span{callee.span.end, callee.span.end};
      if (context.source) {
        std::size_t at = context.source->text().find(callee.text, callee[0].span.end);
        if (at != std::string_view::npos)
          name_span = {static_cast<std::uint32_t>(at), static_cast<std::uint32_t>(at + callee.text.size())};
      }
      Qualifier qualifier = qualifier_of(callee[0]);
      if (!qualifier && (callee.is(Kind::member) || visible_functions(*this, callee.text, nullptr, {}).empty()) && !variable_type(*this, callee.text))
        qualifier = hidden_module_unless_field(*this, callee[0], callee.text);
      if (qualifier) {
        if (needs_capability(qualifier, callee.text) && !use_capability(qualifier.capability, callee[0].span)) return poison(node.span);
        Qualifier granted = qualifier;
        if (qualifier.capability != "sys" && qualifier.capability != "fs") granted.capability.clear();
        return call_qualified(granted, callee.text, with(rest), node, name_span);
      }
      if (callee.is(Kind::member)) return apply(infer(callee), with({}), node, callee.span);
      Expr* object = infer(callee[0]);
      std::vector<Arg> args = with(rest);
      return call_method(callee.text, object, &callee[0], args, node, name_span);
    }
    default: return apply(infer(callee), with({}), node, callee.span);
  }
}

}  // namespace m31::types
