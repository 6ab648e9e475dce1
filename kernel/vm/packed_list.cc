#include "kernel/vm/packed_list.h"

#include <map>

#include "kernel/code/packed_uses.h"
#include "kernel/vm/fast_paths.h"
#include "kernel/vm/memos.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/saved_state.h"

namespace m31::vm {
namespace {

struct TablePart : data::Buffer {
  std::shared_ptr<const void> part;
  std::uint64_t serial = 0;
};

const TablePart& table_part_in(Slot token) { return *static_cast<TablePart*>(as<StrExt>(token)->buffer); }

Slot make_table_token(Heap& heap, std::shared_ptr<const void> part, std::size_t bytes) {
  static std::atomic<std::uint64_t> last_serial{0};
  auto* const buffer = new TablePart;
  buffer->release = [](data::Buffer* self) { delete static_cast<TablePart*>(self); };
  buffer->part = std::move(part);
  buffer->serial = ++last_serial;
  const Slot token = make_outside_string(heap, buffer, {}, flag_is_bytes | flag_shared, bytes);
  as<StrExt>(token)->length_bytes = bytes;
  return token;
}

using PartSizes = std::map<std::shared_ptr<const void>, std::size_t>;

PartSizes parts_of(const ColumnTable& table) {
  PartSizes parts;
  const auto add = [&](const TableColumn& column) {
    if (column.values) parts.emplace(column.values, column.values->bytes());
    if (column.codes) parts.emplace(column.codes, column.codes->bytes());
    if (column.rows) parts.emplace(column.rows, column.rows->bytes());
  };
  std::ranges::for_each(table.columns, add);
  add(table.variants.numbers);
  return parts;
}

Slot make_list_with_tokens(Heap& heap, ColumnTable table, PartSizes uncounted,
                           std::initializer_list<const Slot*> sources) {
  ENSURE(table.row_count > 0 && table.columns.size() == (table.row_type ? table.row_type->args.size() : 1),
         table.row_count, table.columns.size());
  const std::size_t count = table.row_count, own_bytes = table.columns.size() * sizeof(TableColumn);
  Root list(heap, make_list(heap, true, 1 + uncounted.size()));
  list_append(heap, list, make_table_token(heap, std::make_shared<const ColumnTable>(std::move(table)), own_bytes));
  for (const Slot* source : sources)
    for (std::size_t i = 1;
         is_packed(*source) && !distant_rows_of(*source) && i < object(as<List>(*source)->items)->high(); ++i)
      if (uncounted.erase(table_part_in(list_at(*source, i)).part) > 0) list_append(heap, list, list_at(*source, i));
  for (const auto& [part, bytes] : uncounted) list_append(heap, list, make_table_token(heap, part, bytes));
  list.as<List>()->header |= flag_wide | flag_shared;
  list.as<List>()->count = count;
  return list.get();
}

// A frozen list cannot be changed, so the rows are not kept in the list itself.
Memo& memo_of_rows(Fibril& fibril, Slot packed) {
  Memo& memo = Memos::of(fibril).at(nullptr, reinterpret_cast<std::uintptr_t>(&first_rows_of(packed)));
  const MemoInput serial{types::basic(types::TypeKind::int_), table_part_in(list_at(packed, 0)).serial};
  if (!memo.is_for({&serial, 1})) memo.begin({&serial, 1});
  return memo;
}

// The caller is about to make a row of args[0]. Nested loops would make the same rows again and again, so they
// get the unpacked list instead. Returns whether the argument is still packed.
bool stays_packed(NativeCall& call) {
  constexpr std::size_t passes_max = 3;
  if (!is_packed(call.args[0])) return false;
  if (distant_rows_of(call.args[0])) return true;  // Its rows need not fit in memory.
  Memo& memo = memo_of_rows(call.fibril, call.args[0]);
  if (!memo.use_result() && memo.add_computations(1) <= passes_max * list_count(call.args[0])) return true;
  call.args[0] = unpacked(call.fibril, call.args[0]);
  return false;
}

// The results of the next three functions are borrowed, like that of `list_get`.
NativeStatus unpack_list(NativeCall& call) { return done(call, unpacked(call.fibril, call.args[0])); }
std::int64_t fast_unpack_list(Stepper&, Slot& result, Slot list, Slot, Slot) noexcept {
  return is_packed(list) ? 0 : (result = list, 1);
}

// args: a list, an index.
NativeStatus item_of_list(NativeCall& call) {
  const std::size_t count = list_count(call.args[0]);
  const Slot at = static_cast<std::int64_t>(call.args[1]) < 0 ? call.args[1] + count : call.args[1];
  if (at >= count) return raise_index(call.fibril, call.args[0], call.args[1]), NativeStatus::raised;
  if (distant_rows_of(call.args[0])) return done(call, rows_of(call.args[0], at, 1).make_item(call.heap, 0));
  return done(call, stays_packed(call) ? table_of(call.args[0]).make_item(call.heap, at) : list_at(call.args[0], at));
}
std::int64_t fast_item_of_list(Stepper&, Slot& result, Slot list, Slot at, Slot) noexcept {
  return is_packed(list) || at >= list_count(list) ? 0 : (result = list_at(list, at), 1);
}

// A reader may stop early, so the first parts are short.
std::size_t rows_of_part(Slot packed, std::size_t first) {
  constexpr std::size_t cells_max = 8192;
  const ColumnTable& table = first_rows_of(packed);
  const std::size_t end = first < table.row_count ? table.row_count : list_count(packed);
  return std::min({end - first, 4 * first + 1, table_block_rows, cells_max / table.columns.size() + 1});
}

// The cells of the other fields are None.
Slot make_sparse_part(Heap& heap, Slot packed, std::size_t first, std::size_t count, std::uint64_t wanted) {
  if (wanted == code::all_field_bits || !first_rows_of(packed).has_names())
    return rows_of(packed, first, count).make_list(heap, 0, count, 1);
  const types::Type& type = *first_rows_of(packed).row_type;
  std::vector<std::uint32_t> fields;
  for (std::uint32_t i = 0; i < type.args.size(); ++i)
    if ((code::field_bit(type.names[i]) & wanted) != 0 || type.args[i]->kind != types::TypeKind::any)
      fields.push_back(i);
  return rows_of(packed, first, count, fields).sparse(fields).make_list(heap, 0, count, 1);
}

// args: a list, how many of its items a loop has had, and the bits of the fields that it reads. Returns the next ones.
NativeStatus part_for_loop(NativeCall& call) {
  const std::size_t first = std::min(call.args[1], list_count(call.args[0])), left = list_count(call.args[0]) - first;
  if (first == 0 ? stays_packed(call) : is_packed(call.args[0]) && left > 0) {
    const std::size_t count = rows_of_part(call.args[0], first);
    memo_of_rows(call.fibril, call.args[0]).add_computations(count);
    Memos::of(call.fibril).looped_rows += count;
    const Slot part = make_sparse_part(call.heap, call.args[0], first, count, call.args[2]);
    items_of(part)[count] = call.args[0];
    return done(call, part);
  }
  if (first == 0) return done(call, call.args[0]);
  // The fibril has been serialised in the middle of the loop, which has unpacked the list.
  const Slot rest = make_list(call.heap, true, left);
  for (std::size_t i = 0; i < left; ++i) share(items_of(rest)[i] = list_at(call.args[0], first + i));
  as<List>(rest)->count = left;
  return done(call, rest);
}
std::int64_t fast_part_for_loop(Stepper&, Slot& result, Slot list, Slot first, Slot) noexcept {
  return is_packed(list) || first > 0 ? 0 : (result = list, 1);
}

Slot list_is_packed(Slot list, Slot) { return is_packed(list); }
Slot list_is_distant(Slot list, Slot) { return distant_rows_of(list) != nullptr; }

constexpr NativeEntry packed_list_entries[] = {{"list.unpack", unpack_list, 0, 0, for_all_types<fast_unpack_list>},
                                               {"list.item", item_of_list, 0, 0, for_all_types<fast_item_of_list>},
                                               {"list.part", part_for_loop, 0, 0, for_all_types<fast_part_for_loop>},
                                               quick_entry<list_is_packed>("list.isPacked"),
                                               quick_entry<list_is_distant>("list.isDistant")};

}  // namespace

extern const NativeTable packed_list_natives;
const NativeTable packed_list_natives(packed_list_entries);

const ColumnTable& table_of(Slot packed) {
  ENSURE(!distant_rows_of(packed), list_count(packed));
  return first_rows_of(packed);
}

DistantRows* distant_rows_of(Slot any_object) {
  if (!is_packed_list(any_object) || object(list_at(any_object, 1))->kind() != ObjectKind::handle) return nullptr;
  return dynamic_cast<DistantRows*>(as<Handle>(list_at(any_object, 1))->object);
}

Slot make_distant_list(Heap& heap, ColumnTable first_rows, std::size_t count, const Root& handle) {
  const Slot list = make_packed_part(heap, std::move(first_rows), 0);
  items_of(list)[1] = handle.get();
  as<List>(list)->count = count;
  return list;
}

ColumnTable rows_of(Slot packed, std::size_t first, std::size_t count, std::span<const std::uint32_t> fields) {
  const ColumnTable& here = first_rows_of(packed);
  if (count == 0) first = 0;
  return first + count <= here.row_count ? here.slice(first, count)
                                         : distant_rows_of(packed)->fetch(first, count, fields);
}

const ColumnTable& first_rows_of(Slot packed) {
  ENSURE(is_packed(packed), list_count(packed));
  return *static_cast<const ColumnTable*>(table_part_in(list_at(packed, 0)).part.get());
}

std::size_t packed_rows_min() {
#ifdef M31_TORMENT
  constexpr std::size_t usual = 1;
#else
  constexpr std::size_t usual = 16'384;
#endif
  static const char* const setting = std::getenv("M31_PACKED_ROWS");
  static const std::size_t rows = setting ? std::max(std::strtoull(setting, nullptr, 10), 1ULL) : usual;
  return rows;
}

Slot make_packed_list(Heap& heap, ColumnTable table, std::initializer_list<const Slot*> sources) {
  PartSizes parts = parts_of(table);
  return make_list_with_tokens(heap, std::move(table), std::move(parts), sources);
}

Slot make_packed_part(Heap& heap, ColumnTable table, std::size_t new_bytes) {
  return make_list_with_tokens(heap, std::move(table), {{nullptr, new_bytes}}, {});
}

Slot list_of_table(Heap& heap, ColumnTable table, std::initializer_list<const Slot*> sources) {
  return table.row_count < packed_rows_min() ? table.make_list(heap)
                                             : make_packed_list(heap, std::move(table), sources);
}

Slot unpacked(Fibril& fibril, Slot list) {
  if (!is_packed(list)) return list;
  Memo& memo = memo_of_rows(fibril, list);
  if (const Slot known = memo.use_result()) return known;
  const Root packed(fibril.heap, list);
  const Slot rows = rows_of(list).make_list(fibril.heap);
  Memos::of(fibril).unpacked_rows += list_count(rows);
  share(rows);
  memo.keep(rows, false);
  return rows;
}

Slot packed_list_around(Slot part) {
  const bool has_spare = (object(part)->header & flag_ref_items) != 0 && as<List>(part)->room() == 1;
  return has_spare && is_packed_list(list_at(part, list_count(part))) ? list_at(part, list_count(part)) : 0;
}

Heap& ListItems::own_heap() {
  if (!holder_) holder_.reset(make_holder(), destroy);
  return holder_->heap;
}

Slot ListItems::at(std::size_t index) {
  if (!is_packed(list_)) return list_at(list_, index);
  if (!part_ || index - first_ >= list_count(part_)) {
    first_ = index;
    part_ = rows_of(list_, index, rows_of_part(list_, index)).make_list(own_heap());
  }
  return list_at(part_, index - first_);
}

Slot ListItems::all() {
  part_ = 0;
  return is_packed(list_) ? rows_of(list_).make_list(own_heap()) : list_;
}

}  // namespace m31::vm
