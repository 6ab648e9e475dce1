// What a front end and a session at an agent say to each other, in frames (runtime/base/io/frame_stream.h) of codec.h.
//
// A session outlives upgrades, so this has a version of its own, and not the build's. Whoever changes a message, Event,
// Diagnostic or Datum raises it. The beginning of Attach, Goodbye and SessionInfo never change.
#pragma once

#include <tuple>
#include <variant>

#include "kernel/base/error_kind.h"
#include "runtime/drivers/driver.h"
#include "runtime/session.h"
#include "runtime/sessions/remote/entry_origins.h"
#include "runtime/sessions/services/summary.h"

namespace m31::runtime {

inline constexpr std::uint32_t session_protocol_version = 1;
inline constexpr std::size_t session_message_bytes_max = std::size_t{1} << 30;

inline constexpr std::string_view session_has_died =
    "the session has died: it was killed, perhaps because it used too much memory";

inline constexpr std::string_view session_was_ended = "it was ended";

inline std::string restore_failure(const std::string& name, const std::string& why) {
  return "it cannot be restored: " + why + "; `m31sh sessions --end " + name + "` removes it";
}

inline Event note_event(const std::string& text) { return {.kind = Event::Kind::note, .text = "[" + text + "]\n"}; }

// To the agent. All but the first two fields count only for a session that is new.
struct SessionRequest {
  std::string name;  // empty: one that ends with its front end
  bool must_exist = false;
  bool is_interactive = false, hears_between_cells = false, has_terminal = false;  // all true of one with a name
  std::string terminal_type, connect;
  Place place = Place::automatic;
  std::uint16_t processors = 0;
  std::size_t fibrils_max = 0, memory_bytes_max = 0;
  std::vector<std::string> trace;
  std::string store_directory;
  bool uses_shared_store = false, reads_stale = false, is_durable = false, fetches_on_agents = false;
  auto fields() {
    return std::tie(name, must_exist, is_interactive, hears_between_cells, has_terminal, terminal_type, connect, place,
                    processors, fibrils_max, memory_bytes_max, trace, store_directory, uses_shared_store, reads_stale,
                    is_durable, fetches_on_agents);
  }
};

struct SessionInfo {
  std::string name, state, client, cell;  // cell: the beginning of the last one
  std::uint32_t pid = 0;
  std::uint64_t since_s = 0;  // of its state: in its file the time, in a list how long ago
  std::uint64_t memory_bytes = 0;
  auto fields() { return std::tie(name, state, client, cell, pid, since_s, memory_bytes); }
};

// An agent sends this to a shell of its own build.
struct ListedSession : SessionInfo {
  services::Summaries services;
  auto fields() { return std::tuple_cat(SessionInfo::fields(), std::tie(services)); }
};

namespace attach {

// ---- from the front end

struct Attach {
  std::uint32_t version = session_protocol_version;
  std::uint64_t face = 0;  // random
  bool resumes = false;    // after a broken link: refused if another front end has attached since
  std::uint64_t next = 0;  // then: the first entry that it has not received
  std::string client;
  std::uint8_t stream_value = 0;
  std::vector<std::string> arguments;
  auto fields() { return std::tie(version, face, resumes, next, client, stream_value, arguments); }
};
struct Eval {
  std::uint64_t number = 0;  // ignored unless it is the next, so it can be sent again
  std::string name, source, cell_id;
  auto fields() { return std::tie(number, name, source, cell_id); }
};
// Only a cell that imports files is sent like this, because an older session closes at an unknown message.
struct EvalWithModules : Eval {
  std::vector<types::FoundModule> modules;
  auto fields() { return std::tuple_cat(Eval::fields(), std::tie(modules)); }
};
struct Interrupt {
  auto fields() { return std::tie(); }
};
struct Detach {
  auto fields() { return std::tie(); }
};
struct Heard {  // all entries before this one have been shown
  std::uint64_t next = 0;
  auto fields() { return std::tie(next); }
};
struct Query {
  enum class Kind : std::uint8_t { names, complete, inspect, last = inspect } kind{};
  std::string text;
  std::uint32_t offset = 0;
  std::uint8_t detail_level = 0;
  // As detail_level: the first problem, as two texts. An older session would close at another kind, and gives one text.
  static constexpr std::uint8_t problem = 255;
  std::uint64_t id = 0;
  auto fields() { return std::tie(kind, text, offset, detail_level, id); }
};
struct Input {  // for one WantInput; empty: the end
  std::string bytes;
  bool is_broken = false;
  auto fields() { return std::tie(bytes, is_broken); }
};
struct Keys {
  std::string bytes;
  std::uint16_t rows = 0, columns = 0;
  auto fields() { return std::tie(bytes, rows, columns); }
};
struct DriverReply {
  std::uint64_t id = 0;
  std::string text;  // The result as encode_value writes it, or the message of the failure.
  bool has_failed = false;
  ErrorKind failure = ErrorKind::unknown;
  auto fields() { return std::tie(id, text, has_failed, failure); }
};
using ToSession =
    std::variant<Attach, Eval, Interrupt, Detach, Heard, Query, Input, Keys, DriverReply, EvalWithModules>;

// ---- entries of the session's log, numbered from 1

struct Said {
  std::string event;  // encode_event's
  auto fields() { return std::tie(event); }
};
struct CellEnded {
  std::uint64_t number = 0;
  std::uint8_t outcome = 0;
  std::string place;
  bool exits = false;
  std::uint8_t exit_status = 0;
  auto fields() { return std::tie(number, outcome, place, exits, exit_status); }
};
struct TerminalOutput {
  std::string bytes;
  bool is_lent = false;  // to a program, after these
  auto fields() { return std::tie(bytes, is_lent); }
};
using Entry = std::variant<Said, CellEnded, TerminalOutput>;

// ---- from the session

struct Goodbye {
  std::string why;
  auto fields() { return std::tie(why); }
};
struct Welcome {
  std::uint64_t first = 0, unsent = 0, end = 0;  // entries: those before `unsent` went to an earlier front end
  std::uint64_t cells = 0;
  bool is_running = false;
  std::string cell, place;
  auto fields() { return std::tie(first, unsent, end, cells, is_running, cell, place); }
};
struct Entries {
  std::uint64_t first = 0;
  std::vector<std::string> entries;
  auto fields() { return std::tie(first, entries); }
};
struct QueryAnswer {
  std::uint64_t id = 0;
  std::uint32_t begin = 0, end = 0;
  std::vector<std::string> texts;  // of `complete`: four for each suggestion
  auto fields() { return std::tie(id, begin, end, texts); }
};
struct WantInput {
  auto fields() { return std::tie(); }
};
struct DriverCall {  // of `ask` or `comm`, which the front end serves; asked of each front end until one replies
  std::uint64_t id = 0, fibril = 0, session = 0;
  std::string operation;  // empty: the calls of this fibril are cancelled
  std::string values;     // ValueWriter's: the type of the result, then type and value of each argument
  auto fields() { return std::tie(id, fibril, session, operation, values); }
};
// Only a durable session sends the next three. It also leaves out the events `done`, and sends a CellEnded again after
// a restart, so the front end makes one `done` for each cell itself. This comes before each Welcome.
struct Durable {
  std::string ticket;  // for other members (session_ticket.h); empty unless the session can move
  std::uint64_t machine = 0;
  EntryOrigins origins;
  auto fields() { return std::tie(ticket, machine, origins); }
};
struct Elsewhere {  // This is the only answer of a process that does not own the session.
  std::string agent, why;
  bool may_adopt = false;
  auto fields() { return std::tie(agent, why, may_adopt); }
};
struct Alive {  // A session that can move sends this each second.
  auto fields() { return std::tie(); }
};
using FromSession =
    std::variant<Goodbye, Welcome, Entries, QueryAnswer, WantInput, DriverCall, Durable, Elsewhere, Alive>;

inline bool is_face_driver(std::string_view name) { return name == "stdin" || name == "comm"; }

std::string encode_event(const Event& event);
std::optional<Event> decode_event(std::string_view bytes);
DriverCall encode_call(std::uint64_t id, const Call& call);
std::optional<Call> decode_call(const DriverCall& message);

}  // namespace attach

}  // namespace m31::runtime
