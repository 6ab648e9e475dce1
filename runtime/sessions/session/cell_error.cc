#include "runtime/sessions/session/cell_error.h"

#include <algorithm>

#include "kernel/base/utf8.h"
#include "kernel/code/code.h"
#include "kernel/formats/last_row.h"
#include "kernel/vm/look.h"
#include "runtime/base/io/local_sockets.h"
#include "runtime/drivers/host_files.h"
#include "runtime/execution/inspect/error_report.h"
#include "runtime/execution/inspect/failed_row.h"
#include "runtime/execution/node/node.h"

namespace m31::runtime {

namespace {

// The advice and the notes of a trouble follow the source line, and precede the calls.
void add_details(ErrorReport& report, const Trouble& trouble) {
  if (report.places.empty() || trouble.advice.empty()) return;
  syntax::Diagnostic& place = report.places[0];
  const std::size_t plain_bytes = syntax::render(place, {}).size();
  place.advice = trouble.advice;
  place.notes = trouble.notes;
  report.text.replace(0, plain_bytes, syntax::render(place, {}));
}

// Returns a line for the report of an error that has come out of `parallel`, or nothing.
std::string about_failed_item(const FibrilRecord& root, std::string_view what) {
  const auto [error, item] = root.cell->failed_item.get();
  const auto is_parallel = [](const vm::FrameInfo& frame) {
    return frame.code && frame.code->instance->name == "_inParallel";
  };
  return error == what && std::ranges::any_of(vm::trace(*root.vm), is_parallel)
             ? "  while `parallel` processed " + words::escape_controls(item) + "\n"
             : "";
}

// The user of an attached session may be thinking of the files of another machine.
std::string about_missing_file(const FibrilRecord& root, Node& node, std::string_view what) {
  const bool is_missing =
      what.starts_with(name_of(ErrorKind::not_found)) && formats::failed_operation(*root.vm).starts_with("host.");
  if (!is_missing || node.options().name.empty()) return {};
  return "  this session runs on " + machine_name() + ", and looks for files there, in " +
         words::escape_controls(working_folder().value_or(".")) + "\n";
}

}  // namespace

Event error_of_cell(const FibrilRecord& root, const SessionState& session) {
  const std::string what = headline(vm::error_datum(*root.vm));
  const std::vector<vm::FrameInfo> trace = vm::trace(*root.vm);
  ErrorReport report = report_error(what, trace);
  report.text +=
      about_failed_row(root, what) + about_failed_item(root, what) + about_missing_file(root, *session.node, what);
  if (session.trouble) add_details(report, *session.trouble);
  return {.kind = Event::Kind::error,
          .text = std::move(report.text),
          .diagnostics = std::move(report.places),
          .done = trace.empty() ? 0 : trace.back().offset,
          .ok = false};
}

}  // namespace m31::runtime
