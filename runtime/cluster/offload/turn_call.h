// A call of a driver that a turn has its own node make, so that the bytes do not pass through the coordinator. Only
// calls that change nothing qualify, because a turn may run twice. If the node cannot answer one, for whatever reason,
// the turn ends before it. The coordinator then makes the call, so all errors come from there.
//
//   turn process ── TurnCall ──► agent ── NumberedCall ──► call process (agent/call_process.h)
//
// An answer is a value in the form of runtime/cluster/wire/value_codec.h, or is empty if there is none.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/vm/host.h"
#include "runtime/cluster/offload/messages.h"

namespace m31::runtime {

// The frames between a turn process and its agent begin with these bytes, which no other message does.
inline constexpr char turn_call_tag = 'C', turn_answer_tag = 'A';
inline constexpr const char* call_process_flag = "--turn-calls";  // PROGRAM --turn-calls NAME CORES RIGHTS

// What the owner of an agent lets a coordinator's turns do, apart from parsing.
enum CallRights : std::uint8_t { may_read_store = 1, may_fetch = 2 };

struct TurnCall {
  enum class Kind : std::uint8_t { parse, find_links, read_file, fetch, last = fetch } kind = Kind::parse;
  std::string operation;
  std::vector<std::string> texts;  // its arguments
  NodeCalls terms;
  std::int64_t timeout_ns = 0;  // This field and the next are those of `http.Request`.
  bool checks_status = true;
  auto fields() { return std::tie(kind, operation, texts, terms, timeout_ns, checks_status); }
};

struct NumberedCall {
  std::uint64_t number = 0;
  std::string_view bytes;  // From the agent, they are a TurnCall, or are empty to cancel it. The other way, an answer.
  auto fields() { return std::tie(number, bytes); }
};

// Returns nothing if the terms leave this operation to the coordinator.
std::optional<TurnCall::Kind> kind_of_turn_call(std::string_view operation, const NodeCalls& terms);
// This also looks at the arguments.
std::optional<TurnCall> turn_call_of(const vm::HostCall& call, std::string_view operation, const NodeCalls& terms);

}  // namespace m31::runtime
