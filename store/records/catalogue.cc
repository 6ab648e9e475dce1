#include "store/records/catalogue.h"

#include <algorithm>
#include <set>

#include "kernel/data/related_types.h"
#include "kernel/data/shape.h"
#include "kernel/data/varint.h"
#include "store/entry.h"
#include "store/lmdb/formats.h"
#include "store/lmdb/key.h"
#include "store/records/record.h"

namespace m31::store {
namespace {

constexpr std::string_view next_space_key = "n/space";
constexpr std::string_view next_partition_key = "n/partition";
constexpr std::uint32_t partitions_max = 1024;
constexpr std::size_t attributes_max = 1000;

void write_attribute(const Attribute& attribute, std::string& to) {
  data::write_sized(attribute.name, to);
  data::write_varint(attribute.queryable ? 1 : 0, to);
  to += types::encode_type(attribute.type);
}

bool read_attribute(std::string_view& bytes, Attribute& attribute) {
  std::string_view name;
  std::uint64_t flags = 0;
  if (!data::read_sized(bytes, name) || !data::read_varint(bytes, flags) || flags > 1) return false;
  auto type = types::decode_type(bytes);
  if (!type) return false;
  attribute = {std::string(name), *type, flags == 1};
  return true;
}

void write_options(const SpaceOptions& options, std::string& to) {
  data::write_varint(options.partitions, to);
  data::write_varint(options.failures, to);
  data::write_varint((options.versioning ? 1u : 0u) | (options.strict ? 2u : 0u), to);
}

bool read_options(std::string_view& bytes, SpaceOptions& options) {
  std::uint64_t partitions = 0, failures = 0, flags = 0;
  if (!data::read_varint(bytes, partitions) || !data::read_varint(bytes, failures) || !data::read_varint(bytes, flags)) return false;
  options = {static_cast<std::uint32_t>(partitions), static_cast<std::uint32_t>(failures), (flags & 1) != 0, (flags & 2) != 0};
  return partitions > 0 && partitions <= partitions_max && flags <= 3;
}

// The part of a definition that format 1 has.
void write_plain(const Space& space, std::string& to) {
  data::write_sized(space.name, to);
  write_attribute(space.key, to);
  data::write_varint(space.attributes.size(), to);
  for (const Attribute& attribute : space.attributes) write_attribute(attribute, to);
  write_options(space.options, to);
}

bool read_plain(std::string_view& bytes, Space& space) {
  std::string_view name;
  std::uint64_t attributes = 0;
  if (!data::read_sized(bytes, name) || !read_attribute(bytes, space.key) || !data::read_varint(bytes, attributes) || attributes > attributes_max)
    return false;
  space.name = name;
  for (std::uint32_t i = 0; i < attributes; ++i) {
    if (!read_attribute(bytes, space.attributes.emplace_back())) return false;
    space.attributes.back().number = i;
  }
  return read_options(bytes, space.options) && fault_of(space).empty();
}

void write_definition(const Space& space, std::string& to) {
  write_plain(space, to);
  data::write_varint(space.options.keep_ns, to);
  for (const Attribute& attribute : space.attributes) {
    data::write_varint(attribute.number, to);
    data::write_varint((attribute.merges_by_adding ? 1u : 0u) | (attribute.fallback ? 2u : 0u), to);
    if (attribute.fallback) data::encode(attribute.type, *attribute.fallback, to);
  }
}

bool read_definition(std::string_view& bytes, Space& space) {
  if (!read_plain(bytes, space) || !data::read_varint(bytes, space.options.keep_ns)) return false;
  for (Attribute& attribute : space.attributes) {
    std::uint64_t number = 0, flags = 0;
    if (!data::read_varint(bytes, number) || number > UINT16_MAX || !data::read_varint(bytes, flags) || flags > 3) return false;
    attribute.number = static_cast<std::uint32_t>(number);
    attribute.merges_by_adding = (flags & 1) != 0;
    if ((flags & 2) == 0) continue;
    auto fallback = data::decode(attribute.type, bytes, decoded_bytes_max);
    if (!fallback) return false;
    attribute.fallback = std::move(*fallback);
  }
  return fault_of(space).empty();
}

// Row `s` has the first definition. Row `i`, if there is one, has all of them. Returns null if they are malformed.
std::shared_ptr<const KnownSpace> read_space(Tables& tables, std::uint32_t id) {
  std::string_view bytes = tables.get(Database::meta, row_of_space('s', id)).value_or("");
  std::uint64_t first_partition = 0, versioned_since = 0;
  std::vector<Space> definitions(1);
  if (!data::read_varint(bytes, first_partition) || !read_plain(bytes, definitions[0]) || !bytes.empty()) return nullptr;
  if (auto all = tables.get(Database::meta, row_of_space('i', id))) {
    definitions.clear();
    if (!data::read_varint(*all, versioned_since)) return nullptr;
    do {
      if (!read_definition(*all, definitions.emplace_back())) return nullptr;
    } while (!all->empty());
  }
  auto known = std::make_shared<KnownSpace>(id, static_cast<std::uint32_t>(first_partition), std::move(definitions), versioned_since);
  known->is_spread = tables.get(Database::meta, row_of_space(spread_space_rows, id)).has_value();
  return known;
}

Error damaged_catalogue(std::string_view what, const std::string& directory) {
  return {ErrorCode::damaged, "the store in " + directory + " is damaged: " + std::string(what)};
}

}  // namespace

const types::Type* Space::record_type() const {
  std::vector<std::string_view> names = {key.name};
  std::vector<const types::Type*> types = {key.type};
  for (const Attribute& attribute : attributes) {
    names.push_back(attribute.name);
    types.push_back(attribute.type);
  }
  return types::record_of(names, types);
}

Error no_such_space(std::uint32_t id) {
  return {ErrorCode::no_space, "there is no space number " + std::to_string(id) + "; it may have been dropped"};
}

std::string number_bytes(std::uint64_t value) {
  std::string bytes;
  append_u64(value, bytes);
  return bytes;
}

std::string count_key(std::uint32_t space) { return row_of_space('c', space); }

Result<std::uint64_t> read_number(const lmdb::Transaction& txn, std::string_view key, const std::string& directory) {
  std::string_view bytes;
  int code = txn.get(lmdb::Database::meta, key, bytes);
  if (code == lmdb::not_found) return 0;
  if (code) return std::unexpected(lmdb::error_of(code, "cannot read", directory));
  if (bytes.size() != 8) return std::unexpected(damaged_catalogue("a number has the wrong size", directory));
  return read_u64(bytes);
}

Result<void> Catalogue::refresh(lmdb::Transaction& txn) {
  Tables tables(txn);
  format_ = format_of(tables);
  const std::uint64_t version = tables.number(version_key(format_));
  if (version == version_ || tables.failure()) return tables.checked<void>({});
  std::vector<std::shared_ptr<const KnownSpace>> spaces;
  for (std::uint64_t id = 0, end = tables.number(next_space_key); id < end && !tables.failure(); ++id)
    if (!spaces.emplace_back(read_space(tables, static_cast<std::uint32_t>(id)))) tables.damaged("space " + std::to_string(id) + " cannot be read");
  if (tables.failure()) return tables.checked<void>({});
  slots_ = spaces;
  std::erase_if(spaces, [](const auto& known) { return is_dropped(known->space); });
  spaces_ = std::move(spaces);
  version_ = version;
  ++reloads_;
  return {};
}

const KnownSpace* Catalogue::find(std::uint32_t id) const {
  return id < slots_.size() && !is_dropped(slots_[id]->space) ? slots_[id].get() : nullptr;
}

const KnownSpace* Catalogue::find(std::string_view name) const {
  for (const auto& known : spaces_)
    if (known->space.name == name) return known.get();
  return nullptr;
}

const KnownSpace* Catalogue::owner_of(std::uint32_t partition) const {
  for (const auto& known : spaces_)
    if (known->has_partition(partition)) return known.get();
  return nullptr;
}

Result<void> Catalogue::refuse_if_spread() const {
  for (const auto& known : spaces_)
    if (known->is_spread) return std::unexpected(spread_elsewhere(*known));
  return {};
}

std::string fault_of(const Space& space) {
  auto fault_of_attribute = [](const Attribute& attribute) -> std::string {
    if (attribute.name.empty()) return "an attribute has no name";
    if (attribute.type == nullptr || !data::is_storable(attribute.type))
      return attribute.name + (attribute.type ? ": a value of type " + types::show(attribute.type) + " cannot be stored" : " has no type");
    if (auto zero = data::zero(attribute.type); !zero) return attribute.name + ": " + zero.error();
    if (attribute.fallback && !data::fits(attribute.type, *attribute.fallback))
      return "the default of " + attribute.name + ": " + data::misfit(attribute.type, *attribute.fallback);
    if (attribute.merges_by_adding && attribute.type->kind != types::TypeKind::int_)
      return attribute.name + " has type " + types::show(attribute.type) + ", but only an Int can be merged with \"add\"";
    return {};
  };
  std::string fault = fault_of_attribute(space.key);
  if (!fault.empty()) return fault;
  if (!types::is_hashable(space.key.type)) return space.key.name + ": a " + types::show(space.key.type) + " cannot be a key";
  std::set<std::string_view> names = {space.key.name};
  for (const Attribute& attribute : space.attributes) {
    fault = fault_of_attribute(attribute);
    if (!fault.empty()) return fault;
    if (!names.insert(attribute.name).second) return "attribute " + attribute.name + " is declared twice";
  }
  if (space.attributes.size() > attributes_max) return "a space has at most " + std::to_string(attributes_max) + " attributes";
  if (space.options.partitions == 0 || space.options.partitions > partitions_max)
    return "partitions must be 1 to " + std::to_string(partitions_max) + ", not " + std::to_string(space.options.partitions);
  return {};
}

std::string unrelated_types(const Attribute& stored, const Attribute& wanted) {
  return stored.name + " is stored as " + data::show_with_declarations(stored.type) + ", not " + data::show_with_declarations(wanted.type) +
         ". The type of an attribute can only gain cases at its end; for other changes, add an attribute and copy the values";
}

std::string difference(const Space& existing, const Space& wanted) {
  std::string text;
  auto differ = [&](const std::string& what, const std::string& has, const std::string& wants) {
    if (has == wants) return;
    if (!text.empty()) text += "; ";
    text += what + " is " + has + ", not " + wants;
  };
  auto flag = [](bool value) { return std::string(value ? "True" : "False"); };
  auto attribute_text = [](const Attribute& attribute) {
    return attribute.name + ": " + types::show(attribute.type) + (attribute.queryable ? "" : " (not queryable)");
  };
  auto attributes_text = [&](const Space& space) {
    std::string all = "{";
    for (const Attribute& attribute : space.attributes) all += (all.size() > 1 ? ", " : "") + attribute_text(attribute);
    return all + "}";
  };
  differ("its key", attribute_text(existing.key), attribute_text(wanted.key));
  differ("its value", attributes_text(existing), attributes_text(wanted));
  if (text.empty() && existing.key.type != wanted.key.type) text = unrelated_types(existing.key, wanted.key);
  for (std::size_t i = 0; text.empty() && i < wanted.attributes.size(); ++i)
    if (existing.attributes[i].type != wanted.attributes[i].type) text = unrelated_types(existing.attributes[i], wanted.attributes[i]);
  differ("partitions", std::to_string(existing.options.partitions), std::to_string(wanted.options.partitions));
  differ("failures", std::to_string(existing.options.failures), std::to_string(wanted.options.failures));
  differ("versioning", flag(existing.options.versioning), flag(wanted.options.versioning));
  differ("strict", flag(existing.options.strict), flag(wanted.options.strict));
  auto duration = [](std::uint64_t ns) {
    return ns ? data::display(types::basic(types::TypeKind::duration), data::Datum::of_int(static_cast<std::int64_t>(ns))) : "unlimited";
  };
  differ("keep", duration(existing.options.keep_ns), duration(wanted.options.keep_ns));
  auto fallback_text = [](const Attribute& each) { return data::show(each.type, each.fallback.value_or(*data::zero(each.type))); };
  for (std::size_t i = 0; text.empty() && i < wanted.attributes.size(); ++i) {
    const Attribute &has = existing.attributes[i], &wants = wanted.attributes[i];
    if (wants.fallback) differ("the default of " + has.name, fallback_text(has), fallback_text(wants));
    if (wants.merges_by_adding && !has.merges_by_adding) differ("the merge rule of " + has.name, "unset", "\"add\"");
  }
  return text;
}

bool is_plain(const Space& space) {
  return space.options.keep_ns == 0 && std::ranges::none_of(space.attributes, [](const Attribute& each) { return each.fallback || each.merges_by_adding; });
}

void write_space(Tables& tables, const Space& wanted) {
  const std::uint64_t partition = tables.number(next_partition_key);
  const auto id = static_cast<std::uint32_t>(tables.number(next_space_key));
  std::string bytes;
  data::write_varint(partition, bytes);
  write_plain(wanted, bytes);
  tables.put(Database::meta, row_of_space('s', id), bytes);
  tables.set_number(next_space_key, id + 1);
  tables.set_number(next_partition_key, partition + wanted.options.partitions);
  tables.set_number(count_key(id), 0);
  note_catalogue_change(tables);
  if (!is_plain(wanted)) write_definitions(tables, id, {wanted}, 0);
}

std::string tombstone_row(std::uint32_t first_partition) {
  std::string bytes;
  data::write_varint(first_partition, bytes);
  write_plain({.key = {"(dropped)", types::basic(types::TypeKind::boolean)}, .options = {.partitions = 1}}, bytes);
  return bytes;
}

void write_tombstone(Tables& tables, const KnownSpace& dropped) {
  tables.put(Database::meta, row_of_space('s', dropped.space.id), tombstone_row(dropped.first_partition));
  tables.remove(Database::meta, row_of_space(once_spread_rows, dropped.space.id));
  tables.remove(Database::meta, row_of_space('i', dropped.space.id));
  tables.remove(Database::meta, count_key(dropped.space.id));
  note_catalogue_change(tables);
}

void write_definitions(Tables& tables, std::uint32_t id, const std::vector<Space>& definitions, std::uint64_t versioned_since) {
  std::string bytes;
  data::write_varint(versioned_since, bytes);
  for (const Space& definition : definitions) write_definition(definition, bytes);
  tables.put(Database::meta, row_of_space('i', id), bytes);
  note_catalogue_change(tables);
}

SpaceOptions read_defaults(Tables& tables) {
  SpaceOptions options;
  if (auto bytes = tables.get(Database::meta, "d"); bytes && !(read_options(*bytes, options) && data::read_varint(*bytes, options.keep_ns)))
    tables.damaged("its defaults cannot be read");
  return options;
}

void write_defaults(Tables& tables, const SpaceOptions& options) {
  std::string bytes;
  write_options(options, bytes);
  data::write_varint(options.keep_ns, bytes);
  tables.put(Database::meta, "d", bytes);
}

}  // namespace m31::store
