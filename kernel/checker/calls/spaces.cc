// fs: operations on spaces that are known when the program is checked. What the host gets is said in runtime/drivers/store/fs_call.h.
#include <algorithm>
#include <set>

#include "kernel/checker/calls/ignored_arguments.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/calls/read_consistency.h"
#include "kernel/checker/calls/secret_calls.h"
#include "kernel/checker/calls/space_choice.h"
#include "kernel/checker/calls/space_definitions.h"
#include "kernel/checker/calls/store_calls.h"
#include "kernel/checker/store_words.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

// Of the record that an operation is given: `node` in a literal, else `value`.
struct Field {
  std::string_view name;
  const Node* node = nullptr;
  Expr* value = nullptr;
  Span span;
};

const Type* attribute_type(const SpaceShape& space, std::string_view name) {
  if (space.key == name) return space.key_type;
  for (std::size_t i = 0; i < space.attributes.size(); ++i)
    if (space.attributes[i] == name) return space.attribute_types[i];
  for (const auto& [former, present] : space.aliases)
    if (former == name && former != present) return attribute_type({space.name, space.key, space.key_type, space.attributes, space.attribute_types}, present);
  return nullptr;
}

const Type* result_of(std::string_view operation, const Type* record) {
  if (operation == "search") return list_of(record);
  if (operation == "explain") return basic(TypeKind::string);
  if (operation == "delete") return basic(TypeKind::boolean);
  if (operation == "count" || operation == "version") return basic(TypeKind::int_);
  return operation == "get" && record->kind != TypeKind::any ? optional_of(record) : record;
}

Expr* refuse_as_record(Inference& in, std::string_view operation, const Type* type, std::span<const Arg> args) {
  const Span at = args[0].span;
  std::string message = "fs." + std::string(operation) + " takes a record, found " + show(type);
  const std::string value = in.reporter.source_text(at);
  if ((operation == "delete" || operation == "get") && value.starts_with("\"/"))
    return in.error(at, std::move(message), std::string("for a stored file, write `fs.") + (operation == "get" ? "read(" : "remove(") + value + ")`");
  const std::string call = "fs." + std::string(operation) + "(r" + (args.size() > 1 ? ", version: " + in.reporter.source_text(args[1].span) : "") + ")";
  if (without_none(type)->kind == TypeKind::record) return in.error(at, std::move(message), "the value may be None; assign it to a variable, then write `if r != None: " + call + "`");
  if ((type->kind == TypeKind::list || type->kind == TypeKind::stream) && type->args[0]->kind == TypeKind::record)
    return in.error(at, std::move(message), "to process each record, write `for r in " + value + ": " + call + "`");
  std::vector<std::string> keys;
  for (const SpaceShape& space : in.checker.spaces)
    if (space.key_type == type) keys.push_back(space.key);
  if (keys.size() == 1) return in.error_rewrite(at, std::move(message), at, "{" + keys[0] + ": " + value + "}");
  return in.error(at, std::move(message), "the field names select the space, as in `{task: \"milk\"}`; `fs.status()` lists the spaces");
}

// Only a warning: a space with these very attributes may be there when the call runs.
void warn_of_misspelt_attribute(Inference& in, std::span<const Field> fields) {
  for (const SpaceShape& space : in.checker.spaces) {
    const auto is_unknown = [&](const Field& field) { return !attribute_type(space, field.name); };
    if (std::ranges::count_if(fields, is_unknown) != 1) continue;
    const Field& unknown = *std::ranges::find_if(fields, is_unknown);
    std::vector<std::string> names = space.attributes;
    names.push_back(space.key);
    std::erase_if(names, [&](const std::string& name) { return std::ranges::find(fields, name, &Field::name) != fields.end(); });
    const std::string near = nearest(unknown.name, names);
    if (near.empty()) continue;
    in.reporter.warn(unknown.span, "no known space has these fields", "for the space `" + space.name + "`, write `" + near + "` in place of `" + std::string(unknown.name) + "`");
    return;
  }
}

// A put names the attributes that it resets, so that it keeps those which are added after the program was written.
void add_resets(Inference& in, const SpaceShape& space, std::span<const Field> fields, std::vector<Expr*>& kids, Span at) {
  const auto is_given = [&](std::string_view name) { return std::ranges::count(fields, name, &Field::name) > 0; };
  for (const std::string& attribute : space.attributes) {
    const auto is_given_alias = [&](const auto& alias) { return alias.second == attribute && is_given(alias.first); };
    if (is_given(attribute) || std::ranges::any_of(space.aliases, is_given_alias)) continue;
    kids.insert(kids.end(), {in.string_const(attribute, at), in.int_const(2, at), in.int_const(0, at)});
  }
}

// Int.incr, Int.incr(n), Int.decr: an addition that happens in the store.
struct Addition {
  bool is = false;
  std::int64_t sign = 1;
  const Node* by = nullptr;
};

Addition addition_of(const Node& node) {
  Addition found;
  bool call = node.is(Kind::method_call);
  if (!call && !node.is(Kind::member)) return found;
  if (!node[0].is(Kind::name) || node[0].text != "Int") return found;
  if (node.text != "incr" && node.text != "decr") return found;
  if (call && node.size() > 2) return found;
  found.is = true;
  found.sign = node.text == "incr" ? 1 : -1;
  if (call && node.size() == 2) found.by = node.kids[1];
  return found;
}

// Looks for `Int.incr(n)` or `Int.decr(n)` in an expression, and in the variables and functions of the program that it names.
// Anywhere but as the whole value of an attribute, that is a plain number, which would overwrite the stored one.
class HiddenAdditions {
 public:
  explicit HiddenAdditions(Inference& in) : in_(in) {}

  bool are_in(const Node* node) {
    if (!node || (node->is(Kind::method_call) && node->text == "invoke")) return false;
    if (addition_of(*node).by) return true;
    if (node->is(Kind::name) && followed_.insert(node->text).second && are_behind(node->text)) return true;
    return std::ranges::any_of(node->kids, [this](const Node* kid) { return are_in(kid); });
  }

 private:
  bool are_behind(std::string_view name) {
    std::vector<const Node*> meanings = in_.values_assigned(name);
    const Module& module = *in_.context.module;
    if (const auto found = module.fns.find(name); found != module.fns.end() && !module.is_library)
      for (const FnDef* each : found->second) meanings.push_back(each->node);
    return std::ranges::any_of(meanings, [this](const Node* each) { return are_in(each); });
  }

  Inference& in_;
  std::set<std::string_view> followed_;
};

Expr* refuse_hidden_addition(Inference& in, const Node* value) {
  if (!HiddenAdditions(in).are_in(value)) return nullptr;
  return in.error(value->span, "this would overwrite the attribute, because `Int.incr(n)` and `Int.decr(n)` are plain numbers here",
                  "to add to the stored value, write `Int.incr(..)` around the whole value in this call; to overwrite it, write `n + 1`");
}

// Returns the addition that a value in fs.invoke stands for. That includes a variable whose only value is a constant addition.
Addition addition_in_invoke(Inference& in, const Node& value) {
  if (!value.is(Kind::name)) return addition_of(value);
  const std::vector<const Node*> assigned = in.values_assigned(value.text);
  const Addition named = assigned.size() == 1 ? addition_of(*assigned[0]) : Addition{};
  if (!named.is || (named.by && !named.by->is(Kind::int_lit))) return {};
  in.instance.named_calls += "+" + std::to_string(named.sign * (named.by ? named.by->number : 1));
  return named;
}

}  // namespace

// The record that an expression is known to be: a literal, or a top-level name that was set to one.
const Node* Inference::constant_of(const Node& node, syntax::SourcePtr& source) {
  if (node.is(Kind::record)) {
    source = context.source;
    return &node;
  }
  if (node.is(Kind::name)) {
    auto global = checker.globals.find(node.text);
    if (global == checker.globals.end() || !global->second.constant || !global->second.constant->is(Kind::record)) return nullptr;
    source = global->second.source;
    checker.library.lookups.assignments.insert(global->first);
    return global->second.constant;
  }
  return nullptr;
}

Expr* Inference::fs_add_space(std::vector<Arg>& args, const Node& node) {
  if (args.size() != 1) return error(node.span, "fs.addSpace takes one record", "write `fs.addSpace({key: \"word\", value: {freq: Int}})`");
  Span at = args[0].span;
  Expr* value = value_of(args[0]);
  if (vars.resolve(value->type)->kind == TypeKind::never) return poison(node.span);
  syntax::SourcePtr source;
  const Node* record = args[0].node ? constant_of(*args[0].node, source) : nullptr;
  if (!record) return error(at, "fs.addSpace requires a constant record, so that later uses of the space can be type-checked", "write the record literal here, or assign it to a top-level name");
  const std::optional<SpaceShape> declared = read_space(*this, *record, at);
  if (!declared) return poison(node.span);
  const SpaceShape& shape = *declared;
  const Node* options = field_of(*record, "opts");
  check_space_fields(*this, *record, at);
  std::int64_t partitions = 8, failures = 0;
  bool versioning = false, strict = false;
  if (options && options->is(Kind::record))
    for (const Node* each : options->kids) {
      if (!each->is(Kind::record_field)) continue;
      const Node& given = (*each)[0];
      if (each->text == "partitions" && given.is(Kind::int_lit)) partitions = given.number;
      else if (each->text == "failures" && given.is(Kind::int_lit)) failures = given.number;
      else if (each->text == "versioning" && given.is(Kind::bool_lit)) versioning = given.number != 0;
      else if (each->text == "strict" && given.is(Kind::bool_lit)) strict = given.number != 0;
      else if (each->text != "keep" && each->text != "merge" && each->text != "spread") {
        std::string near = nearest(each->text, {"partitions", "failures", "versioning", "strict", "keep", "merge", "spread"});
        return error(at, "the space option `" + std::string(each->text) + "` is unknown or has an invalid value",
                     near.empty() ? "`partitions` and `failures` take an Int literal; `versioning` and `strict` take True or False; the others are `keep`, `merge` and `spread`" : "did you mean `" + near + "`?");
      }
    }
  bool known_space = false;
  for (SpaceShape& each : checker.spaces)
    if (each.name == shape.name) {
      each = shape;
      known_space = true;
    }
  if (!known_space) checker.spaces.push_back(shape);

  const Type* string = basic(TypeKind::string);
  Expr* columns = columns_of(*this, record_of_space(shape), node.span);
  const Type* integer = basic(TypeKind::int_);
  const Type* boolean = basic(TypeKind::boolean);
  static constexpr std::string_view names[] = {"name", "key", "columns", "partitions", "failures", "versioning", "strict"};
  const Type* types[] = {string, string, columns->type, integer, integer, boolean, boolean};
  Expr* wanted = make(Op::make_record, record_of(names, types), node.span,
                      {string_const(shape.name, node.span), string_const(shape.key, node.span),
                       columns, int_const(partitions, node.span),
                       int_const(failures, node.span), bool_const(versioning, node.span), bool_const(strict, node.span)});
  if (!options && !field_of(*record, "defaults")) return host("fs.addSpace", basic(TypeKind::none), node.span, {wanted});
  return call_with_options(*this, "fs.addSpace", {wanted}, *record, value, node.span);
}

Expr* Inference::fs_record(std::string_view name, std::vector<Arg>& args, const Node& node, const std::function<Expr*(std::vector<Expr*>, const Type*)>& finish) {
  const std::optional<Arg> space_argument = take_space_argument(args);
  const bool writes = name == "invoke" || name == "put" || name == "delete", is_statement = call_statement_ == &node;
  const bool has_version = writes && args.size() == 2 && args[1].name == "version";
  const auto call_with = [&](std::vector<Expr*> kids, const Type* result, std::string_view suffix) {
    if (finish) return finish(std::move(kids), result);
    if (has_version) kids.push_back(coerce(value_of(args[1]), basic(TypeKind::int_), args[1].span, "a version"));
    return host("fs." + std::string(name) + (has_version ? "If" : "") + std::string(suffix), result, node.span, kids);
  };
  if (args.size() != 1u + has_version) return error(node.span, "fs." + std::string(name) + " takes one record", "write `fs." + std::string(name) + "({word: \"pi\"})`");
  Span at = args[0].span;
  std::vector<Field> fields;
  std::vector<Expr*> before;
  bool literal = args[0].node && args[0].node->is(Kind::record) && !args[0].value &&
                 std::none_of(args[0].node->kids.begin(), args[0].node->kids.end(), [](const Node* each) { return each->is(Kind::spread); });
  if (literal) {
    for (const Node* each : args[0].node->kids) fields.push_back({each->text, each->kids[0], nullptr, each->span});
  } else {
    if (Expr* refused = name == "invoke" ? refuse_hidden_addition(*this, args[0].node) : nullptr) return refused;
    Expr* value = value_of(args[0]);
    const Type* type = known(value->type, at);
    if (type->kind == TypeKind::never) return poison(node.span);
    if (name == "count" && type->kind == TypeKind::string && !space_argument) return call_with({value}, basic(TypeKind::int_), "");
    bool declared = type->kind == TypeKind::named && !type->decl->is_sum && !type->constructors.empty();
    if (type->kind != TypeKind::record && !declared) {
      const bool is_object = type->kind == TypeKind::map && vars.resolve(type->args[0])->kind == TypeKind::string;
      if (type->kind != TypeKind::any && !is_object) return refuse_as_record(*this, name, type, args);
      if (space_argument) return error(at, "with `space:`, the fields of the record must be known, found " + show(type), "write them out, as in `{id: r.id}`");
    } else {
      std::uint32_t local = 0;
      before.push_back(copy_to_temp(value, local));
      std::span<const std::string_view> names = declared ? type->constructors[0].fields : type->names;
      std::span<const Type* const> types = declared ? type->constructors[0].types : type->args;
      for (std::size_t i = 0; i < names.size(); ++i) {
        Expr* part = read_field(read_local(local, type, at), i, types[i]);
        fields.push_back({names[i], nullptr, part, at});
      }
    }
  }
  bool needs_key = name != "search" && name != "explain" && name != "count" && name != "watch";
  // Other calls on an unknown space are checked when they run, but an addition cannot be.
  for (const Field& field : fields)
    if (field.node && addition_of(*field.node).is && std::ranges::none_of(checker.spaces, [&](const SpaceShape& space) { return attribute_type(space, field.name); }))
      learn_spaces_of_module(*this);
  const SpaceShape* const named = space_argument ? named_space(*this, *space_argument) : nullptr;
  if (space_argument && !named) return poison(node.span);
  std::vector<const SpaceShape*> fits, keyed;
  const SpaceShape* keyless = nullptr;
  for (const SpaceShape& space : checker.spaces) {
    if (named && named != &space) continue;
    bool has_key = false, all = !fields.empty();
    for (const Field& field : fields) {
      has_key |= field.name == space.key;
      all &= attribute_type(space, field.name) != nullptr;
    }
    if (has_key) keyed.push_back(&space);
    if (all && !has_key) keyless = &space;
    if (all && (has_key || !needs_key)) fits.push_back(&space);
  }
  prefer_own_spaces(*this, fits);
  if (fits.size() > 1) {
    std::string all;
    for (const SpaceShape* each : fits) all += (all.empty() ? "" : ", ") + each->name + " " + show(record_of_space(*each));
    return error(at, "several spaces have these fields: " + all, "choose one with a further argument, such as `space: \"" + fits[0]->name + "\"`");
  }
  if (fits.empty() && keyless && name == "delete")
    return error(at, "fs.delete requires the key of the record, `" + keyless->key + "`", "to delete all matching records, write `for r in fs.search(" + reporter.source_text(at) + "): fs.delete(r)`");
  if (fits.empty() && named && keyed.empty())
    return error(at, "these fields do not fit the space `" + named->name + "`", "its key is `" + named->key + "`, and its records have type " + show(record_of_space(*named)));
  if (fits.empty()) {
    for (Field& field : fields) {
      if (field.node && addition_of(*field.node).is) {
        std::string advice = "add the space first: `fs.addSpace({key: .., value: {" + std::string(field.name) + ": Int}})`";
        if (keyed.size() == 1) break;
        return error(field.span, "no known space has these fields, so `" + reporter.source_text(field.node->span) + "` cannot be checked", advice);
      }
    }
    if (keyed.size() == 1) {
      std::vector<std::string> names = keyed[0]->attributes;
      names.push_back(keyed[0]->key);
      for (Field& field : fields)
        if (!attribute_type(*keyed[0], field.name)) {
          if (field.node && !addition_of(*field.node).is) infer(*field.node);
          std::string near = nearest(field.name, names);
          return error(field.span, "the space `" + keyed[0]->name + "` has no attribute `" + std::string(field.name) + "`",
                       near.empty() ? "its records have type " + show(record_of_space(*keyed[0])) : "did you mean `" + near + "`?");
        }
    }
    // A space that is not known: checked when it runs.
    warn_of_misspelt_attribute(*this, fields);
    const Type* any = basic(TypeKind::any);
    Expr* value = literal ? value_of(args[0]) : args[0].value;
    if (vars.resolve(value->type)->kind == TypeKind::never) return poison(node.span);
    if (refuse_secret(*this, *value, at, "used in the store")) return poison(node.span);
    Expr* const call = call_with({coerce(value, any, at)}, result_of(name, any), "Any");
    if (writes) call->integer = is_statement && !has_version;
    return call;
  }
  const SpaceShape space = *fits[0];
  const Type* record = record_of_space(space);
  instance.named_calls += space.name + encode_type(record);      // The same text may mean another space later.
  const Type* integer = basic(TypeKind::int_);
  std::vector<Expr*> kids{string_const(space.name, node.span)};
  std::size_t key_at = kids.size();
  if (needs_key) kids.push_back(nullptr);
  for (Field& field : fields) {
    const Type* type = attribute_type(space, field.name);
    std::string what = "`" + std::string(field.name) + "` of the space `" + space.name + "`";
    bool is_key = field.name == space.key;
    Addition added = !field.node || is_key ? Addition{} : name == "invoke" ? addition_in_invoke(*this, *field.node) : addition_of(*field.node);
    if (added.is) {
      if (name != "invoke") return error(field.span, "`" + reporter.source_text(field.node->span) + "` modifies a record, so it can only be used in fs.invoke");
      if (type != integer) return error(field.span, what + " has type " + show(type) + " and cannot be incremented");
      kids.push_back(string_const(field.name, field.span));
      kids.push_back(int_const(1, field.span));
      Expr* by = added.by ? infer_as(*added.by, integer) : int_const(1, field.span);
      if (added.sign < 0) by = is_int_literal(by) ? int_const(-by->integer, field.span) : prim(Prim::int_neg, integer, field.span, {by});
      kids.push_back(by);
      continue;
    }
    if (Expr* refused = name == "invoke" && !is_key && without_none(type) == integer ? refuse_hidden_addition(*this, field.node) : nullptr)
      return refused;
    if (!is_key && (name == "delete" || name == "version" || (finish && needs_key))) {
      if (literal) return error(field.span, "fs." + std::string(name) + " takes only the key", "leave `" + std::string(field.name) + "` out");
      continue;
    }
    const Type* const held = without_none(type);
    if (!needs_key && field.node && field.node->is(Kind::range) && has_store_ranges(held)) {
      add_store_condition(kids, field.name, ">=", infer_as((*field.node)[0], held, what));
      add_store_condition(kids, field.name, field.node->number == 1 ? "<=" : "<", infer_as((*field.node)[1], held, what));
      continue;
    }
    Expr* value = field.value ? field.value : infer(*field.node, type);
    if (refuse_secret(*this, *value, field.node ? field.node->span : field.span, "used in the store")) return poison(node.span);
    if (!needs_key && held == integer && vars.resolve(value->type)->kind == TypeKind::range) type = basic(TypeKind::range);
    value = coerce(value, type, field.node ? field.node->span : field.span, what);
    if (vars.resolve(value->type)->kind == TypeKind::never) return poison(node.span);
    if (is_key && needs_key) {
      kids[key_at] = value;
      continue;
    }
    if (name == "get") return error(field.span, "fs.get takes only the key", "use fs.search for conditions on attributes");
    kids.push_back(string_const(field.name, field.span));
    if (writes) kids.push_back(int_const(0, field.span));
    kids.push_back(value);
  }
  if (name == "put") add_resets(*this, space, fields, kids, node.span);
  const bool unused = writes && is_statement;
  Expr* call = call_with(kids, unused ? basic(TypeKind::none) : result_of(name, record), "");
  call->integer = unused && !has_version;
  before.push_back(call);
  return block_of(before, node.span);
}

Expr* Inference::fs_space(std::vector<Arg>& args, const Node& node) {
  if (args.size() != 1) return error(node.span, "fs.space takes the name of a space", "write `fs.space(\"word\")`");
  Expr* name = coerce(value_of(args[0]), basic(TypeKind::string), args[0].span);
  if (vars.resolve(name->type)->kind == TypeKind::never) return poison(node.span);
  if (name->op == Op::string) {
    for (const SpaceShape& space : checker.spaces)
      if (space.name == name->text) return host("fs.records", unary_of(TypeKind::stream, record_of_space(space)), node.span, {name});
    std::vector<std::string> names;
    for (const SpaceShape& space : checker.spaces) names.push_back(space.name);
    std::string near = nearest(name->text, names);
    if (!near.empty()) reporter.warn(args[0].span, "no space `" + std::string(name->text) + "` is known", "did you mean `" + near + "`?");
  }
  return host("fs.records", unary_of(TypeKind::stream, basic(TypeKind::any)), node.span, {name});
}

Expr* Inference::call_fs(std::string_view name, std::vector<Arg>& args, const Node& node, Span) {
  if (Expr* call = call_with_consistency(*this, name, args, node)) return call;
  if (name == "addSpace") return fs_add_space(args, node);
  if (name == "alterSpace") return call_alter_space(*this, args, node);
  if (name == "space") return fs_space(args, node);
  if (Expr* call = call_store_word(*this, name, args, node)) return call;
  if (name == "remove" && args.size() == 1 && args[0].node && args[0].node->is(Kind::record))
    return error_rewrite(node.span, "fs.remove deletes stored files, not records", node.span, "fs.delete(" + reporter.source_text(args[0].span) + ")");
  return std::ranges::find(store_words, name, &StoreWord::name) == std::end(store_words) ? nullptr : fs_record(name, args, node);
}

}  // namespace m31::types
