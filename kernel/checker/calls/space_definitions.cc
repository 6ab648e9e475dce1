#include "kernel/checker/calls/space_definitions.h"

#include <algorithm>

namespace m31::types {
namespace {

struct SpaceAlteration {
  std::vector<std::string_view> added, dropped;
  std::vector<const Type*> added_types;
  std::vector<std::pair<std::string_view, std::string_view>> renamed;
};

// Returns the advice for a field that is not written as it must be, or nothing.
std::string read_alteration(Inference& in, const syntax::Node& field, SpaceAlteration& to) {
  using syntax::Kind;
  if (!field.is(Kind::record_field)) return "write each field in the record";
  const syntax::Node& value = field[0];
  const auto is_record_of = [&](const auto& fits) {
    return value.is(Kind::record) && std::ranges::all_of(value.kids, [&](const syntax::Node* each) {
             return each->is(Kind::record_field) && fits(*each);
           });
  };
  if (field.text == "add") {
    const auto add = [&](const syntax::Node& each) {
      to.added.push_back(each.text);
      return to.added_types.emplace_back(in.type_of_expr(each[0])) != nullptr;
    };
    return is_record_of(add) ? "" : "write the attributes with their types, as in `add: {seen: Bool}`";
  }
  if (field.text == "rename") {
    const auto rename = [&](const syntax::Node& each) {
      to.renamed.emplace_back(each.text, each[0].text);
      return each[0].is(Kind::string_lit);
    };
    return is_record_of(rename) ? "" : "write the new names as strings, as in `rename: {freq: \"times\"}`";
  }
  if (field.text == "drop") {
    const auto drop = [&](const syntax::Node* each) {
      to.dropped.push_back(each->text);
      return each->is(Kind::string_lit);
    };
    return value.is(Kind::list) && std::ranges::all_of(value.kids, drop)
               ? ""
               : "write a list of names, as in `drop: [\"lang\"]`";
  }
  if (field.text == "opts")
    return is_record_of([](const syntax::Node&) { return true; })
               ? ""
               : "write the options themselves, as in `opts: {keep: 7d}`";
  return field.text == "defaults" ? "" : "its fields are `add`, `rename`, `drop`, `opts` and `defaults`";
}

// Does what the store will do (store/records/space_changes.cc), and leaves out what the store will skip or refuse.
void alter_shape(SpaceShape& space, const SpaceAlteration& alteration) {
  const auto find = [&](std::string_view name) {
    const auto alias =
        std::ranges::find(space.aliases, name, [](const auto& each) -> std::string_view { return each.first; });
    const auto named = std::ranges::find(space.attributes, name);
    return named != space.attributes.end() || alias == space.aliases.end()
               ? named
               : std::ranges::find(space.attributes, alias->second);
  };
  for (const std::string_view name : alteration.dropped) {
    const auto at = find(name);
    if (at == space.attributes.end()) continue;
    std::erase_if(space.aliases, [&](const auto& each) { return each.second == *at; });
    space.attribute_types.erase(space.attribute_types.begin() + (at - space.attributes.begin()));
    space.attributes.erase(at);
  }
  for (const auto& [from, to] : alteration.renamed) {
    const auto at = find(from), other = find(to);
    if (at == space.attributes.end() || (other != space.attributes.end() && (other != at || *at != from))) continue;
    for (auto& [former, present] : space.aliases)
      if (present == *at) present = to;
    space.aliases.emplace_back(std::exchange(*at, to), to);
  }
  for (std::size_t i = 0; i < alteration.added.size(); ++i) {
    if (alteration.added[i] == space.key || find(alteration.added[i]) != space.attributes.end()) continue;
    space.attributes.emplace_back(alteration.added[i]);
    space.attribute_types.push_back(alteration.added_types[i]);
  }
}

}  // namespace

const Type* record_of_space(const SpaceShape& space) {
  std::vector<std::string_view> names{space.key};
  std::vector<const Type*> types{space.key_type};
  for (std::size_t i = 0; i < space.attributes.size(); ++i) {
    names.push_back(space.attributes[i]);
    types.push_back(space.attribute_types[i]);
  }
  return record_of(names, types);
}

const syntax::Node* field_of(const syntax::Node& record, std::string_view name) {
  for (const syntax::Node* each : record.kids)
    if (each->is(syntax::Kind::record_field) && each->text == name) return each->kids[0];
  return nullptr;
}

std::string_view name_of_space(const syntax::Node& record) {
  using syntax::Kind;
  if (const syntax::Node* const name = field_of(record, "name"); name && name->is(Kind::string_lit)) return name->text;
  const syntax::Node* const key = field_of(record, "key");
  if (!key) return {};
  return key->is(Kind::record) && key->size() == 1 ? (*key)[0].text : key->text;
}

std::optional<SpaceShape> read_space(Inference& in, const syntax::Node& record, syntax::Span at) {
  using syntax::Kind;
  const auto refuse = [&](std::string message, std::string advice) {
    in.error(at, std::move(message), std::move(advice));
    return std::nullopt;
  };
  SpaceShape shape{.name = std::string(name_of_space(record)), .key_type = basic(TypeKind::string)};
  const syntax::Node* const key = field_of(record, "key");
  if (!key) return refuse("a space needs a key: add a field such as `key: \"word\"` to this record", "");
  if (key->is(Kind::string_lit)) {
    shape.key = key->text;
  } else if (key->is(Kind::record) && key->size() == 1 && (*key)[0].is(Kind::record_field)) {
    shape.key = (*key)[0].text;
    shape.key_type = in.type_of_expr((*key)[0][0]);
    if (!shape.key_type) return refuse("expected a type for the key", "write `key: {id: Int}`");
  } else {
    return refuse("the key of a space must be a string, or a record with the key's name and type",
                  "write `key: \"word\"` or `key: {id: Int}`");
  }
  const syntax::Node* const attributes = field_of(record, "value");
  if (!attributes) return shape;
  if (!attributes->is(Kind::record))
    return refuse("the `value` of a space must be a record of attribute types", "write `value: {freq: Int}`");
  for (const syntax::Node* const each : attributes->kids) {
    if (!each->is(Kind::record_field)) continue;
    const std::string name(each->text);
    const Type* const type = in.type_of_expr((*each)[0]);
    if (!type) return refuse("the attribute `" + name + "` has no type", "write `" + name + ": Int`");
    shape.attributes.push_back(name);
    shape.attribute_types.push_back(type);
  }
  return shape;
}

Expr* columns_of(Inference& in, const Type* record, syntax::Span span) {
  const Type* const column = tuple_of(std::array{basic(TypeKind::string), basic(TypeKind::bytes)});
  std::vector<Expr*> columns(record->args.size());
  for (std::size_t i = 0; i < columns.size(); ++i) {
    Expr* const encoded = in.make(Op::bytes, basic(TypeKind::bytes), span);
    encoded->text = in.checker.arena.copy(std::string_view(encode_type(record->args[i])));
    columns[i] = in.make(Op::make_tuple, column, span, {in.string_const(record->names[i], span), encoded});
  }
  return in.make_with(Op::make_list, list_of(column), span, columns);
}

Expr* call_with_options(Inference& in, std::string_view operation, std::vector<Expr*> kids, const syntax::Node& literal,
                        Expr* value, syntax::Span span) {
  const Type* const type = in.known(value->type, span);
  if (type->kind != TypeKind::record) return in.poison(span);
  std::uint32_t local = 0;
  Expr* const kept = in.copy_to_temp(value, local);
  const auto part = [&](Expr* record, std::string_view name) {
    const Type* const whole = in.vars.resolve(record->type);
    const int index = field_index(whole, name);
    return index < 0 ? in.none_const(span) : in.read_field(record, index, whole->args[index]);
  };
  // Only the options that are written out count, and not those that `...` adds.
  std::vector<std::string_view> names;
  std::vector<const Type*> types;
  std::vector<Expr*> options;
  if (const syntax::Node* const written = field_of(literal, "opts"); written && written->is(syntax::Kind::record))
    for (const syntax::Node* const each : written->kids) {
      if (!each->is(syntax::Kind::record_field)) continue;
      names.push_back(each->text);
      types.push_back(options.emplace_back(part(part(in.read_local(local, type, span), "opts"), each->text))->type);
    }
  Expr* const given =
      options.empty() ? in.none_const(span) : in.make_with(Op::make_record, record_of(names, types), span, options);
  for (Expr* const each : {given, part(in.read_local(local, type, span), "defaults")})
    kids.push_back(in.coerce(each, basic(TypeKind::any), span));
  return in.block_of({kept, in.host(operation, basic(TypeKind::none), span, kids)}, span);
}

Expr* call_alter_space(Inference& in, std::vector<Arg>& args, const syntax::Node& node) {
  const syntax::Span span = node.span;
  syntax::SourcePtr source;
  const syntax::Node* const record = args.size() == 2 && args[1].node ? in.constant_of(*args[1].node, source) : nullptr;
  if (!record || !args[0].node || !args[0].node->is(syntax::Kind::string_lit))
    return in.error(span,
                    "fs.alterSpace takes the name of a space and a record, both written out, so that later uses of the "
                    "space can be type-checked",
                    "write `fs.alterSpace(\"word\", {add: {seen: Bool}})`");
  Expr* const value = in.value_of(args[1]);
  if (in.vars.resolve(value->type)->kind == TypeKind::never) return in.poison(span);
  SpaceAlteration alteration;
  for (const syntax::Node* const field : record->kids)
    if (std::string advice = read_alteration(in, *field, alteration); !advice.empty())
      return in.error(args[1].span, "fs.alterSpace cannot use the field `" + std::string(field->text) + "`",
                      std::move(advice));
  const std::string_view name = args[0].node->text;
  for (SpaceShape& space : in.checker.spaces)
    if (space.name == name) alter_shape(space, alteration);

  const Type* const string = basic(TypeKind::string);
  const Type* const pair = tuple_of(std::array{string, string});
  std::vector<Expr*> renamed(alteration.renamed.size()), dropped(alteration.dropped.size());
  std::ranges::transform(alteration.renamed, renamed.begin(), [&](const auto& each) {
    return in.make(Op::make_tuple, pair, span, {in.string_const(each.first, span), in.string_const(each.second, span)});
  });
  std::ranges::transform(alteration.dropped, dropped.begin(),
                         [&](std::string_view each) { return in.string_const(each, span); });
  return call_with_options(
      in, "fs.alterSpace",
      {in.string_const(name, span), columns_of(in, record_of(alteration.added, alteration.added_types), span),
       in.make_with(Op::make_list, list_of(pair), span, renamed),
       in.make_with(Op::make_list, list_of(string), span, dropped)},
      *record, value, span);
}

}  // namespace m31::types
