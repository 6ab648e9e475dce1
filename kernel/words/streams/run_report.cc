#include "kernel/words/streams/run_report.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/code/symbols.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/memos.h"
#include "kernel/vm/ops.h"

namespace m31::words {
namespace {

// No program can have a variable of this name.
std::uint32_t report_symbol() {
  static const std::uint32_t symbol = code::symbol_id("<report>");
  return symbol;
}

double megabytes(std::uint64_t bytes) { return static_cast<double>(bytes) / 1e6; }

}  // namespace

Slot RunReport::begin(vm::Fibril& fibril) {
  vm::Memos::of(fibril).unpacked_rows = vm::Memos::of(fibril).looped_rows = 0;
  const Slot handle = vm::make_handle(fibril.heap, new RunReport);
  vm::put_global(fibril, report_symbol(), types::unary_of(types::TypeKind::stream, types::basic(types::TypeKind::any)),
                 handle);
  return handle;
}

RunReport* RunReport::of(vm::Fibril& fibril) {
  const vm::Global* const global = vm::find_global(fibril, report_symbol());
  return global && global->value ? native_object<RunReport>(global->value) : nullptr;
}

void RunReport::end(vm::Fibril& fibril) {
  vm::put_global(fibril, report_symbol(), types::basic(types::TypeKind::none), 0);
}

// A function of the flow may parse a table out of each item, and those are not its input.
void RunReport::add(RowStream& reader) {
  if (!reader.texts().has_cuts() && !reader.texts().source().can_look()) return;
  if (std::ranges::none_of(readers_, [&](const Reader& known) { return known.rows.get() == &reader; }))
    readers_.push_back({retained(reader), reader.use.taken});
}

std::string RunReport::splits_text(bool with_nodes, bool has_one_core) const {
  vm::SplitLog::Counts by_node;
  for (const auto& flow : flows_)
    for (const auto& [node, count] : flow->counts()) {
      has_one_core &= node == "here";  // An agent may have helped before it was lost.
      by_node[with_nodes ? node : "other cores"] += count;
    }
  // A typed loop cuts its input even if there is nobody to share it with.
  if (has_one_core || by_node.empty()) return "no splits: one core read everything";
  std::string text;
  for (const auto& [node, count] : by_node)
    text += fmt::format("{}{} split{} {}{}", text.empty() ? "" : ", ", count, count == 1 ? "" : "s",
                        node == "here" ? "" : "on ", node);
  return text;
}

std::string RunReport::text(vm::Fibril& fibril) const {
  const vm::Insight insight = fibril.host->insight(fibril);
  std::uint64_t rows = 0, disk_bytes = 0;
  for (const Reader& reader : readers_) rows += reader.rows->use.taken - reader.taken_before;
  for (const auto& sort : sorts_) disk_bytes += sort->written_bytes();
  std::string text = readers_.empty() ? "" : fmt::format("\nrows     {} read", rows);
  if (const vm::Memos& made = vm::Memos::of(fibril); made.unpacked_rows + made.looped_rows > 0)
    text += fmt::format("\nunpacked {} rows all at once, and {} a few at a time", made.unpacked_rows, made.looped_rows);
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began_;
  if (insight.has_clock) text += fmt::format("\ntime     {:.3f} s", took.count());
  if (insight.has_nodes)
    text +=
        fmt::format("\nmemory   {:.1f} MB, the most that this process has had so far", megabytes(insight.peak_bytes));
  text +=
      disk_bytes == 0 ? "\ndisk     none" : fmt::format("\ndisk     {:.1f} MB of scratch data", megabytes(disk_bytes));
  // The number of splits depends on the speed of the flow, so it would serve as a clock.
  if (!insight.has_clock && !insight.has_nodes) return text;
  if (typed_rows_ > 0)
    text += fmt::format("\ntyped    {} rows ran in a loop for the kinds of their columns", typed_rows_);
  for (const auto& sort : sorts_)
    if (sort->stage && insight.has_nodes) text += "\nexchange " + sort->stage->text();
  return text + "\nnodes    " + splits_text(insight.has_nodes, !fibril.host->flow_threads(fibril));
}

}  // namespace m31::words
