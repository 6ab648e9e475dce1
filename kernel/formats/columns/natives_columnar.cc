// A table column by column (column_lists.h) to and from its rows, and from a csv stream: what the functions of
// share/m31/table_operations.m31 work on.
#include <fmt/format.h>

#include <array>

#include "kernel/base/memory.h"
#include "kernel/data/packed_table.h"
#include "kernel/data/rows.h"
#include "kernel/formats/columns/column_lists.h"
#include "kernel/formats/csv/table_stream.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/held.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/lazy_stream.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/packed_list.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"
#include "kernel/words/streams/native_state.h"

namespace m31::formats {
namespace {

using types::Type;
using types::TypeKind;
using vm::Held;
using vm::Root;

constexpr std::size_t discarded_cells = 1 << 18;

void add_empty_columns(vm::Heap& heap, Root& table, const Type* row) {
  if (!row) return;
  for (const std::string_view name : types::field_names(row)) column_named(heap, table, name, 0);
}

// Returns the type of the rows if they are records of Anys that all have it, and otherwise null.
const Type* common_row_type(const Type* item, Slot rows) {
  if (vm::list_count(rows) == 0) return nullptr;
  const Type* const type = vm::held(item, vm::list_at(rows, 0)).type;
  const auto has_type = [&](Slot row) { return cancellable_work(sizeof(vm::Box)), vm::held(item, row).type == type; };
  return type->kind == TypeKind::record && !type->args.empty() && std::ranges::all_of(type->args, vm::is_boxed) &&
                 std::all_of(vm::items_of(rows), vm::items_of(rows) + vm::list_count(rows), has_type)
             ? type
             : nullptr;
}

NativeStatus split_like_rows(NativeCall& call, const Type* type) {
  const std::size_t count = vm::list_count(call.args[0]), width = type->args.size();
  Root table(call.heap, vm::make_map(call.heap, true, true, width));
  for (const std::string_view name : type->names) {
    const Root key(call.heap, vm::make_string(call.heap, name));
    const Slot cells = list_of_nones(call.heap, count);
    vm::map_append(call.heap, table, {vm::hash_text(name), key.get(), cells});
  }
  for (std::size_t i = 0; i < count; ++i) {
    vm::note_cancellable_work(cell_work * width);
    const Slot* cell = &vm::field_slot(vm::held(call.types[0]->args[0], vm::list_at(call.args[0], i)).value, 0);
    for (const vm::MapEntry& column : vm::entries_of(table.get())) vm::share(vm::items_of(column.value)[i] = *cell++);
  }
  return done(call, table.get());
}

NativeStatus split_packed_rows(NativeCall& call, const vm::ColumnTable& packed) {
  Root table(call.heap, vm::make_map(call.heap, true, true, packed.columns.size()));
  Root nones(call.heap, 0);  // The columns that a program does not read are blank, and share one list.
  for (std::size_t field = 0; field < packed.columns.size(); ++field) {
    const bool is_blank = packed.columns[field].is_blank();
    if (is_blank && !nones.get()) nones.set(list_of_nones(call.heap, packed.row_count));
    vm::share(nones.get());
    vm::map_put_text(call.heap, table, packed.row_type->names[field],
                     is_blank ? nones.get() : packed.only_column(field).make_list(call.heap));
  }
  return done(call, table.get());
}

// args: the rows, the word that asks.
NativeStatus split_rows(NativeCall& call) {
  if (vm::is_packed(call.args[0]) && vm::first_rows_of(call.args[0]).has_names())
    return split_packed_rows(call, vm::rows_of(call.args[0]));
  call.args[0] = vm::unpacked(call.fibril, call.args[0]);
  if (const Type* const type = common_row_type(call.types[0]->args[0], call.args[0]))
    return split_like_rows(call, type);
  const std::size_t count = vm::list_count(call.args[0]);
  Root table(call.heap, vm::make_map(call.heap, true, true, 0));
  if (const Type* const item = call.types[0]->args[0]; count == 0)
    add_empty_columns(call.heap, table, item->kind == TypeKind::any ? vm::row_type_of_empty(call.args[0]) : item);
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
      return call.raise(
          ErrorKind::type_error,
          fmt::format(
              "`{}` takes rows, such as records: item {} is {}{}", vm::text_of(call.args[1]), i, types::show(type),
              type->kind == TypeKind::list ? "; add `flatten` before it to get the items of a JSON array" : ""));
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
    if (const std::size_t bytes = sizeof(vm::Box) * fields.size(); i % discarded_cells == 0 && count > discarded_cells)
      vm::make_room_to_keep(call.heap, bytes * discarded_cells, (bytes + sizeof(vm::Box)) * count);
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
  names.reserve(vm::entries_of(call.args[0]).size());
  for (const vm::MapEntry& entry : vm::entries_of(call.args[0])) {
    if (!entry.hash || names.size() == data::table_columns_max)
      return call.raise(ErrorKind::limit_exceeded, "a table can have at most 16,384 columns");
    names.push_back(vm::text_of(entry.key));
    if (const std::size_t first = vm::list_count(column_at(call.args[0], 0)); vm::list_count(entry.value) != first)
      return call.raise(ErrorKind::value_error,
                        fmt::format("the columns differ in length: `{}` has {}, `{}` has {}", names[0], first,
                                    names.back(), vm::list_count(entry.value)));
  }
  const std::size_t width = names.size(), count = width ? vm::list_count(column_at(call.args[0], 0)) : 0;
  // Each group of a table asks for the same type, and finding one takes a lock.
  thread_local const Type* last_type = nullptr;
  if (!last_type || !std::ranges::equal(last_type->names, names))
    last_type = types::record_of(names, std::vector(width, types::basic(TypeKind::any)));
  const Type* const type = last_type;
  if (count == 0) return done(call, vm::make_empty_table(call.heap, width ? type : nullptr));
  Root rows(call.heap, list_of_nones(call.heap, count));
  vm::make_room_to_keep(call.heap, count * (sizeof(vm::Box) + 8 + 8 * width));
  for (std::size_t i = 0; i < count; ++i) {
    vm::note_cancellable_work(cell_work * width);
    const Slot row = vm::make_row_record(call.heap, type);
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

// args: an Any. The result is a copy of its Map, so no name is hashed again.
NativeStatus plain_columns(NativeCall& call) {
  const Held given = vm::held(call.args[0]);
  const auto is_column = [](const vm::MapEntry& entry) {
    return entry.hash && vm::held(entry.value).type->kind == TypeKind::list;
  };
  if (given.type->kind != TypeKind::map || given.type->args[0]->kind != TypeKind::string ||
      given.type->args[1]->kind != TypeKind::any || !std::ranges::all_of(vm::entries_of(given.value), is_column))
    return done(call, vm::make_map(call.heap, true, true, 0));
  vm::share(given.value);
  const Root table(call.heap, vm::own(call.heap, given.value));
  for (std::size_t i = 0; i < vm::entries_of(table.get()).size(); ++i) {
    const Type* const item = vm::held(column_at(table.get(), i)).type->args[0];
    const Root list(call.heap, vm::held(column_at(table.get(), i)).value);
    const Root cells(call.heap, vm::is_boxed(item) ? list.get() : list_of_nones(call.heap, vm::list_count(list.get())));
    for (std::size_t k = 0; !vm::is_boxed(item) && k < vm::list_count(list.get()); ++k) {
      vm::note_cancellable_work(cell_work);
      const Slot cell = shared_box(call.heap, item, vm::list_at(list.get(), k));
      vm::items_of(cells.get())[k] = cell;
    }
    vm::share(column_at(table.get(), i) = cells.get());
  }
  return done(call, table.get());
}

// args: a stream.
NativeStatus is_csv(NativeCall& call) {
  auto* const table = words::native_object<TableStream>(call.args[0]);
  if (table) table->begin_reading(call.fibril);
  if (table && !table->use.refusal.empty()) return call.raise(ErrorKind::value_error, table->use.refusal);
  return done(call, table != nullptr);
}

NativeStatus is_missing(NativeCall& call) { return done(call, vm::is_missing_number(call.args[0])); }

// args: a List[Any].
NativeStatus are_words_missing(NativeCall& call) { return done(call, are_words_missing_in(call.args[0])); }

// This is what a Map of changes does to the records of one type.
struct Reshaping {
  const Type *from = nullptr, *to = nullptr;
  std::vector<std::uint32_t> kept;
  std::vector<std::pair<std::string, std::optional<std::string>>> changes;

  static std::optional<std::string_view> new_name(const vm::MapEntry& change) {
    return change.value ? std::optional(vm::text_of(vm::held(change.value).value)) : std::nullopt;
  }
  bool is_for(const Type* row, Slot map) const {
    const auto is_same = [](const vm::MapEntry& given, const auto& known) {
      return given.hash && vm::text_of(given.key) == known.first && new_name(given) == known.second;
    };
    return row == from && std::ranges::equal(vm::entries_of(map), changes, is_same);
  }
  NativeStatus apply(NativeCall& call) const {
    const Root made(call.heap, vm::make_record(call.heap, to, 0));
    const auto fields = vm::field_types(from, 0);
    for (std::uint32_t i = 0; i < kept.size(); ++i) {
      const Slot cell = shared_box(call.heap, fields[kept[i]], vm::field_slot(vm::held(call.args[0]).value, kept[i]));
      vm::field_slot(made.get(), i) = cell;
    }
    return done(call, vm::make_box(call.heap, to->id, made.get(), true));
  }
};

// args: a row, and a Map[String, String?] with the new name of some columns, or None for those to leave out.
NativeStatus reshape_row(NativeCall& call) {
  const auto row = [&] { return vm::held(call.args[0]); };
  const Type* const type = row().type;
  const bool is_map = type->kind == TypeKind::map && type->args[0]->kind == TypeKind::string;
  if (!is_map && (!data::has_cells(type) || type->kind == TypeKind::tuple))
    return call.raise(ErrorKind::type_error, "a row must be a record or a Map, not " + types::show(type));
  const std::size_t width = is_map ? vm::entries_of(row().value).size() : data::cell_names(type).size();
  vm::note_cancellable_work(cell_work * width);
  thread_local std::array<Reshaping, 4> recent;  // Several stages of a flow take turns.
  for (const Reshaping& known : recent)
    if (known.is_for(type, call.args[1])) return known.apply(call);
  std::vector<std::string_view> names;
  std::vector<std::uint32_t> kept;
  for (std::uint32_t i = 0; i < width; ++i) {
    if (is_map && !vm::entries_of(row().value)[i].hash) continue;
    const std::string_view name = is_map ? vm::text_of(vm::entries_of(row().value)[i].key) : data::cell_names(type)[i];
    const vm::MapEntry* const change = vm::map_find_text(call.args[1], name);
    if (change && !change->value) continue;
    names.push_back(change ? vm::text_of(vm::held(change->value).value) : name);
    kept.push_back(i);
  }
  std::vector<std::string_view> sorted = names;
  std::ranges::sort(sorted);
  if (const auto twice = std::ranges::adjacent_find(sorted); twice != sorted.end())
    return call.raise(ErrorKind::value_error, fmt::format("renameColumns: two columns would be called `{}`", *twice));
  const Type* const any = types::basic(TypeKind::any);
  if (!is_map) {
    Reshaping found{type, types::record_of(names, std::vector(names.size(), any)), std::move(kept)};
    for (const vm::MapEntry& change : vm::entries_of(call.args[1]))
      if (change.hash) found.changes.emplace_back(vm::text_of(change.key), Reshaping::new_name(change));
    std::shift_right(recent.begin(), recent.end(), 1);
    return (recent[0] = std::move(found)).apply(call);
  }
  const Type* const made_type = types::map_of(type->args[0], any);
  const std::vector<std::string> keys(names.begin(), names.end());
  Root made(call.heap, vm::make_map(call.heap, true, true, keys.size()));
  for (std::uint32_t i = 0; i < kept.size(); ++i) {
    const Slot cell = shared_box(call.heap, type->args[1], vm::entries_of(row().value)[kept[i]].value);
    vm::map_put_text(call.heap, made, keys[i], cell);
  }
  return done(call, vm::make_box(call.heap, made_type->id, made.get(), true));
}

// args: an unread stream, an argument of `renameColumns` or `dropColumns`, and the numbers of the arguments that lead
// from that stream to a call of `_reshaped`. Returns whether that call makes these changes, in this order.
NativeStatus is_reshaped_by(NativeCall& call) {
  Slot stream = call.args[0];
  for (std::uint32_t i = 2; i < call.arg_count && vm::unread_function_of(stream); ++i)
    stream = vm::argument_of(stream, call.args[i]);
  if (!vm::unread_function_of(stream)) return done(call, 0);
  Reshaping wanted;
  if (call.types[1]->kind == TypeKind::map) {
    for (const vm::MapEntry& change : vm::entries_of(call.args[1]))
      if (change.hash) wanted.changes.emplace_back(vm::text_of(change.key), vm::text_of(change.value));
  } else {
    for (std::size_t i = 0; i < vm::list_count(call.args[1]); ++i)
      wanted.changes.emplace_back(vm::text_of(vm::list_at(call.args[1], i)), std::nullopt);
  }
  return done(call, wanted.is_for(nullptr, vm::argument_of(stream, 1)));
}

// args: a row, and a List[String]. Returns the first of these names that the row has, or None.
NativeStatus shared_field(NativeCall& call) {
  const Held row = vm::held(call.args[0]);
  const bool is_map = row.type->kind == TypeKind::map && row.type->args[0]->kind == TypeKind::string;
  for (std::size_t i = 0; i < vm::list_count(call.args[1]); ++i) {
    vm::note_cancellable_work(cell_work);
    const Slot name = vm::list_at(call.args[1], i);
    if (is_map ? vm::map_find_text(row.value, vm::text_of(name)) != nullptr
               : types::field_index(row.type, vm::text_of(name)) >= 0)
      return done(call, shared_box(call.heap, types::basic(TypeKind::string), name));
  }
  return done(call, 0);
}

// args: the message.
NativeStatus warn_of_table(NativeCall& call) {
  vm::warn(call.fibril, std::string(vm::text_of(call.args[0])));
  return done(call, 0);
}

// Unlike vm::warn, this does not make a call on a packed table start again on its rows.
NativeStatus note_on_table(NativeCall& call) {
  if (call.fibril.host) call.fibril.host->warn(call.fibril, std::string(vm::text_of(call.args[0])));
  return done(call, 0);
}

constexpr vm::NativeEntry columns_entries[] = {{"columns.split", split_rows},
                                               {"columns.zip", zip_columns<false>},
                                               {"columns.consume", zip_columns<true>},
                                               {"columns.plain", plain_columns},
                                               {"columns.isCsv", is_csv},

                                               {"columns.isMissing", is_missing},
                                               {"columns.areWordsMissing", are_words_missing},
                                               {"columns.reshape", reshape_row},
                                               {"columns.isReshapedBy", is_reshaped_by},
                                               {"columns.sharedField", shared_field},
                                               {"columns.note", note_on_table},
                                               {"columns.warn", warn_of_table}};

}  // namespace
}  // namespace m31::formats

namespace m31::vm {
extern const NativeTable columns_natives;
const NativeTable columns_natives = formats::columns_entries;
}  // namespace m31::vm
