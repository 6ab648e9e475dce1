#include "store/history/dropped_values.h"

#include <algorithm>
#include <map>

#include "kernel/data/related_types.h"
#include "kernel/data/shape.h"
#include "store/history/view_reader.h"
#include "store/records/search.h"

namespace m31::store {
namespace {

// The history of a branch has the branch's own version of a record, and then those of the trunk.
std::string_view stored_at(Tables& tables, const std::string& record_key, const View& view) {
  RecordView record;
  if (const auto branch = view.branch.empty() ? std::nullopt : std::optional(find_branch(tables, view.branch));
      branch && *branch)
    if (const auto own = tables.get(Database::branches, (*branch)->row_of(record_key)))
      if (!read_record(*own, record) && record.stamp == view.at) return *own;
  return read_trunk_at(tables, record_key, view.at);
}

const types::Type* latest_record_type(const KnownSpace& space, Space definition) {
  for (Attribute& attribute : definition.attributes) attribute.type = space.type_of(attribute.number);
  return definition.record_type();
}

std::vector<Label> dropped_values_in(Tables& tables, const KnownSpace& space, std::string_view stored) {
  RecordView record;
  if (stored.empty() || read_record(stored, record) || record.is_tombstone) return {};
  const std::size_t own = space.definition_of(record);
  std::string_view body = record.body;
  const auto value = own < space.definitions.size()
                         ? data::decode(latest_record_type(space, space.definitions[own]), body, decoded_bytes_max)
                         : std::unexpected("");
  if (!value) {
    tables.damaged("space " + space.space.name + ": a record's body is malformed");
    return {};
  }
  std::map<std::uint32_t, data::Datum> values;  // by the numbers of the attributes
  for (std::size_t field = 1; const Attribute& attribute : space.definitions[own].attributes)
    values[attribute.number] = value->items[field++];
  // An attribute that was added after this version had its first default in it.
  std::uint32_t first_new = 0;
  for (std::size_t i = 0; i < space.definitions.size(); ++i)
    for (const Attribute& attribute : space.definitions[i].attributes) {
      if (i > own && attribute.number >= first_new)
        values[attribute.number] = data::recast(space.type_of(attribute.number), attribute.type,
                                                attribute.fallback.value_or(data::zero(attribute.type).value()))
                                       .value();
      first_new = std::max(first_new, attribute.number + 1);
    }
  std::vector<Label> dropped;
  for (const Space& definition : space.definitions)
    for (const Attribute& attribute : definition.attributes)
      if (space.position_of(attribute.number) < 0 && values.contains(attribute.number) &&
          std::ranges::count(dropped, attribute.name, &Label::name) == 0)
        dropped.push_back({attribute.name,
                           {.kind = data::DatumKind::boxed,
                            .type = space.type_of(attribute.number),
                            .items = {values[attribute.number]}}});
  return dropped;
}

}  // namespace

Result<std::vector<std::vector<Label>>> read_dropped_values(Tables& tables, const Catalogue& catalogue,
                                                            const std::vector<KeyInView>& records) {
  std::vector<std::vector<Label>> all;
  for (const KeyInView& each : records) {
    const KnownSpace* const space = catalogue.find(each.space);
    if (!space) return std::unexpected(no_such_space(each.space));
    if (auto fault = fault_of_key(*space, each.key)) return std::unexpected(std::move(*fault));
    all.push_back(dropped_values_in(tables, *space, stored_at(tables, space->key_of(each.key), each.view)));
  }
  return all;
}

}  // namespace m31::store
