// The native functions with which `_collected` gathers the items of a stream (share/m31/kept_tables.m31). The items are
// either in an ordinary list or in a packer, and move from one to the other.
#include <bit>
#include <cmath>

#include "kernel/base/cancel.h"
#include "kernel/dataflow/kept/persisted_table.h"
#include "kernel/dataflow/kept/table_packer.h"
#include "kernel/dataflow/keyed/word_lists.h"
#include "kernel/dataflow/splits/mapper.h"
#include "kernel/formats/csv/table_stream.h"
#include "kernel/formats/segments/table_scan.h"
#include "kernel/types/packable.h"
#include "kernel/vm/packed_list.h"
#include "kernel/words/streams/marked_source.h"

namespace m31::dataflow {
namespace {

struct Packer final : words::NativeObject {
  Packer(vm::Fibril& fibril, const types::Type* item, bool unites)
      : mapper(dynamic_cast<Mapper*>(fibril.host)), table(item, mapper != nullptr, unites), unites_files(unites) {}

  Mapper* const mapper;
  TablePacker table;
  const bool unites_files;
  words::Counted<formats::TableStream> reader;  // It learns the line of each row, for the messages of `typed`.
  // If there is one, the rows move on to it, and the ordinary list gets the items that cannot be packed.
  words::Counted<PersistedTable> persisted;
  bool has_loose_items = false, makes_segment = false;
};

Packer* packer_in(Slot list) {
  return vm::list_count(list) > 0 ? words::native_object<Packer>(vm::list_at(list, 0)) : nullptr;
}

Slot list_with(vm::Heap& heap, words::Counted<Packer> packer) {
  vm::Root list(heap, vm::make_list(heap, true, 1));
  vm::list_append(heap, list, vm::make_handle(heap, packer.release()));
  return list.get();
}

// The arguments of its call begin with the ordinary list and the list of the packer.
class Collection {
 public:
  explicit Collection(NativeCall& call) : call_(call), packer_(packer_in(call.args[1])) {}

  Packer* packer() const { return packer_; }
  // A list that has grown beyond the size for packing has items that cannot be packed.
  bool start_packing() {
    if (packer_ || !types::is_packable(call_.types[0]) || vm::list_count(call_.args[0]) > vm::packed_rows_min() ||
        !call_.fibril.host || !call_.fibril.host->may_pack(call_.fibril))
      return packer_ != nullptr;
    words::Counted<Packer> packer(new Packer(call_.fibril, call_.types[0]->args[0], false));
    for (std::size_t i = 0; i < vm::list_count(call_.args[0]); ++i)
      if (!packer->table.add(vm::list_at(call_.args[0], i))) return false;
    packer_ = packer.get();
    call_.args[1] = list_with(call_.heap, std::move(packer));
    call_.args[0] = vm::make_list(call_.heap, true, 0);
    return true;
  }

  template <class Item>
  void add(Item item) {
    if (packer_ && !packer_->has_loose_items && packer_->table.add(item())) return send_rows(segment_bytes);
    stop_packing();
    vm::Root list(call_.heap, call_.args[0] = vm::own(call_.heap, call_.args[0]));
    vm::list_append(call_.heap, list, item());
    if (vm::list_count(call_.args[0]) == vm::packed_rows_min()) start_packing();
  }

  void stop_packing() {
    if (!packer_ || std::exchange(packer_->has_loose_items, true)) return;
    call_.args[0] = take_table().make_list(call_.heap);
    if (packer_->persisted) return vm::warn(call_.fibril, rows_stay_in_shell);
    packer_ = nullptr;
    call_.args[1] = vm::make_list(call_.heap, true, 0);
  }

  bool is_persisted() const { return packer_ && packer_->persisted && packer_->persisted->has_begun(); }
  void send_rows(std::size_t bytes_min) {
    if (!is_persisted() || packer_->table.bytes() < bytes_min) return;
    const std::size_t segments = 1 + packer_->table.bytes() / segment_bytes / 2;
    const vm::ColumnTable table = take_table();
    for (std::size_t first = 0, rows = table.row_count / segments + 1; first < table.row_count; first += rows)
      packer_->persisted->add(part_of_table(table.slice(first, std::min(rows, table.row_count - first))), 0);
  }
  static constexpr std::size_t segment_bytes = std::size_t{4} << 20;

 private:
  vm::ColumnTable take_table() { return std::exchange(packer_->table, {call_.types[0]->args[0], false}).finish(); }

  NativeCall& call_;
  Packer* packer_;
};

// args: a reader's stream, and whether it reads CSV files whose columns are to be united.
NativeStatus first_packer(NativeCall& call) {
  if (!call.args[1]) return done(call, vm::make_list(call.heap, true, 0));
  words::Counted<Packer> packer(new Packer(call.fibril, call.types[0]->args[0], true));
  if (auto* const reader = words::native_object<formats::TableStream>(call.args[0])) {
    reader->was_read_as_columns = true;
    packer->reader = words::retained(*reader);
  }
  return done(call, list_with(call.heap, std::move(packer)));
}

// The third argument is an item.
NativeStatus collect_item(NativeCall& call) {
  constexpr std::size_t rows_between_reviews = 16;
  if (vm::list_count(call.args[0]) + 1 == vm::packed_rows_min()) words::before_flow(call);
  Collection items(call);
  if (Packer* const packer = items.packer()) {
    if (packer->unites_files)
      packer->reader ? packer->reader->note_place(packer->table.count()) : packer->mapper->note_item();
    if (packer->table.count() % rows_between_reviews == 0 && packer->table.bytes() > vm::room_bytes(call.heap))
      vm::collect(call.heap), cancellation_point(packer->table.bytes());
  }
  items.add([&] { return call.args[2]; });
  return done(call, 0);
}

// The third argument has the items of a mapper.
NativeStatus collect_part(NativeCall& call) {
  Collection items(call);
  if (items.packer() && items.packer()->reader)
    items.packer()->reader->note_mapped_places(items.packer()->table.count());
  if (!vm::is_packed(call.args[2]) || !items.start_packing() || items.packer()->has_loose_items ||
      !items.packer()->table.add(vm::table_of(call.args[2]))) {
    if (vm::is_packed(call.args[2])) call.args[2] = vm::table_of(call.args[2]).make_list(call.heap);
    for (std::size_t i = 0; i < vm::list_count(call.args[2]); ++i)
      items.add([&] { return vm::list_at(call.args[2], i); });
  }
  items.send_rows(Collection::segment_bytes);
  if (items.packer() && items.packer()->table.bytes() > vm::room_bytes(call.heap))
    vm::collect(call.heap), cancellation_point(items.packer()->table.bytes());
  return done(call, 0);
}

// The third argument says whether the result is only a step: the part of a mapper, or what `kept.derived` gets. That
// and a united table stay packed, however small they are.
NativeStatus finish_collection(NativeCall& call) {
  Packer* const packer = packer_in(call.args[1]);
  if (!packer) return done(call, call.args[0]);
  if (Collection items(call); items.is_persisted()) {
    items.send_rows(0);
    vm::collect_before_next_call(call.fibril);  // The depots of earlier tables end with their last handles.
    return done(call, packer->persisted->finish(call));
  }
  if (packer->has_loose_items) return done(call, call.args[0]);
  // A file without rows has columns too.
  if (const types::Type* const last = packer->reader ? packer->reader->row_type() : nullptr;
      last && !last->names.empty())
    packer->table.expect_type(last);
  const std::size_t new_bytes = packer->table.bytes();
  vm::ColumnTable table = std::move(packer->table).finish();
  if (packer->makes_segment) {
    packer->mapper->leave_parcel(part_of_table(table), true);
    return done(call, call.args[0]);
  }
  if (table.row_count > 0 && call.args[2])
    return done(call, vm::make_packed_part(call.heap, std::move(table), new_bytes));
  return done(call, table.row_count > 0 && packer->unites_files ? vm::make_packed_list(call.heap, std::move(table))
                                                                : vm::list_of_table(call.heap, std::move(table)));
}

// args: an empty list for the items, and the flow. Returns the list of the packer, if the rows can stay on agents.
NativeStatus persisting_packer(NativeCall& call) {
  auto* const run = words::native_object<FlowRun>(call.args[1]);
  words::Counted<Packer> packer(new Packer(call.fibril, call.types[0]->args[0], false));
  packer->makes_segment = words::native_object<Mapper>(call.args[1]) && packer->mapper->is_asked_for_records();
  if (run && run->stays_on_agents()) {
    packer->persisted.reset(new PersistedTable(call.types[0]->args[0]));
    run->offer_exchange(
        std::bind_front(&PersistedTable::begin_exchange, std::shared_ptr(words::retained(*packer->persisted))));
  }
  const bool is_needed = packer->makes_segment || packer->persisted;
  return done(call, is_needed ? list_with(call.heap, std::move(packer)) : vm::make_list(call.heap, true, 0));
}

// The third argument is the flow, whose mapper may have made a segment.
NativeStatus collect_segment(NativeCall& call) {
  if (Collection items(call); items.is_persisted()) {
    items.send_rows(0);
    items.packer()->persisted->add(words::native_object<FlowRun>(call.args[2])->part_aside(),
                                   vm::list_count(call.args[0]));
  }
  return done(call, 0);
}

// ---- A typed loop adds the rows of a block column by column (kernel/code/typed/row_operators.cc).

// The further arguments are the first item, and whether the loop takes it for a row. Returns whether it may go on.
NativeStatus expect_rows(NativeCall& call) {
  Collection items(call);
  return done(call, items.start_packing() && items.packer()->table.expect(call.args[2]) &&
                        (items.packer()->table.expected_type() != nullptr) == (call.args[3] != 0));
}

// Gathers cells for a column. Their strings have to stay valid until it is flushed.
class CellBatch {
 public:
  explicit CellBatch(ColumnPacker& column) : column_(column) {}
  vm::FlatCell& next() {
    if (count_ == cells_.size()) flush();
    return cells_[count_++];
  }
  [[gnu::noinline]] void flush() { column_.add_batch({cells_.data(), std::exchange(count_, 0)}); }

 private:
  ColumnPacker& column_;
  std::array<vm::FlatCell, ColumnPacker::batch_cells> cells_;
  std::size_t count_ = 0;
};

// args: the packer, a field, a list of its values, and the boxes of those among them that are odd words.
NativeStatus pack_values(NativeCall& call) {
  Packer& packer = *packer_in(call.args[0]);
  CellBatch batch(packer.table.column(call.args[1]));
  const types::Type* const type = call.types[2]->args[0];
  std::span<const Slot> boxes = take_all(call.args[3]);
  vm::FlatCell scalar;
  const bool is_scalar = !type->is_ref && scalar.read(type, 0);
  const auto is_odd = [&](Slot value) { return !boxes.empty() && code::is_odd_word(value, type); };
  for (std::span<const Slot> values = take_all(call.args[2]); !values.empty(); values = values.subspan(1)) {
    if (is_scalar && !is_odd(values[0])) {
      const std::size_t count = boxes.empty() ? values.size() : std::ranges::find_if(values, is_odd) - values.begin();
      batch.flush();
      packer.table.column(call.args[1]).add_words(scalar.form, values.first(count));
      values = values.subspan(count - 1);
      continue;
    }
    const bool has_box = is_odd(values[0]);
    if (has_box ? !batch.next().read(call.types[3]->args[0], boxes[0]) : !batch.next().read(type, values[0]))
      return packer.mapper->give_up();
    boxes = boxes.subspan(has_box ? 1 : 0);
  }
  batch.flush();
  return done(call, 0);
}

[[gnu::always_inline]] inline vm::FlatCell flattened(const words::Cell& cell) {
  using enum vm::CellForm::Kind;
  if (cell.state <= words::Cell::State::none) return {};
  const auto format = static_cast<data::CellFormat>(cell.format & ~words::cell_with_origin);
  if (cell.state == words::Cell::State::text)
    return {
        {text, format != cell.format, format}, 0, cell.text, format != cell.format ? *cell.origin : std::string_view()};
  const bool is_real = cell.state == words::Cell::State::real, is_spelt = data::keeps_text(format);
  return {{is_real                                     ? real
           : cell.state == words::Cell::State::integer ? integer
                                                       : boolean,
           is_spelt, format},
          is_real ? vm::slot_of_float(cell.real) : static_cast<Slot>(cell.integer),
          {},
          is_spelt ? cell.text : std::string_view()};
}

[[gnu::flatten]] bool copy_cells(vm::Heap& heap, const words::ColumnBlock& block, std::size_t field,
                                 std::span<const Slot> rows, ColumnPacker& to) {
  // The dates or times of a file all have the same form, so only the first needs a box.
  std::vector<Slot> moments;
  const code::CellKind kind =
      dynamic_cast<const formats::TableScan*>(&block) ? code::CellKind::other : block.guess(field).kind;
  if (kind == code::CellKind::date || kind == code::CellKind::time) {
    moments.resize(block.row_count());
    block.write_words(field, {kind}, moments.data());
  }
  CellBatch batch(to);
  words::Cell room;
  vm::FlatCell boxed;
  for (const Slot row : rows) {
    if (!moments.empty() && moments[row] != code::odd_word && boxed.form.kind >= vm::CellForm::Kind::date &&
        !boxed.form.has_note) {
      batch.next() = {boxed.form, moments[row]};
    } else if (const words::Cell* const cell = block.find_cell(field, row, room)) {
      vm::FlatCell& flat = batch.next();
      flat = flattened(*cell);
    } else {
      if (!boxed.read(types::basic(types::TypeKind::any), block.make_cell(heap, field, row))) return false;
      batch.next() = boxed;
      batch.flush();  // The next box may move its strings.
    }
  }
  batch.flush();
  return true;
}

// args: the packer, a block, the rows that it has taken from that, and for each column its field in the block, or -1.
NativeStatus pack_block(NativeCall& call) {
  Packer& packer = *packer_in(call.args[0]);
  const words::ColumnBlock& block = *std::bit_cast<const words::ColumnBlock*>(call.args[1]);
  const std::span<const Slot> taken = take_all(call.args[2]);
  const std::vector<Slot> rows(taken.begin(), taken.end());
  const bool has_all = rows.size() == block.row_count() && std::ranges::adjacent_find(rows) == rows.end();
  const auto* const scan = has_all ? dynamic_cast<const formats::TableScan*>(&block) : nullptr;
  for (std::size_t i = 0; i < vm::list_count(call.args[3]); ++i) {
    const Slot field = vm::list_at(call.args[3], i);
    if (field == SIZE_MAX) continue;
    if (scan)
      packer.table.column(i).append(scan->column_of_block(field), rows.size());
    else if (block.is_blank(field))
      packer.table.column(i).add_nones(rows.size());
    else if (words::spent(call, sizeof(Slot) * rows.size());
             !copy_cells(call.heap, block, field, rows, packer.table.column(i)))
      return packer.mapper->give_up();
  }
  for (std::size_t i = 0; packer.unites_files && i < rows.size(); ++i)
    packer.mapper->note_item_in(block.line_of(rows[i]));
  packer.table.end_rows(rows.size());
  return packer.table.bytes() > vm::room_bytes(call.heap) ? packer.mapper->give_up() : done(call, 0);
}

constexpr vm::NativeEntry packing_entries[] = {{"kept.start", first_packer},
                                               {"kept.startPersisting", persisting_packer},
                                               {"kept.addSegment", collect_segment},
                                               {"kept.add", collect_item, 0b100, 0b11},
                                               {"kept.addPart", collect_part, 0b100, 0b11},
                                               {"kept.finish", finish_collection, 1},
                                               {"kept.expect", expect_rows, 0, 0b11},
                                               {"kept.addValues", pack_values, 0, 0b1100},
                                               {"kept.addBlock", pack_block, 0, 0b100}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable packing_natives;
const NativeTable packing_natives = dataflow::packing_entries;
}  // namespace m31::vm
