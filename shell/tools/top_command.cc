// m31sh top: watches a running session, or the machines of a constellation.
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

#include "runtime/base/addresses/address.h"
#include "runtime/cluster/constellation/constellation.h"
#include "shell/tools/tools.h"
#include "shell/top/full_screen.h"
#include "shell/top/session_tables.h"

namespace m31::shell {
namespace {

constexpr const char* top_details = R"(
  PID, SESSION      a process id, or the name of a script or an attached session
  --connect AGENTS  show these machines and the shells that use them
  --attach NAME     watch this session, on the first of those agents if there are any
  --once            print one frame and exit, which is also what happens in a pipe

Without a PID or SESSION, it also lists the named sessions and the services of
the constellation.

Keys: the arrows select a row, Enter opens it and Esc goes back. For a fibril,
i inspects, p pauses or resumes, and k kills it. q quits.
A program can be watched after it has run for a second, unless M31_TOP is off.
)";

constexpr std::chrono::milliseconds first_answers_within{2000}, later_answers_within{50};

struct TopOptions {
  std::string which, connect;
  bool is_once = false;
};

std::expected<TopOptions, std::string> parse_top_options(const Arguments& arguments) {
  TopOptions options;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    const bool has_value = i + 1 < arguments.size() && !arguments[i + 1].starts_with('-');
    if (word == "--once") {
      options.is_once = true;
    } else if (word == "--connect") {
      options.connect = has_value ? arguments[++i] : "local";
    } else if (!options.which.empty() || (word == "--attach" && !has_value)) {
      return std::unexpected("top takes one process id or name of a session");
    } else {
      options.which = word == "--attach" ? arguments[++i] : word;
    }
  }
  return options;
}

// Returns the member that has this named session, or without a name, any member that answers. It may be empty.
std::string member_with(const std::string& session) {
  if (!runtime::MemberFile().self()) return {};
  runtime::SessionSurvey survey("");
  for (const auto& [agent, info] : survey.update(first_answers_within).sessions)
    if (info.name == session && agent != "here") return agent;
  for (const runtime::AgentInfo& agent : survey.agents().agents())
    if (session.empty() && agent.status.state == runtime::WorkerStatus::State::ready) return agent.status.name;
  return {};
}

Viewer::Extend with_named_sessions(const runtime::top::Source& first) {
  const auto survey = first.agents() ? std::make_shared<runtime::SessionSurvey>(first.agents(), false)
                                     : std::make_shared<runtime::SessionSurvey>("");
  survey->settle_for_shared();
  return [survey, patience = first_answers_within](runtime::top::Page& page) mutable {
    add_sessions(survey->update(std::exchange(patience, later_answers_within)), page);
  };
}

std::expected<runtime::top::Sources, std::string> open_sources(const TopOptions& options) {
  if (!options.connect.empty()) {
    auto source = options.which.empty() ? runtime::top::machines_of(options.connect)
                                        : runtime::top::session_at(options.connect, options.which);
    if (!source) return std::unexpected(source.error());
    runtime::top::Sources one;
    one.push_back(std::move(*source));
    return one;
  }
  auto sources = runtime::top::local_sessions(options.which);
  if (!sources || !sources->empty()) return sources;
  if (const std::string member = member_with(options.which); !member.empty())
    return open_sources({options.which, member});
  return std::unexpected((options.which.empty() ? "none of your sessions on this machine can be watched"
                                                : runtime::printable(options.which) + " is not a session of yours") +
                         std::string(": a program appears after it has run for a second, unless M31_TOP is off"));
}

}  // namespace

int run_top(const Arguments& arguments) {
  const int code = answer_options("top", arguments, {"--connect", "--attach", "--once"});
  if (code == 0) std::fputs(top_details, stdout);
  if (code >= 0) return code;
  const auto options = parse_top_options(arguments);
  if (!options) return complain(options.error(), 2);
  auto sources = open_sources(*options);
  if (!sources) return complain(sources.error(), 1);
  Viewer::Extend extend = options->which.empty() ? with_named_sessions(*sources->front()) : nullptr;
  Viewer viewer(std::move(*sources), std::move(extend));
  if (viewer.is_over()) return complain(viewer.why_over(), 1);
  const char* const terminal = std::getenv("TERM");
  const bool has_screen =
      ::isatty(STDIN_FILENO) == 1 && ::isatty(STDOUT_FILENO) == 1 && terminal && std::string_view(terminal) != "dumb";
  if (options->is_once || !has_screen) {
    if (viewer.is_silent()) return complain(viewer.page().headline, 1);
    std::fputs(plain_text(viewer.page()).c_str(), stdout);
    return 0;
  }
  show_on_full_screen(viewer);
  return viewer.why_over().empty() ? 0 : complain(viewer.why_over(), 0);
}

}  // namespace m31::shell
