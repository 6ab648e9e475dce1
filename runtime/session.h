// Session: one conversation with a person or program: source in, events out. It owns a Program, its
// Code, the root fibril's environment, and shares a Node (processors, I/O thread, drivers) with
// other sessions; two live in one process. Everything a face (shell, notebook) needs stands here.
//
// Thread: eval() is called by one thread (the face's) and blocks until the cell has ended, handing
// events to the sink on that same thread as they come. interrupt() may be called from any thread or
// from a signal handler; complete(), inspect(), first_problem() and names() from any thread with a stack of the usual size, also while a cell runs.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <variant>
#include <vector>

#include "kernel/assist/assist.h"
#include "kernel/checker/module_loader.h"
#include "kernel/checker/program.h"
#include "kernel/data/datum.h"
#include "kernel/data/table_settings.h"
#include "kernel/syntax/diagnostic.h"

namespace m31::runtime {

class Driver;
class DurableSession;
struct DurableStart;
class Node;

// Which turns run on agents: those that gain from it; all of spawned fibrils; those of the cell itself, too.
enum class Place : std::uint8_t { automatic, agents, away, last = away };

struct NodeOptions {
  std::string connect;                // addresses of agents, as --connect takes them (docs/guides/constellation.md); "": none
  Place place = Place::automatic;
  unsigned processors = 0;            // 0: one per core
  std::string store_directory;        // "" : $XDG_DATA_HOME/m31/store
  std::string parse_helper;           // path of m31-parse; "": beside the executable
  std::string plugin_directory;       // where m31_http.so is; "": beside the executable
  std::size_t fibrils_max = 0;        // per session (--fibrils); 0: as many as the memory allows
  std::size_t memory_bytes_max = 0;   // of the process; 0: what the machine has left
  std::uint32_t http_silence_ms = 30'000;   // a server that sends nothing for so long is given up
  std::size_t http_body_bytes_max = std::size_t{256} << 20;
  std::vector<std::string> trace;     // "store", "fibril", "turns", "nodes": lines to stderr
  // Makes the driver of a name, in place of the node's own where it gives one. For tests.
  std::function<std::unique_ptr<Driver>(std::string_view name, Node& node)> make_driver;
  std::string name;                   // of the agent that has started this process: for `on:` the same as "here"
  // Takes a sentence about the agents for the user, such as why a job is pending. It is called on any thread and must not block.
  std::function<void(const std::string&)> tell;
  bool uses_shared_store = false;     // in place of store_directory
  std::string store_agent;            // Without `connect`, the shared store is that of the agent with this address.
  bool reads_stale = false;           // Any replica of the shared store may answer a read.
  bool is_durable = false;            // Its session takes checkpoints (docs/guides/durable.md), and therefore has one processor.
  bool fetches_on_agents = false;     // A turn's own node makes its GET requests.
};

// For a program that starts a thread before its first session, before that thread: it spares the session a wait of some 15 ms.
void prepare_process();

// Starts nothing by itself: threads, store and plugins come when first needed.
std::shared_ptr<Node> make_node(NodeOptions options);

// Sets `connect` and `place` from what a person wrote; where that is empty, from $M31_CONSTELLATION and $M31_PLACE. Else says what is wrong.
std::expected<void, std::string> choose_agents(std::string connect, std::string place, NodeOptions& options,
                                               std::string_view slurm_options = {});
// Sets `fetches_on_agents` likewise; where the word is empty, from $M31_FETCH.
std::expected<void, std::string> choose_fetcher(std::string fetcher, NodeOptions& options);
// Sets the store from what a person wrote, which is local, shared or a path. Where that is empty, $M31_STORE is used.
void choose_store(std::string store, NodeOptions& options);
struct Connected {
  std::vector<std::string> problems;  // a sentence for each agent that is not ready; they are dialled on
  bool has_agents = false;
};
// Waits until each was tried once, or for 10 s after the first has answered. Unless one `is_needed`, it waits 10 s at most.
Connected await_agents(Node& node, bool is_needed = false);

// What a cell asks the front end to change. A front end ignores the settings that do not apply to it.
namespace setting {
struct Keymap {
  bool is_vi = false;
  auto fields() { return std::tie(is_vi); }
};
struct Binding {
  std::string key, action;
  auto fields() { return std::tie(key, action); }
};
struct Undone {                         // `:undo` has taken this cell back.
  std::string cell;
  auto fields() { return std::tie(cell); }
};
}  // namespace setting
using Setting = std::variant<data::TableSettings, setting::Keymap, setting::Binding, setting::Undone>;

struct Event {
  enum class Kind {
    output,      // text printed by print(): text; done: 1 if it may control a terminal, as that of stdout() may
    value,       // value of the last expression, unless None: type, value; total: its rows, if it is abridged
    diagnostics, // refused before running, or warnings: diagnostics
    error,       // an error left the program: text (rendered with trace), diagnostics hold places; done: the offset in the cell at which it has failed
    lost_error,  // an error ended a fibril, and nobody received it: likewise
    progress,    // text, done, total (0 unknown); or type, value: more rows of the stream that the value will list, none if no more are told
    view,        // view(x): type, value; text: the place, which what this cell shows there later is to take; empty: none
    clear,       // what the cell has shown is to go; done: 1 not before there is something else
    page,        // text that a person asked for: help
    pause,       // the program waits: what it said so far should be seen now
    note,        // text, for standard error
    rows,        // text: a formats::SavedPart of the value; done: 1 if it is the last; only for StreamValue::table and array
    done,        // always last; ok
    setting,     // setting
  } kind = Kind::done;
  std::string cell{};                   // whose fibril says it: the name that eval was given; of the session itself: empty
  std::string text{};
  const types::Type* type = nullptr;
  data::Datum value{};
  std::vector<syntax::Diagnostic> diagnostics{};
  std::uint64_t done = 0, total = 0;
  bool ok = true;
  Setting setting{};
};
using EventSink = std::function<void(Event)>;

enum class Outcome { ok, ill_typed, failed, interrupted };

struct SessionOptions {
  std::vector<std::string> capabilities = {"clock", "db", "fs", "host", "http", "net", "print", "random", "sh", "stdin", "sys"};
  std::vector<std::string> arguments;   // of the script: sys.args()
  int stdin_fd = 0;
  bool interactive = false;
  bool is_script = false;               // No cell uses the variables of another.
  std::string title;                    // `m31sh top` lists the session under it. If it is empty, `top` cannot watch the session.
  std::string name;                     // Only a session at an agent can have a name.
  bool records_spans = false;           // All cells are recorded, and `sys.spans()` returns their spans.
  bool abridges = false;                // of a long table only the first and last rows are wanted
  types::StreamValue stream_value = types::StreamValue::texts;
  // Hears what fibrils say that outlive their cells while nothing is in eval, on a thread of the session's; not before a cell has ended and
  // never beside eval's sink. Empty: it is kept for the next eval.
  EventSink between_cells;
  // Hears, as above, of errors that fibrils were ended by and nobody received: for a face that keeps all else for the next eval.
  EventSink lost_errors;
  // A session at an agent tells all of that to `lost_errors`, too, and waits while this says that some of it is not shown yet.
  std::function<bool()> has_backlog;
  // This may take a printed line without its newline, in place of an `output` event for eval's sink. That is several times as fast.
  std::function<bool(std::string_view)> takes_line;
  std::function<int()> open_stdin;      // in place of stdin_fd, when `stdin` is first used; the descriptor is duplicated
};

// The id of a cell begins with this if it is a script that replaces its previous run.
inline constexpr std::string_view script_id_prefix = "script ";

class LocalSession;

class Session {
 public:
  static std::unique_ptr<LocalSession> make(std::shared_ptr<Node> node, SessionOptions options);
  virtual ~Session() = default;                       // stops its fibrils
  // cell_id: as types::Environment has it.
  virtual Outcome eval(std::string name, std::string source, const EventSink& sink, std::string_view cell_id = {}) = 0;
  // Of a session at an agent: tells what it has said without a face, and follows a cell that runs to its end. Else the first eval does.
  virtual Outcome catch_up(const EventSink&) { return Outcome::ok; }
  // Ends the cell that runs and the fibrils that it spawned; between cells it does nothing. Async-signal-safe. The cell `:stop` ends all fibrils.
  virtual void interrupt() noexcept = 0;
  // The face is about to end: eval returns soon. The cell of a session at an agent goes on. Any thread.
  virtual void leave() { interrupt(); }
  virtual std::vector<std::string> names() const = 0;   // that cells have defined
  // How the word before a byte of `text`, a cell that is being written, may go on, and what the word there is (kernel/assist/assist.h). They read
  // what cells have defined; while one is being checked they wait for it, for a second at most, and then have nothing to say.
  virtual assist::Suggestions complete(std::string_view text, std::uint32_t offset) = 0;
  virtual std::optional<std::string> inspect(std::string_view text, std::uint32_t offset, int detail_level) = 0;
  virtual std::optional<syntax::Diagnostic> first_problem(std::string_view text) = 0;   // that it is unfinished is none
  // The sandbox that the next cell runs in, as `:enter` named it, with those around it: "box", "box/inner"; empty: none.
  // While `:debug` shows a call, a space and the name of its function follow.
  virtual std::string place() const = 0;
  virtual std::string location() const { return {}; }   // of a session at an agent: "big:work"
  virtual void stop_recording_spans() {}                // Later cells can still read those of earlier ones.
  // What shell.exit was given, once a cell has called it: the face ends with it.
  virtual std::optional<int> exit_status() const = 0;
};

// One that lives in this process.
class LocalSession : public Session {
 public:
  // Between two cells: takes `arguments` and `stream_value`, and opens `stdin` anew.
  virtual void change_face(const SessionOptions& options) = 0;
  // Between two cells: the next ones import these modules, instead of the files that this machine has.
  virtual void prefer_modules(std::vector<types::FoundModule> modules) = 0;
  // --dump=tokens,ast,types,bytecode,asm: text of a stage for `source`, which is not run; what is wrong with it when it has none.
  using Dumped = std::expected<std::string, std::vector<syntax::Diagnostic>>;
  virtual Dumped dump(std::string_view stage, std::string name, std::string source) = 0;
  // What a cell is checked against: for tools that check and do not run. Names the store's spaces when it is asked for them.
  virtual types::Environment environment() = 0;
  struct Background {
    bool has_fibrils = false;
    std::string unreceived_error;  // the headline of one with which a fibril has ended
  };
  virtual Background background() const = 0;  // Any thread may call it.
  // Before the first cell: restores the checkpoint, if there is one, and takes checkpoints from then on. `catch_up` finishes a cell that was running.
  virtual std::expected<DurableSession*, std::string> make_durable(DurableStart start) = 0;
};

}  // namespace m31::runtime
