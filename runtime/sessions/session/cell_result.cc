#include "runtime/sessions/session/cell_result.h"

#include "kernel/base/cancel.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/held.h"
#include "kernel/vm/packed_list.h"

namespace m31::runtime {

namespace {

constexpr std::size_t part_rows = 4096;

// Else the last row may bring a new column.
bool has_fixed_columns(const types::Type* row) { return !vm::is_boxed(row) && row->kind != types::TypeKind::map; }

}  // namespace

void read_result(vm::Fibril& root, const SessionOptions& options, const EventSink& sink, Event& last) {
  const auto [type, list] = vm::held(last.type, vm::result(root));
  const std::size_t count = type->kind == types::TypeKind::list ? vm::list_count(list) : 0;
  vm::ListItems items(list);
  const bool is_long = count > part_rows;
  const bool abridges =
      is_long && options.abridges &&
      (options.interactive || vm::held(type->args[0], items.at(0)).type->kind == types::TypeKind::record);
  const bool holds_parts = options.stream_value >= types::StreamValue::table;
  if (options.stream_value == types::StreamValue::table && type == types::list_of(types::basic(types::TypeKind::any)))
    if (const types::Type* const row = vm::row_type_of_empty(list)) {
      last.type = types::list_of(row);
      last.value = data::Datum::of_items({});
      return;
    }
  const bool writes_parts =
      options.stream_value == types::StreamValue::rows && is_long && has_fixed_columns(type->args[0]);
  if (!abridges && !writes_parts && !(is_long && holds_parts)) {
    last.value = vm::result_datum(root);
    return;
  }
  std::vector<data::Datum> rows;
  for (std::size_t i = 0; i < count; ++i) {
    if (abridges && i == part_rows / 2) i = count - i;
    if (rows.size() == part_rows) {
      sink({.kind = holds_parts ? Event::Kind::rows : Event::Kind::value,
            .type = type,
            .value = data::Datum::of_items(std::exchange(rows, {}))});
      cancellation_point();
    }
    rows.push_back(vm::read(type->args[0], items.at(i)));
  }
  last = {.kind = Event::Kind::value,
          .type = type,
          .value = data::Datum::of_items(std::move(rows)),
          .total = abridges ? count : 0};
}

}  // namespace m31::runtime
