#include "runtime/shared_store/shards/ceilings.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "kernel/data/datum.h"
#include "kernel/data/varint.h"
#include "store/history/tags_and_branches.h"
#include "store/lmdb/key.h"
#include "store/records/record.h"

namespace m31::runtime::replication {
namespace {

bool is_int(const types::Type* type) { return type->kind == types::TypeKind::int_; }

std::uint64_t magnitude_of(std::int64_t number) {
  return number < 0 ? 0 - static_cast<std::uint64_t>(number) : static_cast<std::uint64_t>(number);
}

std::uint64_t saturated_sum(std::uint64_t a, std::uint64_t b) { return a + std::min(b, UINT64_MAX - a); }

std::uint64_t size_bound_of(const types::Type* type, const data::Datum& value) {
  if (is_int(type) || type->kind == types::TypeKind::string || type->kind == types::TypeKind::bytes)
    return data::varint_bytes_max + value.text.view().size();
  std::string bytes;
  data::encode(type, value, bytes);
  return bytes.size();
}

void include_field(const types::Type* type, std::string_view field, Growth::OfAttribute& growth) {
  growth.bytes = std::max<std::uint64_t>(growth.bytes, is_int(type) ? data::varint_bytes_max : field.size());
  if (std::uint64_t number = 0; is_int(type) && data::read_varint(field, number))
    growth.assigned = std::max(growth.assigned, magnitude_of(data::unzigzag(number)));
}

}  // namespace

void Growth::add(const store::KnownSpace& space, const store::Command& command) {
  if (command.deletes || command.only_checks) return;
  attributes.resize(space.next_number());
  key_bytes = std::max({key_bytes, size_bound_of(space.space.key.type, command.key), std::uint64_t{1}});
  for (const store::AttributeChange& change : command.changes) {
    OfAttribute& growth = attributes[change.attribute];
    const types::Type* const type = space.field_types[space.position_of(change.attribute) + 1];
    if (!is_int(type))
      growth.bytes = std::max(growth.bytes, size_bound_of(type, change.operand));
    else if (change.operation == store::Operation::add)
      growth.added = saturated_sum(growth.added, magnitude_of(change.operand.integer));
    else
      growth.assigned = std::max(growth.assigned, magnitude_of(change.operand.integer));
  }
}

// The versions in the history count too, because a branch may continue from one of them.
Growth measure_records(store::Tables& tables, const store::KnownSpace& space) {
  Growth growth{std::vector<Growth::OfAttribute>(space.next_number())};
  std::vector<std::string_view> fields;
  const auto measure = [&](store::Database database, const std::string& prefix) {
    const std::string first = prefix + store::partition_prefix(space.first_partition);
    tables.each(database, prefix, first, [&](std::string_view row, std::string_view stored) {
      if (row.size() < first.size() || !space.has_partition(store::read_u32(row.substr(prefix.size())))) return false;
      growth.key_bytes = 1;
      store::RecordView record;
      if (store::read_record(stored, record) || record.is_tombstone || space.split(record, fields)) return true;
      for (std::size_t i = 1; i < fields.size(); ++i)
        include_field(space.field_types[i], fields[i], growth.attributes[space.space.attributes[i - 1].number]);
      return true;
    });
  };
  measure(store::Database::records, {});
  measure(store::Database::history, {});
  for (const store::Mark& mark : store::all_branches(tables))
    if (const auto branch = store::find_branch(tables, mark.name)) measure(store::Database::branches, branch->prefix());
  return growth;
}

// A write leaves the default in an attribute that it does not name, and an older record has the first default.
void Ceilings::raise(const store::KnownSpace& space, const Growth& growth) {
  attributes_.resize(space.next_number());
  has_had_records_ |= growth.key_bytes > 0;
  for (std::uint32_t position = 0; position < space.space.attributes.size(); ++position) {
    const store::Attribute& attribute = space.space.attributes[position];
    auto rise =
        attribute.number < growth.attributes.size() ? growth.attributes[attribute.number] : Growth::OfAttribute{};
    include_field(attribute.type, space.zeros[position], rise);
    if (space.is_added(position)) include_field(attribute.type, space.initial(position), rise);
    Ceiling& ceiling = attributes_[attribute.number];
    ceiling = {saturated_sum(std::max(ceiling.magnitude, rise.assigned), rise.added),
               std::max(ceiling.bytes, rise.bytes)};
  }
}

bool Ceilings::may_overflow(std::uint32_t attribute) const { return attributes_[attribute].magnitude > INT64_MAX; }

bool Ceilings::may_be_too_large(const store::KnownSpace& space, const Growth& growth) const {
  std::uint64_t bytes = store::record_head_bytes + data::varint_bytes_max + growth.key_bytes;
  for (const store::Attribute& attribute : space.space.attributes) bytes += attributes_[attribute.number].bytes;
  return bytes > store::record_bytes_max;
}

}  // namespace m31::runtime::replication
