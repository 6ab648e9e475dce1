#include "shell/tools/tools.h"

#include <algorithm>
#include <cstdio>

namespace m31::shell {

namespace {

constexpr Tool tools[] = {
    {"check", "[--json] PATH...|-", "report errors and warnings in programs without running them", run_check},
    {"doc", "[NAME...]", "show help for a library function, type or module; without NAME, list them all", run_doc},
    {"fmt", "[--check] PATH...|-", "format programs in place; with --check, list unformatted files and exit with status 1", run_fmt},
    {"lsp", "", "run the language server for editors over standard input and output", run_lsp},
    {"sessions", "[--connect AGENTS] [--end NAME] [--log NAME] [--jobs]", "list the sessions on agents, end one, or show its log", run_sessions},
    {"store", "check|stats|backup|restore|export [FILE] [--store PATH] [--replace] [--no-files] [--anywhere] [--spread SPACE] [--whole SPACE]", "check, inspect, back up, restore, export or upgrade the store, even while it is in use", run_store},
    {"test", "[--only TEXT] [--timeout SECONDS] [--connect AGENTS] [--place WHERE] PATH...", "run the `test \"name\": ..` blocks and the examples in doc comments, of files or below folders", run_test},
    {"top", "[PID|SESSION] [--connect AGENTS] [--attach NAME] [--once]", "watch a running script, notebook or session, or the machines of the agents", run_top},
};

std::string line_of(const Tool& tool) {
  std::string line = "  m31sh " + std::string(tool.name) + " " + std::string(tool.usage);
  line.resize(std::max<std::size_t>(line.size() + 2, 38), ' ');
  return line + std::string(tool.meaning) + "\n";
}

}  // namespace

const Tool* find_tool(std::string_view name) {
  const auto found = std::find_if(std::begin(tools), std::end(tools), [&](const Tool& tool) { return tool.name == name; });
  return found == std::end(tools) ? nullptr : found;
}

int complain(const std::string& why, int status) {
  std::fprintf(stderr, "m31sh: %s\n", why.c_str());
  return status;
}

std::string tool_list() {
  std::string all;
  for (const Tool& tool : tools) all += line_of(tool);
  return all;
}

int answer_options(std::string_view tool, const Arguments& arguments, const std::vector<std::string_view>& known) {
  for (const std::string& each : arguments) {
    if (each == "--") break;
    if (each == "-h" || each == "--help") {
      std::fputs(("usage:\n" + line_of(*find_tool(tool))).c_str(), stdout);
      return 0;
    }
    if (each.size() < 2 || each[0] != '-' || std::find(known.begin(), known.end(), each) != known.end()) continue;
    std::fprintf(stderr, "m31sh: %.*s has no option %s\ntry: m31sh %.*s --help\n", static_cast<int>(tool.size()), tool.data(),
                 each.c_str(), static_cast<int>(tool.size()), tool.data());
    return 2;
  }
  return -1;
}

}  // namespace m31::shell
