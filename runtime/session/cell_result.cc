#include "runtime/session/cell_result.h"

#include "kernel/base/cancel.h"
#include "kernel/vm/held.h"

namespace m31::runtime {

namespace {

constexpr std::size_t part_rows = 4096;

// Else the last row may bring a new column.
bool has_fixed_columns(const types::Type* row) { return !vm::is_boxed(row) && row->kind != types::TypeKind::map; }

}  // namespace

data::Datum read_result(vm::Fibril& root, const types::Type* type, const SessionOptions& options,
                        const EventSink& sink) {
  if (options.stream_value != types::StreamValue::rows || type->kind != types::TypeKind::list ||
      !has_fixed_columns(type->args[0]))
    return vm::result_datum(root);
  const vm::Slot list = vm::result(root);
  std::vector<data::Datum> rows;
  for (std::size_t i = 0; i < vm::list_count(list); ++i) {
    if (rows.size() == part_rows) {
      sink({.kind = Event::Kind::value, .type = type, .value = data::Datum::of_items(std::exchange(rows, {}))});
      cancellation_point();
    }
    rows.push_back(vm::read(type->args[0], vm::list_at(list, i)));
  }
  return data::Datum::of_items(std::move(rows));
}

}  // namespace m31::runtime
