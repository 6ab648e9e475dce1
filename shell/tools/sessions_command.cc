// m31sh sessions: lists the sessions at agents, or ends one.
#include <cstdio>

#include "runtime/base/addresses/address.h"
#include "runtime/base/concurrency/text_columns.h"
#include "runtime/cluster/wire/address_list.h"
#include "runtime/sessions/remote/remote_session.h"
#include "shell/tools/tools.h"

namespace m31::shell {

namespace {

std::string rough_time(std::uint64_t seconds) {
  constexpr std::pair<std::uint64_t, const char*> units[] = {{86'400, "d"}, {3600, "h"}, {60, "min"}};
  for (const auto& [size, unit] : units)
    if (seconds >= 2 * size) return std::to_string(seconds / size) + unit;
  return std::to_string(seconds) + "s";
}

int print_sessions(const runtime::SessionList& list) {
  std::vector<std::vector<std::string>> rows;
  for (const auto& [agent, info] : list.sessions) {
    rows.push_back({agent + ":" + info.name, info.state, rough_time(info.since_s), info.client,
                    std::to_string(info.memory_bytes / 1'000'000) + "MB", info.cell});
    for (std::string& cell : rows.back()) cell = cell.empty() ? "-" : runtime::printable(cell);
  }
  std::fputs(runtime::text_columns({"session", "state", "for", "attached", "memory", "cell"}, rows).c_str(), stdout);
  std::fflush(stdout);
  for (const std::string& problem : list.problems) complain("warning: " + problem, 0);
  if (!rows.empty()) return 0;
  return complain("no session was found: start one with `m31sh --connect AGENT --attach NAME`", !list.problems.empty());
}

// The status is 0 only if all agents have answered that nothing is running, so that a script can wait for that.
int print_jobs(const runtime::SessionList& list) {
  std::vector<std::vector<std::string>> rows;
  rows.reserve(list.sessions.size());
  for (const auto& [agent, info] : list.sessions)
    rows.push_back({runtime::printable(agent + ":" + info.name),
                    info.state.ends_with("durable") ? "a reboot after an upgrade" : "any reboot",
                    runtime::printable(info.cell)});
  std::fputs(runtime::text_columns({"session", "ended by", "cell"}, rows).c_str(), stdout);
  std::fflush(stdout);
  for (const std::string& problem : list.problems) complain("warning: " + problem, 0);
  return rows.empty() ? complain("no running job was found", !list.problems.empty()) : 1;
}

}  // namespace

int run_sessions(const Arguments& given) {
  Arguments arguments = given;
  const bool lists_jobs = std::erase(arguments, "--jobs") > 0;
  if (const int code = answer_options("sessions", arguments, {"--connect", "--end"}); code >= 0) return code;
  std::string connect, to_end;
  for (std::size_t i = 0; i < arguments.size(); i += 2) {
    if ((arguments[i] != "--connect" && arguments[i] != "--end") || i + 1 == arguments.size())
      return complain("sessions takes --connect AGENTS and --end NAME, or --jobs", 2);
    (arguments[i] == "--end" ? to_end : connect) = arguments[i + 1];
    if (arguments[i] == "--connect" && runtime::is_blank_list(connect)) complain(runtime::blank_list_warning, 0);
  }
  runtime::NodeOptions options;
  if (const auto chosen = runtime::choose_agents(connect, {}, options); !chosen) return complain(chosen.error(), 2);
  if (lists_jobs && !to_end.empty()) return complain("sessions takes either --end or --jobs", 2);
  if (lists_jobs) return print_jobs(runtime::find_sessions(options.connect, true));
  if (to_end.empty()) return print_sessions(runtime::find_sessions(options.connect));
  const auto ended = runtime::end_found_session(options.connect, to_end);
  return ended ? 0 : complain(ended.error(), 1);
}

}  // namespace m31::shell
