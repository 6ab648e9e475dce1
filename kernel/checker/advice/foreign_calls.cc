#include "kernel/checker/advice/foreign_calls.h"

#include <algorithm>

#include "kernel/checker/advice/column_advice.h"
#include "kernel/checker/infer/visible_names.h"

namespace m31::types {
namespace {

bool is_of_kind(Inference& in, const Arg& arg, char kind) {
  // A value that may be None gets the same advice, and None is reported once the advice has been followed.
  const Type* type = in.vars.resolve(without_none(in.vars.resolve(arg.value->type)));
  if (type->kind == TypeKind::never || type->kind == TypeKind::any) return !std::string_view("SRF").contains(kind);
  const bool is_list = type->kind == TypeKind::list;
  const auto holds = [&](TypeKind element) { return is_list && in.vars.resolve(type->args[0])->kind == element; };
  switch (kind) {
    case 's':
      return type->kind == TypeKind::string;
    case 'i':
      return type->kind == TypeKind::int_;
    case 'x':
      return type->kind == TypeKind::int_ || type->kind == TypeKind::float_;
    case 'y':
      return type->kind == TypeKind::bytes;
    case 'd':
      return type->kind == TypeKind::duration;
    case 'w':
      return type->kind == TypeKind::named && type->decl->module == "time";
    case 'l':
      return is_list;
    case 'P':
      return holds(TypeKind::tuple);
    case 'N':
      return holds(TypeKind::list);
    case 'm':
      return type->kind == TypeKind::map;
    case 't':
      return is_set(type);
    case 'S':
      return type->kind == TypeKind::sender;
    case 'R':
      return type->kind == TypeKind::receiver;
    case 'F':
      return type->kind == TypeKind::tuple && !type->args.empty() &&
             in.vars.resolve(type->args.back())->kind == TypeKind::receiver;
    case 'p':
    case 'g':
      return in.is_callable(type);
    default:
      return true;
  }
}

bool fits_rewrite(Inference& in, const Rewrite& rewrite, const std::vector<Arg>& args) {
  if (rewrite.kinds == "." || rewrite.kinds.size() != args.size()) return false;
  for (std::size_t i = 0; i < args.size(); ++i)
    if (!args[i].name.empty() || !is_of_kind(in, args[i], rewrite.kinds[i])) return false;
  return true;
}

std::string_view without_prefix(std::string_view name) { return name.substr(name.rfind('.') + 1); }

// The entries for the whole name come before those for its last part.
std::vector<Rewrite> rewrites_for(std::string_view name) {
  std::vector<Rewrite> all = rewrites_of(name);
  if (name.contains('.')) std::ranges::copy(rewrites_of(without_prefix(name)), std::back_inserter(all));
  std::erase_if(all, [](const Rewrite& each) { return each.kinds == "."; });
  return all;
}

}  // namespace

Expr* rewrite_call(Inference& in, const ForeignCall& call) {
  constexpr std::size_t quoted_bytes_max = 60;
  if (!in.reporter.is_users_text()) return nullptr;
  for (const Rewrite& rewrite : rewrites_for(call.name)) {
    if (!fits_rewrite(in, rewrite, call.args)) continue;
    if (!call.args.empty() && Inference::is_int_literal(call.args.back().value)) {
      const std::string_view advice =
          advice_for_call(std::string(call.name) + ":" + std::to_string(call.args.back().value->integer));
      if (!advice.empty()) return in.error(call.at, call.message, std::string(advice));
    }
    std::vector<std::string> texts;
    texts.reserve(call.args.size());
    for (const Arg& arg : call.args) texts.push_back(in.reporter.source_text(arg.node ? arg.node->span : arg.span));
    const bool is_quotable =
        std::ranges::all_of(call.args, &Arg::node) && std::ranges::all_of(texts, [](const auto& text) {
          return !text.empty() && text.size() <= quoted_bytes_max && !text.contains('\n');
        });
    if (!is_quotable) return in.error(call.at, call.message, "write `" + rewrite.example() + "`");
    return in.error_rewrite(call.at, call.message, call.node.span, rewrite.applied_to(texts));
  }
  return nullptr;
}

Expr* advise_on_call(Inference& in, const ForeignCall& call) {
  if (std::string advice = advice_for_table_call(in, call.name, call.args); !advice.empty())
    return in.error(call.at, call.message, std::move(advice));
  const std::string_view last = without_prefix(call.name), own_advice = advice_for_call(call.name);
  const bool has_own_entry = last != call.name && !rewrites_of(call.name).empty();
  const bool has_synonym = !has_own_entry && !library_function_for(in, last).empty();
  // An argument that is an error fits every rewrite, so the choice of one would be a guess.
  const bool is_guess =
      has_synonym && !call.args.empty() && in.vars.resolve(call.args[0].value->type)->kind == TypeKind::never;
  if (!is_guess)
    if (Expr* said = rewrite_call(in, call)) return said;
  if (!own_advice.empty()) return in.error(call.at, call.message, std::string(own_advice));
  if (has_synonym) return nullptr;
  if (const std::string_view advice = advice_for_call(last); !has_own_entry && !advice.empty())
    return in.error(call.at, call.message, std::string(advice));
  std::vector<Rewrite> all = rewrites_for(call.name);
  std::ranges::stable_partition(all, [&](const Rewrite& each) { return each.kinds.size() == call.args.size(); });
  const auto nearest = std::ranges::find_if(all, [&](const Rewrite& each) {
    return !call.args.empty() && !each.kinds.empty() && is_of_kind(in, call.args[0], each.kinds[0]);
  });
  // A method of another type is probably something else.
  const bool is_method = last == call.name && call.node.is(syntax::Kind::method_call);
  if (all.empty() || (is_method && nearest == all.end())) return nullptr;
  return in.error(call.at, call.message, "write `" + (nearest == all.end() ? all[0] : *nearest).example() + "`");
}

Expr* rewrite_constant(Inference& in, const syntax::Node& member) {
  const std::string name = member.is(syntax::Kind::member) ? foreign_prefix(in, member) : "";
  for (const Rewrite& rewrite : rewrites_of(name))
    if (rewrite.kinds == ".")
      return in.error_rewrite(member.span, "`" + name + "` is not known", member.span, std::string(rewrite.code));
  return nullptr;
}

Expr* assigned_change(Inference& in, syntax::Span target, const syntax::Node& value, const Type* type) {
  const bool is_call = value.is(syntax::Kind::call) && value.size() > 1 && value[0].is(syntax::Kind::name);
  if (type->kind != TypeKind::none || (!is_call && !value.is(syntax::Kind::method_call))) return nullptr;
  const std::string place = in.reporter.source_text(target), function(is_call ? value[0].text : value.text);
  // On an agent, the source is blank (kernel/shipping).
  if (place.empty() || place.starts_with(' ') || in.reporter.source_text(value[is_call ? 1 : 0].span) != place)
    return nullptr;
  const std::string rest =
      is_call && value.size() > 2 ? in.reporter.source_text({value[2].span.begin, value.kids.back()->span.end}) : "";
  const syntax::Span whole{target.begin, value.span.end};
  return in.error_rewrite(whole, "`" + function + "` returns None, not a new value for `" + place + "`", whole,
                          is_call ? place + "." + function + "(" + rest + ")" : in.reporter.source_text(value.span));
}

void warn_of_go_layout(Inference& in, std::string_view method, const Type* receiver, const std::vector<Arg>& rest) {
  if (method != "format" || receiver->kind != TypeKind::named || receiver->decl->module != "time" || rest.size() != 1 ||
      !rest[0].node || !rest[0].node->is(syntax::Kind::string_lit))
    return;
  const std::string_view layout = rest[0].node->text;
  if (!layout.contains('%') && (layout.contains("2006") || layout.contains("15:04") || layout.contains("YYYY")))
    in.reporter.warn(rest[0].span, "this layout has no `%` directives, so `format` returns it unchanged",
                     "use the directives of strftime, as in `\"%Y-%m-%d %H:%M\"`");
}

std::string nearest_method(Inference& in, std::string_view name, const Type* receiver) {
  const std::vector<std::string> methods = in.methods_of(receiver);
  std::vector<std::string> all = in.names_in_scope();
  all.insert(all.begin(), methods.begin(), methods.end());
  if (std::string same = name_with_same_meaning(name, all); !same.empty()) return same;
  // The library converts collections into each other, so any of its functions may apply to one.
  constexpr TypeKind collections[] = {TypeKind::list,   TypeKind::map,    TypeKind::range,
                                      TypeKind::stream, TypeKind::string, TypeKind::union_};
  if (std::ranges::count(collections, receiver->kind) || is_set(receiver)) return nearest(name, all);
  all = own_names(in);
  all.insert(all.end(), methods.begin(), methods.end());
  all.insert(all.end(), {"print", "show", "display", "toJson"});
  return nearest(name, all);
}

std::vector<std::string> own_names(Inference& in) {
  std::vector<std::string> all = in.names_in_scope();
  std::erase_if(all, [&](const std::string& each) {
    return !variable_type(in, each) && !in.context.module->fns.contains(each) &&
           std::ranges::none_of(visible_functions(in, each, nullptr, {}).levels,
                                [](const auto& level) { return level[0]->is_nested; });
  });
  return all;
}

std::string foreign_prefix(Inference& in, const syntax::Node& node) {
  if (node.is(syntax::Kind::member)) {
    const std::string before = foreign_prefix(in, node[0]);
    return before.empty() ? before : before + "." + std::string(node.text);
  }
  if (!node.is(syntax::Kind::name) || !in.reporter.is_users_text()) return {};
  const Module& module = *in.context.module;
  const bool is_defined = variable_type(in, node.text) || module.constants.contains(node.text) ||
                          module.fns.contains(node.text) || module.types.contains(node.text) ||
                          module.constructors.contains(node.text) ||
                          in.checker.library.user_modules().contains(node.text);
  return is_defined ? std::string() : std::string(node.text);
}

std::string library_function_for(Inference& in, std::string_view name) {
  std::vector<std::string_view> names = in.checker.library.names();
  std::erase_if(names, [&](std::string_view each) {
    return in.checker.library.has(each) && visible_functions(in, each, nullptr, {}).empty();
  });
  names.insert(names.end(), {"print", "Set", "isSubset"});
  if (std::ranges::count(names, name)) return std::string(name);
  for (const std::string_view each : names)
    if (is_spelled_alike(each, name)) return std::string(each);
  for (const std::string_view each : synonyms_of(name))
    if (std::ranges::count(names, each)) return std::string(each);
  return {};
}

}  // namespace m31::types
