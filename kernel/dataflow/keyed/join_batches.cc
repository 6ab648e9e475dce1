#include "kernel/dataflow/keyed/join_batches.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "kernel/vm/cell_box.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/packed_list.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {
namespace {

using types::TypeKind;

constexpr std::size_t packed_cell_work_bytes = 64;

// These three are the forms in which the second table arrives. Their Slots are roots.
struct ListsOfCells {
  const Slot& table;

  std::size_t width() const { return vm::entries_of(table).size(); }
  Slot make_name(vm::Heap&, std::size_t column) const { return vm::entries_of(table)[column].key; }
  Slot cell(std::size_t column, std::size_t row) const { return vm::list_at(vm::entries_of(table)[column].value, row); }
  bool is_blank(std::size_t column, std::size_t row_count) const {
    const Slot* const cells = vm::items_of(vm::entries_of(table)[column].value);
    return std::all_of(cells, cells + row_count, [](Slot each) { return each == 0; });
  }
};

struct RecordsOfCells {
  const types::Type *item, *record;
  const Slot& rows;
  std::vector<Slot> united;  // This is the bitwise or of the cells of each column.

  const Slot* cells_of(std::size_t row) const {
    return &vm::field_slot(vm::held(item, vm::list_at(rows, row)).value, 0);
  }
  std::size_t width() const { return united.size(); }
  Slot make_name(vm::Heap& heap, std::size_t column) const { return vm::make_string(heap, record->names[column]); }
  Slot cell(std::size_t column, std::size_t row) const { return cells_of(row)[column]; }
  bool is_blank(std::size_t column, std::size_t) const { return united[column] == 0; }
};

struct PackedColumns {
  const vm::ColumnTable& table;

  std::size_t width() const { return table.columns.size(); }
  Slot make_name(vm::Heap& heap, std::size_t column) const {
    return vm::make_string(heap, table.row_type->names[column]);
  }
  vm::FlatCell cell(std::size_t column, std::size_t row) const { return table.columns[column].at(row); }
  bool is_blank(std::size_t column, std::size_t) const { return table.columns[column].is_blank(); }
};

// Packs rows into one batch for as long as their offsets fit.
template <class Table>
class BatchPacker {
 public:
  BatchPacker(vm::Fibril& fibril, const types::Type* type, const Slot& keys, const Table& table)
      : heap_(fibril.heap),
        keys_(keys),
        table_(table),
        batch_(heap_, vm::make_record(heap_, type, 0)),
        examples_(table.width()) {
    for (const auto field :
         {&JoinBatch::unpacked, &JoinBatch::names, &JoinBatch::stored_names, &JoinBatch::key_kinds}) {
      const Slot list = vm::make_list(heap_, true, 0);
      batch().*field = list;
    }
    for (std::size_t i = 0; i < table_.width(); ++i) {
      append(&JoinBatch::names, table_.make_name(heap_, i));
      if (table_.is_blank(i, vm::list_count(keys_))) continue;
      append(&JoinBatch::stored_names, vm::list_at(batch().names, i));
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
    for (const std::size_t column : stored_) add_cell(table_.cell(column, row), examples_[column]);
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
  // This is the last cell of a column that was not packed. Later dates and times refer to it.
  struct Example {
    std::size_t index = 0;
    std::optional<vm::CellForm> moment;  // Cells of a packed list that have this form are known to be like it.
  };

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

  void add_cell(Slot value, Example& example) {
    std::array<Slot, packed_words_max> words;
    if (const std::size_t size = pack_cell(value, words)) return add_words({words.data(), size});
    const std::size_t count = vm::list_count(batch().unpacked), index = example.index;
    if (const auto moment =
            index < count ? pack_moment(value, vm::list_at(batch().unpacked, index), index) : std::nullopt)
      return add_words(*moment);
    example = {count};
    add_reference(value);
  }

  void add_cell(const vm::FlatCell& cell, Example& example) {
    std::array<Slot, packed_words_max> words;
    if (const std::size_t size = pack_cell(cell, words)) return add_words({words.data(), size});
    if (example.moment == cell.form) return add_words(pack_moment(cell, example.index));
    add_cell(cell.make_any(heap_), example);
    if (cell.form.kind >= vm::CellForm::Kind::date && !cell.form.has_note) example.moment = cell.form;
  }

  void note_key(Slot key) {
    if (vm::is_missing_number(key)) return;
    if (!batch().sample) vm::share(batch().sample = key);
    const TypeKind kind = vm::held(key).type->kind;
    batch().has_non_strings |= kind != TypeKind::string ? 1 : 0;
    batch().has_ints |= kind == TypeKind::int_ ? 1 : 0;
    batch().has_codes |= data::is_numeral(vm::cell_format(key)) ? 1 : 0;
    if (const std::uint64_t types = types_of_join_key(key); std::ranges::find(key_types_, types) == key_types_.end()) {
      key_types_.push_back(types);
      append(&JoinBatch::key_kinds, key);
    }
  }

  vm::Heap& heap_;
  const Slot& keys_;
  const Table& table_;
  const vm::Root batch_;
  std::vector<std::size_t> stored_;
  std::vector<Example> examples_;
  std::vector<Slot> words_, row_words_, key_types_;
  bool has_noted_int_ = false;
};

template <class Table>
void append_batches(vm::Fibril& fibril, const types::Type* batch_type, Slot& batches, const Slot& keys,
                    const Table& table, bool keeps_gaps) {
  batches = vm::own(fibril.heap, batches);
  for (std::size_t row = 0; row < vm::list_count(keys);) {
    BatchPacker packer(fibril, batch_type, keys, table);
    while (row < vm::list_count(keys) && !packer.is_full()) packer.add(row++, keeps_gaps);
    const Slot batch = packer.finish();
    vm::Root list(fibril.heap, batches);
    vm::list_append(fibril.heap, list, batch);
  }
}

}  // namespace

void pack_batches(vm::Fibril& fibril, const types::Type* batch_type, Slot& batches, const Slot& keys, const Slot& table,
                  bool keeps_gaps) {
  append_batches(fibril, batch_type, batches, keys, ListsOfCells{table}, keeps_gaps);
}

bool pack_batches_of_rows(vm::Fibril& fibril, const types::Type* batch_type, Slot& batches, const Slot& keys,
                          const types::Type* item, const Slot& rows, bool keeps_gaps) {
  if (vm::list_count(rows) == 0 || vm::list_count(rows) != vm::list_count(keys)) return false;
  if (vm::is_packed(rows)) {
    if (vm::distant_rows_of(rows) || !vm::table_of(rows).has_names()) return false;
    return append_batches(fibril, batch_type, batches, keys, PackedColumns{vm::table_of(rows)}, keeps_gaps), true;
  }
  const types::Type* const type = vm::held(item, vm::list_at(rows, 0)).type;
  if (type->kind != TypeKind::record || type->args.empty() || !std::ranges::all_of(type->args, vm::is_boxed))
    return false;
  RecordsOfCells table{item, type, rows, std::vector<Slot>(type->args.size())};
  for (std::size_t row = 0; row < vm::list_count(rows); ++row) {
    vm::note_cancellable_work(table.width() * sizeof(Slot));
    if (vm::held(item, vm::list_at(rows, row)).type != type) return false;
    std::transform(table.united.begin(), table.united.end(), table.cells_of(row), table.united.begin(), std::bit_or());
  }
  return append_batches(fibril, batch_type, batches, keys, table, keeps_gaps), true;
}

Slot bytes_of_words(vm::Heap& heap, std::span<const Slot> words) {
  return vm::make_string(heap, data::Text({reinterpret_cast<const char*>(words.data()), words.size_bytes()}), true);
}

}  // namespace m31::dataflow
