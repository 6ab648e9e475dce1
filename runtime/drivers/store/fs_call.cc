#include "runtime/drivers/store/fs_call.h"

#include <algorithm>

#include "kernel/data/related_types.h"
#include "kernel/data/cell_text.h"
#include "kernel/data/moment.h"
#include "kernel/data/secret_text.h"
#include "kernel/data/shape.h"
#include "runtime/drivers/store/authors.h"
#include "runtime/drivers/store/fs_labels.h"
#include "runtime/drivers/store/fs_marks.h"
#include "runtime/drivers/store/fs_query.h"
#include "runtime/drivers/store/fs_reply.h"
#include "runtime/drivers/store/fs_schema.h"
#include "store/entry.h"

namespace m31::runtime {
namespace {

using data::Datum;
using data::DatumKind;
using types::Type;
using types::TypeKind;

std::unexpected<Failure> fail(ErrorKind kind, std::string message) {
  return std::unexpected(Failure{kind, std::move(message), 0});
}

bool is_boxed(const Type* type) { return type->kind == TypeKind::any || type->kind == TypeKind::union_; }

bool has_text(const Call& call, std::size_t index) { return index < call.args.size() && call.args[index].kind == DatumKind::text; }

Failure no_attribute(const store::Space& space, std::string_view name) {
  std::string names = space.key.name;
  for (const store::Attribute& attribute : space.attributes) names += ", " + attribute.name;
  const bool was_dropped = std::ranges::count(space.dropped, name) > 0;
  return {ErrorKind::store_error, "space " + space.name + " has no attribute " + std::string(name) + (was_dropped ? " any more, because it was dropped" : "") + "; it has " + names};
}

Datum default_of(const store::Attribute& attribute) {
  return attribute.fallback ? *attribute.fallback : data::zero(attribute.type).value_or(Datum());
}

// The fields of a record, or of a map with String keys such as a JSON object.
struct RecordView {
  std::vector<std::string_view> names;
  std::vector<const Type*> types;
  std::vector<const Datum*> values;
};

std::optional<RecordView> view_as_record(const Type* type, const Datum& value) {
  const bool is_object = type->kind == TypeKind::map && type->args[0]->kind == TypeKind::string;
  if (!is_object && type->kind != TypeKind::record) return std::nullopt;
  RecordView view;
  for (std::size_t i = 0; i < value.items.size(); i += is_object ? 2 : 1) {
    view.names.push_back(is_object ? value.items[i].text.view() : type->names[i]);
    view.types.push_back(type->args[is_object ? 1 : i]);
    view.values.push_back(&value.items[is_object ? i + 1 : i]);
  }
  return view;
}

std::expected<RecordView, Failure> record_argument(const Call& call) {
  if (call.args.empty() || call.types.empty()) return wrong_arguments(call);
  const Datum& given = call.args[0];
  const bool has_box = given.kind == DatumKind::boxed;
  const Type* const type = has_box ? given.type : call.types[0];
  if (auto view = view_as_record(type, has_box ? given.items[0] : given)) return std::move(*view);
  std::string_view function = call.operation;
  for (const std::string_view suffix : {"Any", "If"})
    if (function.ends_with(suffix)) function.remove_suffix(suffix.size());
  return fail(ErrorKind::type_error, std::string(function) + " needs a record, not " + (is_boxed(type) ? "None" : types::show(type)));
}

// Converts each element of a list, or each key and value of a map.
Reply convert_items(const Type* to, const Type* from, Datum value, const std::string& what) {
  for (std::size_t i = 0; i < value.items.size(); ++i) {
    const std::size_t part = i % to->args.size();
    auto item = convert(to->args[part], from->args[part], value.items[i], "an element of " + what);
    if (!item) return item;
    value.items[i] = std::move(*item);
  }
  return value;
}

// Returns the fields of a record or of a declared record type as a record type, or null. Dates and times are left out,
// because their fields would not be validated.
const Type* as_record_type(const Type* type) {
  if (type->kind == TypeKind::record) return type;
  if (type->kind != TypeKind::named || type->constructors.size() != 1 || data::is_moment(type)) return nullptr;
  const auto& only = type->constructors[0];
  return only.fields.size() == only.types.size() ? types::record_of(only.fields, only.types) : nullptr;
}

// REQUIRES: `given` has exactly the fields of `to`, in any order.
Reply convert_fields(const Type* to, const RecordView& given, const std::string& what) {
  std::vector<Datum> fields(to->names.size());
  for (std::size_t i = 0; i < fields.size(); ++i) {
    const int place = types::field_index(to, given.names[i]);
    auto field = convert(to->args[place], given.types[i], *given.values[i], what + "." + std::string(given.names[i]));
    if (!field) return field;
    fields[place] = std::move(*field);
  }
  return Datum::of_items(std::move(fields));
}

std::expected<store::Command, Failure> command_of_record(const std::vector<store::Space>& spaces, const Call& call, store::Command command) {
  auto record = record_argument(call);
  if (!record) return std::unexpected(record.error());
  auto space = space_of_fields(spaces, record->names);
  if (!space) return std::unexpected(space.error());
  command.space = (*space)->id;
  bool has_key = false;
  for (std::size_t i = 0; i < record->names.size(); ++i) {
    std::string_view name = record->names[i];
    std::uint32_t number = 0;
    const store::Attribute* attribute = find_attribute(**space, name, number);
    const Datum& field = *record->values[i];
    const Datum& held = field.kind == DatumKind::boxed ? field.items[0] : field;
    if (held.kind == DatumKind::handle && held.text.view().find("Int.incr") != std::string_view::npos) {
      command.changes.push_back({number, store::Operation::add, Datum::of_int(1)});
      continue;
    }
    auto value = convert(attribute->type, record->types[i], field, std::string(name));
    if (!value) return std::unexpected(value.error());
    if (number == UINT32_MAX) {
      command.key = std::move(*value);
      has_key = true;
    } else {
      command.changes.push_back({number, store::Operation::assign, std::move(*value)});
    }
  }
  if (!has_key) return fail(ErrorKind::store_error, "space " + (*space)->name + ": the key " + (*space)->key.name + " is missing");
  return command;
}

// The position of the next page begins with the number of its space, because another space may take over the name.
std::string position_prefix(const store::Space& space) { return std::to_string(space.id) + ":"; }

Datum position_of_page(const store::Space& space, const std::string& next) {
  return Datum::of_text(std::string_view(next.empty() ? next : position_prefix(space) + next));
}

std::expected<std::string, Failure> start_of_page(const store::Space& space, const Call& call) {
  const std::string_view position = call.args.back().text.view();
  if (position.empty()) return {};
  if (const std::string prefix = position_prefix(space); position.starts_with(prefix)) return std::string(position.substr(prefix.size()));
  return fail(ErrorKind::not_found, "the space " + space.name + " was dropped while it was being read");
}

// Returns the records of fs.page, and where the next page begins. Records of the type Any are left for their reader to box.
Reply page_reply(store::Store& store, const Query& query, const Call& call) {
  const auto start = start_of_page(*query.space, call);
  if (!start) return std::unexpected(start.error());
  auto page = store.page(query.space->id, query.conditions, *start, call.view);
  if (!page) return std::unexpected(failure_of(page.error()));
  const bool is_untyped = call.result_type && call.result_type == types::list_of(types::basic(TypeKind::any));
  auto records = is_untyped ? compact_list_of(std::move(page->records)) : RecordReplies(store, *query.space, call).records(std::move(page->records));
  if (!records) return records;
  return Datum::of_items({std::move(*records), position_of_page(*query.space, page->next)});
}

Reply number_reply(const store::Result<std::uint64_t>& number) {
  if (!number) return std::unexpected(failure_of(number.error()));
  return Datum::of_int(static_cast<std::int64_t>(*number));
}

Reply history_reply(store::Store& store, const Query& query, const Call& call) {
  const auto key = key_of(query, "history");
  if (!key) return key;
  const auto start = start_of_page(*query.space, call);
  if (!start) return std::unexpected(start.error());
  auto page = store.history(query.space->id, *key, *start, call.view);
  if (!page) return std::unexpected(failure_of(page.error()));
  auto records = RecordReplies(store, *query.space, call).history(call.result_type->args[0]->args[2], *page);
  if (!records) return records;
  std::vector<Datum> rows;
  for (const store::Version& each : page->versions)
    rows.push_back(Datum::of_items({Datum::of_int(static_cast<std::int64_t>(each.version)), time_of_stamp(each.stamp), std::move(records->items[rows.size()])}));
  if (types::field_index(call.result_type->args[0], "node") >= 0)
    if (auto failure = add_authors(store, {query.space->id, *key, call.view}, *page, rows)) return std::unexpected(*failure);
  return Datum::of_items({Datum::of_items(std::move(rows)), position_of_page(*query.space, page->next)});
}

std::string state_of(const store::Space& space, const store::Redundancy& redundancy) {
  const std::uint32_t tolerated = redundancy.failures_tolerated;
  if (tolerated >= space.options.failures) return "ok";
  return "degraded: tolerates " + std::to_string(tolerated) + (tolerated == 1 ? " failure of " : " failures of ") + std::to_string(space.options.failures) +
         (redundancy.advice.empty() ? "" : "; " + redundancy.advice);
}

// A spread space is as safe as its weakest shard, and no safer than the store that orders its writes.
store::Redundancy redundancy_of(const std::vector<store::ShardStatus>& shards, store::Redundancy of_store) {
  if (shards.empty()) return of_store;
  of_store.copies = UINT32_MAX;
  for (const store::ShardStatus& shard : shards) of_store.copies = std::min(of_store.copies, static_cast<std::uint32_t>(shard.nodes.size()));
  of_store.failures_tolerated = std::min(of_store.failures_tolerated, std::max(of_store.copies, 1U) - 1);
  return of_store;
}

Reply status_reply(store::Store& store, const std::vector<store::Space>& spaces, const store::View& view) {
  const auto redundancy = store.redundancy();
  if (!redundancy) return std::unexpected(failure_of(redundancy.error()));
  std::vector<Datum> rows;
  for (const store::Space& space : spaces) {
    if (store::is_dropped(space) || (!view.is_present() && !space.options.versioning)) continue;
    const auto shards = store.shards(space.id);
    if (!shards) return std::unexpected(failure_of(shards.error()));
    if (const auto missing = std::ranges::count_if(*shards, [](const store::ShardStatus& shard) { return !shard.records; })) {
      std::int64_t known = 0;
      for (const store::ShardStatus& shard : *shards) known += static_cast<std::int64_t>(shard.records.value_or(0));
      const std::string state = "unavailable: " + std::to_string(missing) + " of " + std::to_string(shards->size()) + " shards do not answer, and are not counted";
      rows.push_back(Datum::of_items({Datum::of_text(space.name), Datum::of_int(known), Datum::of_int(0), Datum::of_int(0), Datum::of_text(state)}));
      continue;
    }
    const store::Redundancy own = redundancy_of(*shards, *redundancy);
    const Reply records = number_reply(store.count(space.id, {}, view)), unindexed = number_reply(store.count_unindexed(space.id));
    if (!records || !unindexed) return records ? unindexed : records;
    rows.push_back(Datum::of_items({Datum::of_text(space.name), *records, *unindexed, Datum::of_int(own.copies), Datum::of_text(state_of(space, own))}));
  }
  return Datum::of_items(std::move(rows));
}

std::expected<Query, Failure> query_of_record(const std::vector<store::Space>& spaces, const Call& call) {
  auto record = record_argument(call);
  if (!record) return std::unexpected(record.error());
  auto space = space_of_fields(spaces, record->names);
  if (!space) return std::unexpected(space.error());
  Query query{*space};
  for (std::size_t i = 0; i < record->names.size(); ++i)
    if (auto failure = add_condition(query, record->names[i], store::Comparison::equal, record->types[i], *record->values[i]))
      return std::unexpected(*failure);
  if (call.operation == "fs.versionAny" || call.operation == "fs.versionsAny" || call.operation.contains("label"))
    std::erase_if(query.conditions, [&](const auto& each) { return each.attribute != query.space->key.name; });
  return query;
}

// Buffered writes do not pass the check that the arguments of other calls get.
const Datum* secret_among(const store::Command& command) {
  const auto secret_in = [](const Datum& value) { return value.kind < DatumKind::items ? nullptr : data::secret_in(value); };
  for (const store::AttributeChange& change : command.changes)
    if (const Datum* const secret = secret_in(change.operand)) return secret;
  return secret_in(command.key);
}

// fs.get and fs.version.
Reply reply_by_key(store::Store& store, const Query& query, std::string_view operation, const Call& call) {
  const auto key = key_of(query, operation);
  if (!key) return key;
  auto record = store.get(query.space->id, *key, call.view);
  if (!record) return std::unexpected(failure_of(record.error()));
  return operation == "get" ? RecordReplies(store, *query.space, call).record(std::move(*record)) : number_reply(*record ? (*record)->version : 0);
}

// Of a flow these are lines under that of its source, and none for a space that is one page anyway.
Reply plan_reply(store::Store& store, const Query& query, store::Reading reading, const store::View& view) {
  const bool is_flow = reading == store::Reading::in_pages;
  if (is_flow && store.count(query.space->id, {}, {.may_be_stale = view.may_be_stale}).value_or(0) <= store::page_records_max) return Datum::of_text("");
  auto text = store.explain(query.space->id, query.conditions, reading, view);
  if (!text) return std::unexpected(failure_of(text.error()));
  return Datum::of_text(std::string_view(*text).substr(is_flow ? text->find('\n') : 0));
}

Reply read_with(store::Store& store, const std::vector<store::Space>& spaces, const Call& call) {
  std::string_view operation = std::string_view(call.operation).substr(3);
  if (operation == "spaces") {
    std::vector<Datum> names;
    for (const store::Space& space : spaces)
      if (!store::is_dropped(space)) names.push_back(Datum::of_text(std::string_view(space.name)));
    return Datum::of_items(std::move(names));
  }
  if (operation == "status") return status_reply(store, spaces, call.view);
  if (is_named_read(call.operation)) return named_read(store, spaces, call);
  if (operation.contains("label")) return label_operation(store, spaces, call);
  if (operation.ends_with("Any")) operation.remove_suffix(3);
  const auto query = query_of(spaces, call);
  if (!query) return std::unexpected(query.error());
  if (operation == "get" || operation == "version") return reply_by_key(store, *query, operation, call);
  if (operation == "versions") return history_reply(store, *query, call);
  if (operation == "page") return page_reply(store, *query, call);
  if (operation == "count") return number_reply(store.count(query->space->id, query->conditions, call.view));
  if (operation.starts_with("explain")) return plan_reply(store, *query, operation == "explain" ? store::Reading::at_once : store::Reading::in_pages, call.view);
  if (operation != "search") return wrong_arguments(call);
  auto records = store.search(query->space->id, query->conditions, SIZE_MAX, call.view);
  if (!records) return std::unexpected(failure_of(records.error()));
  return RecordReplies(store, *query->space, call).records(std::move(*records));
}

}  // namespace

std::optional<Failure> add_condition(Query& query, std::string_view name, store::Comparison comparison, const Type* type, const Datum& value) {
  using enum store::Comparison;
  std::uint32_t number = 0;
  const store::Attribute* attribute = find_attribute(*query.space, name, number);
  if (!attribute)
    return no_attribute(*query.space, name);
  const Type* const held = types::without_none(attribute->type);
  if (type->kind == TypeKind::range && held->kind == TypeKind::int_) {
    add_condition(query, name, greater_equal, held, value.items[0]);
    return add_condition(query, name, less, held, value.items[1]);
  }
  if (comparison == equal && data::is_time(type)) {
    add_condition(query, name, greater_equal, type, value);
    return add_condition(query, name, less_equal, type, value);
  }
  Datum bound = value;
  // The store orders times by their zone too: the bound takes in, or leaves out, its moment in every zone.
  if (data::is_time(type)) bound.items[1] = Datum::of_text(comparison == less || comparison == greater_equal ? "" : "~");
  auto converted = convert(attribute->type, type, bound, std::string(name));
  if (!converted) return converted.error();
  query.conditions.push_back({attribute->name, std::move(*converted), comparison});
  return std::nullopt;
}

std::unexpected<Failure> wrong_arguments(const Call& call) {
  return fail(ErrorKind::unknown, call.operation + " is not an operation of fs with these arguments");
}

const store::Attribute* find_attribute(const store::Space& space, std::string_view name, std::uint32_t& number) {
  if (name == space.key.name) {
    number = UINT32_MAX;
    return &space.key;
  }
  for (const store::Attribute& attribute : space.attributes)
    if (attribute.name == name || std::ranges::count(attribute.former_names, name) > 0) {
      number = attribute.number;
      return &attribute;
    }
  return nullptr;
}

std::expected<Query, Failure> query_of(const std::vector<store::Space>& spaces, const Call& call) {
  if (call.operation.ends_with("Any")) return query_of_record(spaces, call);
  if (!has_text(call, 0)) return wrong_arguments(call);
  auto space = find_space(spaces, call.args[0].text.view());
  if (!space) return std::unexpected(space.error());
  Query query{*space};
  if (call.args.size() >= 2 && (call.operation == "fs.get" || call.operation.starts_with("fs.version") || call.operation.contains("label"))) {
    if (auto failure = add_condition(query, query.space->key.name, store::Comparison::equal, call.types[1], call.args[1])) return std::unexpected(*failure);
    return query;
  }
  if (call.args.size() % 2 != (call.operation == "fs.page" ? 0 : 1)) return wrong_arguments(call);
  for (std::size_t i = 1; i + 1 < call.args.size(); i += 2) {
    const Datum& name = call.args[i];
    const bool has_sign = name.items.size() == 2;
    const auto* const sign = std::ranges::find(store::comparison_signs, has_sign ? name.items[1].text.view() : "==");
    if (sign == std::end(store::comparison_signs) || (!has_sign && !has_text(call, i))) return wrong_arguments(call);
    const auto comparison = static_cast<store::Comparison>(sign - store::comparison_signs);
    if (auto failure = add_condition(query, (has_sign ? name.items[0] : name).text.view(), comparison, call.types[i + 1], call.args[i + 1]))
      return std::unexpected(*failure);
  }
  return query;
}

std::expected<Datum, Failure> key_of(const Query& query, std::string_view operation) {
  const store::Space& space = *query.space;
  if (query.conditions.size() == 1 && query.conditions[0].attribute == space.key.name) return query.conditions[0].value;
  return fail(ErrorKind::store_error, "space " + space.name + ": fs." + std::string(operation) + " needs the key " + space.key.name + " alone");
}

Failure failure_of(const store::Error& error) {
  switch (error.code) {
    case store::ErrorCode::denied: return {ErrorKind::denied, error.message, 0};
    case store::ErrorCode::not_found: return {ErrorKind::not_found, error.message, 0};
    case store::ErrorCode::outdated:
    case store::ErrorCode::conflict: return {ErrorKind::conflict, error.message, 0};
    case store::ErrorCode::stale: return {ErrorKind::stale, error.message, 0};
    case store::ErrorCode::unknown_outcome: return {ErrorKind::unknown, error.message, 0};
    case store::ErrorCode::unavailable: return {ErrorKind::store_error, error.message, store_is_unavailable};
    case store::ErrorCode::bad_record:
    case store::ErrorCode::no_space:
    case store::ErrorCode::different_space:
    case store::ErrorCode::too_large:
    case store::ErrorCode::cannot_open:
    case store::ErrorCode::not_writable:
    case store::ErrorCode::full:
    case store::ErrorCode::no_memory:
    case store::ErrorCode::io:
    case store::ErrorCode::damaged:
    case store::ErrorCode::newer_format:
    case store::ErrorCode::older_format:
    case store::ErrorCode::network_file_system: return {ErrorKind::store_error, error.message, 0};
  }
  return {ErrorKind::store_error, error.message, 0};
}

std::expected<Datum, Failure> convert(const Type* to, const Type* from, const Datum& value, const std::string& what) {
  if (to == from) return value;
  auto refuse = [&](const Type* found) -> std::expected<Datum, Failure> {
    return fail(ErrorKind::type_error, what + ": expected " + types::show(to) + ", found " + types::show(found));
  };
  if (is_boxed(from) && value.kind == DatumKind::boxed) return convert(to, value.type, value.items[0], what);
  // An empty one, of whatever.
  if (from->kind == to->kind && (to->kind == TypeKind::list || to->kind == TypeKind::map) && value.items.empty()) return value;
  if (is_boxed(from)) from = types::basic(TypeKind::none);
  if (to == from) return value;
  if (data::are_related(to, from))
    return data::recast(to, from, value).transform_error([&](const std::string& lacking) {
      return Failure{ErrorKind::store_error, what + ": the stored type has no case " + lacking + "; run fs.addSpace with the new type first"};
    });
  if (to->kind == TypeKind::any || (to->kind == TypeKind::union_ && types::is_subset(from, to))) return Datum::of_box(from, value);
  if (to->kind == TypeKind::float_ && from->kind == TypeKind::int_) return Datum::of_float(static_cast<double>(value.integer));
  // The cell of a table is also the text that stood there.
  if (to->kind == TypeKind::string && data::format_of_cell(from, value)) return Datum::of_text(data::cell_text(from, value));
  // The arrays and objects of JSON have elements of type Any.
  if (from->kind == to->kind && (to->kind == TypeKind::list || (to->kind == TypeKind::map && to->args[0] == from->args[0])))
    return convert_items(to, from, value, what);
  if (const auto given = view_as_record(from, value))
    if (const Type* const record = as_record_type(to); record && std::ranges::is_permutation(given->names, record->names))
      return convert_fields(record, *given, what);
  if (const Type* const held = to->kind == TypeKind::union_ ? types::without_none(to) : to; held != to && !is_boxed(held))
    if (auto converted = convert(held, from, value, what)) return Datum::of_box(held, std::move(*converted));
  if (from->kind != TypeKind::string || !data::is_missing_format(data::format_of_cell(from, value))) return refuse(from);
  // The cell is empty, or has a word such as NA.
  if (types::is_subset(types::basic(TypeKind::none), to)) return convert(to, types::basic(TypeKind::none), Datum(), what);
  return fail(ErrorKind::type_error, what + ": expected " + types::show(to) + ", found a missing cell; declare it as " + types::show(to) + "?, or use `fillMissing`");
}

std::expected<const store::Space*, Failure> find_space(const std::vector<store::Space>& spaces, std::string_view name) {
  for (const store::Space& space : spaces)
    if (space.name == name && !store::is_dropped(space)) return &space;
  std::string known;
  for (const store::Space& space : spaces)
    if (!store::is_dropped(space)) known += (known.empty() ? "" : ", ") + space.name;
  return fail(ErrorKind::not_found, "there is no space " + std::string(name) + (known.empty() ? "; the store has no spaces" : "; there are " + known));
}

std::expected<const store::Space*, Failure> space_of_fields(const std::vector<store::Space>& spaces,
                                                            const std::vector<std::string_view>& fields) {
  std::vector<const store::Space*> fitting, by_key;
  for (const store::Space& space : spaces) {
    if (store::is_dropped(space)) continue;
    std::uint32_t number = 0;
    if (!std::all_of(fields.begin(), fields.end(), [&](std::string_view field) { return find_attribute(space, field, number); })) continue;
    fitting.push_back(&space);
    if (std::find(fields.begin(), fields.end(), space.key.name) != fields.end()) by_key.push_back(&space);
  }
  if (!by_key.empty()) fitting = by_key;
  if (fitting.size() == 1) return fitting[0];
  std::string names;
  if (fitting.empty()) {
    for (std::string_view field : fields) names += (names.empty() ? "" : ", ") + std::string(field);
    return fail(ErrorKind::not_found, "no space has the attributes " + names);
  }
  for (const store::Space* space : fitting) names += (names.empty() ? "" : ", ") + space->name;
  return fail(ErrorKind::store_error, "several spaces fit: " + names + "; write out the fields of the record, and add `space: \"" + fitting[0]->name + "\"`");
}

bool is_write(std::string_view operation) {
  return operation.starts_with("fs.invoke") || operation.starts_with("fs.put") || operation.starts_with("fs.delete");
}

std::expected<store::Command, Failure> command_of(const std::vector<store::Space>& spaces, const Call& call) {
  store::Command command;
  command.replace = call.operation.starts_with("fs.put") && call.operation.ends_with("Any");   // Other puts name what they reset.
  command.deletes = call.operation.starts_with("fs.delete");
  std::size_t count = call.args.size();
  if (count > 1 && call.operation.contains("If")) {
    const std::int64_t version = call.args[--count].integer;
    if (version < 0) return fail(ErrorKind::value_error, "version: " + std::to_string(version) + " is negative; 0 means that the record must not exist");
    command.if_version = version;
  }
  if (call.operation.ends_with("Any")) return command_of_record(spaces, call, std::move(command));
  if (!has_text(call, 0) || count % 3 != 2) return wrong_arguments(call);
  auto space = find_space(spaces, call.args[0].text.view());
  if (!space) return std::unexpected(space.error());
  command.space = (*space)->id;
  auto key = convert((*space)->key.type, call.types[1], call.args[1], (*space)->key.name);
  if (!key) return std::unexpected(key.error());
  command.key = std::move(*key);
  for (std::size_t i = 2; i < count; i += 3) {
    if (!has_text(call, i) || call.args[i + 1].kind != DatumKind::integer) return wrong_arguments(call);
    std::uint32_t number = 0;
    std::string name(call.args[i].text.view());
    const store::Attribute* attribute = find_attribute(**space, name, number);
    if (call.args[i + 1].integer == 2) {
      if (attribute) command.changes.push_back({number, store::Operation::assign, default_of(*attribute)});
      continue;
    }
    if (!attribute || number == UINT32_MAX)
      return std::unexpected(no_attribute(**space, name));
    auto operand = convert(attribute->type, call.types[i + 2], call.args[i + 2], name);
    if (!operand) return std::unexpected(operand.error());
    command.changes.push_back({number, call.args[i + 1].integer == 1 ? store::Operation::add : store::Operation::assign, std::move(*operand)});
  }
  return command;
}

std::expected<std::vector<store::Command>, Failure> commands_of(const std::vector<store::Space>& spaces, Flush flush) {
  struct Target {
    const store::Space* space = nullptr;
    std::vector<std::uint32_t> numbers;
    std::vector<const Type*> types;   // It is null for the reset of an attribute that has been dropped.
    std::vector<Datum> defaults;
  };
  std::vector<Target> targets;
  for (const Flush::Names& names : flush.spaces) {
    auto space = find_space(spaces, names.name);
    if (!space) return std::unexpected(space.error());
    Target& target = targets.emplace_back();
    target.space = *space;
    for (const std::string& name : names.attributes) {
      const bool resets = names.attribute_types[target.types.size()]->kind == TypeKind::none;
      const store::Attribute* attribute = find_attribute(**space, name, target.numbers.emplace_back());
      if (attribute ? target.numbers.back() == UINT32_MAX : !resets) return std::unexpected(no_attribute(**space, name));
      target.types.push_back(attribute ? attribute->type : nullptr);
      target.defaults.push_back(attribute && resets ? default_of(*attribute) : Datum());
    }
  }
  for (store::Command& command : flush.commands) {
    const Flush::Names& names = flush.spaces[command.space];
    const Target& target = targets[command.space];
    command.space = target.space->id;
    if (const Datum* const secret = secret_among(command)) return fail(ErrorKind::denied, data::refusal_of_secret(*secret, "stored"));
    if (names.key_type != target.space->key.type) {
      auto key = convert(target.space->key.type, names.key_type, command.key, target.space->key.name);
      if (!key) return std::unexpected(key.error());
      command.key = std::move(*key);
    }
    // A put names what it resets, and keeps the attributes that its program does not know, unless it follows a delete.
    command.replace &= command.deletes || command.forgets_labels;
    std::erase_if(command.changes, [&](const store::AttributeChange& change) { return !target.types[change.attribute]; });
    for (store::AttributeChange& change : command.changes) {
      const Type* from = names.attribute_types[change.attribute];
      const Type* to = target.types[change.attribute];
      if (from->kind == TypeKind::none) {
        change.operand = target.defaults[change.attribute];
      } else if (from != to && change.operation == store::Operation::assign) {
        auto value = convert(to, from, change.operand, names.attributes[change.attribute]);
        if (!value) return std::unexpected(value.error());
        change.operand = std::move(*value);
      }
      change.attribute = target.numbers[change.attribute];
    }
  }
  return std::move(flush.commands);
}

bool are_all_named(const std::vector<store::Space>& spaces, const Flush& flush) {
  return std::ranges::all_of(flush.spaces, [&](const Flush::Names& names) {
    const auto space = find_space(spaces, names.name);
    std::uint32_t number = 0;
    return space && std::ranges::all_of(names.attributes, [&](const std::string& name) { return find_attribute(**space, name, number); });
  });
}

void announce_gets(store::Store& store, const std::vector<const Call*>& calls) {
  const auto spaces = store.cached_spaces();
  std::vector<store::KeyInView> gets;
  for (const Call* call : calls) {
    if (!spaces || call->transaction || (!call->operation.starts_with("fs.get") && call->operation != "fs.version")) continue;
    const auto query = query_of(*spaces, *call);
    if (auto key = query ? key_of(*query, "get") : std::unexpected(query.error())) gets.push_back({query->space->id, std::move(*key), call->view});
  }
  store.expect_gets(gets);
}

Reply read_or_declare(store::Store& store, const Call& call) {
  if (is_schema_operation(call.operation)) return schema_operation(store, call);
  if (is_mark_operation(call.operation)) return mark_operation(store, call);
  if (call.operation == "fs.spaces" || call.operation == "fs.status") {   // These list all spaces, so cached ones will not do.
    const auto spaces = store.spaces();
    return spaces ? read_with(store, *spaces, call) : std::unexpected(failure_of(spaces.error()));
  }
  return with_spaces(store, [&](const std::vector<store::Space>& spaces) { return read_with(store, spaces, call); });
}

}  // namespace m31::runtime
