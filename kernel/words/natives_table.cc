// table(x): rows and columns as text. Rows are read from the heap a few at a time.
#include <memory>
#include <string>

#include "kernel/data/grid.h"
#include "kernel/data/html_table.h"
#include "kernel/data/text_table.h"
#include "kernel/formats/saving/plain_row.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/held.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/map_ops.h"
#include "kernel/words/streams/row_columns.h"
#include "kernel/words/streams/text_job.h"

namespace m31::words {
namespace {

using types::Type;
using types::TypeKind;

struct TableWork {
  data::TextTable table;
  data::Columns columns;
  std::vector<vm::Held> cells;
  enum class Stage : std::uint8_t { names, rows, lines } stage = Stage::names;

  void finish() {
    if (columns.are_all_named()) table.finish(columns.names());
    else table.finish({});
    stage = Stage::lines;
  }
};

void add_cell(data::TextTable& table, vm::Held cell) {
  if (!cell.type) return table.add_none();
  const vm::Held held = vm::held(cell.type, cell.value);
  if (held.type->kind == TypeKind::string) return table.add_text(vm::text_of(held.value));
  const data::CellFormat format = vm::is_boxed(cell.type) ? vm::cell_format(cell.value) : data::CellFormat{0};
  if (held.type->kind == TypeKind::int_ && !data::keeps_text(format)) return table.add_int(static_cast<std::int64_t>(held.value));
  if (format && data::is_number(held.type)) {
    vm::CellText room;
    return table.add(vm::text_of_cell(cell.value, room), true);
  }
  const data::Datum value = vm::read(cell.type, cell.value);
  table.add(data::unboxed({cell.type, &value}));
}

void add_row(TableWork& work, const Type* declared, vm::Slot slot) {
  cells_of(work.columns, {declared, slot}, work.cells);
  work.table.begin_row();
  for (const vm::Held& cell : work.cells) add_cell(work.table, cell);
  work.table.end_row();
}

// Adds rows from `at` on, until `bytes` are made; false when there are no more.
bool add_rows(TableWork& work, vm::Held whole, std::size_t& at, std::size_t bytes) {
  const std::size_t until = work.table.bytes() + bytes;
  const auto goes_on = [&](std::size_t count) { return at < count && work.table.bytes() < until; };
  if (whole.type->kind == TypeKind::list) {
    const std::size_t count = vm::list_count(whole.value);
    for (; goes_on(count); ++at) add_row(work, whole.type->args[0], vm::list_at(whole.value, at));
    return at < count;
  }
  const auto entries = vm::entries_of(whole.value);
  for (; goes_on(entries.size()); ++at) {
    if (!entries[at].hash) continue;
    work.table.begin_row();
    add_cell(work.table, {whole.type->args[0], entries[at].key});
    add_cell(work.table, {whole.type->args[1], entries[at].value});
    work.table.end_row();
  }
  return at < entries.size();
}

// What is no list or map is one row.
NativeStatus table_of_row(NativeCall& call) {
  TableWork work;
  add_row(work, call.types[0], call.args[0]);
  work.finish();
  std::string text;
  while (work.table.write_line(text)) continue;
  spent(call, 4 * text.size());
  if (too_large(call, text.size())) return refuse_size(call);
  return done(call, vm::make_string(call.heap, text));
}

bool has_rows(const NativeCall& call) {
  const Type* const type = call.types[0];
  if (vm::is_boxed(type) && call.args[0]) {
    if (resumed(call)) return true;
    const TypeKind kind = vm::held(type, call.args[0]).type->kind;
    return kind == TypeKind::list || kind == TypeKind::map;
  }
  return type->kind == TypeKind::list || type->kind == TypeKind::map;
}

NativeStatus table_as_text(NativeCall& call) {
  if (!has_rows(call)) return table_of_row(call);
  return run_text_job(call, [&](TextJob& job) {
    if (!job.more) job.more = std::make_shared<TableWork>();
    auto& work = *static_cast<TableWork*>(job.more.get());
    if (work.stage != TableWork::Stage::lines) {
      const vm::Held whole = vm::held(call.types[0], first_argument(call));
      if (work.stage == TableWork::Stage::names) {
        if (whole.type->kind == TypeKind::list && !add_all_names(work.columns, whole, job.at, quantum_bytes)) return true;
        work.stage = TableWork::Stage::rows;
        job.at = 0;
      }
      if (add_rows(work, whole, job.at, quantum_bytes)) {
        job.more_bytes = work.table.bytes();
        return true;
      }
      work.finish();
    }
    std::string line;
    for (std::size_t made = 0; made < quantum_bytes; made += line.size()) {
      line.clear();
      if (!work.table.write_line(line)) {
        job.more.reset();
        return false;
      }
      job.out.append(line);
    }
    return true;
  });
}

// args: the value, how many rows, how many digits.
NativeStatus table_as_grid(NativeCall& call) {
  const data::Datum value = vm::read(call.types[0], call.args[0]);
  const auto settings = data::TableSettings::of(call.args[1], static_cast<std::int64_t>(call.args[2]));
  return done(call, vm::make_string(call.heap, data::grid_text(data::make_grid({call.types[0], &value}, {.settings = settings}))));
}

// args: a list or a Map.
NativeStatus table_as_html(NativeCall& call) {
  const data::Datum value = vm::read(call.types[0], call.args[0]);
  const data::Grid grid = data::make_grid(data::unboxed({call.types[0], &value}), {});
  return done(call, vm::make_string(call.heap, grid.columns.empty() ? std::string() : data::html_table(grid)));
}

// args: an item of a stream that is printed with tabs between its parts, and a RowsShape.
NativeStatus plain_row(NativeCall& call) {
  std::string line;
  formats::append_plain_row({call.types[0], call.args[0]}, static_cast<formats::RowsShape>(call.args[1]), line);
  return done(call, vm::make_string(call.heap, line));
}
NativeStatus shape_after_row(NativeCall& call) {
  return done(call, formats::shape_after(static_cast<formats::RowsShape>(call.args[1]), {call.types[0], call.args[0]}));
}

constexpr vm::NativeEntry table_entries[] = {{"table.plainRow", plain_row}, {"table.shapeAfter", shape_after_row},
                                             {"table.grid", table_as_grid}, {"table.html", table_as_html}, {"table", table_as_text}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable table_natives;
const NativeTable table_natives = words::table_entries;
}  // namespace m31::vm
