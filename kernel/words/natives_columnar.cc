// A table column by column, a Map[String, List[Any]], to and from its rows, a csv stream and its packed form: what the
// words of share/m31/table_words.m31 work on. Boxes are never changed, so equal cells share one where that is cheap to
// see.
#include <fmt/format.h>

#include "kernel/base/memory.h"
#include "kernel/data/moment.h"
#include "kernel/data/packed_table.h"
#include "kernel/data/rows.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/held.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"
#include "kernel/words/csv/table_stream.h"
#include "kernel/words/streams/native_state.h"

namespace m31::words {
namespace {

using types::Type;
using types::TypeKind;
using vm::Held;
using vm::Root;
using Packed = data::PackedCell;

constexpr std::size_t cell_work = 64, shared_boxes = 1 << 15, discarded_cells = 1 << 18;

Slot& column_at(Slot table, std::size_t i) { return vm::entries_of(table)[i].value; }

Slot nones(vm::Heap& heap, std::size_t count) {
  const Slot list = vm::make_list(heap, true, count);
  vm::as<vm::List>(list)->count = count;
  return list;
}

// Its number; a new one has `rows` Nones.
std::size_t column_named(vm::Heap& heap, Root& table, std::string_view name, std::size_t rows) {
  if (const vm::MapEntry* known = vm::map_find_text(table.get(), name))
    return known - vm::entries_of(table.get()).data();
  if (table.as<vm::Map>()->used == data::table_columns_max) throw vm::LimitPassed("a table has 16,384 columns at most");
  const std::string kept(name);
  vm::map_put_text(heap, table, kept, nones(heap, rows));
  return table.as<vm::Map>()->used - 1;
}

void append_cell(vm::Heap& heap, Slot column, Slot cell) {
  if (auto* list = vm::as<vm::List>(column); list->room() > 0) {
    list->slots()[list->count++] = cell;
    return;
  }
  Root kept(heap, column);
  vm::list_append(heap, kept, cell);
}

Slot shared_box(vm::Heap& heap, const Type* type, Slot value) {
  const Slot box = vm::boxed_part(heap, type, value);
  vm::share(box);
  return box;
}

// args: the rows, the word that asks.
NativeStatus split_rows(NativeCall& call) {
  const std::size_t count = vm::list_count(call.args[0]);
  Root table(call.heap, vm::make_map(call.heap, true, true, 0));
  const Type* last = nullptr;
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < count; ++i) {
    const auto row = [&] { return vm::held(call.types[0]->args[0], vm::list_at(call.args[0], i)); };
    const auto put = [&](std::size_t place, Slot cell) { vm::items_of(column_at(table.get(), place))[i] = cell; };
    const Type* const type = row().type;
    if (type->kind == TypeKind::map) {
      for (std::size_t e = 0; e < vm::entries_of(row().value).size(); ++e) {
        vm::note_cancellable_work(cell_work);
        if (!vm::entries_of(row().value)[e].hash) continue;
        const Held key = vm::held(type->args[0], vm::entries_of(row().value)[e].key);
        const std::size_t place =
            key.type->kind == TypeKind::string
                ? column_named(call.heap, table, vm::text_of(key.value), count)
                : column_named(call.heap, table, data::display(key.type, vm::read(key.type, key.value)), count);
        put(place, shared_box(call.heap, type->args[1], vm::entries_of(row().value)[e].value));
      }
      continue;
    }
    if (type->kind == TypeKind::none) continue;
    if (type != last && !data::has_cells(type))
      return call.raise(ErrorKind::type_error, fmt::format("`{}` takes rows, such as records: item {} is {}",
                                                           vm::text_of(call.args[1]), i, types::show(type)));
    const auto fields = vm::field_types(type, 0);
    if (std::exchange(last, type) != type) {
      places.clear();
      for (std::size_t f = 0; f < fields.size(); ++f)
        places.push_back(column_named(
            call.heap, table,
            type->kind == TypeKind::tuple ? fmt::format("column {}", f + 1) : std::string(data::cell_names(type)[f]),
            count));
    }
    vm::note_cancellable_work(cell_work * fields.size());
    Root record(call.heap, row().value);
    for (std::uint32_t f = 0; f < fields.size(); ++f)
      put(places[f], shared_box(call.heap, fields[f], vm::field_slot(record.get(), f)));
  }
  return done(call, table.get());
}

// REQUIRES: no entry was removed. If it `consumes` them, nobody reads the columns afterwards: their pages become rows.
template <bool consumes>
NativeStatus zip_columns(NativeCall& call) {
  std::vector<std::string_view> names;
  for (const vm::MapEntry& entry : vm::entries_of(call.args[0])) {
    if (!entry.hash || names.size() == data::table_columns_max)
      return call.raise(ErrorKind::limit_exceeded, "a table has 16,384 columns at most");
    names.push_back(vm::text_of(entry.key));
    if (const std::size_t first = vm::list_count(column_at(call.args[0], 0)); vm::list_count(entry.value) != first)
      return call.raise(ErrorKind::value_error,
                        fmt::format("the columns differ in length: `{}` has {}, `{}` has {}", names[0], first,
                                    names.back(), vm::list_count(entry.value)));
  }
  const std::size_t width = names.size(), count = width ? vm::list_count(column_at(call.args[0], 0)) : 0;
  const Type* const type = types::record_of(names, std::vector(width, types::basic(TypeKind::any)));
  Root rows(call.heap, nones(call.heap, count));
  vm::make_room_to_keep(call.heap, count * (sizeof(vm::Box) + 8 + 8 * width));
  for (std::size_t i = 0; i < count; ++i) {
    vm::note_cancellable_work(cell_work * width);
    const Slot row =
        width < 32 ? vm::make_fixed(call.heap, width, (1U << width) - 1) : vm::make_record(call.heap, type, 0);
    Slot* field = &vm::field_slot(row, 0);
    for (const vm::MapEntry& column : vm::entries_of(call.args[0])) vm::share(*field++ = vm::list_at(column.value, i));
    const Slot box = vm::make_box(call.heap, type->id, row, true);
    vm::items_of(rows.get())[i] = box;
    if (consumes && (i + 1) % discarded_cells == 0)
      for (const vm::MapEntry& column : vm::entries_of(call.args[0]))
        discard_pages(vm::items_of(column.value), sizeof(Slot) * i);
  }
  return done(call, rows.get());
}

NativeStatus is_csv(NativeCall& call) { return done(call, native_object<TableStream>(call.args[0]) != nullptr); }

// Texts and small numbers come again and again.
Slot cached_cell(vm::Heap& heap, Root& cache, const Cell& cell) {
  const bool is_text = cell.state == Cell::State::text;
  if (!is_text && (cell.state != Cell::State::integer || cell.format != data::plain_cell ||
                   static_cast<std::uint64_t>(cell.integer) >= shared_boxes / 2))
    return boxed_cell(heap, cell);
  const std::size_t place =
      is_text ? shared_boxes / 2 + (vm::hash_text(cell.text) >> 50) % (shared_boxes / 2) : cell.integer;
  Slot box = vm::list_at(cache.get(), place);
  if (box &&
      (!is_text || (vm::cell_format(box) == cell.format && vm::text_of(vm::as<vm::Box>(box)->value) == cell.text)))
    return box;
  box = boxed_cell(heap, cell);
  vm::share(box);
  return vm::items_of(cache.get())[place] = box;
}

NativeStatus read_columns(NativeCall& call) {
  enum : std::uint32_t { of_stream, of_table, of_cache, of_count, slots };
  if (!resumed(call)) {
    suspend_with(call, slots, 3);
    state_slot(call, of_table) = vm::make_map(call.heap, true, true, 0);
    state_slot(call, of_cache) = nones(call.heap, shared_boxes);
  }
  auto* const stream = native_object<TableStream>(state_slot(call, of_stream));
  if (!stream) return call.raise(ErrorKind::type_error, "this stream is not one of csv");
  Root table(call.heap, state_slot(call, of_table)), cache(call.heap, state_slot(call, of_cache));
  const Type* last = nullptr;
  std::vector<std::size_t> places;
  do {
    bool found = false;
    if (const NativeStatus status = stream->read_next(call, found); status != NativeStatus::done) return status;
    if (!found) return done(call, table.get());
    const std::size_t before = state_slot(call, of_count)++;
    vm::make_room_to_keep(call.heap, vm::large_bytes, before * stream->all_cells().size() * sizeof(vm::Box));
    if (std::exchange(last, stream->row_type()) != stream->row_type()) {
      places.clear();
      for (const std::string_view name : types::field_names(last))
        places.push_back(column_named(call.heap, table, name, before));
    }
    for (std::size_t i = 0; i < places.size(); ++i) {
      const Slot cell = cached_cell(call.heap, cache, stream->all_cells()[i]);
      append_cell(call.heap, column_at(table.get(), places[i]), cell);
    }
  } while (call.fuel >= 0);
  return NativeStatus::again;
}

// Also as spreadsheets and databases write times: with a blank, without seconds, and without a zone, which is UTC then.
std::optional<data::Datum> loose_moment(const Type* type, std::string_view text) {
  if (auto exact = data::moment_of(type, text); exact || text.size() < 10 || text.size() > 40) return exact;
  std::string whole = std::string(text) + (text.size() == 10 ? "T00:00" : "");
  if (whole[10] == ' ') whole[10] = 'T';
  if (whole.size() >= 16 && whole[16] != ':') whole.insert(16, ":00");
  if (whole.ends_with("+00")) whole.resize(whole.size() - 3);
  const std::size_t zone = whole.find_first_of("Z+-", 11);
  return data::moment_of(type, whole + (zone == std::string::npos ? "Z" : zone + 3 == whole.size() ? ":00" : ""));
}

bool is_gap(Slot cell) {
  const Held x = vm::held(cell);
  return !cell || (x.type->kind == TypeKind::string && data::is_missing(vm::text_of(x.value)));
}

// Nothing: it is no such value. An Int that a Float cannot hold is no Float.
std::optional<Slot> cell_as(vm::Heap& heap, const Type* type, Slot cell) {
  Held x = vm::held(cell);
  if (x.type == type) return cell;
  if (is_gap(cell)) return 0;
  if (x.type->kind == TypeKind::string) {
    const std::string_view text = vm::text_of(x.value);
    if (type->kind == TypeKind::named) {
      const auto moment = loose_moment(type, text);
      return moment ? std::optional(shared_box(heap, type, vm::build(heap, type, *moment))) : std::nullopt;
    }
    Cell read;
    if (vm::cell_format(cell) == data::code_cell || !read_cell({}, text, read) || read.state == Cell::State::text)
      return std::nullopt;
    x = {types::basic(kind_of(read)), read.state == Cell::State::real ? vm::slot_of_float(read.real) : read.integer};
  }
  if (const auto whole = static_cast<std::int64_t>(x.value);
      x.type->kind == TypeKind::int_ && type->kind == TypeKind::float_ && whole <= 1LL << 53 && whole >= -(1LL << 53))
    x = {type, vm::slot_of_float(static_cast<double>(whole))};
  return x.type == type ? std::optional(shared_box(heap, type, x.value)) : std::nullopt;
}

// args: the cells, Type[T]. Each as a T or None; the list ends before the first that is neither.
NativeStatus column_as(NativeCall& call) {
  const Type* const type = call.types[1]->args[0];
  const std::size_t count = vm::list_count(call.args[0]);
  std::size_t same = 0;
  for (; same < count && vm::held(vm::list_at(call.args[0], same)).type == type; ++same)
    vm::note_cancellable_work(sizeof(vm::Box));
  if (same == count) {
    vm::share(call.args[0]);
    return done(call, call.args[0]);
  }
  if (same == 0 && !cell_as(call.heap, type, vm::list_at(call.args[0], 0))) return done(call, nones(call.heap, 0));
  Root made(call.heap, vm::make_list(call.heap, true, count));
  std::vector<std::uint32_t> seen(
      std::bit_ceil(std::min(count, shared_boxes)));  // by address: where that box may have stood before
  for (std::uint32_t i = 0; i < count; ++i) {
    vm::note_cancellable_work(cell_work);
    const Slot cell = vm::list_at(call.args[0], i);
    const std::uint32_t before = std::exchange(seen[cell / 8 & (seen.size() - 1)], i);
    const auto converted = before < i && vm::list_at(call.args[0], before) == cell ? vm::list_at(made.get(), before)
                                                                                   : cell_as(call.heap, type, cell);
    if (!converted) break;
    append_cell(call.heap, made.get(), *converted);
  }
  return done(call, made.get());
}

// Of Type[{..}]: the types of the fields, as they are written.
NativeStatus field_type_names(NativeCall& call) {
  const Type* const record = call.types[0]->args[0];
  const auto names = types::field_names(record);
  if (names.empty()) return call.raise(ErrorKind::type_error, "the types of columns are a record: {amount: Float}");
  Root made(call.heap, vm::make_map(call.heap, true, true, 0));
  for (std::size_t i = 0; i < names.size(); ++i)
    vm::map_put_text(call.heap, made, names[i], vm::make_string(call.heap, types::show(vm::field_types(record, 0)[i])));
  return done(call, made.get());
}

NativeStatus is_missing(NativeCall& call) { return done(call, !call.args[0] || vm::is_missing_cell(call.args[0])); }

Packed packed_cell(Slot cell, std::string& room) {
  const auto [type, value] = vm::held(cell);
  switch (type->kind) {
    case TypeKind::none:
      return {};
    case TypeKind::int_:
      return {Packed::Kind::integer, value};
    case TypeKind::float_:
      return {Packed::Kind::real, value};
    case TypeKind::boolean:
      return {Packed::Kind::boolean, value};
    case TypeKind::duration:
      return {Packed::Kind::duration, value};
    case TypeKind::string:
      return {Packed::Kind::text, 0, vm::text_of(value)};
    case TypeKind::bytes:
      return {Packed::Kind::bytes, 0, vm::text_of(value)};
    default:
      room = data::display(type, vm::read(type, value));
  }
  return {!data::is_moment(type) ? Packed::Kind::text
          : room.contains('T')   ? Packed::Kind::time
                                 : Packed::Kind::day,
          0, room};
}

// args: a Map of tables by their names. Each as a sized name and a sized table.
NativeStatus pack_tables(NativeCall& call) {
  std::string all, room;
  for (const vm::MapEntry& table : vm::entries_of(call.args[0])) {
    if (!table.hash) continue;
    std::vector<std::string_view> names;
    std::vector<Slot> columns;
    std::vector<bool> has_numbers;  // beside which "" and NA are missing ones
    for (const vm::MapEntry& column : vm::entries_of(table.value)) {
      if (!column.hash) continue;
      names.push_back(vm::text_of(column.key));
      columns.push_back(column.value);
      has_numbers.push_back(std::any_of(vm::items_of(column.value),
                                        vm::items_of(column.value) + vm::list_count(column.value),
                                        [](Slot cell) { return data::is_number(vm::held(cell).type); }));
    }
    std::string bytes;
    data::write_column_names(names, bytes);
    for (std::size_t row = 0; !columns.empty() && row < vm::list_count(columns[0]); ++row)
      for (std::size_t i = 0; i < columns.size(); ++i) {
        const Slot cell = row < vm::list_count(columns[i]) ? vm::list_at(columns[i], row) : 0;
        const Packed packed = packed_cell(has_numbers[i] && vm::is_missing_cell(cell) ? 0 : cell, room);
        packed.write(bytes);
        cancellable_work(cell_work + packed.text.size(), all.size() + bytes.size());
      }
    data::write_sized(vm::text_of(table.key), all);
    data::write_sized(bytes, all);
  }
  return done(call, vm::make_string(call.heap, all, true));
}

Slot unpacked_cell(NativeCall& call, const Packed& cell) {
  constexpr TypeKind kinds[] = {TypeKind::none,    TypeKind::int_,     TypeKind::float_,
                                TypeKind::boolean, TypeKind::duration, TypeKind::string,
                                TypeKind::bytes,   TypeKind::string,   TypeKind::string};
  const Type* const moment_type = call.types[cell.kind == Packed::Kind::day ? 1 : 2]->args[0];
  if (const auto moment = cell.kind >= Packed::Kind::day ? loose_moment(moment_type, cell.text) : std::nullopt)
    return shared_box(call.heap, moment_type, vm::build(call.heap, moment_type, *moment));
  const Type* const type = types::basic(kinds[static_cast<int>(cell.kind)]);
  return shared_box(call.heap, type,
                    type->is_ref ? vm::make_string(call.heap, cell.text, cell.kind == Packed::Kind::bytes)
                    : cell.kind == Packed::Kind::boolean ? cell.bits != 0
                                                         : cell.bits);
}

// args: the bytes, which the helper made of hostile ones; Type[time.Date], Type[time.Time].
NativeStatus unpack_table(NativeCall& call) {
  const data::Text kept = counted_text(call.args[0]);
  std::string_view bytes = kept.view();
  const std::vector<std::string> names = data::read_column_names(bytes);
  Root table(call.heap, vm::make_map(call.heap, true, true, 0));
  for (std::size_t i = 0; i < names.size(); ++i) {
    const std::string name = names[i].empty() ? fmt::format("column {}", i + 1) : names[i];
    for (int n = 1; column_named(call.heap, table, n == 1 ? name : name + std::to_string(n), 0) != i; ++n)
      cancellable_work(cell_work);
  }
  for (std::size_t i = 0; !bytes.empty(); i = (i + 1) % names.size()) {
    Packed packed;
    if (names.empty() || !packed.read(bytes)) return call.raise(ErrorKind::bad_data, "the parser's answer is damaged");
    vm::note_cancellable_work(cell_work);
    const Slot cell = unpacked_cell(call, packed);
    append_cell(call.heap, column_at(table.get(), i), cell);
  }
  return done(call, table.get());
}

constexpr vm::NativeEntry columns_entries[] = {
    {"columns.split", split_rows},   {"columns.zip", zip_columns<false>}, {"columns.consume", zip_columns<true>},
    {"columns.isCsv", is_csv},       {"columns.read", read_columns},      {"columns.types", field_type_names},
    {"columns.as", column_as},       {"columns.isMissing", is_missing},   {"columns.pack", pack_tables},
    {"columns.unpack", unpack_table}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable columns_natives;
const NativeTable columns_natives = words::columns_entries;
}  // namespace m31::vm
