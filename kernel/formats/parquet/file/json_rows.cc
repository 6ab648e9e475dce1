#include "kernel/formats/parquet/file/json_rows.h"

#include <algorithm>

#include "kernel/data/column_batch.h"
#include "kernel/data/json_schema.h"
#include "kernel/formats/parquet/file/cursor.h"
#include "kernel/formats/parquet/file/variant_bytes.h"

namespace m31::parquet {
namespace {

const Field* part_named(const Field& group, std::string_view name) {
  const auto found = std::ranges::find(group.parts, name, &Field::name);
  return found != group.parts.end() && found->leaf ? &*found : nullptr;
}

}  // namespace

std::uint8_t JsonRows::next_definition(const Field& field) const {
  const std::size_t leaf = field.leaf.value_or(0);
  if (next_[leaf].entry >= cells_[leaf].entries) fail_uneven_leaves();
  return cells_[leaf].definition(next_[leaf].entry);
}

// A field that is null or empty has one entry in each of its leaves.
void JsonRows::pass_entry(const Field& field) {
  if (field.is_primitive() && field.leaf) ++next_[*field.leaf].entry;
  for (const Field& part : field.parts) pass_entry(part);
}

bool JsonRows::pass_if_null(const Field& field) {
  const bool is_null = !field.leaf || next_definition(field) < field.definition;
  if (is_null) pass_entry(field);
  return is_null;
}

std::string_view JsonRows::take_value(const Field& leaf, std::int64_t& number) {
  const LeafCells& cells = cells_[leaf.leaf.value_or(0)];
  Position& next = next_[leaf.leaf.value_or(0)];
  if (!leaf.is_primitive() || next.value >= cells.value_count()) fail_uneven_leaves();
  ++next.entry;
  if (!cells.strings.empty()) return cells.strings[next.value++];
  number = cells.numbers[next.value++];
  return {};
}

template <class AppendItem>
void JsonRows::for_each_item(const Field& list, AppendItem append_item) {
  const Field& item = list.parts.front();
  if (next_definition(list) < item.item_definition) return pass_entry(list);
  const LeafCells& cells = cells_[list.leaf.value_or(0)];
  const std::size_t& entry = next_[list.leaf.value_or(0)].entry;
  do {
    const std::size_t before = entry;
    append_item(item);
    if (entry == before) fail_uneven_leaves();
  } while (entry < cells.entries && cells.repetition(entry) >= item.repetition);
}

void JsonRows::append_next(const Field& field, std::string& json) {
  while (field.leaf && next_definition(field) < field.item_definition) pass_entry(field);
  append(field, json);
}

void JsonRows::append(const Field& field, std::string& json) {
  if (json.size() > data::batch_bytes_max) refuse_large_row();
  if (pass_if_null(field)) return void(json += "null");
  if (field.kind == Field::Kind::variant) return append_variant_group(field, json);
  if (std::int64_t number = 0; field.is_primitive()) {
    const std::string_view bytes = take_value(field, number);
    return append_primitive(field, number, bytes, json);
  }
  const auto append_and = [&](const Field& part, char separator) {
    append(part, json);
    json += separator;
  };
  json += field.kind == Field::Kind::list ? '[' : '{';
  if (field.kind == Field::Kind::list) {
    for_each_item(field, [&](const Field& item) { append_and(item, ','); });
  } else if (field.kind == Field::Kind::map) {
    for_each_item(field, [&](const Field& entry) {
      append_and(entry.parts[0], ':');
      append_and(entry.parts[1], ',');
    });
  } else {
    for (const Field& part : field.parts) {
      (json += data::json_string(part.name)) += ':';
      append_and(part, ',');
    }
  }
  close_json(field.kind == Field::Kind::list ? ']' : '}', json);
}

void JsonRows::append_variant_group(const Field& group, std::string& json) {
  const Field* const metadata = part_named(group, "metadata");
  if (!metadata || pass_if_null(*metadata)) fail_damaged("a VARIANT has no metadata");
  std::int64_t unused = 0;
  if (!append_shredded(group, take_value(*metadata, unused), json)) json += "null";
}

// A value is either encoded or typed, but an object may have fields of both forms. Returns false if it is missing.
bool JsonRows::append_shredded(const Field& group, std::string_view metadata, std::string& json) {
  if (json.size() > data::batch_bytes_max) refuse_large_row();
  const Field *const encoded = part_named(group, "value"), *const typed = part_named(group, "typed_value");
  std::optional<std::string_view> rest;
  if (std::int64_t unused = 0; encoded && !pass_if_null(*encoded)) rest = take_value(*encoded, unused);
  if (!typed || pass_if_null(*typed)) {
    if (rest) append_variant(metadata, *rest, json);
    return rest.has_value();
  }
  if (rest && typed->kind != Field::Kind::record) fail_damaged("a VARIANT has two values");
  if (typed->kind == Field::Kind::list) {
    json += '[';
    for_each_item(*typed, [&](const Field& item) {
      json += !pass_if_null(item) && append_shredded(item, metadata, json) ? "," : "null,";
    });
    close_json(']', json);
  } else if (typed->kind == Field::Kind::record) {
    std::map<std::string, std::string> members;  // The fields of an encoded object are sorted too.
    if (rest) add_variant_members(metadata, *rest, members);
    for (const Field& part : typed->parts)
      if (std::string value; !pass_if_null(part) && append_shredded(part, metadata, value))
        members[part.name] = std::move(value);
    json += '{';
    for (const auto& [name, value] : members) json += data::json_string(name) + ':' + value + ',';
    close_json('}', json);
  } else {
    append(*typed, json);
  }
  return true;
}

}  // namespace m31::parquet
