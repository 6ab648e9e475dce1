#include "runtime/execution/inspect/error_report.h"

#include <algorithm>
#include <span>

#include "kernel/base/utf8.h"
#include "kernel/checker/library.h"
#include "runtime/execution/inspect/error_advice.h"

namespace m31::runtime {

namespace {

constexpr std::size_t frames_shown = 16;         // of each fibril that the error came through
constexpr std::size_t fibrils_shown = 3;         // the first ones and the last

void add_frame(const vm::FrameInfo& frame, std::string& to) {
  const auto* instance = frame.function;
  to += "  in " + (instance ? instance->name : std::string("?"));
  if (instance && instance->source && frame.line > 0) to += " (" + instance->source->name() + ":" + std::to_string(frame.line) + ")";
  to += "\n";
}

// A call of the same from the same line is told once, with a count.
void add_calls(std::span<const vm::FrameInfo> all, std::string& to) {
  std::vector<vm::FrameInfo> trace(all.begin(), all.end());
  std::erase_if(trace, [](const vm::FrameInfo& frame) { return frame.function && is_internal(*frame.function); });
  std::size_t told = 0;
  for (std::size_t i = 0; i < trace.size() && told < frames_shown; ++told) {
    std::size_t same = i + 1;
    while (same < trace.size() && trace[same].function == trace[i].function && trace[same].line == trace[i].line) ++same;
    add_frame(trace[i], to);
    if (same - i > 1) to += "  ... and " + std::to_string(same - i - 1) + (same - i == 2 ? " more time\n" : " more times\n");
    i = same;
    if (told + 1 == frames_shown && i < trace.size()) to += "  ... called by " + std::to_string(trace.size() - i) + " more\n";
  }
}

}  // namespace

// Of a value that is no declared error, how it is shown.
std::string headline(const data::Datum& error) {
  if (error.kind != data::DatumKind::boxed || error.items.empty()) return "error";
  const types::Type* type = error.type;
  const data::Datum& value = error.items[0];
  if (type->kind == types::TypeKind::named && !type->constructors.empty()) {
    const int at = types::field_index(type, "message");
    if (at >= 0 && static_cast<std::size_t>(at) < value.items.size() &&
        value.items[static_cast<std::size_t>(at)].kind == data::DatumKind::text) {
      std::string_view name = type->decl->name;
      return std::string(name.substr(name.rfind('.') + 1)) + ": " +
             std::string(value.items[static_cast<std::size_t>(at)].text.view());
    }
  }
  return "raised " + data::show(type, value);
}

ErrorReport report_error(const std::string& headline, const std::vector<vm::FrameInfo>& trace) {
  ErrorReport report;
  for (const vm::FrameInfo& frame : trace) {
    if (!frame.function || !is_users(*frame.function)) continue;
    syntax::Diagnostic place;
    place.source = frame.function->source;
    place.span = {frame.offset, frame.offset + 1};
    place.message = words::escape_controls(headline);
    place.advice = advice_on(headline, place.source->text(), frame.offset);
    report.text = syntax::render(place, {});
    report.places.push_back(std::move(place));
    break;
  }
  if (report.places.empty()) report.text = "error: " + words::escape_controls(headline) + "\n";
  if (!report.text.ends_with('\n')) report.text += '\n';
  std::vector<std::span<const vm::FrameInfo>> fibrils;
  for (auto from = trace.begin(); from != trace.end();) {
    auto to = std::find_if(from, trace.end(), [](const vm::FrameInfo& frame) { return frame.is_outermost; });
    if (to != trace.end()) ++to;
    fibrils.emplace_back(from, to);
    from = to;
  }
  for (std::size_t i = 0; i < fibrils.size(); ++i) {
    if (i > 0) report.text += "  received from that fibril\n";
    if (i + 1 == fibrils_shown && fibrils.size() > fibrils_shown) {
      report.text += "  ... passed on through " + std::to_string(fibrils.size() - fibrils_shown) + " more fibrils\n";
      i = fibrils.size() - 1;
    }
    add_calls(fibrils[i], report.text);
  }
  return report;
}

}  // namespace m31::runtime
