// The distinct values of each group (rows._Distinct in share/m31/group_summaries.m31). They are the keys of one table,
// as pairs of a group and a value. So they stay packed until a group is read, and the collector never looks at them.
#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "kernel/code/typed/cell_words.h"
#include "kernel/dataflow/keyed/key_table.h"
#include "kernel/dataflow/keyed/word_lists.h"
#include "kernel/vm/fast_paths.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {
namespace {

constexpr std::size_t distinct_value_work_bytes = 256, usual_distinct_values = 16;

// These are the fields of the record in share/m31/rows.m31.
struct DistinctValues : vm::Object {
  Slot seen;
  Slot lasts;  // Each group has the end of its last link, or 0.
  Slot links;  // Each value has the end of the previous link of its group, and the offset of its entry in `seen`.

  // REQUIRES: the group has a place, and there is room for the link.
  void link(std::size_t group, std::size_t entry) const {
    const std::size_t end = vm::as<vm::List>(links)->count += 2;
    vm::items_of(links)[end - 2] = std::exchange(vm::items_of(lasts)[group], end);
    vm::items_of(links)[end - 1] = entry;
  }

  // Visits the entries of a group, the last one first.
  void for_each_entry(std::size_t group, auto visit) const {
    for (Slot end = group < vm::list_count(lasts) ? vm::list_at(lasts, group) : 0; end != 0;
         end = vm::list_at(links, end - 2)) {
      vm::note_cancellable_work(distinct_value_work_bytes);
      visit(vm::list_at(links, end - 1));
    }
  }
};

// The table of an argument, which may move.
class SeenPairs {
 public:
  SeenPairs(vm::NativeCall& call, std::size_t argument)
      : root_(call.heap, vm::as<DistinctValues>(call.args[argument])->seen),
        table_(call.heap, vm::Heap::slot(&root_), call.types[argument]->constructors[0].types[0]) {}
  KeyTable* operator->() { return &table_; }

 private:
  vm::Root root_;
  KeyTable table_;
};

// REQUIRES: argument 0 and its lists are not shared. May collect.
void link_entry(vm::NativeCall& call, std::size_t group, std::size_t entry) {
  const auto kept = [&] { return vm::as<DistinctValues>(call.args[0]); };
  if (group >= vm::list_count(kept()->lasts)) lengthen(call.heap, kept()->lasts, group + 1);
  if (vm::as<vm::List>(kept()->links)->room() < 2) {
    lengthen(call.heap, kept()->links, vm::list_count(kept()->links) + 2);
    vm::as<vm::List>(kept()->links)->count -= 2;
  }
  kept()->link(group, entry);
}

// args: the values (var), a group, the offset of its new entry.
vm::NativeStatus link_distinct(vm::NativeCall& call) {
  own_with_fields(call.heap, call.args[0], 1, 3);
  link_entry(call, call.args[1], call.args[2]);
  return done(call, 0);
}

std::int64_t fast_link_distinct(vm::Stepper&, Slot& result, Slot record, Slot group, Slot entry) noexcept {
  const DistinctValues& kept = *vm::as<DistinctValues>(record);
  if (kept.shared() || vm::object(kept.lasts)->shared() || vm::object(kept.links)->shared() ||
      group >= vm::list_count(kept.lasts) || vm::as<vm::List>(kept.links)->room() < 2)
    return 0;
  kept.link(group, entry);
  result = 0;
  return 1;
}

// Packs the same value with the place of its group. Returns false unless the value is a plain Int or string.
bool pack_in_place(std::span<const Slot> pair, const Slot* places, bool is_any, PackedKey& key, Slot& group) {
  using code::KeyPart;
  if (pair.size() < 2 || (pair[1] & has_side_text) != 0) return false;
  const PackedTag tag = tag_in_first_word(pair[1]);
  const data::CellFormat format = format_in_first_word(pair[1]);
  const Slot number = number_in_first_word(pair[1]);
  std::array<Slot, 2> parts{group = places[number_in_first_word(pair[0])],
                            tag == PackedTag::integer ? pair[2] : number};
  KeyPart way = format == 0 ? KeyPart::integer : KeyPart::plain_integer;
  if (tag == PackedTag::string && is_any) {
    way = KeyPart::text;
    parts[1] = code::TextWord::of({reinterpret_cast<const char*>(pair.data() + 2), number}, format);
  } else if ((tag != PackedTag::small_int && tag != PackedTag::integer) || format > data::plain_cell) {
    return false;
  }
  const Slot shape = std::to_underlying(KeyPart::integer) | Slot{std::to_underlying(way)} << code::key_part_bits;
  return key.pack_words(shape, parts.data(), false);
}

// args: the values (var), those of a part, the place of each of its groups.
vm::NativeStatus merge_distinct(vm::NativeCall& call) {
  own_with_fields(call.heap, call.args[0], 0, 3);
  const types::Type* const value_type = call.types[0]->args[0];
  const bool is_any = value_type->kind == types::TypeKind::any;
  const bool has_one_cell = is_any || value_type->kind == types::TypeKind::int_;
  SeenPairs all(call, 0), part(call, 1);
  PackedKey key;
  Slot group = 0;
  const auto pack = [&](std::size_t entry) {
    return has_one_cell && pack_in_place(part->words_at(entry), vm::items_of(call.args[2]), is_any, key, group);
  };
  for (std::size_t entry = 0, ahead = 0; entry < part->next_entry(); entry = part->entry_after(entry)) {
    vm::note_cancellable_work(distinct_value_work_bytes);
    if (entry == ahead) {
      std::array<std::uint64_t, KeyTable::keys_ahead> hashes{};
      for (std::size_t i = 0; i < hashes.size() && ahead < part->next_entry(); ++i, ahead = part->entry_after(ahead))
        hashes[i] = pack(ahead) ? key.hash() : 0;
      all->expect(hashes);
    }
    const std::size_t next = all->next_entry();
    if (!pack(entry) || !all->number_of_words(key)) {
      vm::Root pair(call.heap, vm::own(call.heap, part->key_at(entry)));
      vm::field_slot(pair.get(), 0) = group = vm::list_at(call.args[2], vm::field_slot(pair.get(), 0));
      all->number_of(vm::Heap::slot(&pair));
    }
    if (all->next_entry() > next) link_entry(call, group, next);
  }
  return done(call, 0);
}

// args: a group, the values.
vm::NativeStatus list_distinct(vm::NativeCall& call) {
  std::vector<std::size_t> entries;
  entries.reserve(usual_distinct_values);
  vm::as<DistinctValues>(call.args[1])->for_each_entry(call.args[0], [&](Slot entry) { entries.push_back(entry); });
  SeenPairs pairs(call, 1);
  const bool is_ref = call.result_type->args[0]->is_ref;
  vm::Root values(call.heap, vm::make_list(call.heap, is_ref, entries.size()));
  for (; !entries.empty(); entries.pop_back()) {
    vm::note_cancellable_work(distinct_value_work_bytes);
    const Slot value = pairs->second_at(entries.back());
    if (is_ref) vm::share(value);
    vm::list_append(call.heap, values, value);
  }
  return done(call, values.get());
}

// The arguments are the same. Returns -1 unless all values are Ints or all are strings, apart from None. Others may
// equal each other in a list, as a date equals its string.
vm::NativeStatus count_distinct_values(vm::NativeCall& call) {
  SeenPairs pairs(call, 1);
  std::size_t count = 0, ints = 0, strings = 0, nones = 0;
  vm::as<DistinctValues>(call.args[1])->for_each_entry(call.args[0], [&](Slot entry) {
    const std::span<const Slot> pair = pairs->words_at(entry);
    ++count;
    if (pair.size() < 2 || pair.size() != 1 + packed_cell_size(&pair[1])) return;
    const PackedTag tag = tag_in_first_word(pair[1]);
    ints += tag == PackedTag::small_int || tag == PackedTag::integer ? 1 : 0;
    strings += tag == PackedTag::string ? 1 : 0;
    nones += tag == PackedTag::none ? 1 : 0;
  });
  return done(call, std::max(ints, strings) + nones == count ? count : SIZE_MAX);
}

constexpr vm::NativeEntry distinct_entries[] = {
    {"distinct.link", link_distinct, 0, 1, vm::for_all_types<fast_link_distinct>},
    {"distinct.merge", merge_distinct, 0, 1},
    {"distinct.values", list_distinct},
    {"distinct.count", count_distinct_values}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable distinct_natives;
const NativeTable distinct_natives = dataflow::distinct_entries;
}  // namespace m31::vm
