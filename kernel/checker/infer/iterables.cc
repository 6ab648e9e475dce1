#include "kernel/checker/infer/iterables.h"

#include <algorithm>

#include "kernel/checker/calls/excerpt_calls.h"
#include "kernel/checker/calls/ignored_arguments.h"

namespace m31::types {
namespace {

using syntax::Kind;
using syntax::Node;

// Returns null for a list, and for a type that `for` cannot iterate over.
const Type* item_type_of(const Type* type) {
  if (type->kind == TypeKind::string) return type;
  if (type->kind == TypeKind::range || Inference::is_steps(type)) return basic(TypeKind::int_);
  const bool has_items =
      type->kind == TypeKind::map || type->kind == TypeKind::stream || type->kind == TypeKind::receiver || is_set(type);
  return has_items ? type->args[0] : nullptr;
}

enum class Adaptation { none, list, pairs, stream };

// Returns how an argument of this type becomes what the parameter declares.
Adaptation conversion_for(const FnDef& def, const ParamDef& param, const Type* type) {
  if (param.is_var || !param.type || !param.type->is(Kind::type_name) || param.type->size() != 1 || !item_type_of(type))
    return Adaptation::none;
  if (param.type->text == "Stream") return type->kind == TypeKind::receiver ? Adaptation::stream : Adaptation::none;
  if (param.type->text != "List") return Adaptation::none;
  const Node& item = (*param.type)[0];
  if (type->kind == TypeKind::map && item.is(Kind::type_tuple)) return Adaptation::pairs;
  // A parameter of type List[String] takes lines or names, for which nobody means the characters of one string.
  const bool takes_characters = std::ranges::count(def.type_params, item.text) || def.name == "join";
  return type->kind != TypeKind::string || takes_characters ? Adaptation::list : Adaptation::none;
}

// Returns the conversion of each argument, or nothing if `def` cannot be called with them.
std::vector<Adaptation> conversions_for(Inference& in, const FnDef& def, std::vector<Arg> args) {
  std::vector<Adaptation> all(args.size(), Adaptation::none);
  for (std::size_t i = 0; i < args.size(); ++i) {
    const auto param = args[i].name.empty()
                           ? def.params.begin() + static_cast<std::ptrdiff_t>(std::min(i, def.params.size()))
                           : std::ranges::find(def.params, args[i].name, &ParamDef::name);
    if (param == def.params.end()) return {};
    const Type* type = in.vars.zonk(args[i].value->type);
    all[i] = conversion_for(def, *param, type);
    if (all[i] == Adaptation::none) continue;
    const Type* item = all[i] == Adaptation::pairs ? tuple_of(type->args) : item_type_of(type);
    args[i].value = in.make(Op::none, all[i] == Adaptation::stream ? unary_of(TypeKind::stream, item) : list_of(item),
                            args[i].span);
  }
  const bool converts = std::ranges::any_of(all, [](Adaptation each) { return each != Adaptation::none; });
  return converts && in.match(def, args, nullptr, true) ? all : std::vector<Adaptation>{};
}

// A function with a form of its own for maps never takes their keys instead: `m.get(0)` is not the first key.
bool has_form_for_maps(const Callable& callable, std::size_t arg_count) {
  const auto is_for_maps = [&](const FnDef* def) {
    const auto required = static_cast<std::size_t>(std::ranges::count(def->params, nullptr, &ParamDef::fallback));
    return required <= arg_count && arg_count <= def->params.size() && def->context.module->is_library &&
           def->params[0].type && def->params[0].type->text == "Map";
  };
  return std::ranges::any_of(callable.levels,
                             [&](const auto& level) { return std::ranges::any_of(level, is_for_maps); });
}

// Returns how the first argument, an Any, has to be converted if it holds a value of the type `held`.
Adaptation conversion_in_any(Inference& in, const Callable& callable, std::vector<Arg> args, const Type* held) {
  args[0].value = in.make(Op::none, held, args[0].span);
  Adaptation conversion = Adaptation::none;
  for (const auto& level : callable.levels)
    for (const FnDef* def : level) {
      if (!def->context.module->is_library || in.match(*def, args, nullptr, true)) return Adaptation::none;
      const std::vector<Adaptation> found = conversions_for(in, *def, args);
      if (found.empty()) continue;
      // Where rows or names are required, a JSON object is a mistake that its keys would only hide.
      const bool takes_any_items = conversion_for(*def, def->params[0], basic(TypeKind::string)) == Adaptation::list;
      if (found[0] == Adaptation::pairs || (found[0] == Adaptation::list && takes_any_items)) conversion = found[0];
    }
  return conversion;
}

}  // namespace

Expr* as_list(Inference& in, Expr* value) {
  const Type* type = in.vars.resolve(value->type);
  if (type->kind == TypeKind::string) return in.call_word("chars", {value}, value->span, "text");
  const bool has_items = item_type_of(type) || type->kind == TypeKind::any;
  return has_items ? in.call_word("list", {value}, value->span, "collections") : value;
}

Expr* as_list_to_unpack(Inference& in, Expr* value, std::size_t count) {
  const Type* type = in.vars.resolve(value->type);
  const syntax::Span span = value->span;
  if (type->kind == TypeKind::any)
    return in.call_word("_keysIfMap", {in.call_word("_walked", {value}, span, "any")}, span, "any");
  if (!item_type_of(type)) return value;
  return in.call_word("_itemsToUnpack", {value, in.int_const(static_cast<std::int64_t>(count), span)}, span,
                      "collections");
}

Expr* call_with_iterables(Inference& in, const Callable& callable, const std::vector<Arg>& args, const Node& node,
                          syntax::Span name_span) {
  const auto kind_of = [&](std::size_t i) { return in.vars.resolve(args[i].value->type)->kind; };
  const bool is_on_string = args.size() == 2 && kind_of(0) == TypeKind::string;
  // In `", ".join(xs)` the string is the separator, so that call is reported as a mistake.
  if (is_on_string && callable.name == "join" &&
      (kind_of(1) != TypeKind::string || (node.is(Kind::method_call) && node[0].is(Kind::string_lit))))
    return nullptr;
  if (!args.empty() && kind_of(0) == TypeKind::map && has_form_for_maps(callable, args.size())) return nullptr;
  const FnDef* chosen = nullptr;
  std::vector<Adaptation> conversions;
  for (const auto& level : callable.levels)
    for (const FnDef* def : level) {
      if (!def->context.module->is_library) continue;
      std::vector<Adaptation> found = conversions_for(in, *def, args);
      // A stream is better than a list, because it does not wait until the channel is closed.
      if (found.empty() || (chosen && std::ranges::count(found, Adaptation::stream) == 0)) continue;
      chosen = def;
      conversions = std::move(found);
    }
  if (!chosen) return nullptr;
  if (callable.name == "sh" && conversions[0] == Adaptation::list)
    refuse_converted_input(in, in.vars.resolve(args[0].value->type), name_span);
  // Among the characters, a part that is longer than one of them would never be found.
  if (is_on_string && callable.name == "indexOf")
    return in.call_word("find", {args[0].value, args[1].value}, node.span, "text");
  // Like `take` and `last`, `drop` keeps the values of a map.
  if (callable.name == "drop" && kind_of(0) == TypeKind::map) {
    Expr* pairs = in.call_word("pairs", {args[0].value}, node.span, "collections");
    return in.call_word("toMap", {in.call_word("drop", {pairs, args[1].value}, node.span, "collections")}, node.span,
                        "collections");
  }
  std::vector<Arg> converted = args;
  for (std::size_t i = 0; i < args.size(); ++i) {
    Expr*& value = converted[i].value;
    if (conversions[i] == Adaptation::none) continue;
    value = conversions[i] == Adaptation::list
                ? as_list(in, value)
                : in.call_word(conversions[i] == Adaptation::pairs ? "pairs" : "_oneByOne", {value}, value->span,
                               "collections");
    converted[i].node = nullptr;
  }
  Callable library = callable;
  for (auto& level : library.levels)
    std::erase_if(level, [](const FnDef* def) { return !def->context.module->is_library; });
  std::erase_if(library.levels, [](const auto& level) { return level.empty(); });
  return in.call_overloads(library, converted, node, name_span);
}

void allow_iterable_in_any(Inference& in, const Callable& callable, std::vector<Arg>& args) {
  if (args.empty() || in.vars.resolve(args[0].value->type)->kind != TypeKind::any || in.context.module->is_library)
    return;
  const Type* string = basic(TypeKind::string);
  const bool has_own_meaning = callable.name == "join" || callable.name == "indexOf";
  const Adaptation of_string = has_own_meaning ? Adaptation::none : conversion_in_any(in, callable, args, string);
  const Adaptation of_map = conversion_in_any(in, callable, args, map_of(string, basic(TypeKind::any)));
  pass_end_of_any(in, callable, args);
  Expr*& value = args[0].value;
  if (of_string == Adaptation::list) value = in.call_word("_walked", {value}, value->span, "any");
  // `drop` keeps the values of a map, which its form for lists cannot do.
  if (of_map != Adaptation::none && callable.name != "drop" && !has_form_for_maps(callable, args.size()))
    value = in.call_word(of_map == Adaptation::pairs ? "_pairsIfMap" : "_keysIfMap", {value}, value->span, "any");
}

}  // namespace m31::types
