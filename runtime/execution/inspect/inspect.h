// What people and programs are told of fibrils, channels and sandboxes while they live: sys.fibrils() and its like. Made on the
// processor that has them; Datums shaped by the type that the library declares (share/m31/sys.m31).
//
// Who asks sees the fibrils of its own session only, and from inside a sandbox only those of that sandbox and of the ones in it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kernel/data/datum.h"
#include "kernel/syntax/diagnostic.h"
#include "runtime/execution/fibrils/fibril_record.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

class Processor;

// The fibrils that somebody may see and touch. Kept by who asks while processors look for them.
struct Scope {
  SessionState* session = nullptr;
  std::shared_ptr<Sandbox> sandbox;              // null: the whole session
  std::uint64_t asker = 0;                       // its id
  bool holds(const FibrilRecord& fibril) const { return !sandbox || (fibril.sandbox && fibril.sandbox->is_inside(*sandbox)); }
};

std::string uri_of(const FibrilRecord& fibril);  // "/fibril/1f2e.."
// The id that such a text names; 0: it is none.
std::uint64_t fibril_named(std::string_view uri);
// "waits to receive from /chan/7"
std::string state_of(const FibrilRecord& fibril, std::uint64_t now_ns);
std::string node_name_of(const FibrilRecord& fibril);   // "here", or the agent that has its turn
std::vector<std::string> stack_lines_of(const FibrilRecord& fibril);   // It returns the calls and their variables.
// Where the user's code stands: "file:12"; empty when it is not known.
std::string place_of(const FibrilRecord& fibril);
std::string sentence_of(const FibrilRecord& fibril);   // "work#1f2e (file:12) waits to send to /chan/7"

// Records of the type, whose fields are found by their names.
data::Datum describe_fibril(const types::Type* type, const FibrilRecord& fibril, const Scope& scope, std::uint64_t now_ns);
data::Datum describe_in_depth(const types::Type* type, const FibrilRecord& fibril, const Scope& scope, std::uint64_t now_ns, const std::string& recalled_from);
// These return the same as strings, for another process. A frame has its function, line and source, and then the name, type and value of each variable.
std::vector<std::string> fibril_texts(const FibrilRecord& fibril, std::uint64_t now_ns);
std::vector<std::vector<std::string>> frame_texts(const FibrilRecord& fibril);
data::Datum describe_nodes(const types::Type* type, const Scope& scope, std::string_view label);   // a list of them; no label: all
data::Datum describe_sandbox(const types::Type* type, const Sandbox& sandbox, std::uint64_t fibrils);

struct ChannelState {
  std::uint32_t capacity = 0, queued = 0;
  std::int64_t senders = 0, receivers = 0;       // handles
  std::vector<std::string> waiting;
};
data::Datum describe_channel(const types::Type* type, std::uint64_t id, const ChannelState& state);

}  // namespace m31::runtime
