// A space with what every operation on it needs, worked out from the definitions that it has had.
//
// Altering a space rewrites no record. A record carries the fingerprint of the layout in which it was written, and is
// converted to the present layout when it is read. Attributes are matched by their numbers, which are never reused.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "store/records/record.h"
#include "store/store.h"

namespace m31::store {

struct KnownSpace {
  KnownSpace(std::uint32_t id, std::uint32_t its_first_partition, std::vector<Space> its_definitions,
             std::uint64_t its_versioned_since);

  bool has_partition(std::uint32_t partition) const { return partition - first_partition < space.options.partitions; }
  std::string key_of(const data::Datum& key) const;
  // Returns the place of an attribute in Space::attributes, or -1 if there is none with this number.
  int position_of(std::uint32_t number) const { return number < positions_.size() ? positions_[number] : -1; }
  // Returns the latest type of an attribute, also of a dropped one. Its values of earlier types have the same bytes.
  const types::Type* type_of(std::uint32_t number) const { return types_[number]; }
  std::uint32_t next_number() const { return static_cast<std::uint32_t>(positions_.size()); }

  // Cuts a record into the key and the attributes of the present layout. Returns null, or what is wrong with it.
  const char* split(const RecordView& record, std::vector<std::string_view>& fields) const {
    if (record.type_fingerprint != type_fingerprint) [[unlikely]]
      return convert(record, fields);
    return split_fields(field_types, record.body, fields) ? nullptr : "a record's body is malformed";
  }
  // Cuts the queryable fields of some layout into those of the present one. Returns false if they are malformed.
  bool split_indexed(std::uint64_t fingerprint, std::string_view bytes, std::vector<std::string_view>& fields) const;
  // Returns null, or what is wrong with the record.
  const char* decode(const RecordView& record, data::Datum& value) const;

  // Returns the place in `definitions` of the first one with the record's layout, or their number if no definition has
  // it.
  std::size_t definition_of(const RecordView& record) const;

  // An attribute that was added later has no index entries for the value that it has in older records.
  bool is_added(std::uint32_t position) const { return !initial_[position].empty(); }
  std::string_view initial(std::uint32_t position) const { return std::string_view(initial_[position]).substr(1); }

  Space space;  // the present definition
  std::vector<Space> definitions;
  std::uint64_t versioned_since = 0;  // There is no history from before this stamp.
  std::uint32_t first_partition = 0;
  bool is_spread = false;  // Its records are in shards, and not in this store.
  const types::Type* record_type = nullptr;
  std::uint64_t type_fingerprint = 0, first_fingerprint = 0;
  std::vector<const types::Type*> field_types;  // the key, then the attributes
  std::vector<std::string> zeros;               // what each attribute is when a write leaves it out, in compact form
  std::vector<std::uint32_t> indexed;           // the positions of the queryable attributes
  std::vector<const types::Type*> indexed_types;

 private:
  struct Layout {
    std::uint64_t fingerprint = 0;
    std::vector<const types::Type*> types, indexed_types;
    std::vector<int> sources, indexed_sources;  // For each present field they have its place in this layout, or -1.
  };
  void collect_names();
  Layout layout_of(const Space& definition) const;
  const Layout* find_layout(std::uint64_t fingerprint) const;
  const char* convert(const RecordView& record, std::vector<std::string_view>& fields) const;

  std::vector<int> positions_;
  std::vector<const types::Type*> types_;
  std::vector<std::string> initial_;  // It is empty for an original attribute, and otherwise a mark and the value.
  std::vector<Layout> layouts_;
};

// Returns the refusal to read a spread space from a store that only has its definition.
Error spread_elsewhere(const KnownSpace& space);
Error in_space(const KnownSpace& space, ErrorCode code, const std::string& what);

}  // namespace m31::store
