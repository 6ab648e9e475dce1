#include "store/records/space_changes.h"

#include <algorithm>

#include "kernel/data/related_types.h"
#include "store/history/authors.h"
#include "store/history/tags_and_branches.h"
#include "store/history/watch_feed.h"
#include "store/lmdb/formats.h"
#include "store/lmdb/key.h"
#include "store/records/labels.h"
#include "store/result.h"

namespace m31::store {
namespace {

constexpr std::size_t definitions_max = 1000;

std::unexpected<Error> refuse_space(const std::string& name, const std::string& what) {
  return std::unexpected(Error{ErrorCode::bad_record, "space " + name + ": " + what});
}

std::unexpected<Error> refuse_too_many_definitions(const std::string& name) {
  return refuse_space(name, "a space can be altered at most " + std::to_string(definitions_max - 1) + " times");
}

std::string fault_of_options(const SpaceOptions& options, const GivenOptions& given, std::uint32_t failures_max) {
  if (given.keep_ns.value_or(0) > 0 && !options.versioning) return "`keep` requires `versioning: True`";
  if (options.strict && options.failures > failures_max)
    return "it is strict, but " + std::to_string(options.failures) + " failures cannot be survived by " +
           (failures_max == 0 ? "one node" : std::to_string(2 * failures_max + 1) + " members") +
           "; leave strict out or let more nodes join";
  return {};
}

// Makes the parts of an alteration one after the other. A part that has been made before is skipped, so that a script
// which alters a space can be run again.
class Alteration {
 public:
  Alteration(const KnownSpace& known, Rules rules)
      : known_(known),
        rules_(rules),
        space_(known.space),
        original_count_(known.definitions[0].attributes.size()),
        next_number_(known.next_number()) {}
  Space& space() { return space_; }
  const std::string& fault() const { return fault_; }
  bool has_changed() const { return has_changed_; }

  void drop(const std::string& name) {
    if (was_dropped(name)) return;
    if (const Attribute* const attribute = require(name)) {
      space_.attributes.erase(space_.attributes.begin() + (attribute - space_.attributes.data()));
      space_.dropped.push_back(name);
      has_changed_ = true;
    }
  }

  void rename(const std::string& from, const std::string& to) {
    if (was_dropped(from) && was_dropped(to)) return;
    Attribute* const attribute = require(from);
    const Attribute* const other = find(to);
    if (!attribute || (other == attribute && (attribute->name != from || from == to))) return;
    if (was_dropped(to) || (other && other != attribute)) return refuse_name(to, other);
    attribute->former_names.push_back(std::exchange(attribute->name, to));
    renamed_.push_back(from);
    has_changed_ = true;
  }

  void add(const Attribute& wanted) {
    if (is_long_gone(wanted.name) && was_added_as(wanted)) return;
    if (was_dropped(wanted.name)) return refuse_name(wanted.name, nullptr);
    if (const Attribute* const there = find(wanted.name)) {
      // An old script may add an attribute that has been renamed since. It has then had this name first.
      const bool was_added_so = there->number >= original_count_ && !there->former_names.empty() &&
                                there->former_names[0] == wanted.name && std::ranges::count(renamed_, wanted.name) == 0;
      if (there->name != wanted.name && !(was_added_so && there->type == wanted.type))
        return refuse_name(wanted.name, there);
      if (there->type != wanted.type)
        refuse(wanted.name + " already has type " + types::show(there->type) +
               "; to change its type, add an attribute with another name, copy the values, and drop this one");
      return;
    }
    if (next_number_ > UINT16_MAX) return refuse("no more attributes can be added to it");
    space_.attributes.push_back(wanted);
    space_.attributes.back().number = next_number_++;
    has_changed_ = true;
  }

  void set_fallback(const std::string& name, const data::Datum& boxed) {
    Attribute* const attribute = is_long_gone(name) ? nullptr : require(name);
    if (!attribute) return;
    if (boxed.type != attribute->type)
      return refuse("the default of " + name + " must have type " + types::show(attribute->type));
    if (attribute->fallback && data::equal(*attribute->fallback, boxed.items[0])) return;
    attribute->fallback = boxed.items[0];
    has_changed_ = true;
  }

  void merge_by_adding(const std::vector<std::string>& names) {
    std::vector<const Attribute*> named(names.size());
    std::ranges::transform(names, named.begin(),
                           [&](const std::string& name) { return is_long_gone(name) ? nullptr : require(name); });
    for (Attribute& each : space_.attributes) {
      const bool adds = std::ranges::count(named, &each) > 0;
      has_changed_ |= std::exchange(each.merges_by_adding, adds) != adds;
    }
  }

  void set_options(const GivenOptions& given, std::uint32_t failures_max) {
    const Space before = space_;
    space_.options = given.over(space_.options);
    if (space_.options.partitions != before.options.partitions)
      return refuse("`partitions` cannot be changed, because records never move");
    // What was granted once stays granted, so that a space can still be altered after machines have left.
    refuse(fault_of_options(space_.options, given,
                            std::max(failures_max, before.options.strict ? before.options.failures : 0)));
    if (fault_.empty()) refuse(fault_of(space_));
    has_changed_ |= fault_.empty() && !difference(before, space_).empty();
  }

 private:
  bool was_dropped(const std::string& name) const { return std::ranges::count(space_.dropped, name) > 0; }
  // An earlier alteration has dropped it, so what this one says about it is a repetition of a still earlier one.
  bool is_long_gone(const std::string& name) const {
    return rules_ == Rules::present && std::ranges::count(known_.space.dropped, name) > 0;
  }
  bool was_added_as(const Attribute& wanted) const {
    std::uint32_t first_new = static_cast<std::uint32_t>(original_count_);
    for (const Space& definition : known_.definitions) {
      const auto found = std::ranges::find(definition.attributes, wanted.name, &Attribute::name);
      if (found != definition.attributes.end()) return found->number >= first_new && found->type == wanted.type;
      for (const Attribute& each : definition.attributes) first_new = std::max(first_new, each.number + 1);
    }
    return false;
  }
  // Old scripts still use the name, and one that drops it would destroy the new attribute when it is run again.
  void refuse_name(const std::string& name, const Attribute* owner) {
    const std::string whose = !owner                ? "belonged to a dropped attribute"
                              : owner->name == name ? "is taken"
                                                    : "is a former name of " + owner->name;
    refuse("the name " + name + " " + whose + "; choose another, because a name is never given to a second attribute");
  }
  Attribute* find(const std::string& name) {
    for (Attribute& each : space_.attributes)
      if (each.name == name || std::ranges::count(each.former_names, name) > 0) return &each;
    return nullptr;
  }
  Attribute* require(const std::string& name) {
    Attribute* const found = find(name);
    if (!found && name == space_.key.name) refuse(name + " is its key, which cannot be altered");
    if (!found) refuse("it has no attribute " + name + "; its records are " + types::show(space_.record_type()));
    return found;
  }
  void refuse(std::string why) {
    if (fault_.empty()) fault_ = std::move(why);
  }

  const KnownSpace& known_;
  const Rules rules_;
  Space space_;
  std::size_t original_count_;
  std::uint32_t next_number_;
  std::vector<std::string> renamed_;
  std::string fault_;
  bool has_changed_ = false;
};

// Returns whether a tag or a branch may show records of the space.
bool is_pinned(Tables& tables, const KnownSpace& known) {
  if (!known.space.options.versioning || pinned_stamps(tables).empty()) return false;
  const std::vector<Mark> branches = all_branches(tables);
  for (std::uint32_t i = 0; i < known.space.options.partitions; ++i) {
    const std::string prefix = partition_prefix(known.first_partition + i);
    const auto has_written = [&](const Mark& mark) {
      const auto branch = find_branch(tables, mark.name);
      return branch && tables.has_any(Database::branches, branch->prefix() + prefix);
    };
    if (tables.has_any(Database::records, prefix) || tables.has_any(Database::history, prefix) ||
        std::ranges::any_of(branches, has_written))
      return true;
  }
  return false;
}

// Each replica builds its own index, so these rows must not affect the digest that replicas compare.
void remove_index(Tables& tables, const KnownSpace& known) {
  const std::uint64_t digest = tables.txn().digest();
  std::string prefix;
  append_u32(known.space.id, prefix);
  tables.remove_all(Database::index, prefix);
  tables.remove_all(Database::meta, row_of_space('r', known.space.id));
  for (std::uint32_t i = 0; i < known.space.options.partitions; ++i)
    tables.remove_all(Database::behind, partition_prefix(known.first_partition + i));
  tables.txn().begin_digest(digest);
}

// REQUIRES: `wide` extends the attribute's type.
void widen(Attribute& attribute, const types::Type* wide) {
  if (attribute.fallback) attribute.fallback = data::recast(wide, attribute.type, *attribute.fallback).value();
  attribute.type = wide;
}

// Gives both the same type if the wanted one can be used with the stored one, which was `had` and is `present` now.
void reconcile(Attribute& had, const types::Type* present, Attribute& wanted) {
  const types::Type* const common = data::extends(present, wanted.type)            ? present
                                    : data::extends_encoding(wanted.type, present) ? wanted.type
                                                                                   : nullptr;
  widen(had, common ? common : present);
  if (common) widen(wanted, common);
}

}  // namespace

std::optional<Result<Space>> existing_space(const Catalogue& catalogue, const AddSpace& wanted) {
  const KnownSpace* const known = catalogue.find(wanted.space.name);
  if (!known) return std::nullopt;
  std::string text;
  for (Space definition : known->definitions) {
    Space asked = wanted.space;
    if (data::extends(definition.key.type, asked.key.type)) asked.key.type = definition.key.type;
    for (std::size_t i = 0; i < std::min(definition.attributes.size(), asked.attributes.size()); ++i)
      reconcile(definition.attributes[i], known->type_of(definition.attributes[i].number), asked.attributes[i]);
    asked.options = wanted.options.over(definition.options);
    text = difference(definition, asked);
    if (text.empty()) return known->space;
  }
  return std::unexpected(Error{ErrorCode::different_space, "space " + wanted.space.name +
                                                               " already exists with a different definition: " + text +
                                                               "; use fs.alterSpace to change it"});
}

Result<void> add_space(Tables& tables, const Catalogue& catalogue, const AddSpace& change, std::uint32_t failures_max) {
  if (const auto existing = existing_space(catalogue, change)) return without_value(*existing);
  Space space = change.space;
  space.options = change.options.over(read_defaults(tables));
  if (!space.options.versioning) space.options.keep_ns = 0;
  for (std::uint32_t number = 0; Attribute & attribute : space.attributes) attribute.number = number++;
  for (const std::string& fault : {fault_of(space), fault_of_options(space.options, change.options, failures_max)})
    if (!fault.empty()) return refuse_space(space.name, fault);
  write_space(tables, space);
  return {};
}

Result<std::optional<Space>> altered_space(const Catalogue& catalogue, const AlterSpace& change,
                                           std::uint32_t failures_max, Rules rules) {
  const KnownSpace* const known = catalogue.find(change.name);
  if (!known)
    return std::unexpected(
        Error{ErrorCode::not_found, "there is no space " + change.name + "; `fs.spaces()` lists the spaces"});
  Alteration alteration(*known, rules);
  for (const std::string& name : change.drop) alteration.drop(name);
  for (const auto& [from, to] : change.rename) alteration.rename(from, to);
  for (const Attribute& attribute : change.add) alteration.add(attribute);
  for (const Label& fallback : change.fallbacks) alteration.set_fallback(fallback.name, fallback.value);
  if (change.adding) alteration.merge_by_adding(*change.adding);
  alteration.set_options(change.options, failures_max);
  if (!alteration.fault().empty()) return refuse_space(change.name, alteration.fault());
  if (!alteration.has_changed()) return std::nullopt;
  if (known->definitions.size() >= definitions_max) return refuse_too_many_definitions(change.name);
  return std::move(alteration.space());
}

Result<void> alter_space(Tables& tables, const Catalogue& catalogue, const AlterSpace& change, std::uint64_t stamp,
                         std::uint32_t failures_max, Rules rules) {
  auto result = altered_space(catalogue, change, failures_max, rules);
  if (!result) return std::unexpected(result.error());
  const std::optional<Space>& altered = *result;
  if (!altered) return {};
  const KnownSpace& known = *catalogue.find(change.name);
  const bool was_versioned = known.space.options.versioning, is_versioned = altered->options.versioning;
  if (was_versioned && !is_versioned && !pinned_stamps(tables).empty())
    return refuse_space(change.name,
                        "versioning cannot be turned off while there are tags or branches; remove them with fs.untag "
                        "and fs.dropBranch");
  // Versions that the sweep has not removed yet lack what has happened since, such as a delete.
  if (is_versioned && !was_versioned)
    for (std::uint32_t i = 0; i < known.space.options.partitions; ++i)
      tables.remove_all(Database::history, partition_prefix(known.first_partition + i));
  if (is_versioned != was_versioned) forget_authors_of_space(tables, known.space.id);
  std::vector<Space> definitions = known.definitions;
  // A script that sets an option and later sets it back would otherwise add two definitions at each run.
  const auto is_repeated = [&](const Space& before, const Space& each) {
    return before.record_type() == each.record_type() && difference(each, *altered).empty() &&
           difference(*altered, each).empty();
  };
  if (const auto at = std::ranges::adjacent_find(definitions, is_repeated); at != definitions.end())
    definitions.erase(at + 1);
  definitions.push_back(*altered);
  write_definitions(tables, known.space.id, definitions,
                    is_versioned && !was_versioned ? stamp : known.versioned_since);
  return {};
}

Result<void> widen_space(Tables& tables, const Catalogue& catalogue, const WidenSpace& change) {
  const KnownSpace* const known = catalogue.find(change.name);
  if (!known) return refuse_space(change.name, "it has been dropped");
  Space space = known->space;
  for (const Attribute& wanted : change.attributes) {
    const auto stored = std::ranges::find(space.attributes, wanted.name, &Attribute::name);
    if (stored == space.attributes.end() || data::extends(stored->type, wanted.type)) continue;
    if (!data::extends_encoding(wanted.type, stored->type))
      return refuse_space(change.name, unrelated_types(*stored, wanted));
    widen(*stored, wanted.type);
  }
  if (space.record_type() == known->record_type) return {};
  if (const std::string fault = fault_of(space); !fault.empty()) return refuse_space(change.name, fault);
  if (known->definitions.size() >= definitions_max) return refuse_too_many_definitions(change.name);
  std::vector<Space> definitions = known->definitions;
  definitions.push_back(std::move(space));
  write_definitions(tables, known->space.id, definitions, known->versioned_since);
  return {};
}

Error pinned_history_of(const KnownSpace& space) {
  return in_space(space, ErrorCode::bad_record,
                  "its history cannot be dropped while there are tags or branches; remove them with fs.untag and "
                  "fs.dropBranch");
}

Result<bool> drop_space(Tables& tables, const Catalogue& catalogue, const std::string& name) {
  const KnownSpace* const known = catalogue.find(name);
  if (!known) return false;
  if (is_pinned(tables, *known)) return std::unexpected(pinned_history_of(*known));
  for (std::uint32_t partition = known->first_partition; known->has_partition(partition); ++partition) {
    remove_labels_of_partition(tables, partition);
    tables.remove_all(Database::records, partition_prefix(partition));
    tables.remove_all(Database::history, partition_prefix(partition));
  }
  tables.remove(Database::meta, row_of_space('h', known->space.id));
  forget_authors_of_space(tables, known->space.id);
  forget_feed_of_space(tables, *known);
  remove_index(tables, *known);
  write_tombstone(tables, *known);
  return true;
}

Result<void> set_defaults(Tables& tables, const SetDefaults& change, std::uint32_t failures_max) {
  const Space example{.key = {"key", types::basic(types::TypeKind::string)},
                      .options = change.options.over(read_defaults(tables))};
  for (const std::string& fault : {fault_of(example), fault_of_options(example.options, {}, failures_max)})
    if (!fault.empty()) return std::unexpected(Error{ErrorCode::bad_record, "the default for new spaces: " + fault});
  write_defaults(tables, example.options);
  return {};
}

}  // namespace m31::store
