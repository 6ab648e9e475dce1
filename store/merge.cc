#include "store/merge.h"

#include <algorithm>

#include "kernel/data/order.h"
#include "store/history.h"
#include "store/key.h"
#include "store/view_reader.h"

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
  RecordMerge(const KnownSpace& space, Side preferred, MergePlan& plan)
      : space_(space), preferred_(preferred), plan_(plan) {}

  void merge(const MaybeRecord& base, const MaybeRecord& trunk, const MaybeRecord& branch) {
    if (is_same_record(base, branch)) return;
    if (trunk && branch) return merge_attributes(base, *trunk, *branch);
    if (is_same_record(base, trunk)) return replace(trunk, branch);
    if (!trunk && !branch) return;
    if (preferred_ == Side::branch) replace(trunk, branch);
    if (preferred_ != Side::neither) return;
    const auto whole = [&](const MaybeRecord& record) {
      return boxed_value(space_.record_type, record.value_or(data::Datum()));
    };
    plan_.conflicts.push_back(
        {space_.space.name, "", key_of(trunk ? trunk : branch), whole(base), whole(trunk), whole(branch)});
  }

 private:
  bool is_same_record(const MaybeRecord& a, const MaybeRecord& b) const {
    return a && b ? is_same_value(space_.record_type, *a, *b) : !a && !b;
  }
  data::Datum key_of(const MaybeRecord& record) const {
    return record ? boxed_value(space_.space.key.type, record->items[0]) : data::Datum();
  }

  void replace(const MaybeRecord& trunk, const MaybeRecord& merged) {
    if (is_same_record(trunk, merged)) return;
    Command& command =
        plan_.batch.commands.emplace_back(Command{.space = space_.space.id, .replace = true, .deletes = !merged});
    if (trunk) command.key = trunk->items[0];
    if (!merged) return;
    command.key = merged->items[0];
    for (std::size_t field = 1; const Attribute& attribute : space_.space.attributes)
      command.changes.push_back({attribute.number, Operation::assign, merged->items[field++]});
  }

  // If both sides have created the record, they have both started from what a write leaves out.
  data::Datum starting_value(const MaybeRecord& base, std::size_t field) const {
    std::string_view bytes = space_.zeros[field - 1];
    return base ? base->items[field] : data::decode(space_.field_types[field], bytes, decoded_bytes_max).value();
  }

  void merge_attributes(const MaybeRecord& base, const data::Datum& trunk, const data::Datum& branch) {
    data::Datum merged = trunk;
    for (std::size_t field = 1; field < merged.items.size(); ++field) {
      const Attribute& attribute = space_.space.attributes[field - 1];
      const data::Datum start = starting_value(base, field), &ours = trunk.items[field], &theirs = branch.items[field];
      const auto same = [&](const data::Datum& a, const data::Datum& b) { return is_same_value(attribute.type, a, b); };
      if (same(theirs, start)) continue;
      // A sum that overflows is a conflict.
      if (attribute.merges_by_adding) {
        if (!__builtin_add_overflow(ours.integer, __int128{theirs.integer} - start.integer,
                                    &merged.items[field].integer))
          continue;
        merged.items[field] = ours;
      } else if (same(ours, theirs)) {
        continue;
      }
      if (same(ours, start) || preferred_ == Side::branch)
        merged.items[field] = theirs;
      else if (preferred_ == Side::neither)
        plan_.conflicts.push_back({space_.space.name, attribute.name,
                                   boxed_value(space_.space.key.type, trunk.items[0]),
                                   base ? boxed_value(attribute.type, start) : data::Datum(),
                                   boxed_value(attribute.type, ours), boxed_value(attribute.type, theirs)});
    }
    replace(trunk, merged);
  }

  const KnownSpace& space_;
  Side preferred_;
  MergePlan& plan_;
};

}  // namespace

Result<MergePlan> plan_merge(Tables& tables, const Catalogue& catalogue, const MergeBranch& change,
                             const Branch& branch) {
  MergePlan plan;
  for (const auto& space : catalogue.spaces()) {
    std::optional<Result<ViewReader>> reader;
    const auto record_in = [&](std::string_view stored) {
      return stored.empty() ? std::nullopt : version_of(tables, *space, stored).record;
    };
    tables.each(Database::branches, branch.prefix(), branch.prefix() + partition_prefix(space->first_partition),
                [&](std::string_view row, std::string_view stored) {
                  if (row.size() < 8 || !space->has_partition(read_u32(row.substr(4)))) return false;
                  if (!reader) reader = ViewReader::open(tables, *space, {.branch = change.name});
                  if (!*reader) return false;
                  const std::string key = long_key(row.substr(4));
                  const MaybeRecord base = record_in((*reader)->read_trunk(key)), own = record_in(stored),
                                    trunk = record_in(tables.get(Database::records, key).value_or(""));
                  if (!tables.failure()) RecordMerge(*space, change.preferred, plan).merge(base, trunk, own);
                  return true;
                });
    if (reader && !*reader) return std::unexpected(reader->error());
  }
  std::ranges::stable_sort(plan.conflicts, [](const MergeConflict& a, const MergeConflict& b) {
    return a.space != b.space ? a.space < b.space : data::compare(a.key, b.key) < 0;
  });
  return plan;
}

}  // namespace m31::store
