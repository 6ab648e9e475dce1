// Overloads: which functions a name may mean, which one fits the arguments best, and the call of it.
//
// Functions are sought level by level: nested functions, the module at hand, the open modules of the library, the modules of the
// arguments' types. The innermost level on which one fits is taken; on it exact beats a conversion, that a type parameter,
// that an untyped parameter, that Any. Only where none fits on any level an Int is taken for a Float; a literal always is.
#include <algorithm>

#include "kernel/checker/advice/habits.h"
#include "kernel/checker/calls/code_arguments.h"
#include "kernel/checker/infer/code_values.h"
#include "kernel/checker/advice/column_advice.h"
#include "kernel/checker/infer/conversion.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/infer/iterables.h"
#include "kernel/checker/calls/missing_strings.h"
#include "kernel/checker/infer/part_conversions.h"
#include "kernel/checker/calls/python_calls.h"
#include "kernel/checker/flows/read_once.h"
#include "kernel/checker/flows/source_calls.h"
#include "kernel/checker/calls/secret_calls.h"
#include "kernel/checker/calls/table_calls.h"
#include "kernel/checker/infer/widening.h"
#include "kernel/checker/flows/written_rows.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

bool same_params(const FnDef& a, const FnDef& b) {
  if (a.params.size() != b.params.size()) return false;
  for (std::size_t i = 0; i < a.params.size(); ++i) {
    const Node* x = a.params[i].type;
    const Node* y = b.params[i].type;
    if (!x != !y || (x && syntax::encode(*x) != syntax::encode(*y))) return false;
  }
  return true;
}

}  // namespace

Module* Inference::module_of(const Type* type) {
  type = vars.resolve(type);
  if (type->kind == TypeKind::named) return type->decl->module.empty() ? &checker.session : checker.library.find(type->decl->module);
  if (type->kind == TypeKind::range) return checker.library.find("range_words");
  if (type->kind == TypeKind::duration) return checker.library.find("duration");
  if (type->kind == TypeKind::secret) return checker.library.find("sys");
  if (type->kind == TypeKind::capability || type->kind == TypeKind::module)
    return checker.library.has(type->name) ? checker.library.find(type->name) : nullptr;
  return nullptr;
}

Callable Inference::functions_named(std::string_view name, const Context& where, Module* qualifier, const std::vector<Arg>& args) {
  Callable callable;
  callable.name = name;
  auto add = [&](const auto& level) {
    if (!level.empty()) callable.levels.emplace_back(level.begin(), level.end());
  };
  auto of_module = [&](Module& module) -> const std::vector<FnDef*>& { return checker.library.fns_of(module, name); };
  if (qualifier) {
    add(of_module(*qualifier));
    return callable;
  }
  const LocalFns* local = where.module == context.module && local_fns_ ? local_fns_ : where.local_fns;
  for (; local; local = local->outer) {
    std::vector<const FnDef*> level;
    for (const FnDef* def : local->fns)
      if (def->name == name) level.push_back(def);
    add(level);
  }
  // The index of the open modules lacks the functions that the checker has written (group_plan.h).
  if (!Library::is_open(where.module->name) || name.starts_with("_absorber")) add(of_module(*where.module));
  std::vector<const FnDef*> of_types;
  for (const Arg& arg : args) {
    if (!arg.value) continue;
    std::vector<const Type*> types{vars.resolve(arg.value->type)};
    if (types[0]->kind == TypeKind::union_) types.assign(types[0]->args.begin(), types[0]->args.end());
    for (const Type* type : types)
      if (Module* module = module_of(type); module && module != where.module)
        for (const FnDef* def : of_module(*module))
          if (std::find(of_types.begin(), of_types.end(), def) == of_types.end()) of_types.push_back(def);
  }
  add(of_types);
  // These come last, because many of them take any value.
  std::vector<const FnDef*> library;
  checker.library.open_modules(name, [&](Module& module) { library.append_range(of_module(module)); });
  add(library);
  return callable;
}

std::vector<const Type*> Inference::param_types(const FnDef& def, TypeArgs& type_args) {
  if (def.resolved && def.type_params.empty()) return def.param_types;
  for (std::string_view name : def.type_params) type_args.emplace_back(name, vars.fresh());
  TypeArgs all = def.context.type_args;
  all.insert(all.end(), type_args.begin(), type_args.end());
  std::vector<const Type*> types;
  Context before = context;
  context = def.context;
  for (const ParamDef& param : def.params)
    types.push_back(param.type ? resolve_type(*param.type, def.context, all) : nullptr);
  context = before;
  if (def.type_params.empty()) {
    FnDef& kept = const_cast<FnDef&>(def);
    kept.param_types = types;
    // With a mistake in it, it is looked at again, so that the message stands in every round.
    kept.resolved = std::none_of(types.begin(), types.end(), [](const Type* type) { return type && type->kind == TypeKind::never; });
  }
  return types;
}

std::string Inference::describe(const FnDef& def) const {
  std::string text(def.name);
  text += '(';
  for (std::size_t i = 0; i < def.params.size(); ++i) {
    if (i) text += ", ";
    text += def.params[i].name;
    if (def.params[i].type && def.context.source) {
      Span span = def.params[i].type->span;
      text += ": ";
      text += def.context.source->text().substr(span.begin, span.end - span.begin);
    }
  }
  return text + ")";
}

// With numbers of both kinds an Int tells last what a type parameter is: the T of `max(1, x)` is a Float where x is one.
bool Inference::binds_last(const Match& match, const Expr* value, const Type* param) const {
  return match.mixes && param && is_variable(param) && vars.resolve(value->type)->kind == TypeKind::int_;
}

// Does `def` fit? Leaves nothing bound.
std::optional<Match> Inference::match(const FnDef& def, std::vector<Arg>& args, std::string* why, bool mixes) {
  Match found;
  found.def = &def;
  found.mixes = mixes;
  found.arg_of_param.assign(def.params.size(), -1);
  auto say = [&](std::string text) {
    if (why) *why = std::move(text);
    return std::nullopt;
  };
  std::size_t next = 0;
  for (std::size_t i = 0; i < args.size(); ++i) {
    std::size_t param = next;
    if (!args[i].name.empty()) {
      for (param = 0; param < def.params.size(); ++param)
        if (def.params[param].name == args[i].name) break;
      if (param == def.params.size()) {
        std::vector<std::string> names;
        for (const ParamDef& each : def.params) names.emplace_back(each.name);
        std::string near = nearest(args[i].name, names);
        return say("it has no parameter `" + std::string(args[i].name) + "`" + (near.empty() ? "" : ": did you mean `" + near + "`?"));
      }
      if (found.arg_of_param[param] >= 0) return say("`" + std::string(args[i].name) + "` is given twice");
    } else {
      if (param >= def.params.size())
        return say("it takes " + std::to_string(def.params.size()) + (def.params.size() == 1 ? " argument" : " arguments") + ", found " +
                   std::to_string(args.size()));
      ++next;
    }
    found.arg_of_param[param] = static_cast<int>(i);
  }
  for (std::size_t i = 0; i < def.params.size(); ++i)
    if (found.arg_of_param[i] < 0 && !def.params[i].fallback)
      return say("the argument `" + std::string(def.params[i].name) + "` is missing");
  std::size_t mark = vars.mark();
  TypeArgs type_args;
  std::vector<const Type*> types = param_types(def, type_args);
  bool generic = !def.type_params.empty();
  for (std::size_t turn = 0; turn < (mixes ? 2 : 1) * def.params.size(); ++turn) {
    const std::size_t i = turn % def.params.size();
    if (found.arg_of_param[i] < 0) continue;
    Arg& arg = args[static_cast<std::size_t>(found.arg_of_param[i])];
    Expr* value = value_of(arg);
    if (binds_last(found, value, types[i]) != (turn >= def.params.size())) continue;
    if (!types[i]) {
      found.score += score_untyped;
      continue;
    }
    // Only a Float, or what may hold one, is waited for.
    const Type* bound = vars.resolve(types[i]);
    const bool is_other = turn >= def.params.size() && !is_variable(bound) && bound->kind != TypeKind::int_ && !is_subset(basic(TypeKind::float_), bound);
    const Leniency leniency = mixes && !def.params[i].is_var ? Leniency::mixed_numbers : Leniency::plain;
    const std::optional<Conversion> fit = is_other ? std::nullopt : conversion(*this, *value, types[i], leniency, generic);
    if (!fit) {
      std::string text = "expected " + show(types[i]) + ", found " + show(value->type);
      vars.rollback(mark);
      return say(text);
    }
    found.score += fit->score;
  }
  vars.rollback(mark);
  return found;
}

Expr* Inference::call_overloads(const Callable& callable, std::vector<Arg>& args, const Node& node, Span name_span) {
  const unsigned wrong_types = wrong_types_;
  // With one function only, what it expects helps to read the arguments.
  std::size_t total = 0;
  const FnDef* only = nullptr;
  for (const auto& level : callable.levels)
    for (const FnDef* def : level) {
      ++total;
      only = def;
    }
  if (total == 1 && only->type_params.empty()) {
    TypeArgs none;
    std::vector<const Type*> types = param_types(*only, none);
    std::size_t position = 0;
    for (Arg& arg : args) {
      std::size_t param = position;
      if (!arg.name.empty())
        for (param = 0; param < only->params.size(); ++param)
          if (only->params[param].name == arg.name) break;
      if (arg.name.empty()) ++position;
      if (!arg.value) value_of(arg, param < types.size() ? types[param] : nullptr);
    }
  }
  if (Expr* said = function_first(callable, args, node, name_span)) return said;
  bool poisoned = false, has_any = false, has_union = false;
  for (Arg& arg : args) {
    const Type* type = vars.resolve(value_of(arg)->type);
    poisoned |= type->kind == TypeKind::never || (arg.node && reporter.is_wrong_within(arg.node->span));
    has_any |= type->kind == TypeKind::any;
    has_union |= type->kind == TypeKind::union_;
  }
  if (poisoned) {
    has_item_without_value_ |= callable.name == "_give" && context.module->is_library;
    std::vector<Expr*> parts;
    for (Arg& arg : args) parts.push_back(arg.value);
    parts.push_back(poison(node.span));
    return block_of(parts, node.span);
  }
  if (Expr* said = refuse_quoted_columns(*this, callable, args)) return said;
  if (callable.name == "_codeAsText" && args.size() == 1) return with_code_as_strings(*this, as_string(*this, args[0].value));
  if (!convert_code_arguments(*this, callable, args)) return poison(node.span);
  adapt_table_arguments(*this, callable, args);
  if (Expr* done = args.empty() ? nullptr : call_on_source(*this, callable, args, node.span)) return done;
  if (!args.empty()) args[0].value = argument_read_once(*this, callable, args);
  if (!args.empty() && is_reducer(callable)) {
    args[0].value = as_flow(*this, args[0].value);
    if (callable.name == "save") args[0].value = as_typed_later(*this, with_code_as_strings(*this, args[0].value));
  }
  // Which collection an Any is, and so which `remove` changes it, is seen when it runs.
  if (callable.name == "remove" && args.size() == 2 && vars.resolve(args[0].value->type)->kind == TypeKind::any && total > 0 && callable.levels[0][0]->context.module->is_library &&
      callable.levels[0][0]->params[0].is_var)
    return call_overloads(functions_named("_remove", context, checker.library.find("any"), args), args, node, name_span);
  // These take any value, and would see the record that a Set is made of.
  if (callable.name == "table" || callable.name == "toCsv" || callable.name == "toTsv" || callable.name == "toJson")
    if (Expr* done = call_with_lists(callable, args, node, name_span)) return done;
  if (Expr* done = map_with_python(*this, callable, args, node)) return done;
  if (Expr* done = call_with_entries(callable, args, node, name_span)) return done;
  allow_iterable_in_any(*this, callable, args);
  if (widen_argument(*this, callable, args, node.span, true)) return poison(node.span);
  const auto call_best = [&](const std::vector<const FnDef*>& level, bool mixes) -> Expr* {
    std::vector<Match> fits;
    for (const FnDef* def : level)
      if (std::optional<Match> found = match(*def, args, nullptr, mixes)) fits.push_back(*found);
    if (fits.empty()) return nullptr;
    std::stable_sort(fits.begin(), fits.end(), [](const Match& a, const Match& b) { return a.score < b.score; });
    // The choice would decide the type of an empty collection, which the code that fills it knows better.
    const auto open = std::ranges::find_if(args, [&](const Arg& arg) { return instance.effort != Effort::plain && vars.is_open(arg.value->type); });
    if (fits.size() > 1 && open != args.end()) {
      if (instance.effort >= Effort::overloads) return call_match(fits[0], args, node, name_span);
      unknown_.push_back({open->value->span, "cannot infer the element type of this value, which `" + std::string(callable.name) + "` needs",
                          advice_for_empty(vars.resolve(open->value->type))});
      return poison(node.span);
    }
    if (fits.size() > 1 && fits[0].score == fits[1].score && !same_params(*fits[0].def, *fits[1].def)) {
      // Fewer defaults used is nearer.
      auto defaults = [](const Match& each) { return std::count(each.arg_of_param.begin(), each.arg_of_param.end(), -1); };
      if (defaults(fits[0]) == defaults(fits[1])) {
        if (has_any) return any_call(callable, args, node, name_span);
        return error(name_span, "this call is ambiguous: two functions named `" + std::string(callable.name) + "` match equally well",
                     describe(*fits[0].def) + " and " + describe(*fits[1].def) + " both match; declare a parameter type in one of them");
      }
      if (defaults(fits[1]) < defaults(fits[0])) std::swap(fits[0], fits[1]);
      if (!fits[0].def->host.empty()) fits.resize(1);      // `http.req(x)` is the plain one, also where x is an Any
    }
    if (has_any && fits[0].score >= score_cast && fits.size() > 1 && fits[0].score != score_any) return any_call(callable, args, node, name_span);
    if (callable.name == "filter" && fits[0].def->context.module->is_library) note_space_filter(args, node);
    return with_summary_axes(*this, call_match(fits[0], args, node, name_span));
  };
  const auto call_innermost = [&]() -> Expr* {
    for (const auto& level : callable.levels)
      if (Expr* done = call_best(level, false)) return done;
    return nullptr;
  };
  if (Expr* done = call_unless_missing(*this, callable, args, node.span, call_innermost)) return done;
  if (Expr* done = call_with_lists(callable, args, node, name_span)) return done;
  // In an Any, a lambda would not get the parameter types that are declared here. The program's own overloads are still chosen at run time.
  const bool has_lambda_inside = std::ranges::any_of(args, [&](const Arg& arg) { return holds_any(vars.zonk(arg.value->type)) && holds_template(arg.value->type); });
  if (has_lambda_inside && (total == 1 || (total > 1 && callable.levels[0][0]->context.module->is_library)))
    if (Expr* done = call_with_converted_parts(*this, callable, args, node, name_span)) return done;
  if (Expr* done = call_with_any_inside(callable, args, node, name_span)) return done;
  if (has_union) return call_per_member(callable, args, node, name_span);
  for (const auto& level : callable.levels)
    if (Expr* done = call_best(level, true)) return done;
  if (Expr* done = call_with_numbers_inside(callable, args, node, name_span)) return done;
  if (std::ranges::any_of(args, [&](const Arg& arg) { return vars.resolve(arg.value->type)->kind == TypeKind::float_; }) &&
      std::ranges::any_of(args, [&](const Arg& arg) { return holds_floats_after_all(arg.value->type); }))
    return poison(node.span);
  if (widen_argument(*this, callable, args, node.span, false)) return poison(node.span);
  if (Expr* done = call_with_iterables(*this, callable, args, node, name_span)) return done;
  if (Expr* done = call_with_converted_parts(*this, callable, args, node, name_span)) return done;

  // The type of a parameter is not known, and that has been reported.
  if (wrong_types_ != wrong_types && reporter.error_count() > 0) return poison(node.span);
  for (Arg& arg : args) {
    const Type* type = vars.zonk(arg.value->type);
    bool empty = (type->kind == TypeKind::list || type->kind == TypeKind::map) && type->args.back()->kind == TypeKind::never;
    if (!empty || !arg.node || !arg.node->is(Kind::name)) continue;
    if (reporter.is_wrong_below(0)) return poison(node.span);
    std::string name(arg.node->text);
    return error(arg.span, "`" + name + "` was created empty, and its element type cannot be inferred",
                 "declare its type where it is created: `" + name + (type->kind == TypeKind::list ? ": List[Int] = []`" : ": Map[String, Int] = [:]`"));
  }

  if (total > 0 && callable.levels[0][0]->context.module->is_library)
    if (std::string advice = advice_for_table_call(*this, callable.name, args); !advice.empty())
      return error(name_span, "`" + std::string(callable.name) + "` cannot be called with these arguments", std::move(advice));
  if (Expr* said = habit_of_others(callable.name, args, node, name_span)) return said;
  // What came out of a mistake that is reported already.
  const auto is_left_over = [&](const Arg& arg) {
    const Type* type = vars.zonk(arg.value->type);
    if (type->kind == TypeKind::none) return true;         // what is left of a stream whose function is wrong
    return std::any_of(type->args.begin(), type->args.end(), [](const Type* each) { return each->kind == TypeKind::never; });
  };
  if (std::any_of(args.begin(), args.end(), is_left_over) && reporter.is_wrong_below(0)) return poison(node.span);

  for (const Arg& arg : args)
    if (std::string old = about_old_type(arg.value->type); !old.empty())
      return error(name_span, "`" + std::string(callable.name) + "` does not accept a value of the old definition of " + show(arg.value->type), std::move(old));

  // Nothing fits: say why, where there is one, else what there is.
  std::string types;
  for (std::size_t i = 0; i < args.size(); ++i) types += (i ? ", " : "") + show(args[i].value->type);
  std::vector<const FnDef*> all;
  for (const auto& level : callable.levels) all.insert(all.end(), level.begin(), level.end());
  std::vector<const FnDef*> same_count;
  for (const FnDef* def : all) {
    std::size_t least = 0;
    for (const ParamDef& param : def->params) least += !param.fallback;
    if (args.size() >= least && args.size() <= def->params.size()) same_count.push_back(def);
  }
  const FnDef* nearest_def = all.size() == 1 ? all[0] : same_count.size() == 1 ? same_count[0] : nullptr;
  // A parameter that is misspelt.
  for (const Arg& arg : args) {
    if (arg.name.empty()) continue;
    std::vector<std::string> names;
    for (const FnDef* def : all)
      for (const ParamDef& each : def->params)
        if (std::ranges::find(names, each.name) == names.end()) names.emplace_back(each.name);
    if (std::ranges::find(names, arg.name) != names.end()) continue;
    const Span at = reporter.name_before(arg.span, arg.name);
    const std::string message = "`" + std::string(callable.name) + "` has no parameter `" + std::string(arg.name) + "`";
    if (const std::string_view habit = advice_for_call(std::string(callable.name) + ":" + std::string(arg.name)); !habit.empty() && all[0]->context.module->is_library)
      return error(at, message, std::string(habit));
    const std::string near = known_name_like(arg.name, names);
    std::string advice = near.empty() ? "its parameters are" : "did you mean `" + near + "`?";
    if (near.empty() && nearest_def) advice = "its signature is " + describe(*nearest_def);
    else if (near.empty())
      for (std::size_t i = 0; i < names.size(); ++i) advice += (i ? ", `" : " `") + names[i] + "`";
    return error(at, message, advice, near.empty() ? std::vector<syntax::Edit>{} : std::vector<syntax::Edit>{{at, near}});
  }
  if (nearest_def) {
    std::string why;
    match(*nearest_def, args, &why, true);
    Span span = name_span;
    // The argument that does not fit gets the carets.
    std::size_t mark = vars.mark();
    TypeArgs type_args;
    std::vector<const Type*> wanted = param_types(*nearest_def, type_args);
    for (std::size_t i = 0; i < args.size() && i < wanted.size(); ++i)
      if (args[i].name.empty() && wanted[i] && !conversion(*this, *args[i].value, wanted[i], Leniency::mixed_numbers)) {
        span = args[i].span.end ? args[i].span : args[i].value->span;
        vars.rollback(mark);
        std::string param(nearest_def->params[i].name);
        std::size_t before = reporter.error_count();
        coerce(args[i].value, wanted[i], span, "argument `" + param + "` of `" + std::string(callable.name) + "`");
        if (reporter.error_count() > before) return poison(node.span);
        break;
      }
    vars.rollback(mark);
    reporter.error(span, "`" + std::string(callable.name) + "` cannot be called with these arguments: " + why, "its signature is " + describe(*nearest_def));
    if (std::ranges::count(wanted, basic(TypeKind::never)) > 0) reporter.set_cause(syntax::Cause::expected_never);
    return poison(span);
  }
  std::string advice;
  std::size_t shown = 0;
  for (const FnDef* def : same_count.empty() ? all : same_count) {
    if (++shown > 4) {
      advice += ", ..";
      break;
    }
    advice += (advice.empty() ? "the candidates are " : ", ") + describe(*def);
  }
  std::vector<syntax::Edit> edits;
  for (const auto& [reads, writes] : {std::pair{"json", "toJson"}, {"csv", "toCsv"}, {"tsv", "toTsv"}})
    if (callable.name == reads) {
      advice = "`" + std::string(reads) + "` parses a string; use `" + writes + "` to produce one";
      edits.push_back({name_span, writes});
    }
  for (const Arg& arg : args) advice = advice_for_secret(*this, {arg.value}, std::move(advice));
  return error(name_span, "no overload of `" + std::string(callable.name) + "` takes (" + types + ")", advice, edits);
}

}  // namespace m31::types
