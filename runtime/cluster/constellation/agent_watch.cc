#include "runtime/cluster/constellation/agent_watch.h"

#include <algorithm>
#include <utility>

namespace m31::runtime {
namespace {

constexpr std::uint64_t report_every_ns = 2'000'000'000, believable_bytes_per_s = std::uint64_t{1} << 40;
constexpr std::size_t probe_bytes = std::size_t{8} << 20;

}  // namespace

void AgentWatch::connected(std::uint64_t hello_round_trip_ns, std::uint64_t now_ns) {
  ++figures_.connections;
  figures_.round_trip_ns = hello_round_trip_ns;
  figures_.echoed_ns = now_ns;
  last_round_trip_ns_ = UINT64_MAX;
  due_ns_ = 0;
}

void AgentWatch::link_ended() { asked_ns_ = probed_ns_ = figures_.sent_per_s = 0; }

void AgentWatch::received(std::size_t bytes, std::uint64_t bytes_per_s) {
  figures_.received_bytes += bytes;
  if (bytes_per_s > 0) figures_.bytes_per_s = std::min(bytes_per_s, believable_bytes_per_s);
}

std::optional<AskReport> AgentWatch::ask_if_due(std::uint64_t now_ns) {
  if (now_ns < due_ns_) return std::nullopt;
  due_ns_ = now_ns + report_every_ns;
  const auto bytes = static_cast<double>(figures_.sent_bytes - std::exchange(sent_before_, figures_.sent_bytes));
  if (const std::uint64_t since_ns = std::exchange(rate_since_ns_, now_ns); since_ns > 0 && now_ns > since_ns)
    figures_.sent_per_s = static_cast<std::uint64_t>(bytes * 1e9 / static_cast<double>(now_ns - since_ns));
  // Questions must not pile up for an agent that has been stopped.
  if (asked_ns_ != 0) return std::nullopt;
  asked_ns_ = now_ns;
  return AskReport{now_ns, {}};
}

AskReport AgentWatch::probe(std::uint64_t now_ns) {
  probed_ns_ = std::max(now_ns, asked_ns_ + 1);
  return {probed_ns_, std::string(probe_bytes, '\0')};
}

void AgentWatch::take(const Echo& echo, std::uint64_t now_ns) {
  received(0, echo.bytes_per_s);
  if (echo.asked_ns == probed_ns_) probed_ns_ = 0;
  if (asked_ns_ == 0 || echo.asked_ns != asked_ns_) return;
  // One late echo mostly means that it was queued behind a large state, so the shorter of the last two counts.
  const std::uint64_t round_trip_ns = now_ns - std::exchange(asked_ns_, 0);
  figures_.round_trip_ns = std::min(round_trip_ns, std::exchange(last_round_trip_ns_, round_trip_ns));
  figures_.echoed_ns = now_ns;
}

std::expected<void, std::string> AgentWatch::take(const MachineReport& report, std::uint64_t now_ns) {
  auto facts = decode_facts(report.facts);
  if (!facts) return std::unexpected(facts.error());
  figures_.facts = std::move(*facts);
  figures_.reported_ns = now_ns;
  return {};
}

}  // namespace m31::runtime
