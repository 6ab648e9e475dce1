// m31sh sessions: lists the sessions at agents, ends one, or shows its log.
#include <algorithm>
#include <cstdio>

#include "kernel/base/utf8.h"
#include "runtime/base/addresses/address.h"
#include "runtime/base/concurrency/text_columns.h"
#include "runtime/cluster/wire/address_list.h"
#include "shell/tools/tools.h"
#include "shell/top/session_tables.h"

namespace m31::shell {

namespace {

std::string columns_of(const runtime::top::Table& table) {
  std::vector<std::string> heads(table.columns.size());
  std::ranges::transform(table.columns, heads.begin(), &runtime::top::Column::head);
  return runtime::text_columns(heads, table.rows);
}

int print_sessions(const runtime::SessionList& list) {
  std::fputs(columns_of(table_of_sessions(list)).c_str(), stdout);
  if (const auto services = table_of_services(list); !services.rows.empty())
    std::fputs(("\n" + columns_of(services)).c_str(), stdout);
  std::fflush(stdout);
  for (const std::string& problem : list.problems) complain("warning: " + problem, 0);
  if (!list.sessions.empty()) return 0;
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

int print_logs(const runtime::FoundLogs& found, const std::string& name) {
  for (const auto& [agent, log] : found.logs) {
    if (found.logs.size() > 1) std::printf("[on %s]\n", runtime::printable(agent).c_str());
    std::fputs(words::escape_controls(log).c_str(), stdout);
  }
  std::fflush(stdout);
  for (const std::string& problem : found.problems) complain("warning: " + problem, 0);
  if (!found.logs.empty()) return 0;
  return complain("no log of a session called " + runtime::printable(name) + " was found: see `m31sh sessions`", 1);
}

}  // namespace

int run_sessions(const Arguments& given) {
  Arguments arguments = given;
  const bool lists_jobs = std::erase(arguments, "--jobs") > 0;
  if (const int code = answer_options("sessions", arguments, {"--connect", "--end", "--log"}); code >= 0) return code;
  std::string connect, to_end, logged;
  for (std::size_t i = 0; i < arguments.size(); i += 2) {
    if ((arguments[i] != "--connect" && arguments[i] != "--end" && arguments[i] != "--log") ||
        i + 1 == arguments.size())
      return complain("sessions takes --connect AGENTS and one of --end NAME, --log NAME and --jobs", 2);
    (arguments[i] == "--end" ? to_end : arguments[i] == "--log" ? logged : connect) = arguments[i + 1];
    if (arguments[i] == "--connect" && runtime::is_blank_list(connect)) complain(runtime::blank_list_warning, 0);
  }
  runtime::NodeOptions options;
  if (const auto chosen = runtime::choose_agents(connect, {}, options); !chosen) return complain(chosen.error(), 2);
  if (lists_jobs + !to_end.empty() + !logged.empty() > 1)
    return complain("sessions takes only one of --end, --log and --jobs", 2);
  if (!logged.empty()) return print_logs(runtime::find_session_logs(options.connect, logged), logged);
  if (lists_jobs) return print_jobs(runtime::SessionSurvey(options.connect, true).update());
  if (to_end.empty()) return print_sessions(runtime::SessionSurvey(options.connect).update());
  const auto ended = runtime::end_found_session(options.connect, to_end);
  return ended ? 0 : complain(ended.error(), 1);
}

}  // namespace m31::shell
