// The native functions that make one packed list of another (share/m31/kept_tables.m31). Those that return an empty
// list for some input leave it to the function for ordinary lists.
#include <numeric>
#include <set>

#include "kernel/dataflow/kept/packed_arguments.h"
#include "kernel/dataflow/kept/persisted_table.h"
#include "kernel/dataflow/kept/table_packer.h"
#include "kernel/dataflow/kept/table_sum.h"
#include "kernel/dataflow/kept/typed_column.h"
#include "kernel/dataflow/keyed/word_lists.h"
#include "kernel/formats/segments/table_scan.h"
#include "kernel/vm/direct_cast.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/packed_list.h"
#include "kernel/vm/work.h"
#include "kernel/words/streams/marked_source.h"

namespace m31::dataflow {
namespace {

using vm::ColumnTable;

// A list that was packed a moment ago is not any more if its fibril has been serialised since.
const ColumnTable* named_table_in(Slot list) {
  return vm::is_packed(list) && vm::first_rows_of(list).has_names() ? &vm::first_rows_of(list) : nullptr;
}
// Its rows are records of Anys in boxes, as all functions on columns return them.
ColumnTable table_of_cells(std::span<const std::string_view> names, std::vector<vm::TableColumn> columns,
                           std::size_t rows) {
  return {record_of_cells(names), true, rows, std::move(columns)};
}

NativeStatus scan_table(NativeCall& call) {
  words::before_flow(call);
  if (!vm::is_packed(call.args[0])) return refuse_rows(call);
  if (vm::DistantRows* const distant = vm::distant_rows_of(call.args[0]))
    return done(call, vm::make_handle(call.heap, static_cast<PersistedTable*>(distant)->scan()));
  return done(call, vm::make_handle(call.heap, formats::TableScan::open(vm::table_of(call.args[0]), may_pack(call))));
}

NativeStatus scan_names(NativeCall& call) {
  words::before_flow(call);
  const ColumnTable* const table = named_table_in(call.args[0]);
  return table ? done(call, vm::make_handle(call.heap, formats::TableScan::open_names(*table, may_pack(call))))
               : refuse_rows(call);
}

// args: the number of the key of each row or -1, the group of each key, how many groups there are, an empty list (var).
NativeStatus rows_by_group(NativeCall& call) {
  const vm::RowNumbers groups = row_numbers_in(call.args[1], call.args[2]);
  const std::size_t count = vm::list_count(call.args[0]);
  lengthen(call.heap, call.args[3] = vm::make_list(call.heap, false, 0), call.args[2] + 1);
  const Slot rows = vm::make_list(call.heap, false, count);
  const std::span keys(vm::items_of(call.args[0]), count), borders(vm::items_of(call.args[3]), call.args[2] + 1);
  for (const Slot key : keys)
    if (key != SIZE_MAX) ++borders[groups[key]];
  std::partial_sum(borders.begin(), borders.end(), borders.begin());
  vm::as<vm::List>(rows)->count = borders.back();
  for (std::size_t row = count; row-- > 0; cancellable_work(sizeof(Slot)))
    if (keys[row] != SIZE_MAX) vm::items_of(rows)[--borders[groups[keys[row]]]] = row;
  return done(call, rows);
}

// args: a list, the first row of each group and then the end.
NativeStatus scan_groups(NativeCall& call) {
  words::before_flow(call);
  const std::optional<ColumnTable> table = table_for(call.types[0]->args[0], call.args[0]);
  if (!table) return refuse_rows(call);
  vm::RowNumbers borders = row_numbers_in(call.args[1], table->row_count + 1);
  return done(call, vm::make_handle(call.heap, formats::TableScan::open(*table, may_pack(call), std::move(borders))));
}

// args: a list, and one that was made of it and may share its columns.
NativeStatus count_as_derived(NativeCall& call) {
  return vm::is_packed(call.args[1]) ? derived_from_first(call, vm::table_of(call.args[1])) : done(call, call.args[1]);
}

// The rows are fetched in their stored order, and only the selected ones are kept.
ColumnTable fetch_selected(const NativeCall& call, vm::RowNumbers rows) {
  std::vector<std::uint32_t> sorted(rows.begin(), rows.end());
  std::ranges::sort(sorted, [](auto a, auto b) { return cancellable_work(sizeof a), a < b; });
  TablePacker packer(call.types[0]->args[0], false);
  for (auto next = sorted.begin(); next != sorted.end();) {
    const std::uint32_t first = *next;
    vm::RowNumbers near;
    while (next != sorted.end() && *next - first < vm::table_block_rows) near.push_back(*next++ - first);
    packer.add(vm::rows_of(call.args[0], first, next[-1] - first + 1).select(std::move(near)));
    cancellation_point(packer.bytes());
  }
  for (std::uint32_t& row : rows)
    cancellable_work(sizeof(vm::Box)), row = std::ranges::lower_bound(sorted, row) - sorted.begin();
  return std::move(packer).finish().select(std::move(rows));
}

// args: a packed list, the numbers of some rows.
NativeStatus select_rows(NativeCall& call) {
  if (!vm::is_packed(call.args[0])) return refuse_rows(call);
  vm::RowNumbers rows = row_numbers_in(call.args[1], vm::list_count(call.args[0]));
  return derived_from_first(call, vm::distant_rows_of(call.args[0]) && !rows.empty()
                                      ? fetch_selected(call, std::move(rows))
                                      : vm::first_rows_of(call.args[0]).select(std::move(rows)));
}

NativeStatus names_of_columns(NativeCall& call) {
  vm::Root names(call.heap, vm::make_list(call.heap, true, 0));
  if (const ColumnTable* const table = named_table_in(call.args[0]))
    for (const std::string_view name : table->row_type->names)
      vm::list_append(call.heap, names, vm::make_string(call.heap, name));
  return done(call, names.get());
}

// args: a list of records that can be packed, the name of one of their fields.
NativeStatus cells_of_column(NativeCall& call) {
  const bool is_distant = vm::distant_rows_of(call.args[0]) != nullptr;
  std::optional<ColumnTable> table =
      is_distant ? vm::first_rows_of(call.args[0]) : table_for(call.types[0]->args[0], call.args[0]);
  const int field = table && table->has_names() ? types::field_index(table->row_type, vm::text_of(call.args[1])) : -1;
  if (is_distant && field >= 0)
    table = vm::rows_of(call.args[0], 0, vm::list_count(call.args[0]), std::array{static_cast<std::uint32_t>(field)});
  return !table || field < 0 ? refuse_rows(call) : derived_from_first(call, table->only_column(field));
}

// args: a table or an empty list, the name of a column to replace or to add, its cells.
NativeStatus set_column(NativeCall& call) {
  const std::optional<ColumnTable> cells = table_for(types::basic(types::TypeKind::any), call.args[2]);
  const bool is_first = vm::list_count(call.args[0]) == 0;
  std::optional<ColumnTable> table = is_first ? ColumnTable() : table_for(call.types[0]->args[0], call.args[0]);
  if (!cells || cells->row_type || !table || (!is_first && !table->has_names())) return declined(call);
  ENSURE(is_first || cells->row_count == table->row_count, cells->row_count, table->row_count);
  std::vector<std::string_view> names;
  if (!is_first) names.append_range(table->row_type->names);
  const auto field = static_cast<std::size_t>(std::ranges::find(names, vm::text_of(call.args[1])) - names.begin());
  if (field == names.size()) names.push_back(vm::text_of(call.args[1]));
  table->columns.resize(names.size());
  table->columns[field] = cells->columns[0];
  return derived_from(call, table_of_cells(names, std::move(table->columns), cells->row_count),
                      {call.args, call.args + 2});
}

// args: a list, a Map[String, String?] with the new name of some columns, or None for those to leave out.
NativeStatus reshape_table(NativeCall& call) {
  const ColumnTable* const table = named_table_in(call.args[0]);
  std::vector<std::string_view> names;
  std::vector<vm::TableColumn> columns;
  std::size_t changes = 0;
  for (std::size_t field = 0; table && field < table->columns.size(); ++field) {
    const vm::MapEntry* const change = vm::map_find_text(call.args[1], table->row_type->names[field]);
    changes += change ? 1 : 0;
    if (change && !change->value) continue;
    names.push_back(change ? vm::text_of(vm::held(change->value).value) : table->row_type->names[field]);
    columns.push_back(table->columns[field]);
  }
  if (names.empty() || changes < vm::as<vm::Map>(call.args[1])->live ||
      std::set(names.begin(), names.end()).size() < names.size())
    return declined(call);
  return derived_from_first(call, table_of_cells(names, std::move(columns), table->row_count));
}

// This is the next function for the cells of one column, whose name is its second argument.
NativeStatus type_cells(NativeCall& call) {
  const vm::Root whole(call.heap, call.args[0]);
  ColumnTable cells = vm::table_of(whole.get());
  const std::optional<vm::TableColumn> column = typed_column(call, cells);
  if (!column) return declined(call);
  cells.columns = {*column};
  call.args[0] = whole.get();
  return derived_from_first(call, std::move(cells));
}

// It has the arguments of `typed.byCells`, but the first is a whole table.
NativeStatus type_table(NativeCall& call) {
  if (vm::is_packed(call.args[0]) && !vm::table_of(call.args[0]).row_type && !vm::text_of(call.args[1]).empty())
    return type_cells(call);
  const ColumnTable* const table = named_table_in(call.args[0]);
  if (!table) return declined(call);
  const vm::Root whole(call.heap, call.args[0]);
  std::vector<vm::TableColumn> columns;
  for (const std::string_view name : table->row_type->names) {
    call.args[1] = vm::make_string(call.heap, name);
    const std::optional<vm::TableColumn> column = typed_column(call, table->only_column(columns.size()));
    if (!column) return declined(call);
    columns.push_back(*column);
  }
  call.args[0] = whole.get();
  return derived_from_first(call, table_of_cells(table->row_type->names, std::move(columns), table->row_count));
}

// args: two lists, the number of the key of each row of the first, the two results of `_matchingRows`, and the new name
// of each column that the second adds.
NativeStatus join_tables(NativeCall& call) {
  const ColumnTable* const left = named_table_in(call.args[0]);
  const std::optional<ColumnTable> right = table_for(call.types[1]->args[0], call.args[1]);
  if (!left || !right || !right->has_names()) return refuse_rows(call);
  const vm::RowNumbers of_keys = row_numbers_in(call.args[3], right->row_count);
  const Slot *const keys = vm::items_of(call.args[2]), *const ends = vm::items_of(call.args[4]);
  std::size_t count = 0;
  for (std::size_t row = 0; row < left->row_count; ++row) count += ends[keys[row] + 1] - ends[keys[row]];
  if (count >= std::min<std::size_t>(vm::no_row, vm::room_bytes(call.heap) / sizeof(Slot))) return refuse_rows(call);
  vm::RowNumbers rows(count), others(count);
  for (std::uint32_t row = 0, at = 0; row < left->row_count; ++row) {
    cancellable_work(sizeof(Slot) * (1 + ends[keys[row] + 1] - ends[keys[row]]));
    for (Slot match = ends[keys[row]]; match < ends[keys[row] + 1]; ++match, ++at)
      rows[at] = row, others[at] = of_keys[match];
  }
  const bool has_each_once = rows.size() == left->row_count && std::ranges::adjacent_find(rows) == rows.end();
  ColumnTable joined = has_each_once ? *left : left->select(std::move(rows));
  const ColumnTable matches = right->select(std::move(others));
  std::vector names(left->row_type->names.begin(), left->row_type->names.end());
  for (const vm::MapEntry& added : vm::entries_of(call.args[5])) {
    names.push_back(vm::text_of(added.value));
    joined.columns.push_back(matches.columns.at(types::field_index(right->row_type, vm::text_of(added.key))));
  }
  return done(call, vm::list_of_table(call.heap, table_of_cells(names, std::move(joined.columns), joined.row_count),
                                      {call.args, call.args + 1}));
}

// args: a list (var), and another one. This is `list.extend` for lists that may both be packed.
NativeStatus extend_table(NativeCall& call) {
  if (vm::is_packed(call.args[0]) && vm::is_packed(call.args[1]) && may_pack(call)) {
    if (auto both = sum_of_tables(call.types[0]->args[0], vm::rows_of(call.args[0]), vm::rows_of(call.args[1]))) {
      call.args[0] = vm::list_of_table(call.heap, std::move(*both), {call.args, call.args + 1});
      return done(call, 0);
    }
  }
  for (const int i : {0, 1}) call.args[i] = vm::unpacked(call.fibril, call.args[i]);
  static const vm::NativeFunction extend_list = vm::find_native("list.extend");
  return extend_list(call);
}

// Converts a list of records to a List[Any].
NativeStatus box_rows(NativeCall& call) {
  if (vm::is_packed(call.args[0]) && !vm::distant_rows_of(call.args[0])) {
    ColumnTable table = vm::table_of(call.args[0]);
    table.is_boxed = true;
    return derived_from_first(call, std::move(table));
  }
  Slot boxed = 0;
  const bool fits =
      vm::cast_directly(call.heap, {call.types[0], vm::unpacked(call.fibril, call.args[0])}, call.result_type, boxed);
  ENSURE(fits);
  return done(call, boxed);
}

NativeStatus box_as_it_is(NativeCall& call) {
  return done(call, vm::boxed_part(call.heap, call.types[0], call.args[0]));
}

constexpr vm::NativeEntry kept_entries[] = {{"kept.scan", scan_table},
                                            {"kept.scanNames", scan_names},
                                            {"kept.rowsByGroup", rows_by_group, 0, 0b1000},
                                            {"kept.scanGroups", scan_groups},
                                            {"kept.scanDistant", scan_table},
                                            {"kept.derived", count_as_derived, 0b10},
                                            {"kept.select", select_rows},
                                            {"kept.names", names_of_columns},
                                            {"kept.column", cells_of_column},
                                            {"kept.withColumn", with_local_table<set_column>},
                                            {"kept.reshape", with_local_table<reshape_table>},
                                            {"kept.typed", with_local_table<type_table>},
                                            {"kept.join", with_local_table<join_tables>},
                                            {"kept.extend", extend_table, 0, 1},
                                            {"kept.boxRows", box_rows},
                                            {"kept.box", box_as_it_is}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable kept_natives;
const NativeTable kept_natives = dataflow::kept_entries;
}  // namespace m31::vm
