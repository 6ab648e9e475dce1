#include "jupyter/kernel.h"

#include <fnmatch.h>
#include <sched.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>

#include "jupyter/error_content.h"
#include "jupyter/mime.h"
#include "kernel/assist/assist.h"
#include "kernel/assist/rest_of_word.h"
#include "runtime/session/command_errors.h"
#include "runtime/session/typed_lines.h"

namespace m31::jupyter {

using runtime::Event;
using runtime::Outcome;

namespace {

constexpr std::chrono::milliseconds look_for_parent_every{1000};
// Cells that a person ran in one go come within this time; those behind one that fails are aborted.
constexpr std::chrono::milliseconds abort_window{50};
constexpr std::chrono::seconds end_patience{3};
constexpr std::size_t queued_max = 10'000;

// Whose end is ours; 0: nobody's, a person started this kernel by hand. Jupyter says that it did, and may have gone before we look; who
// stands between it and us goes with it.
int parent_of_this_process() {
  const char* said = std::getenv("JPY_PARENT_PID");
  const int number = said ? std::atoi(said) : 0, parent = ::getppid();
  return number <= 0 ? 0 : parent == 1 ? number : parent;
}

// The protocol counts code points.
std::uint32_t byte_offset(std::string_view text, std::int64_t code_points) {
  std::size_t at = 0;
  while (at < text.size() && code_points > 0) {
    ++at;
    while (at < text.size() && (static_cast<unsigned char>(text[at]) & 0xC0) == 0x80) ++at;
    --code_points;
  }
  return static_cast<std::uint32_t>(at);
}

std::int64_t code_points(std::string_view text, std::size_t bytes) {
  std::int64_t count = 0;
  for (char c : text.substr(0, bytes)) count += (static_cast<unsigned char>(c) & 0xC0) != 0x80;
  return count;
}

bool is_blank(std::string_view text) { return text.find_first_not_of(" \t\r\n") == text.npos; }

// Front ends send null for a field that they leave out.
void drop_nulls(Json& object) {
  for (auto each = object.begin(); each != object.end();) each = each->is_null() ? object.erase(each) : std::next(each);
}

// "execute_reply" for "execute_request".
std::string reply_type(const std::string& type) { return type.substr(0, type.rfind('_')) + "_reply"; }

Json failed(const char* name, std::string message) {
  return {{"status", "error"}, {"ename", name}, {"evalue", std::move(message)}, {"traceback", Json::array()}};
}

// What spawn, live and comm.serve give: to a person who reads a cell it says nothing.
bool is_pair_of_ends(const types::Type& type) {
  return type.kind == types::TypeKind::tuple && type.args.size() == 2 && type.args[0]->kind == types::TypeKind::sender && type.args[1]->kind == types::TypeKind::receiver;
}

// A response as the debug adapter protocol has it.
Json no_debugger(const Json& request) {
  return {{"type", "response"}, {"seq", 1}, {"request_seq", request.value("seq", 0)}, {"success", false},
          {"command", request.value("command", std::string())}, {"message", "this kernel has no debugger"}, {"body", Json::object()}};
}

Json kernel_info() {
  return {{"status", "ok"},
          {"protocol_version", "5.3"},
          {"implementation", "m31"},
          {"implementation_version", M31_VERSION},
          {"language_info",
           {{"name", "m31"}, {"version", M31_VERSION}, {"mimetype", "text/x-m31"}, {"file_extension", ".m31"},
            // Front ends find the mode of share/jupyter by its name. JupyterLab without the extension falls back on the MIME type.
            {"codemirror_mode", {{"name", "m31"}, {"mime", "text/x-python"}}}, {"pygments_lexer", "python"}, {"nbconvert_exporter", "script"}}},
          {"banner", "M31 " M31_VERSION ": a statically typed language with streams, fibrils, channels and a store.\nUse `help()` for an overview of the library, and `x?` to describe x."},
          {"debugger", false},
          {"help_links", Json::array()}};
}

Json complete_content(runtime::Session& session, const Json& content) {
  const std::string code = content.value("code", std::string());
  const std::uint32_t offset = byte_offset(code, content.value("cursor_pos", std::int64_t{INT64_MAX}));
  assist::Suggestions found = session.complete(code, offset);
  assist::cover_rest_of_word(found, code);
  const std::int64_t begin = code_points(code, found.begin), end = code_points(code, found.end);
  Json matches = Json::array(), typed = Json::array();
  for (const assist::Suggestion& each : found.items) {
    matches.push_back(each.text);
    typed.push_back({{"start", begin}, {"end", end}, {"text", each.text}, {"type", each.kind}, {"signature", each.signature}, {"documentation", each.doc}});
  }
  return {{"status", "ok"}, {"matches", std::move(matches)}, {"cursor_start", begin}, {"cursor_end", end},
          {"metadata", {{"_jupyter_types_experimental", std::move(typed)}}}};
}

Json inspect_content(runtime::Session& session, const Json& content) {
  const std::string code = content.value("code", std::string());
  const std::uint32_t offset = byte_offset(code, content.value("cursor_pos", std::int64_t{INT64_MAX}));
  const auto text = session.inspect(code, offset, content.value("detail_level", 0));
  Json data = Json::object();
  if (text) data["text/plain"] = *text;
  return {{"status", "ok"}, {"found", text.has_value()}, {"data", std::move(data)}, {"metadata", Json::object()}};
}

Json is_complete_content(const Json& content) {
  const std::string code = content.value("code", std::string());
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

}  // namespace

Kernel::Kernel(Wire& wire, Publisher& publisher, Questions& questions, Comms& comms)
    : wire_(wire), publisher_(publisher), questions_(questions), comms_(comms), history_(runtime::history_path()), parent_process_(parent_of_this_process()),
      past_inputs_(history_.entries()) {}

Kernel::~Kernel() = default;

bool Kernel::is_orphan() const { return parent_process_ != 0 && ::getppid() != parent_process_; }

int Kernel::run(runtime::Session& session) {
  session_.store(&session);
  helper_ = std::thread([this] { help_out(); });
  wire_thread_ = std::thread([this] { wire_.run(*this); });
  publisher_.status(Json::object(), "starting");
  const auto has_work = [this] { return ends_ || !cells_.empty() || !aborted_.empty(); };
  for (auto awake_until = std::chrono::steady_clock::now();; awake_until = std::chrono::steady_clock::now() + Wire::stays_awake_for) {
    Request request;
    {
      std::unique_lock lock(mutex_);
      while (!has_work() && std::chrono::steady_clock::now() < awake_until) {
        lock.unlock();
        ::sched_yield();
        lock.lock();
      }
      changed_.wait(lock, has_work);
      if (ends_) break;
      if (!aborted_.empty()) {
        lock.unlock();
        send_aborted();
        continue;
      }
      request = std::move(cells_.front());
      cells_.pop_front();
      ++evaluations_;
      is_evaluating_ = true;
    }
    evaluate(request);
    const std::lock_guard lock(mutex_);
    is_evaluating_ = false;
  }
  helper_.join();
  wire_.stop();
  wire_thread_.join();
  session_.store(nullptr);
  return status_;
}

void Kernel::end(int status) {
  {
    const std::lock_guard lock(mutex_);
    if (ends_) return;
    ends_ = true;
    status_ = status;
    ended_at_ = std::chrono::steady_clock::now();
  }
  changed_.notify_all();
  if (runtime::Session* session = session_.load()) session->leave();
}

// Stops the cell that runs, with its fibrils, and cancels the cells that are queued behind it.
void Kernel::interrupt() {
  {
    const std::lock_guard lock(mutex_);
    if (is_evaluating_) interrupted_ = evaluations_;
    aborted_.insert(aborted_.end(), std::make_move_iterator(cells_.begin()), std::make_move_iterator(cells_.end()));
    cells_.clear();
  }
  changed_.notify_all();
  if (runtime::Session* session = session_.load()) session->interrupt();
}

void Kernel::on_signal(int number) { number == SIGTERM ? end(128 + SIGTERM) : interrupt(); }

std::chrono::milliseconds Kernel::on_turn() {
  if (is_orphan()) end(1);
  bool is_stopping = false;
  {
    const std::lock_guard lock(mutex_);
    // A cell that heeds no interrupt does not keep the process.
    if (ends_ && std::chrono::steady_clock::now() - ended_at_ > end_patience) std::_Exit(status_);
    is_stopping = is_evaluating_ && interrupted_ == evaluations_;
  }
  // A cell forgets, when it begins, what was before: one that had been taken and not begun is told again.
  if (is_stopping) session_.load()->interrupt();
  return std::min(publisher_.flush_due(), is_stopping ? abort_window : look_for_parent_every);
}

void Kernel::on_request(Request request) {
  const std::string type = request.type();
  if (type.ends_with("_request")) {
    Json content = request.content();
    drop_nulls(content);
    request = request.with_content(std::move(content));
  }
  if (type == "execute_request" || type == "complete_request" || type == "inspect_request" || type == "is_complete_request") {
    std::unique_lock lock(mutex_);
    std::deque<Request>& queue = type == "execute_request" ? cells_ : asked_;
    if (queue.size() < queued_max && !ends_) {
      if (&queue == &cells_ && cells_.empty() && !is_evaluating_) announce(request);   // while this thread has the sockets at hand
      queue.push_back(std::move(request));
      lock.unlock();
      return changed_.notify_all();
    }
    lock.unlock();
    wire_.reply(request, reply_type(type), failed("LimitExceeded", "too many requests are waiting"));
    return;
  }
  if (type == "input_reply") return questions_.on_reply(request);
  publisher_.status(request.header(), "busy");
  try {
    answer_at_once(request, type);
  } catch (const Json::exception& error) {          // a field of another type than the protocol says
    wire_.reply(request, reply_type(type), failed("BadData", error.what()));
  }
  publisher_.status(request.header(), "idle");
}

void Kernel::answer_at_once(const Request& request, const std::string& type) {
  const auto reply = [&](Json content) { wire_.reply(request, reply_type(type), std::move(content)); };
  if (type == "kernel_info_request") return reply(kernel_info());
  if (type == "history_request") return reply(history_content(request.content()));
  if (type == "comm_info_request") return reply(comms_.info(request.content()));
  if (type == "comm_open" || type == "comm_msg" || type == "comm_close") return comms_.on_message(request);
  if (type == "connect_request") {
    Json ports = wire_.ports();
    ports["status"] = "ok";
    return reply(std::move(ports));
  }
  if (type == "interrupt_request") {
    interrupt();
    return reply({{"status", "ok"}});
  }
  if (type == "shutdown_request") {
    reply({{"status", "ok"}, {"restart", request.content().value("restart", false)}});
    return end(0);
  }
  if (type == "debug_request") return reply(no_debugger(request.content()));
  // Of a protocol that is newer than ours: whoever asks must not wait.
  if (type.ends_with("_request")) reply(failed("Unknown", "this kernel does not support " + type));
}

void Kernel::help_out() {
  for (;;) {
    Request request;
    {
      std::unique_lock lock(mutex_);
      changed_.wait(lock, [this] { return ends_ || !asked_.empty(); });
      if (ends_) return;
      request = std::move(asked_.front());
      asked_.pop_front();
    }
    const std::string type = request.type();
    publisher_.status(request.header(), "busy");
    try {
      if (type == "complete_request") wire_.reply(request, "complete_reply", complete_content(*session_.load(), request.content()));
      else if (type == "inspect_request") wire_.reply(request, "inspect_reply", inspect_content(*session_.load(), request.content()));
      else wire_.reply(request, "is_complete_reply", is_complete_content(request.content()));
    } catch (const Json::exception& error) {
      wire_.reply(request, reply_type(type), failed("BadData", error.what()));
    }
    publisher_.status(request.header(), "idle");
    wire_.wake();
  }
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
    case Event::Kind::note:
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
    const Outcome outcome = session_.load()->eval("[*" + std::to_string(++unnumbered_) + "]", code.is_string() ? code.get<std::string>() : std::string(), [&](const Event& event) {
      if (event.kind == Event::Kind::value) said["data"] = mime_bundle(event.type, event.value, tables_, event.total);
      if (event.kind == Event::Kind::error || (event.kind == Event::Kind::diagnostics && !event.ok)) said = error_content(event);
    });
    if (outcome == Outcome::interrupted) said = interrupted_content();
    if (outcome != Outcome::ok) said["status"] = "error";
    all[name] = std::move(said);
  }
  return all;
}

void Kernel::announce(Request& request) {
  if (!std::exchange(request.is_announced, true)) publisher_.status(request.header(), "busy");
}

void Kernel::evaluate(Request& request) {
  const Json& content = request.content();
  announce(request);
  bool stops_on_error = true;
  try {
    stops_on_error = content.value("stop_on_error", true);
    std::string code = content.value("code", std::string());
    const bool silent = content.value("silent", false);
    const bool is_kept = !silent && content.value("store_history", true) && !is_blank(code);
    if (is_kept) {
      ++executed_;
      const std::lock_guard lock(mutex_);
      inputs_.push_back(code);
      history_.add(code);
    }
    const std::string cell = is_kept ? "[" + std::to_string(executed_) + "]" : "[*" + std::to_string(++unnumbered_) + "]";
    publisher_.begin(cell, request.header(), silent);
    if (!silent) wire_.publish(request.header(), {.type = "execute_input", .content = {{"code", code}, {"execution_count", executed_}}});
    if (!silent) show_notes_in(cell);
    questions_.begin(request);
    reply_ = Json::object();
    payload_ = Json::array();
    const Json id = request.metadata().value("cellId", Json());
    const std::string expanded = runtime::expand_line(*session_.load(), code, false);
    const auto sink = [&](Event event) {
      runtime::advise_on_habit(event);
      runtime::quote_as_typed(event, code, expanded);
      on_event(cell, executed_, event);
    };
    const Outcome outcome = session_.load()->eval(cell, expanded, sink,
                                                  id.is_string() ? id.get<std::string>() : std::string());
    if (outcome == Outcome::interrupted) {
      reply_ = interrupted_content();
      publisher_.error(cell, reply_);
    }
    questions_.end();
    show_notes_in({});
    publisher_.end(cell);
    reply_["status"] = outcome == Outcome::ok ? "ok" : "error";
    reply_["execution_count"] = executed_;
    if (const auto status = session_.load()->exit_status()) {
      payload_.push_back({{"source", "ask_exit"}, {"keepkernel", false}});
      reply_["status"] = "ok";
      end(*status);
    }
    reply_["payload"] = std::move(payload_);
    reply_["user_expressions"] = outcome == Outcome::ok ? evaluate_expressions(content.value("user_expressions", Json::object())) : Json::object();
  } catch (const Json::exception& error) {
    reply_ = {{"status", "error"}, {"execution_count", executed_}, {"ename", "BadData"}, {"evalue", error.what()}, {"traceback", Json::array()}};
  }
  const bool failed = reply_["status"] == "error";
  if (failed && stops_on_error) abort_queued();
  wire_.reply(request, "execute_reply", std::move(reply_));
  publisher_.status(request.header(), "idle");
  wire_.wake();
  send_aborted();
}

void Kernel::abort_queued() {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, abort_window, [this] { return ends_; });
  aborted_.insert(aborted_.end(), std::make_move_iterator(cells_.begin()), std::make_move_iterator(cells_.end()));
  cells_.clear();
}

void Kernel::send_aborted() {
  std::deque<Request> all;
  {
    const std::lock_guard lock(mutex_);
    all.swap(aborted_);
  }
  for (Request& each : all) {
    announce(each);
    wire_.reply(each, "execute_reply", {{"status", "aborted"}, {"execution_count", executed_}});
    publisher_.status(each.header(), "idle");
  }
}

// Session 1 is what was written before this kernel began, 2 is this one; 0 means this one and -1 the one before.
Json Kernel::history_content(const Json& content) const {
  constexpr int past = 1, present = 2;
  struct Entry {
    int session;
    std::size_t line;
    const std::string* input;
  };
  const std::lock_guard lock(mutex_);
  std::vector<Entry> all;
  for (std::size_t i = 0; i < past_inputs_.size(); ++i) all.push_back({past, i + 1, &past_inputs_[i]});
  for (std::size_t i = 0; i < inputs_.size(); ++i) all.push_back({present, i + 1, &inputs_[i]});
  const std::string access = content.value("hist_access_type", std::string("tail"));
  if (access == "range") {
    const int asked = content.value("session", 0), session = asked <= 0 ? present + asked : asked;
    const auto start = content.value("start", std::int64_t{0}), stop = content.value("stop", std::int64_t{INT64_MAX});
    std::erase_if(all, [&](const Entry& each) {
      const auto line = static_cast<std::int64_t>(each.line);
      return each.session != session || line < start || line >= stop;
    });
  } else {
    if (access == "search") {
      const std::string pattern = content.value("pattern", std::string("*"));
      std::erase_if(all, [&](const Entry& each) { return ::fnmatch(pattern.c_str(), each.input->c_str(), 0) != 0; });
      if (content.value("unique", false)) {          // the last of each
        std::vector<Entry> once;
        for (auto each = all.rbegin(); each != all.rend(); ++each)
          if (std::none_of(once.begin(), once.end(), [&](const Entry& other) { return *other.input == *each->input; })) once.push_back(*each);
        all.assign(once.rbegin(), once.rend());
      }
    }
    const Json n = content.value("n", Json());
    if (n.is_number_integer() && n.get<std::int64_t>() >= 0 && all.size() > n.get<std::size_t>()) all.erase(all.begin(), all.end() - n.get<std::int64_t>());
  }
  const bool with_output = content.value("output", false);
  Json history = Json::array();
  for (const Entry& each : all) {
    Json input = *each.input;
    history.push_back({each.session, each.line, with_output ? Json::array({std::move(input), nullptr}) : std::move(input)});
  }
  return {{"status", "ok"}, {"history", std::move(history)}};
}

}  // namespace m31::jupyter
