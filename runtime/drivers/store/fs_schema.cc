#include "runtime/drivers/store/fs_schema.h"

#include <algorithm>

#include "kernel/data/related_types.h"
#include "kernel/data/shape.h"
#include "runtime/drivers/store/fs_call.h"
#include "runtime/drivers/store/fs_reply.h"
#include "runtime/drivers/store/named_values.h"
#include "store/entry.h"

namespace m31::runtime {
namespace {

using data::Datum;
using types::TypeKind;

struct WrittenOptions {
  store::GivenOptions given;
  std::optional<std::vector<std::string>> adding;
};

// Returns what the option takes if the value is not that, and otherwise nothing.
std::string_view read_option(const store::Label& option, WrittenOptions& to) {
  const auto& [name, value] = option;
  const std::int64_t number = value.items.empty() ? 0 : value.items[0].integer;
  if (name == "partitions" || name == "failures") {
    (name == "failures" ? to.given.failures : to.given.partitions) =
        static_cast<std::uint32_t>(std::clamp<std::int64_t>(number, 0, UINT32_MAX));
    return holds_kind(value, TypeKind::int_) ? "" : "takes an Int";
  }
  if (name == "versioning" || name == "strict") {
    (name == "strict" ? to.given.strict : to.given.versioning) = number != 0;
    return holds_kind(value, TypeKind::boolean) ? "" : "takes True or False";
  }
  if (name == "spread") {
    to.given.spread = number != 0;
    return holds_kind(value, TypeKind::boolean) ? "" : "takes True or False";
  }
  if (name == "keep") {
    to.given.keep_ns = number;
    const bool fits = value.kind == data::DatumKind::none || (holds_kind(value, TypeKind::duration) && number > 0);
    return fits ? "" : "takes a positive duration such as 30d, or None to keep versions for ever";
  }
  if (name != "merge")
    return "is unknown; the options are `versioning`, `keep`, `merge`, `partitions`, `failures`, `spread` and `strict`";
  const auto rules = named_values(value, name);
  const auto adds = [](const store::Label& rule) {
    return holds_kind(rule.value, TypeKind::string) && rule.value.items[0].text.view() == "add";
  };
  if (!rules || !std::ranges::all_of(*rules, adds))
    return "takes attributes with the rule \"add\", as in {freq: \"add\"}";
  std::ranges::transform(*rules, std::back_inserter(to.adding.emplace()), &store::Label::name);
  return {};
}

std::expected<WrittenOptions, Failure> written_options(const Datum& boxed) {
  const auto options = named_values(boxed, "the options of a space");
  if (!options) return std::unexpected(options.error());
  WrittenOptions written;
  for (const store::Label& option : *options)
    if (const std::string_view wrong = read_option(option, written); !wrong.empty())
      return std::unexpected(
          Failure{ErrorKind::value_error, "the space option `" + option.name + "` " + std::string(wrong)});
  return written;
}

std::expected<std::vector<store::Attribute>, Failure> attributes_of(const Datum& columns) {
  std::vector<store::Attribute> attributes;
  for (const Datum& column : columns.items) {
    std::string_view structure = column.items.size() < 2 ? "" : column.items[1].text.view();
    const auto type = types::decode_type(structure);
    if (!type) return std::unexpected(Failure{ErrorKind::store_error, type.error()});
    const bool is_queryable = column.items.size() < 3 || column.items[2].integer != 0;
    attributes.push_back({std::string(column.items[0].text.view()), *type, is_queryable});
  }
  return attributes;
}

std::expected<store::Attribute*, Failure> named_attribute(std::vector<store::Attribute>& attributes,
                                                          const std::string& name, std::string_view where) {
  for (store::Attribute& each : attributes)
    if (each.name == name || std::ranges::count(each.former_names, name) > 0) return &each;
  return std::unexpected(Failure{ErrorKind::store_error, "`" + std::string(where) + "` names " + name +
                                                             ", which is not an attribute of the space"});
}

// Converts each default to the type of its attribute, and sets it there.
std::expected<std::vector<store::Label>, Failure> set_fallbacks(const Datum& boxed,
                                                                std::vector<store::Attribute>& attributes,
                                                                std::span<const std::string> dropped = {}) {
  auto defaults = named_values(boxed, "`defaults`");
  if (!defaults) return defaults;
  // A script that is run again may give a default to an attribute that it has dropped since.
  std::erase_if(*defaults, [&](const store::Label& each) { return std::ranges::count(dropped, each.name) > 0; });
  for (store::Label& each : *defaults) {
    const auto attribute = named_attribute(attributes, each.name, "defaults");
    if (!attribute) return std::unexpected(attribute.error());
    const auto value =
        convert((*attribute)->type, types::basic(TypeKind::any), each.value, "the default of " + each.name);
    if (!value) return std::unexpected(value.error());
    (*attribute)->fallback = *value;
    each.value = Datum{.kind = data::DatumKind::boxed, .type = (*attribute)->type, .items = {*value}};
  }
  return defaults;
}

template <class T>
Reply nothing_or_failure(const store::Result<T>& result) {
  return result ? Reply() : std::unexpected(failure_of(result.error()));
}

// Gives the space the further cases that the program's types have. Afterwards, `wanted` has the stored types.
Reply widen_types(store::Store& store, const store::Space& space, std::vector<store::Attribute>& wanted,
                  const Call& call) {
  store::WidenSpace change{.name = space.name};
  for (store::Attribute& each : wanted) {
    std::uint32_t number = 0;
    const store::Attribute* const stored = find_attribute(space, each.name, number);
    if (!stored || stored == &space.key) continue;
    if (data::extends(stored->type, each.type))
      each.type = stored->type;
    else if (data::extends(each.type, stored->type))
      change.attributes.push_back({stored->name, each.type});
  }
  if (change.attributes.empty()) return {};
  if (!call.view.is_present())
    return std::unexpected(Failure{ErrorKind::denied, "the types of the space " + space.name +
                                                          " cannot gain cases in a view of the store; call "
                                                          "fs.addSpace outside the sandbox first"});
  return nothing_or_failure(store.change(std::move(change)));
}

Reply add_space(store::Store& store, const Call& call) {
  const auto field = [&](std::string_view name) { return types::field_index(call.types[0], name); };
  if (call.args.empty() || call.types[0]->kind != TypeKind::record || field("name") < 0 || field("columns") < 0)
    return wrong_arguments(call);
  auto attributes = attributes_of(call.args[0].items[field("columns")]);
  const auto options = written_options(call.args.size() == 3 ? call.args[1] : Datum());
  if (!attributes || !options) return std::unexpected(attributes ? options.error() : attributes.error());
  if (attributes->empty()) return wrong_arguments(call);
  store::Space wanted{.name = std::string(call.args[0].items[field("name")].text.view()),
                      .key = attributes->front(),
                      .attributes = {attributes->begin() + 1, attributes->end()}};
  if (const auto set = set_fallbacks(call.args.size() == 3 ? call.args[2] : Datum(), wanted.attributes); !set)
    return std::unexpected(set.error());
  for (const std::string& name : options->adding.value_or(std::vector<std::string>())) {
    const auto attribute = named_attribute(wanted.attributes, name, "merge");
    if (!attribute) return std::unexpected(attribute.error());
    (*attribute)->merges_by_adding = true;
  }
  // Scripts begin by adding their spaces, and they should run on a branch too.
  if (!call.view.is_present() && !find_space(store.spaces().value_or(std::vector<store::Space>()), wanted.name))
    return std::unexpected(Failure{
        ErrorKind::denied,
        "the space " + wanted.name + " cannot be added in a view of the store; add it outside the sandbox first"});
  const auto space = store.add_space(wanted, options->given);
  return space ? widen_types(store, *space, wanted.attributes, call) : nothing_or_failure(space);
}

Reply alter_space(store::Store& store, const store::Space& space, const Call& call) {
  if (call.args.size() != 6) return wrong_arguments(call);
  auto added = attributes_of(call.args[1]);
  const auto options = written_options(call.args[4]);
  if (!added || !options) return std::unexpected(added ? options.error() : added.error());
  if (options->given.spread)
    return std::unexpected(
        Failure{ErrorKind::value_error,
                "`spread` cannot be altered; restore a backup with `m31sh store restore --spread` or `--whole`"});
  if (Reply widened = widen_types(store, space, *added, call); !widened) return widened;
  store::AlterSpace change{.name = space.name, .add = *added, .adding = options->adding, .options = options->given};
  std::vector<store::Attribute> all = *added;
  all.insert(all.end(), space.attributes.begin(), space.attributes.end());
  for (const Datum& pair : call.args[2].items) {
    const auto& [from, to] = change.rename.emplace_back(pair.items[0].text.view(), pair.items[1].text.view());
    if (const auto renamed = named_attribute(all, from, "rename")) (*renamed)->former_names.push_back(to);
  }
  for (const Datum& name : call.args[3].items) change.drop.emplace_back(name.text.view());
  auto fallbacks = set_fallbacks(call.args[5], all, space.dropped);
  if (!fallbacks) return std::unexpected(fallbacks.error());
  change.fallbacks = std::move(*fallbacks);
  return nothing_or_failure(store.change(std::move(change)));
}

Datum options_datum(const store::SpaceOptions& options) {
  const Datum keep =
      Datum::of_box(types::basic(TypeKind::duration), Datum::of_int(static_cast<std::int64_t>(options.keep_ns)));
  return Datum::of_items({Datum::of_bool(options.versioning), options.keep_ns ? keep : Datum(),
                          Datum::of_int(options.partitions), Datum::of_int(options.failures),
                          Datum::of_bool(options.strict)});
}

Datum schema_datum(const store::Space& space) {
  const auto text = [](std::string_view view) { return Datum::of_text(view); };
  const auto row = [&](const store::Attribute& each) {
    std::vector<Datum> former(each.former_names.size());
    std::ranges::transform(each.former_names, former.begin(), text);
    const Datum fallback = each.fallback.value_or(data::zero(each.type).value_or(Datum()));
    const bool has_box = fallback.kind == data::DatumKind::boxed || fallback.kind == data::DatumKind::none;
    return Datum::of_items({text(each.name), text(types::show(each.type)),
                            has_box ? fallback : Datum::of_box(each.type, fallback),
                            text(each.merges_by_adding ? "add" : ""), Datum::of_items(std::move(former))});
  };
  std::vector<Datum> rows(space.attributes.size());
  std::ranges::transform(space.attributes, rows.begin(), row);
  return Datum::of_items({text(space.name), text(space.key.name), text(types::show(space.key.type)),
                          Datum::of_items(std::move(rows)), options_datum(space.options)});
}

Reply shards_reply(store::Store& store, const store::Space& space) {
  const auto shards = store.shards(space.id);
  if (!shards) return nothing_or_failure(shards);
  const auto number = [](std::uint64_t value) { return Datum::of_int(static_cast<std::int64_t>(value)); };
  std::vector<Datum> rows;
  for (const store::ShardStatus& shard : *shards) {
    std::vector<Datum> nodes(shard.nodes.size());
    std::ranges::transform(shard.nodes, nodes.begin(), [](std::string_view name) { return Datum::of_text(name); });
    const Datum records = shard.records ? Datum::of_box(types::basic(TypeKind::int_), number(*shard.records)) : Datum();
    rows.push_back(Datum::of_items({number(shard.number), records, number(shard.used_bytes), number(shard.behind_bytes),
                                    Datum::of_items(std::move(nodes))}));
  }
  return Datum::of_items(std::move(rows));
}

}  // namespace

bool is_schema_operation(std::string_view operation) {
  return operation == "fs.addSpace" || operation == "fs.alterSpace" || operation == "fs.schema" ||
         operation == "fs.defaults" || operation == "fs.setDefaults" || operation == "fs.dropSpace" ||
         operation == "fs.shards";
}

Reply schema_operation(store::Store& store, const Call& call) {
  if (call.operation == "fs.addSpace") return add_space(store, call);
  if (call.operation == "fs.defaults") {
    const auto defaults = store.defaults();
    return defaults ? options_datum(*defaults) : nothing_or_failure(defaults);
  }
  if (call.args.empty()) return wrong_arguments(call);
  if (call.operation == "fs.dropSpace") {
    const auto outcome = store.change(store::DropSpace{std::string(call.args[0].text.view())});
    return outcome ? Datum::of_bool(outcome->number > 0) : nothing_or_failure(outcome);
  }
  if (call.operation == "fs.setDefaults") {
    const auto options = written_options(call.args[0]);
    if (!options) return std::unexpected(options.error());
    if (options->given.spread)
      return std::unexpected(Failure{ErrorKind::value_error, "`spread` cannot be a default; give it to fs.addSpace"});
    if (options->adding)
      return std::unexpected(Failure{ErrorKind::value_error,
                                     "`merge` names attributes, so it cannot be a default; give it to fs.addSpace"});
    return nothing_or_failure(store.change(store::SetDefaults{options->given}));
  }
  return with_spaces(store, [&](const std::vector<store::Space>& spaces) -> Reply {
    const auto space = find_space(spaces, call.args[0].text.view());
    if (!space) return std::unexpected(space.error());
    if (call.operation == "fs.shards") return shards_reply(store, **space);
    return call.operation == "fs.schema" ? schema_datum(**space) : alter_space(store, **space, call);
  });
}

}  // namespace m31::runtime
