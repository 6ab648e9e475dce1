// AgentWatch: what a coordinator knows about the machine of one agent, and about the link to it. It asks for a report
// every two seconds, which also measures the round trip, because acknowledgements are delayed until a heartbeat.
//
// It is pure: it is passed the time, and returns the messages to send.
#pragma once

#include <expected>
#include <optional>

#include "runtime/base/machine/facts.h"
#include "runtime/cluster/offload/messages.h"

namespace m31::runtime {

struct AgentFigures {
  std::optional<MachineFacts> facts;
  std::uint64_t reported_ns = 0, echoed_ns = 0;      // They are 0 until the first report and the first echo.
  std::uint64_t round_trip_ns = 0, bytes_per_s = 0;  // They are 0 until they have been measured.
  std::uint64_t sent_bytes = 0, received_bytes = 0, sent_per_s = 0;
  std::uint64_t connections = 0;
};

class AgentWatch {
 public:
  void connected(std::uint64_t hello_round_trip_ns, std::uint64_t now_ns);
  void link_ended();  // No answer will come to the questions that are open.
  void sent(std::size_t bytes) { figures_.sent_bytes += bytes; }
  void received(std::size_t bytes, std::uint64_t bytes_per_s);

  std::optional<AskReport> ask_if_due(std::uint64_t now_ns);
  AskReport probe(std::uint64_t now_ns);
  bool is_probing() const { return probed_ns_ != 0; }

  void take(const Echo& echo, std::uint64_t now_ns);
  std::expected<void, std::string> take(const MachineReport& report, std::uint64_t now_ns);

  const AgentFigures& figures() const { return figures_; }

 private:
  AgentFigures figures_;
  std::uint64_t asked_ns_ = 0, probed_ns_ = 0;  // They are 0 unless such a question is open.
  std::uint64_t due_ns_ = 0, last_round_trip_ns_ = UINT64_MAX;
  std::uint64_t rate_since_ns_ = 0, sent_before_ = 0;
};

}  // namespace m31::runtime
