#include "shell/top/session_tables.h"

#include <fmt/format.h>

#include "runtime/base/addresses/address.h"
#include "runtime/execution/top/numbers.h"

namespace m31::shell {
namespace {

constexpr std::size_t noted_failures_max = 3;

std::string rough_time(std::uint64_t seconds) {
  constexpr std::pair<std::uint64_t, const char*> units[] = {{86'400, "d"}, {3600, "h"}, {60, "min"}};
  for (const auto& [size, unit] : units)
    if (seconds >= 2 * size) return std::to_string(seconds / size) + unit;
  return std::to_string(seconds) + "s";
}

void add_printable_row(runtime::top::Table& table, std::vector<std::string> row) {
  for (std::string& cell : row) cell = cell.empty() ? "-" : runtime::printable(cell);
  table.rows.push_back(std::move(row));
}

}  // namespace

runtime::top::Table table_of_sessions(const runtime::SessionList& list) {
  runtime::top::Table table{
      {{"session"}, {"state"}, {"for", true}, {"attached", false, 2}, {"memory", true, 1}, {"cell"}}};
  for (const auto& [agent, info] : list.sessions)
    add_printable_row(table, {agent + ":" + info.name, info.state, rough_time(info.since_s), info.client,
                              std::to_string(info.memory_bytes / 1'000'000) + "MB", info.cell});
  return table;
}

runtime::top::Table table_of_services(const runtime::SessionList& list) {
  using runtime::top::count_text;
  runtime::top::Table table{{{"service"}, {"session"}, {"calls", true}, {"errors", true}, {"waiting", true}, {"type"}}};
  bool has_long_call = false;
  for (const auto& [agent, info] : list.sessions)
    for (const auto& service : info.services.all) has_long_call |= service.busy_s > 0;
  if (has_long_call) table.columns.insert(table.columns.end() - 1, {"busy", true});
  for (const auto& [agent, info] : list.sessions)
    for (const auto& [offer, calls, errors, waiting, busy_s] : info.services.all) {
      std::vector<std::string> row{"/service/" + offer.name, agent + ":" + info.name, count_text(calls),
                                   count_text(errors), count_text(waiting)};
      if (has_long_call) row.push_back(busy_s > 0 ? rough_time(busy_s) : "");
      row.push_back(offer.question + " -> " + offer.answer);
      add_printable_row(table, std::move(row));
    }
  return table;
}

void add_sessions(const runtime::SessionList& list, runtime::top::Page& page) {
  std::size_t failures = 0;
  for (const auto& [agent, info] : list.sessions)
    if ((info.state.starts_with("failed") || info.state.starts_with("died")) && ++failures <= noted_failures_max)
      page.notes.push_back(fmt::format("{}:{} has {}{}", agent, info.name, info.state.substr(0, info.state.find(',')),
                                       info.cell.empty() ? "" : ": " + info.cell));
  page.tables.push_back(table_of_sessions(list));
  page.tables.push_back(table_of_services(list));
  if (list.problems.empty()) return;
  page.lines.emplace_back();
  page.lines.push_back(fmt::format("{} may have more sessions ({})",
                                   runtime::top::counted(list.problems.size(), "agent"), list.problems.front()));
}

}  // namespace m31::shell
