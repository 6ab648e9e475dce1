#include "store/records/known_space.h"

#include <algorithm>

#include "kernel/data/shape.h"
#include "store/lmdb/key.h"

namespace m31::store {
namespace {

std::string encoded_fallback(const Attribute& attribute) {
  std::string bytes;
  data::encode(attribute.type, attribute.fallback.value_or(data::zero(attribute.type).value()), bytes);
  return bytes;
}

bool have_same_numbers(const Space& a, const Space& b) {
  return std::ranges::equal(a.attributes, b.attributes, {}, &Attribute::number, &Attribute::number);
}

}  // namespace

Error in_space(const KnownSpace& space, ErrorCode code, const std::string& what) {
  return {code, "space " + space.space.name + ": " + what};
}

Error spread_elsewhere(const KnownSpace& space) {
  return in_space(space, ErrorCode::denied,
                  "its records are spread over the members, and this replica does not have them; use `--store shared`");
}

KnownSpace::KnownSpace(std::uint32_t id, std::uint32_t its_first_partition, std::vector<Space> its_definitions,
                       std::uint64_t its_versioned_since)
    : space(its_definitions.back()),
      definitions(std::move(its_definitions)),
      versioned_since(its_versioned_since),
      first_partition(its_first_partition),
      record_type(space.record_type()),
      first_fingerprint(fingerprint_of(definitions[0].record_type())),
      field_types(record_type->args.begin(), record_type->args.end()) {
  space.id = id;
  initial_.resize(space.attributes.size());
  for (std::uint32_t position = 0; const Attribute& attribute : space.attributes) {
    positions_.resize(std::max<std::size_t>(positions_.size(), attribute.number + 1), -1);
    positions_[attribute.number] = static_cast<int>(position++);
    zeros.push_back(encoded_fallback(attribute));
    if (!attribute.queryable) continue;
    indexed.push_back(position - 1);
    indexed_types.push_back(attribute.type);
  }
  for (const Space& definition : definitions)
    for (const Attribute& attribute : definition.attributes) {
      positions_.resize(std::max<std::size_t>(positions_.size(), attribute.number + 1), -1);
      types_.resize(positions_.size());
      types_[attribute.number] = attribute.type;
      const int position = positions_[attribute.number];
      if (position >= 0 && attribute.number >= definitions[0].attributes.size() && initial_[position].empty())
        initial_[position] = '+' + encoded_fallback(attribute);
    }
  collect_names();
  layouts_.reserve(definitions.size());
  for (const Space& definition : definitions) layouts_.push_back(layout_of(definition));
  type_fingerprint = layouts_.back().fingerprint;
}

void KnownSpace::collect_names() {
  for (const Space& definition : definitions)
    for (const Attribute& former : definition.attributes) {
      if (types::field_index(record_type, former.name) >= 0) continue;
      const int position = positions_[former.number];
      std::vector<std::string>& names = position < 0 ? space.dropped : space.attributes[position].former_names;
      if (std::ranges::count(names, former.name) == 0) names.push_back(former.name);
    }
}

KnownSpace::Layout KnownSpace::layout_of(const Space& definition) const {
  Layout layout{.types = {definition.key.type},
                .sources = std::vector<int>(field_types.size(), -1),
                .indexed_sources = std::vector<int>(indexed.size(), -1)};
  layout.sources[0] = 0;
  std::string numbers;
  append_u64(first_fingerprint, numbers);
  for (const Attribute& attribute : definition.attributes) {
    append_u32(attribute.number, numbers);
    if (const int position = positions_[attribute.number]; position >= 0) {
      layout.sources[position + 1] = static_cast<int>(layout.types.size());
      if (const auto at = std::ranges::find(indexed, position); at != indexed.end() && attribute.queryable)
        layout.indexed_sources[at - indexed.begin()] = static_cast<int>(layout.indexed_types.size());
    }
    layout.types.push_back(type_of(attribute.number));
    if (attribute.queryable) layout.indexed_types.push_back(layout.types.back());
  }
  // The type would not do: an attribute that is dropped and added again is another one.
  layout.fingerprint = have_same_numbers(definition, definitions[0]) ? first_fingerprint : fingerprint_of(numbers);
  return layout;
}

std::string KnownSpace::key_of(const data::Datum& key) const {
  return record_key(first_partition, space.options.partitions, space.key.type, key);
}

const KnownSpace::Layout* KnownSpace::find_layout(std::uint64_t fingerprint) const {
  const auto found = std::ranges::find(layouts_, fingerprint, &Layout::fingerprint);
  return found == layouts_.end() ? nullptr : &*found;
}

std::size_t KnownSpace::definition_of(const RecordView& record) const {
  return std::ranges::find(layouts_, record.type_fingerprint, &Layout::fingerprint) - layouts_.begin();
}

const char* KnownSpace::convert(const RecordView& record, std::vector<std::string_view>& fields) const {
  const Layout* const layout = find_layout(record.type_fingerprint);
  if (!layout) return "a record has another type";
  std::vector<std::string_view> stored;
  if (!split_fields(layout->types, record.body, stored)) return "a record's body is malformed";
  fields.resize(field_types.size());
  for (std::uint32_t i = 0; i < fields.size(); ++i) {
    if (layout->sources[i] < 0 && !is_added(i - 1)) return "a record has another type";
    fields[i] = layout->sources[i] < 0 ? initial(i - 1) : stored[layout->sources[i]];
  }
  return nullptr;
}

bool KnownSpace::split_indexed(std::uint64_t fingerprint, std::string_view bytes,
                               std::vector<std::string_view>& fields) const {
  if (fingerprint == type_fingerprint) return split_fields(indexed_types, bytes, fields);
  const Layout* const layout = find_layout(fingerprint);
  std::vector<std::string_view> stored;
  if (!layout || !split_fields(layout->indexed_types, bytes, stored)) return false;
  fields.resize(indexed.size());
  for (std::size_t i = 0; i < fields.size(); ++i) {
    if (layout->indexed_sources[i] < 0 && !is_added(indexed[i])) return false;
    fields[i] = layout->indexed_sources[i] < 0 ? initial(indexed[i]) : stored[layout->indexed_sources[i]];
  }
  return true;
}

const char* KnownSpace::decode(const RecordView& record, data::Datum& value) const {
  std::string converted;
  std::string_view body = record.body;
  if (record.type_fingerprint != type_fingerprint) {
    std::vector<std::string_view> fields;
    if (const char* fault = convert(record, fields)) return fault;
    for (const std::string_view field : fields) converted += field;
    body = converted;
  }
  auto decoded = data::decode(record_type, body, decoded_bytes_max);
  if (!decoded || !body.empty()) return "a record's body is malformed";
  value = std::move(*decoded);
  return nullptr;
}

}  // namespace m31::store
