#include "jupyter/kernel.h"

#include <xeus/xhelper.hpp>

#include "jupyter/cell_history.h"
#include "jupyter/error_content.h"
#include "jupyter/mime.h"
#include "kernel/assist/assist.h"
#include "kernel/assist/rest_of_word.h"
#include "kernel/base/utf8.h"
#include "runtime/sessions/session/command_errors.h"
#include "runtime/sessions/session/typed_lines.h"

namespace m31::jupyter {

using runtime::Event;
using runtime::Outcome;

namespace {

// The protocol counts code points.
std::uint32_t byte_offset(std::string_view text, std::int64_t code_points) {
  const auto index = static_cast<std::size_t>(std::max<std::int64_t>(code_points, 0));
  return static_cast<std::uint32_t>(words::offset_of(text, index).value_or(text.size()));
}

std::int64_t code_points(std::string_view text, std::size_t bytes) {
  return static_cast<std::int64_t>(words::count_code_points(text.substr(0, bytes)));
}

bool is_blank(std::string_view text) { return text.find_first_not_of(" \t\r\n") == text.npos; }

// What spawn, live and comm.serve give: to a person who reads a cell it says nothing.
bool is_pair_of_ends(const types::Type& type) {
  return type.kind == types::TypeKind::tuple && type.args.size() == 2 && type.args[0]->kind == types::TypeKind::sender && type.args[1]->kind == types::TypeKind::receiver;
}

// xeus would only log an exception, and leave the front end waiting for the reply.
Json reply_for(const std::exception& error) { return error_reply(dynamic_cast<const Json::exception*>(&error) ? "BadData" : "Error", error.what()); }

}  // namespace

Json Kernel::kernel_info_request_impl() {
  return {{"status", "ok"},
          {"implementation", "m31"},
          {"implementation_version", M31_VERSION},
          {"language_info",
           {{"name", "m31"}, {"version", M31_VERSION}, {"mimetype", "text/x-m31"}, {"file_extension", ".m31"},
            // Front ends find the mode of share/jupyter by its name. JupyterLab without the extension falls back on the MIME type.
            {"codemirror_mode", {{"name", "m31"}, {"mime", "text/x-python"}}}, {"pygments_lexer", "python"}, {"nbconvert_exporter", "script"}}},
          {"banner", "M31 " M31_VERSION ": a statically typed language with streams, fibrils, channels and a store.\nUse `help()` to see where to start, and `x?` to describe x."},
          {"debugger", false},
          {"help_links", Json::array()}};
}

Json Kernel::complete_request_impl(const std::string& code, int cursor) try {
  assist::Suggestions found = session_->complete(code, byte_offset(code, cursor));
  assist::cover_rest_of_word(found, code);
  const std::int64_t begin = code_points(code, found.begin), end = code_points(code, found.end);
  Json matches = Json::array(), typed = Json::array();
  for (const assist::Suggestion& each : found.items) {
    matches.push_back(each.text);
    typed.push_back({{"start", begin}, {"end", end}, {"text", each.text}, {"type", each.kind}, {"signature", each.signature}, {"documentation", each.doc}});
  }
  return xeus::create_complete_reply(matches, static_cast<int>(begin), static_cast<int>(end), {{"_jupyter_types_experimental", std::move(typed)}});
} catch (const std::exception& error) {
  return reply_for(error);
}

Json Kernel::inspect_request_impl(const std::string& code, int cursor, int detail_level) try {
  const auto text = session_->inspect(code, byte_offset(code, cursor), detail_level);
  Json data = Json::object();
  if (text) data["text/plain"] = *text;
  return xeus::create_inspect_reply(text.has_value(), data);
} catch (const std::exception& error) {
  return reply_for(error);
}

Json Kernel::is_complete_request_impl(const std::string& code) {
  // It is asked when Enter was pressed behind the code: a last line that is blank has been ended by it, and ends the blocks.
  const std::size_t last_line = code.rfind('\n');
  if (last_line != code.npos && is_blank(std::string_view(code).substr(last_line)) && assist::completeness(code + "\n") == assist::Completeness::complete)
    return {{"status", "complete"}};
  switch (assist::completeness(code)) {
    case assist::Completeness::complete: return {{"status", "complete"}};
    case assist::Completeness::incomplete: return {{"status", "incomplete"}, {"indent", assist::next_indent(code)}};
    case assist::Completeness::invalid: break;
  }
  return {{"status", "invalid"}};
}

void Kernel::on_event(const std::string& cell, int number, const Event& event) {
  if (event.kind == Event::Kind::value && is_pair_of_ends(*event.type)) return;
  if (event.kind == Event::Kind::value) return publisher_.result(cell, number, mime_bundle(event.type, event.value, tables_, event.total));
  if (event.kind == Event::Kind::page) return payload_.push_back({{"source", "page"}, {"data", {{"text/plain", event.text}}}, {"start", 0}});
  if (event.kind == Event::Kind::error || (event.kind == Event::Kind::diagnostics && !event.ok)) reply_ = error_content(event);
  show(event.cell.empty() ? cell : event.cell, event);
}

void Kernel::on_late_event(const Event& event) { show(event.cell, event); }

void Kernel::tell(const std::string& line) {
  std::fprintf(stderr, "m31-kernel: %s\n", line.c_str());
  const std::lock_guard lock(notes_mutex_);
  notes_ += line + "\n";
  if (!cell_for_notes_.empty()) publisher_.text(cell_for_notes_, "stderr", std::exchange(notes_, {}));
}

void Kernel::show_notes_in(std::string cell) {
  const std::lock_guard lock(notes_mutex_);
  cell_for_notes_ = std::move(cell);
  if (!cell_for_notes_.empty()) publisher_.text(cell_for_notes_, "stderr", std::exchange(notes_, {}));
}

void Kernel::show(const std::string& cell, const Event& event) {
  switch (event.kind) {
    case Event::Kind::page:
    case Event::Kind::output: return publisher_.text(cell, "stdout", event.text);
    case Event::Kind::view: return publisher_.view(cell, mime_bundle(event.type, event.value, tables_, event.total), event.text);
    case Event::Kind::clear: return publisher_.clear(cell, event.done != 0);
    case Event::Kind::diagnostics:
      if (event.ok) return publisher_.text(cell, "stderr", warnings_text(event));
      [[fallthrough]];
    case Event::Kind::error: return publisher_.error(cell, error_content(event));
    case Event::Kind::note: return publisher_.text(cell, event.done == 1 ? "stdout" : "stderr", event.text);   // The latter is red.
    case Event::Kind::lost_error: return publisher_.text(cell, "stderr", event.text);   // the cell itself may be in order
    case Event::Kind::progress:                    // of what is read; that a cell runs is seen beside it
      if (event.done > 0 || event.total > 0) publisher_.progress(cell, event.done, event.total, event.text);
      return;
    case Event::Kind::rows: return;   // Only m31sh asks for them.
    case Event::Kind::setting:
      if (const auto* tables = std::get_if<data::TableSettings>(&event.setting)) tables_ = *tables;
      return;
    case Event::Kind::value:
    case Event::Kind::pause:
    case Event::Kind::done: return;
  }
}

Json Kernel::evaluate_expressions(const Json& expressions) {
  Json all = Json::object();
  if (!expressions.is_object()) return all;
  for (const auto& [name, code] : expressions.items()) {
    Json said = {{"status", "ok"}, {"data", Json::object()}, {"metadata", Json::object()}};
    const Outcome outcome = session_->eval("[*" + std::to_string(++unnumbered_) + "]", code.is_string() ? code.get<std::string>() : std::string(), [&](const Event& event) {
      if (event.kind == Event::Kind::value) said["data"] = mime_bundle(event.type, event.value, tables_, event.total);
      if (event.kind == Event::Kind::error || (event.kind == Event::Kind::diagnostics && !event.ok)) said = error_content(event);
    });
    if (outcome == Outcome::interrupted) said = interrupted_content();
    if (outcome != Outcome::ok) said["status"] = "error";
    all[name] = std::move(said);
  }
  return all;
}

void Kernel::begin_cell(Request request) {
  request_ = std::move(request);
  const Json& content = request_.content();
  const auto& code = content.at("code").get_ref<const std::string&>();
  const bool is_kept = content.at("silent") == false && content.at("store_history") == true && !is_blank(code);
  if (is_kept) history_.store_inputs(CellHistory::present_session, ++executed_, code);
  cell_ = is_kept ? "[" + std::to_string(executed_) + "]" : "[*" + std::to_string(++unnumbered_) + "]";
}

Json Kernel::evaluate(const std::string& code, bool silent, const Json& expressions) try {
  publisher_.begin(cell_, parent_header(), silent);
  if (!silent) show_notes_in(cell_);
  questions_.begin(request_);
  reply_ = Json::object();
  payload_ = Json::array();
  const Json id = request_.metadata().value("cellId", Json());
  const std::string expanded = runtime::expand_line(*session_, code, false);
  if (const std::string place = session_->place(); !place.empty() && !is_blank(code))
    publisher_.badge(cell_, place_badge(place, runtime::is_command(expanded, ":leave") || runtime::is_command(expanded, ":exit")));
  const auto sink = [&](Event event) {
    runtime::advise_on_habit(event);
    runtime::quote_as_typed(event, code, expanded);
    on_event(cell_, executed_, event);
  };
  const Outcome outcome = session_->eval(cell_, expanded, sink, id.is_string() ? id.get<std::string>() : std::string());
  if (outcome == Outcome::interrupted) {
    reply_ = interrupted_content();
    publisher_.error(cell_, reply_);
  }
  questions_.end();
  show_notes_in({});
  publisher_.end(cell_);
  reply_["status"] = outcome == Outcome::ok ? "ok" : "error";
  if (exit_status()) {
    payload_.push_back({{"source", "ask_exit"}, {"keepkernel", false}});
    reply_["status"] = "ok";
  }
  reply_["payload"] = std::move(payload_);
  reply_["user_expressions"] = outcome == Outcome::ok && !exit_status() ? evaluate_expressions(expressions) : Json::object();
  return std::move(reply_);
} catch (const std::exception& error) {
  return reply_for(error);
}

}  // namespace m31::jupyter
