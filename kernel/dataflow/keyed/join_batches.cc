#include "kernel/dataflow/keyed/join_batches.h"

#include <algorithm>
#include <bit>
#include <utility>
#include <vector>

#include "kernel/vm/cell_box.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::words {
namespace {

using types::TypeKind;

constexpr std::size_t packed_cell_work_bytes = 64;

// Packs rows into one batch for as long as their offsets fit.
class BatchPacker {
 public:
  BatchPacker(vm::Fibril& fibril, const types::Type* type, const Slot& keys, const Slot& table)
      : heap_(fibril.heap),
        keys_(keys),
        table_(table),
        batch_(heap_, vm::make_record(heap_, type, 0)),
        examples_(vm::entries_of(table).size()) {
    for (const auto field :
         {&JoinBatch::unpacked, &JoinBatch::names, &JoinBatch::stored_names, &JoinBatch::key_kinds}) {
      const Slot list = vm::make_list(heap_, true, 0);
      batch().*field = list;
    }
    for (std::size_t i = 0; i < vm::entries_of(table_).size(); ++i) {
      append(&JoinBatch::names, vm::entries_of(table_)[i].key);
      const Slot* const cells = vm::items_of(vm::entries_of(table_)[i].value);
      if (std::all_of(cells, cells + vm::list_count(keys_), [](Slot cell) { return cell == 0; })) continue;
      append(&JoinBatch::stored_names, vm::entries_of(table_)[i].key);
      stored_.push_back(i);
    }
  }

  bool is_full() const { return words_.size() >> RowSummary::offset_bits != 0; }

  void add(std::size_t row, bool keeps_gaps) {
    vm::note_cancellable_work(packed_cell_work_bytes * (2 + stored_.size()));
    const Slot given = vm::list_at(keys_, row);
    const bool is_int = vm::held(given).type->kind == TypeKind::int_ && vm::cell_format(given) <= data::plain_cell;
    const bool is_gap = !is_int && is_gap_key(given);
    if (is_gap && !keeps_gaps) return;
    const std::size_t offset = words_.size();
    words_.push_back(0);
    PackedKey key;
    if (key.pack_any(given))
      add_words(key.words());
    else
      add_reference(vm::list_at(keys_, row));
    std::array<Slot, packed_words_max> cell;
    for (const std::size_t column : stored_) {
      const Slot value = vm::list_at(vm::entries_of(table_)[column].value, row);
      if (const std::size_t size = pack_cell(value, cell))
        add_words({cell.data(), size});
      else
        add_unusual(value, examples_[column]);
    }
    words_[offset] = std::bit_cast<Slot>(
        RowHead{.size = words_.size() - offset - 1, .key_size = std::max<Slot>(key.words().size(), 1), .batch = 0});
    if (!is_gap && !(is_int && std::exchange(has_noted_int_, true))) note_key(vm::list_at(keys_, row));
    const Slot value = vm::list_at(keys_, row);
    row_words_.push_back(std::bit_cast<Slot>(RowSummary{.offset = offset,
                                                        .is_gap = is_gap,
                                                        .is_missing_word = vm::is_missing_cell(value),
                                                        .hash = key.hash() >> (64 - RowSummary::hash_bits)}));
  }

  Slot finish() {
    words_.insert(words_.end(), row_words_.begin(), row_words_.end());
    const Slot bytes = bytes_of_words(heap_, words_);
    batch().bytes = bytes;
    batch().count = row_words_.size();
    return batch_.get();
  }

 private:
  JoinBatch& batch() const { return *batch_.as<JoinBatch>(); }

  void append(Slot JoinBatch::*field, Slot item) {
    vm::share(item);
    vm::Root list(heap_, batch().*field);
    vm::list_append(heap_, list, item);
  }

  // Most cells have one or two words, for which a loop is quicker than a copy.
  void add_words(std::span<const Slot> more) {
    for (const Slot word : more) words_.push_back(word);
  }

  void add_reference(Slot value) {
    words_.push_back(pack_reference(vm::list_count(batch().unpacked)));
    append(&JoinBatch::unpacked, value);
  }

  // `example` is the index of the column's last cell that was not packed.
  void add_unusual(Slot value, std::size_t& example) {
    const std::size_t count = vm::list_count(batch().unpacked);
    if (const auto moment =
            example < count ? pack_moment(value, vm::list_at(batch().unpacked, example), example) : std::nullopt) {
      add_words(*moment);
      return;
    }
    example = count;
    add_reference(value);
  }

  void note_key(Slot key) {
    if (vm::is_missing_number(key)) return;
    if (!batch().sample) vm::share(batch().sample = key);
    const TypeKind kind = vm::held(key).type->kind;
    batch().has_non_strings |= kind != TypeKind::string ? 1 : 0;
    batch().has_ints |= kind == TypeKind::int_ ? 1 : 0;
    batch().has_codes |= data::is_code_cell(vm::cell_format(key)) ? 1 : 0;
    if (const std::uint64_t types = types_of_join_key(key); std::ranges::find(key_types_, types) == key_types_.end()) {
      key_types_.push_back(types);
      append(&JoinBatch::key_kinds, key);
    }
  }

  vm::Heap& heap_;
  const Slot &keys_, &table_;
  const vm::Root batch_;
  std::vector<std::size_t> stored_, examples_;
  std::vector<Slot> words_, row_words_, key_types_;
  bool has_noted_int_ = false;
};

}  // namespace

void pack_batches(vm::Fibril& fibril, const types::Type* batch_type, Slot& batches, const Slot& keys, const Slot& table,
                  bool keeps_gaps) {
  batches = vm::own(fibril.heap, batches);
  for (std::size_t row = 0; row < vm::list_count(keys);) {
    BatchPacker packer(fibril, batch_type, keys, table);
    while (row < vm::list_count(keys) && !packer.is_full()) packer.add(row++, keeps_gaps);
    const Slot batch = packer.finish();
    vm::Root list(fibril.heap, batches);
    vm::list_append(fibril.heap, list, batch);
  }
}

Slot bytes_of_words(vm::Heap& heap, std::span<const Slot> words) {
  return vm::make_string(heap, data::Text({reinterpret_cast<const char*>(words.data()), words.size_bytes()}), true);
}

}  // namespace m31::words
