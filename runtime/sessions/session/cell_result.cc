#include "runtime/sessions/session/cell_result.h"

#include "kernel/base/cancel.h"
#include "kernel/formats/saving/plain_row.h"
#include "kernel/formats/saving/row_encoder.h"
#include "kernel/formats/saving/row_fields.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/held.h"
#include "kernel/vm/packed_list.h"

namespace m31::runtime {

namespace {

constexpr std::size_t part_rows = 4096;

// Returns false if the encoder refuses a row. The front end then gets the whole list, and has the last word.
bool send_encoded(const types::Type* row, vm::ListItems& items, std::size_t count, bool is_table,
                  const EventSink& sink) try {
  formats::RowEncoder encoder(is_table ? formats::SaveFormat::csv : formats::SaveFormat::json_lines,
                              data::FormulaGuard::narrow, {});
  for (std::size_t i = 0; i < count; ++i) {
    encoder.add({row, items.at(i)}, {});
    if (!encoder.is_full() && i + 1 < count) continue;
    sink({.kind = Event::Kind::rows, .text = encoder.take_part(), .done = i + 1 == count});
    cancellation_point();
  }
  return true;
} catch (const formats::UnsavableRow&) {
  return false;
}

// Returns false if a later row brings a new column, which the earlier ones would lack.
bool send_lines(const types::Type* list, vm::ListItems& items, std::size_t count, const EventSink& sink) {
  constexpr std::size_t text_bytes = std::size_t{64} << 10;
  const types::Type* const row = list->args[0];
  formats::RowsShape shape = formats::no_named_rows;
  const bool has_fixed_columns = !vm::is_boxed(row) && row->kind != types::TypeKind::map;
  for (std::size_t i = 0; i < count && !has_fixed_columns; ++i, cancellable_work(sizeof(vm::Box))) {
    const formats::RowsShape own = formats::shape_after(formats::no_named_rows, {row, items.at(i)});
    if (own == formats::mixed_rows || (i > 0 && own != shape)) return false;
    shape = own;
  }
  shape = formats::no_named_rows;
  std::string text;
  for (std::size_t i = 0; i < count; ++i) {
    const vm::Held item{row, items.at(i)};
    const bool is_plain = formats::append_plain_row(item, shape, text);
    if (is_plain) text += '\n';
    if (is_plain && text.size() < text_bytes && i + 1 < count) continue;
    if (!text.empty()) sink({.kind = Event::Kind::output, .text = std::exchange(text, {})});
    shape = formats::shape_after(shape, item);
    if (!is_plain)
      sink({.kind = Event::Kind::value, .type = list, .value = data::Datum::of_items({vm::read(row, item.value)})});
    cancellation_point();
  }
  return true;
}

}  // namespace

void read_result(vm::Fibril& root, const SessionOptions& options, const EventSink& sink, Event& last) {
  using types::StreamValue;
  const auto [type, list] = vm::held(last.type, vm::result(root));
  const std::size_t count = type->kind == types::TypeKind::list ? vm::list_count(list) : 0;
  vm::ListItems items(list);
  const bool is_long = count > part_rows, is_table = options.stream_value == StreamValue::table;
  if (is_table && type == types::list_of(types::basic(types::TypeKind::any)))
    if (const types::Type* const row = vm::row_type_of_empty(list)) {
      last.type = types::list_of(row);
      last.value = data::Datum::of_items({});
      return;
    }
  if (is_long && options.stream_value == StreamValue::rows && send_lines(type, items, count, sink)) return;
  if (is_long && (is_table || options.stream_value == StreamValue::array) &&
      send_encoded(type->args[0], items, count, is_table, sink))
    return;
  if (!is_long || !options.abridges ||
      (!options.interactive && vm::held(type->args[0], items.at(0)).type->kind != types::TypeKind::record)) {
    last.value = vm::result_datum(root);
    return;
  }
  std::vector<data::Datum> rows;
  rows.reserve(part_rows);
  for (std::size_t i = 0; i < part_rows; ++i)
    rows.push_back(vm::read(type->args[0], items.at(i < part_rows / 2 ? i : count - part_rows + i)));
  last = {.kind = Event::Kind::value, .type = type, .value = data::Datum::of_items(std::move(rows)), .total = count};
}

}  // namespace m31::runtime
