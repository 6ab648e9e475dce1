// Types as they are written: in type positions, and as expressions.
#include "kernel/checker/infer/inference.h"
#include "kernel/syntax/dotted_name.h"
#include "kernel/syntax/shape.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

struct Builtin {
  std::string_view name;
  TypeKind kind;
  std::size_t arity;
};
constexpr Builtin builtins[] = {
    {"Int", TypeKind::int_, 0},          {"Float", TypeKind::float_, 0},     {"Bool", TypeKind::boolean, 0},
    {"String", TypeKind::string, 0},     {"Bytes", TypeKind::bytes, 0},      {"Duration", TypeKind::duration, 0},
    {"None", TypeKind::none, 0},         {"Any", TypeKind::any, 0},          {"Range", TypeKind::range, 0},
    {"Never", TypeKind::never, 0},       {"Fibril", TypeKind::fibril, 0},    {"Sandbox", TypeKind::sandbox, 0},  {"List", TypeKind::list, 1},
    {"Map", TypeKind::map, 2},           {"Sender", TypeKind::sender, 1},    {"Receiver", TypeKind::receiver, 1},
    {"Stream", TypeKind::stream, 1},     {"Type", TypeKind::type_value, 1},  {"Space", TypeKind::space, 1},
};

// These are the types of native handles. A _Job is a running program, or a call on another node.
constexpr std::string_view opaque_types[] = {"_Draft", "_Flow", "_Job", "_TaskHold", "_MovedStream", "_Packer", "_Partition", "_Partitioner", "_ReadAhead",
                                             "_Resident", "_SavedFile", "_Saver", "_ShardedTable",
                                             "_Share", "_Snapshot", "_Sorter", "_TextCounts"};

constexpr Builtin secret_type{"sys.Secret", TypeKind::secret, 1};

bool names_secret_type(const Node& node) {
  return node.is(Kind::member) && node.text == "Secret" && node[0].is(Kind::name) && node[0].text == "sys";
}

const Builtin* builtin(std::string_view name) {
  if (name == secret_type.name) return &secret_type;
  for (const Builtin& each : builtins)
    if (each.name == name) return &each;
  return nullptr;
}

// Of those without parameters. `Sandbox` alone is any one: what it grants is known when it runs.
const Type* plain(const Builtin& type) {
  return type.kind == TypeKind::sandbox ? unary_of(TypeKind::sandbox, basic(TypeKind::any)) : basic(type.kind);
}

}  // namespace

TypeDef* Inference::find_type(std::string_view name, const Context& where) {
  auto note = [&](TypeDef* def) {
    if (def->decl) checker.type_defs.emplace(def->decl, def);
    return def;
  };
  std::size_t dot = name.rfind('.');
  if (dot != std::string_view::npos) {
    Module* module = checker.library.named(*where.module, name.substr(0, dot));
    if (!module) return nullptr;
    auto found = module->types.find(name.substr(dot + 1));
    return found == module->types.end() ? nullptr : note(found->second);
  }
  auto found = where.module->types.find(name);
  if (found != where.module->types.end()) return note(found->second);
  if (name.empty() || name[0] < 'A' || name[0] > 'Z') return nullptr;
  if (builtin(name)) return nullptr;
  TypeDef* open = nullptr;
  checker.library.open_modules(name, [&](Module& module) {
    auto there = module.types.find(name);
    if (there != module.types.end()) open = there->second;
  });
  if (open) return note(open);
  if (name.empty() || name[0] < 'A' || name[0] > 'Z') return nullptr;   // Looking for a function's name would load these modules.
  for (std::string_view module : Library::open_type_names) {
    const Module& library = *checker.library.find(module);
    if (auto there = library.types.find(name); there != library.types.end()) return note(there->second);
  }
  return nullptr;
}

bool Inference::find_constructor(std::string_view name, const Context& where, ConstructorDef& found, Module*& module) {
  auto here = where.module->constructors.find(name);
  if (here != where.module->constructors.end()) {
    found = here->second;
    module = where.module;
    return true;
  }
  if (name.empty() || name[0] < 'A' || name[0] > 'Z') return false;
  for (std::string_view each : Library::open_type_names) {
    Module* library = checker.library.find(each);
    auto there = library->constructors.find(name);
    if (there == library->constructors.end()) continue;
    found = there->second;
    module = library;
    return true;
  }
  return false;
}

const Type* Inference::library_type(std::string_view module, std::string_view name) {
  return instance_of(*checker.library.find(module)->types[name], {});
}

const Type* Inference::instance_of(TypeDef& def, const std::vector<const Type*>& args) {
  if (def.decl) {
    checker.type_defs.emplace(def.decl, &def);
    const Type* type = named_of(def.decl, args);
    checker.complete(type);
    return type;
  }
  if (checker.too_large.contains(&def)) return basic(TypeKind::never);   // it was said
  if (def.is_resolving) return error(def.node->span, "`" + def.shown + "` is a type alias that refers to itself", "declare a record or sum type: `type T = A(x: ..) | B()`")->type;
  if (abbreviations_open_ == 0) abbreviations_resolved_ = 0;
  if (++abbreviations_resolved_ > abbreviations_max) return basic(TypeKind::never);      // the outermost says so
  def.is_resolving = true;
  ++abbreviations_open_;
  TypeArgs bound;
  for (std::size_t i = 0; i < def.params.size() && i < args.size(); ++i) bound.emplace_back(def.params[i], args[i]);
  Context where;
  where.module = def.module;
  where.source = def.source;
  std::vector<const Type*> members;
  for (std::size_t i = 1; i < def.node->size(); ++i) members.push_back(resolve_type((*def.node)[i], where, bound));
  def.is_resolving = false;
  --abbreviations_open_;
  const Type* type = union_of(members);
  if (checker.vars.is_too_large(type)) abbreviations_resolved_ = abbreviations_max + 1;
  if (abbreviations_resolved_ <= abbreviations_max) return type;
  if (abbreviations_open_ > 0) return basic(TypeKind::never);
  checker.too_large.insert(&def);
  return too_large_type(def.node->span)->type;
}

const Type* Inference::named_type(std::string_view name, std::vector<const Type*> args, const Context& where, const TypeArgs& type_args,
                                  Span span, bool report) {
  auto wrong_count = [&](std::size_t count) -> const Type* {
    ++wrong_types_;
    if (report)
      error(span, "`" + std::string(name) + "` takes " + std::to_string(count) + (count == 1 ? " type argument" : " type arguments") + ", found " + std::to_string(args.size()),
            count == 1 ? "write `" + std::string(name) + "[Int]`" : count == 2 ? "write `" + std::string(name) + "[String, Int]`" : "write `" + std::string(name) + "`",
            args.empty() && count == 1 ? std::vector<syntax::Edit>{{span, std::string(name) + "[Int]"}} : std::vector<syntax::Edit>{});
    return basic(TypeKind::never);
  };
  if (args.empty())
    for (auto at = type_args.rbegin(); at != type_args.rend(); ++at)
      if (at->first == name) return at->second;
  if (TypeDef* own = where.module->types.count(name) ? where.module->types.at(name) : nullptr) {
    if (own->params.size() != args.size()) return wrong_count(own->params.size());
    return instance_of(*own, args);
  }
  if (const Builtin* found = builtin(name)) {
    if (args.size() != found->arity) return wrong_count(found->arity);
    if (found->arity == 0) return plain(*found);
    if (found->kind == TypeKind::list) return list_of(args[0]);
    if (found->kind == TypeKind::map) {
      const Type* key = report && !vars.is_open(args[0]) ? vars.runtime(args[0]) : basic(TypeKind::never);
      if (key->kind != TypeKind::never && !is_hashable(key)) {
        error(span, "a value of type " + show(key) + " cannot be used as a map key", "use numbers, strings, or tuples or records of these as keys");
        return basic(TypeKind::never);
      }
      return map_of(args[0], args[1]);
    }
    return unary_of(found->kind, args[0]);
  }
  if (where.module->is_library && std::ranges::count(opaque_types, name)) return opaque_of(name);
  if (TypeDef* def = find_type(name, where)) {
    if (def->params.size() != args.size()) return wrong_count(def->params.size());
    return instance_of(*def, args);
  }
  ++wrong_types_;
  if (report) {
    std::vector<std::string> names;
    for (const Builtin& each : builtins) names.emplace_back(each.name);
    for (const auto& [each, def] : where.module->types) names.emplace_back(each);
    for (const auto& [each, type] : type_args) names.emplace_back(each);
    static constexpr std::pair<std::string_view, std::string_view> others[] = {
        {"int", "Int"}, {"str", "String"}, {"string", "String"}, {"bool", "Bool"}, {"float", "Float"}, {"list", "List"}, {"dict", "Map"},
        {"Dict", "Map"}, {"Str", "String"}, {"Boolean", "Bool"}, {"Integer", "Int"}, {"Double", "Float"}, {"Array", "List"},
        {"set", "Set"}, {"HashSet", "Set"}, {"Vec", "List"}, {"HashMap", "Map"}, {"i32", "Int"}, {"i64", "Int"}, {"u32", "Int"}, {"u64", "Int"},
        {"usize", "Int"}, {"f32", "Float"}, {"f64", "Float"}, {"double", "Float"}, {"number", "Float"}, {"boolean", "Bool"}};
    for (const auto& [theirs, ours] : others)
      if (theirs == name) {
        error(span, "the type `" + std::string(name) + "` is not known", "write `" + std::string(ours) + "`",
              {{{span.begin, span.begin + static_cast<std::uint32_t>(name.size())}, std::string(ours)}});
        reporter.set_cause(syntax::Cause::unknown_type);
        return basic(TypeKind::never);
      }
    ConstructorDef constructor;
    Module* module = nullptr;
    if (find_constructor(name, where, constructor, module)) {
      error(span, "`" + std::string(name) + "` is a case of the type " + constructor.type->shown + ", not a type",
            "write `" + constructor.type->shown + "`, or in a pattern `" + std::string(name) + "(..)`");
      return basic(TypeKind::never);
    }
    unknown_name(name, span, "the type", names);
    reporter.set_cause(syntax::Cause::unknown_type);
  }
  return basic(TypeKind::never);
}

const Type* Inference::resolve_type(const Node& node, const Context& where, const TypeArgs& type_args, bool report) {
  const unsigned before = wrong_types_;
  const Type* type = resolve_parts(node, where, type_args, report);
  return wrong_types_ == before ? type : basic(TypeKind::never);
}

const Type* Inference::resolve_parts(const Node& node, const Context& where, const TypeArgs& type_args, bool report) {
  switch (node.kind) {
    case Kind::type_name: {
      std::vector<const Type*> args;
      for (const Node* each : node.kids) args.push_back(resolve_type(*each, where, type_args, report));
      const bool is_of_set = where.module && (where.module->name == "set_words" || where.module->name == "heap_words");       // one that stays empty
      for (const Type* arg : args)
        if (arg->kind == TypeKind::never && !is_of_set && node.text != "List" && node.text != "Sender" && node.text != "Receiver") return arg;
      return named_type(node.text, std::move(args), where, type_args, node.span, report);
    }
    case Kind::type_optional: return optional_of(resolve_type(node[0], where, type_args, report));
    case Kind::type_union: {
      std::vector<const Type*> members;
      for (const Node* each : node.kids) members.push_back(resolve_type(*each, where, type_args, report));
      return union_of(members);
    }
    case Kind::type_record: {
      std::vector<std::string_view> names;
      std::vector<const Type*> types;
      for (const Node* each : node.kids) {
        names.push_back(each->text);
        types.push_back(resolve_type((*each)[0], where, type_args, report));
      }
      return record_of(names, types);
    }
    case Kind::type_tuple: {
      std::vector<const Type*> types;
      for (const Node* each : node.kids) types.push_back(resolve_type(*each, where, type_args, report));
      return tuple_of(types);
    }
    case Kind::type_fn: {
      std::size_t count = node.size() - (node.number == 1 ? 1 : 0);
      std::vector<const Type*> params;
      for (std::size_t i = 0; i + 1 < count; ++i) params.push_back(resolve_type(node[i], where, type_args, report));
      const Type* result = resolve_type(node[count - 1], where, type_args, report);
      std::vector<std::string_view> effects;
      if (node.number == 1)
        for (const Node* field : node[count].kids) effects.push_back(field->text);
      // `uses {}` demands that there is none; without `uses` there may be any, which are the maker's.
      if (node.number == 1 && effects.empty()) effects.emplace_back();
      return fn_of(params, result, effects);
    }
    default: break;
  }
  if (report) error(node.span, "expected a type");
  return basic(TypeKind::never);
}

bool Inference::is_generic_type(const Node& node) {
  if (!node.is(Kind::name) || lookup(node.text)) return false;
  if (const Builtin* found = builtin(node.text)) return found->arity > 0;
  const TypeDef* def = find_type(node.text, context);
  return def && !def->params.empty();
}

bool Inference::report_unknown_type(const Node& node, bool is_type_argument) {
  if (node.is(Kind::optional)) return report_unknown_type(node[0], is_type_argument);
  if (node.is(Kind::index) && is_generic_type(node[0]))
    for (std::size_t i = 1; i < node.size(); ++i)
      if (!type_of_expr(node[i])) return report_unknown_type(node[i], true);
  if (!node.is(Kind::name) || node.text.empty() || lookup(node.text)) return false;
  if (!is_type_argument && (node.text[0] < 'A' || node.text[0] > 'Z')) return false;
  const std::size_t errors = reporter.error_count();
  named_type(node.text, {}, context, context.type_args, node.span, true);
  return reporter.error_count() > errors;
}

// An expression that names a type: Int, List[Int], http.Response, T?, A | B.
// In brackets, a tuple or record of types is a type too, as in `chan(List[(Int, String)])`.
static const Type* type_argument(Inference& in, const Node& node) {
  if (!node.is(Kind::tuple) && !node.is(Kind::record)) return in.type_of_expr(node);
  std::vector<std::string_view> names;
  std::vector<const Type*> parts;
  for (const Node* kid : node.kids) {
    if (node.is(Kind::record) && (!kid->is(Kind::record_field) || kid->size() == 0 || std::ranges::count(names, kid->text) > 0)) return nullptr;
    names.push_back(kid->text);
    parts.push_back(type_argument(in, node.is(Kind::record) ? (*kid)[0] : *kid));
    if (!parts.back()) return nullptr;
  }
  return parts.empty() ? nullptr : node.is(Kind::tuple) ? tuple_of(parts) : record_of(names, parts);
}

const Type* Inference::type_of_expr(const Node& node) {
  switch (node.kind) {
    case Kind::name: {
      if (node.text.empty() || node.text[0] < 'A' || node.text[0] > 'Z' || lookup(node.text)) {
        return nullptr;
      }
      for (auto at = context.type_args.rbegin(); at != context.type_args.rend(); ++at)
        if (at->first == node.text) return at->second;
      if (TypeDef* def = find_type(node.text, context)) {
        if (!def->params.empty() || (def->module != context.module && context.module->constructors.contains(node.text))) return nullptr;
        return instance_of(*def, {});
      }
      const Builtin* found = builtin(node.text);
      return found && found->arity == 0 ? plain(*found) : nullptr;
    }
    case Kind::index: {
      const bool is_secret = names_secret_type(node[0]) && !lookup("sys");
      if (!is_secret && !is_generic_type(node[0])) return nullptr;
      std::vector<const Type*> args;
      for (std::size_t i = 1; i < node.size(); ++i) {
        const Type* arg = type_argument(*this, node[i]);
        if (!arg) return nullptr;
        args.push_back(arg);
      }
      return named_type(is_secret ? secret_type.name : node[0].text, std::move(args), context, context.type_args, node.span, true);
    }
    case Kind::member: {
      if (node.text.empty() || node.text[0] < 'A' || node.text[0] > 'Z') return nullptr;
      const std::string qualified_name = syntax::dotted_name(node);
      if (qualified_name.empty() || lookup(qualified_name.substr(0, qualified_name.find('.')))) return nullptr;
      TypeDef* def = find_type(qualified_name, context);
      return def && def->params.empty() ? instance_of(*def, {}) : nullptr;
    }
    case Kind::optional: {
      const Type* type = type_of_expr(node[0]);
      return type ? optional_of(type) : nullptr;
    }
    case Kind::pipe: {
      const Type* left = node[0].is(Kind::none_lit) ? basic(TypeKind::none) : type_of_expr(node[0]);
      if (!left) return nullptr;
      const Type* right = node[1].is(Kind::none_lit) ? basic(TypeKind::none) : type_of_expr(node[1]);
      if (!right) return nullptr;
      const Type* members[] = {left, right};
      return union_of(members);
    }
    case Kind::block:
    case Kind::expr_stmt: return node.size() == 1 ? type_of_expr(node[0]) : nullptr;
    default: return syntax::is_type(node.kind) ? resolve_type(node, context, context.type_args) : nullptr;
  }
}

}  // namespace m31::types
