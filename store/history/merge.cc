#include "store/history/merge.h"

#include <algorithm>

#include "kernel/data/order.h"
#include "store/history/authors.h"
#include "store/history/history.h"
#include "store/history/view_reader.h"
#include "store/lmdb/key.h"

namespace m31::store {
namespace {

using MaybeRecord = std::optional<data::Datum>;

// Values are compared as they are stored, so that NaN equals itself.
bool is_same_value(const types::Type* type, const data::Datum& a, const data::Datum& b) {
  std::string one, other;
  data::encode(type, a, one);
  data::encode(type, b, other);
  return one == other;
}

data::Datum boxed_value(const types::Type* type, const data::Datum& value) {
  const bool has_box = value.kind == data::DatumKind::boxed || value.kind == data::DatumKind::none;
  return has_box ? value : data::Datum::of_box(type, value);
}

class RecordMerge {
 public:
  RecordMerge(const KnownSpace& space, Side preferred, Rules rules, MergePlan& plan)
      : space_(space), preferred_(preferred), rules_(rules), plan_(plan) {}

  // Returns what the trunk is going to have, unless there is a conflict.
  MaybeRecord merge(const MaybeRecord& base, const MaybeRecord& trunk, const MaybeRecord& branch) {
    if (is_same_record(base, branch)) return trunk;
    if (trunk && branch) return merge_attributes(base, *trunk, *branch);
    if (is_same_record(base, trunk) || (!trunk && !branch) || preferred_ == Side::branch) return branch;
    if (preferred_ == Side::trunk) return trunk;
    const auto whole = [&](const MaybeRecord& record) {
      return boxed_value(space_.record_type, record.value_or(data::Datum()));
    };
    plan_.conflicts.push_back(
        {space_.space.name, "", key_of(trunk ? trunk : branch), whole(base), whole(trunk), whole(branch)});
    return trunk;
  }

  bool is_same_record(const MaybeRecord& a, const MaybeRecord& b) const {
    return a && b ? is_same_value(space_.record_type, *a, *b) : !a && !b;
  }

  void replace(const MaybeRecord& trunk, const MaybeRecord& merged) {
    Command& command =
        plan_.batch.commands.emplace_back(Command{.space = space_.space.id, .replace = true, .deletes = !merged});
    if (trunk) command.key = trunk->items[0];
    if (!merged) return;
    command.key = merged->items[0];
    for (std::size_t field = 1; const Attribute& attribute : space_.space.attributes)
      command.changes.push_back({attribute.number, Operation::assign, merged->items[field++]});
  }

 private:
  data::Datum key_of(const MaybeRecord& record) const {
    return record ? boxed_value(space_.space.key.type, record->items[0]) : data::Datum();
  }

  // If both sides have created the record, their sums have both started from what a write leaves out.
  data::Datum starting_value(const MaybeRecord& base, std::size_t field) const {
    std::string_view bytes = space_.zeros[field - 1];
    return base ? base->items[field] : data::decode(space_.field_types[field], bytes, decoded_bytes_max).value();
  }

  data::Datum merge_attributes(const MaybeRecord& base, const data::Datum& trunk, const data::Datum& branch) {
    data::Datum merged = trunk;
    for (std::size_t field = 1; field < merged.items.size(); ++field) {
      const Attribute& attribute = space_.space.attributes[field - 1];
      const data::Datum start = starting_value(base, field), &ours = trunk.items[field], &theirs = branch.items[field];
      const auto same = [&](const data::Datum& a, const data::Datum& b) { return is_same_value(attribute.type, a, b); };
      // In a new record, a zero is a value that its writer has chosen like any other.
      const bool has_start = base || attribute.merges_by_adding || rules_ == Rules::released;
      if (has_start && same(theirs, start)) continue;
      // A sum that overflows is a conflict.
      if (attribute.merges_by_adding) {
        if (!__builtin_add_overflow(ours.integer, __int128{theirs.integer} - start.integer,
                                    &merged.items[field].integer))
          continue;
        merged.items[field] = ours;
      } else if (same(ours, theirs)) {
        continue;
      }
      if ((has_start && same(ours, start)) || preferred_ == Side::branch)
        merged.items[field] = theirs;
      else if (preferred_ == Side::neither)
        plan_.conflicts.push_back({space_.space.name, attribute.name,
                                   boxed_value(space_.space.key.type, trunk.items[0]),
                                   base ? boxed_value(attribute.type, start) : data::Datum(),
                                   boxed_value(attribute.type, ours), boxed_value(attribute.type, theirs)});
    }
    return merged;
  }

  const KnownSpace& space_;
  Side preferred_;
  Rules rules_;
  MergePlan& plan_;
};

// Returns the trunk's record or tombstone under another version number. `stored` is empty if the trunk has no record.
std::string renumbered(const KnownSpace& space, std::string_view stored, std::uint64_t version, std::uint64_t stamp) {
  RecordView record{.type_fingerprint = space.type_fingerprint, .is_tombstone = true};
  if (!stored.empty()) read_record(stored, record);
  record.version = version;
  record.stamp = stamp;
  std::string bytes;
  write_record(record, bytes);
  return bytes;
}

}  // namespace

Result<MergePlan> plan_merge(Tables& tables, const Catalogue& catalogue, const MergeBranch& change,
                             const Branch& branch, std::uint64_t stamp, Rules rules) {
  MergePlan plan;
  for (const auto& space : catalogue.spaces()) {
    std::optional<Result<ViewReader>> reader;
    const auto decoded = [&](std::string_view stored) {
      return stored.empty() ? Version{} : version_of(tables, *space, stored);
    };
    const auto plan_record = [&](std::string_view row, std::string_view stored) {
      const std::string key = long_key(row.substr(4));
      const std::string_view on_trunk = tables.get(Database::records, key).value_or("");
      const Version base = decoded((*reader)->read_trunk(key)), own = decoded(stored), trunk = decoded(on_trunk);
      if (tables.failure()) return;
      RecordMerge merge(*space, change.preferred, rules, plan);
      const MaybeRecord merged = merge.merge(base.record, trunk.record, own.record);
      const bool changes_trunk = !merge.is_same_record(trunk.record, merged);
      if (changes_trunk) merge.replace(trunk.record, merged);
      // The merged version keeps the author of the branch's version.
      if (Author author = read_author(tables, {branch.number, space->space.id, own.stamp}, key);
          changes_trunk && author != Author())
        plan.batch.commands.back().author = place_among(plan.batch.authors, std::move(author));
      const std::uint64_t floor = own.version + !merge.is_same_record(own.record, merged);
      const std::uint64_t reached = (trunk.record ? trunk.version : version_at_delete(tables, key)) + changes_trunk;
      if (rules == Rules::released || reached >= floor) return;
      if (changes_trunk)
        plan.floors[key] = floor;
      else
        plan.kept_rows.emplace_back(row, renumbered(*space, on_trunk, floor, stamp));
    };
    tables.each(Database::branches, branch.prefix(), branch.prefix() + partition_prefix(space->first_partition),
                [&](std::string_view row, std::string_view stored) {
                  if (row.size() < 8 || !space->has_partition(read_u32(row.substr(4)))) return false;
                  if (!reader) reader = ViewReader::open(tables, *space, {.branch = change.name});
                  if (*reader) plan_record(row, stored);
                  return reader->has_value();
                });
    if (reader && !*reader) return std::unexpected(reader->error());
  }
  return plan;
}

void sort_conflicts(std::vector<MergeConflict>& conflicts) {
  std::ranges::stable_sort(conflicts, [](const MergeConflict& a, const MergeConflict& b) {
    return a.space != b.space ? a.space < b.space : data::compare(a.key, b.key) < 0;
  });
}

}  // namespace m31::store
