#include "kernel/formats/last_row.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/code/call_site.h"
#include "kernel/code/opcodes.h"
#include "kernel/data/rows.h"
#include "kernel/formats/csv/table_stream.h"
#include "kernel/formats/parquet/parquet_stream.h"
#include "kernel/formats/records/record_reader.h"

namespace m31::formats {
namespace {

// A reader that was abandoned earlier, as by `take`, is also at a row, but has nothing to do with the error.
bool reads_stream(const vm::FrameInfo& frame) {
  return frame.code && std::ranges::any_of(frame.code->call_sites, [](const code::FnCode::CallSite& site) {
           return site.name == "stream.next";
         });
}

bool is_at_row(const words::RowStream& rows) {
  return rows.use.is_at_item || rows.mapped_taken > 0 || rows.replayed_place.line > 0;
}

}  // namespace

words::RowStream* latest_reader(const vm::Heap& heap) {
  words::RowStream* latest = nullptr;
  for (const vm::External* each = heap.externals; each; each = each->next) {
    if (each->kind() != vm::ObjectKind::handle) continue;
    auto* const rows = dynamic_cast<words::RowStream*>(static_cast<const vm::Handle*>(each)->object);
    if (!rows || rows->texts().source().packed_rows() > 0 || dynamic_cast<RecordReader*>(rows)) continue;
    if ((!latest || rows->use.begun_at > latest->use.begun_at) && is_at_row(*rows)) latest = rows;
  }
  return latest;
}

std::optional<words::ItemPlaces::Place> place_of_row(words::RowStream& rows) {
  if (!is_at_row(rows)) return std::nullopt;
  if (rows.replayed_place.line > 0) return rows.replayed_place;
  if (rows.mapped_taken > 0) return rows.mapped_places.find(rows.mapped_taken - 1, rows.counts().lines);
  return words::ItemPlaces::Place{std::string(rows.file_name()), rows.line(), rows.counts().are_absolute};
}

std::string_view failed_operation(const vm::Fibril& trapped) {
  const std::vector<vm::FrameInfo> frames = vm::trace(trapped);
  if (frames.empty() || frames[0].pc >= frames[0].code->instructions.size()) return {};
  const code::Instruction& failed = frames[0].code->instructions[frames[0].pc];
  const auto op = static_cast<code::Op>(failed.op);
  return op == code::Op::native || op == code::Op::host ? frames[0].code->call_sites[failed.b].name
                                                        : std::string_view();
}

std::string about_last_row(vm::Fibril& trapped, std::string_view headline) {
  words::RowStream* const rows = latest_reader(vm::heap_of(trapped));
  if (!rows || !std::ranges::any_of(vm::trace(trapped), reads_stream)) return {};
  const auto place = place_of_row(*rows);
  if (!place) return {};
  const std::string line = fmt::format("{} {}", dynamic_cast<ParquetStream*>(rows) ? "row" : "line", place->line);
  if (headline.contains(line)) return {};
  const std::string_view file = place->file;
  std::string about =
      fmt::format("  while reading {}{}\n", data::without_controls(file) + (file.empty() ? "" : ", "), line);
  const auto* const parquet = dynamic_cast<ParquetStream*>(rows);
  const bool has_several =
      parquet ? parquet->has_several_files() : dynamic_cast<TableStream*>(rows) && !rows->texts().is_single();
  if ((failed_operation(trapped).starts_with("any.field") || failed_operation(trapped) == "any.index") && has_several)
    about += "  if only later files have this column, add `| typed` after the reader\n";
  return about;
}

}  // namespace m31::formats
