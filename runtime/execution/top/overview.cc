#include "runtime/execution/top/overview.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "kernel/data/plot_svg.h"
#include "runtime/cluster/constellation/remote_calls.h"
#include "runtime/drivers/sources/stream_source.h"
#include "runtime/execution/inspect/machines.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/execution/top/layout.h"
#include "runtime/execution/top/node_table.h"
#include "runtime/execution/top/numbers.h"
#include "runtime/isolation/recording/flow_log.h"

namespace m31::runtime::top {
namespace {

constexpr std::size_t notes_max = 4;
constexpr std::uint64_t noted_flow_bytes_min = 10'000'000, noted_time_ns_min = 100'000'000;

Nodes nodes_of(Node& node) {
  Nodes nodes{nodes_with_facts(node), node.scheduler().activity()->recent(), monotonic_ns()};
  if (RemoteCalls* const calls = node.remote_calls()) nodes.calls = calls->open_calls();
  return nodes;
}

void add_work(const std::vector<WorkRow>& work, Page& page) {
  Table table{{{"function"},
               {"fibrils", true},
               {"running", true},
               {"ready", true, 2},
               {"waiting", true, 1},
               {"mostly for"},
               {"on agents", true, 3},
               {"memory", true},
               {"time", true},
               {"stays because"}}};
  for (const WorkRow& row : work) {
    if (table.rows.size() == table_rows_max) break;
    // Why a fibril stays only matters if it computes.
    const std::string stays = row.time_ns >= noted_time_ns_min ? row.stays : "";
    table.keys.push_back(row.function);
    table.rows.push_back({row.function, count_text(row.fibrils), count_text(row.running), count_text(row.ready),
                          count_text(row.waiting), row.waits_for, row.away == 0 ? "" : count_text(row.away),
                          bytes_text(row.memory_bytes), time_text(row.time_ns), stays});
    if (stays == "too large")
      page.notes.push_back(fmt::format("a fibril of {} is too large to move to an agent", row.function));
  }
  page.tables.push_back(std::move(table));
}

// A URL may contain credentials, and this page may be published.
std::string flow_name(const Flow& flow) {
  if (flow.from == Flow::From::objects || flow.paths.empty()) return counted(flow.paths.size(), "remote file");
  const std::string first = flow.paths[0].substr(flow.paths[0].rfind('/') + 1);
  return flow.paths.size() == 1 ? first : fmt::format("{} and {} more", first, count_text(flow.paths.size() - 1));
}

void add_flows(SessionState& session, Page& page) {
  Table table{{{"flow"}, {"source", false, 1}, {"read", true}, {"of", true}, {"splits", true}, {"on agents", true}}};
  Table stages{{{"exchange"},
                {"done", true},
                {"of", true},
                {"agents", true},
                {"between agents", true},
                {"through the shell", true}}};
  for (const std::shared_ptr<Flow>& flow : session.running_flows()) {
    if (table.rows.size() + stages.rows.size() == table_rows_max) break;
    if (const auto& stage = flow->stage) {
      stages.rows.push_back({std::string(stage->activity), bytes_text(flow->done), bytes_text(flow->total),
                             count_text(stage->agents), bytes_text(stage->direct_bytes),
                             bytes_text(stage->relayed_bytes)});
      continue;
    }
    const auto amount_text = flow->from == Flow::From::space ? count_text : bytes_text;
    const std::uint64_t done = flow->done.load(std::memory_order_relaxed);
    const std::shared_ptr<FlowLog> log = flow->splits.get();
    table.rows.push_back({flow_name(*flow), std::string(kind_of(*flow)), amount_text(done),
                          flow->total == 0 ? "" : amount_text(flow->total),
                          log ? count_text(log->splits()) : "cannot be split",
                          log && log->splits_on_agents() > 0 ? count_text(log->splits_on_agents()) : ""});
    if (!log && flow->from != Flow::From::space && std::max(done, flow->total) >= noted_flow_bytes_min)
      page.notes.push_back(
          fmt::format("{} is read by one core; `explain` says why it cannot be split", flow_name(*flow)));
  }
  page.tables.push_back(std::move(table));
  if (!stages.rows.empty()) page.tables.push_back(std::move(stages));
}

void add_persisted_tables(SessionState& session, Page& page) {
  Constellation* const agents = session.node->constellation();
  if (!agents) return;
  const std::vector<Constellation::Working> working = agents->working(nullptr);
  Table table{{{"persisted table"}, {"kept on"}, {"size", true}}};
  const std::lock_guard lock(session.flows_mutex);
  for (const std::weak_ptr<Flow>& each : session.flows) {
    const std::shared_ptr<Flow> flow = each.lock();
    if (!flow || !flow->stage || flow->stage->kept_rows == 0) continue;
    const std::lock_guard figures(flow->stage->mutex);
    for (const auto& [agent, bytes] : flow->stage->kept_bytes) {
      const bool is_working = std::ranges::count(working, agent, &Constellation::Working::name) > 0;
      if (table.rows.size() < table_rows_max)
        table.rows.push_back({counted(flow->stage->kept_rows, "row"),
                              agent.empty() ? "here" : agent + (is_working ? "" : " (not working)"),
                              bytes_text(bytes)});
    }
  }
  if (!table.rows.empty()) page.tables.push_back(std::move(table));
}

void limit_notes(Page& page) {
  if (const std::size_t count = page.notes.size(); count > notes_max) {
    page.notes.resize(notes_max - 1);
    page.notes.push_back(fmt::format("({} more notes)", count - page.notes.size()));
  }
}

Page overview_with(SessionState& session, const std::vector<WorkRow>& work, const Nodes& nodes) {
  Page page{headline_of(session), node_notes(nodes), {node_table(nodes)}};
  if (const Constellation* const agents = session.node->constellation())
    page.headline +=
        fmt::format("   {} turns/s   {} lost", count_text(turns_per_s(nodes)), count_text(agents->turn_counts.lost));
  add_work(work, page);
  add_flows(session, page);
  add_persisted_tables(session, page);
  limit_notes(page);
  return page;
}

}  // namespace

std::string headline_of(SessionState& session) {
  return fmt::format("{} (pid {})   {}   {}", session.title.empty() ? "m31" : session.title, ::getpid(),
                     time_text(monotonic_ns() - session.began_ns), counted(session.fibrils.load(), "fibril"));
}

Page overview_of(SessionState& session, const std::vector<WorkRow>& work) {
  return overview_with(session, work, nodes_of(*session.node));
}

std::string overview_html(SessionState& session, const std::vector<WorkRow>& work) {
  const Nodes nodes = nodes_of(*session.node);
  const data::Plot plot = activity_plot(nodes);
  Page page = overview_with(session, work, nodes);
  page.tables[0].columns.pop_back();  // The chart takes the place of the bars of recent activity.
  return html_text(page,
                   plot.series.empty() ? "<p>No node has had work in the last 10 seconds.</p>" : data::draw_svg(plot));
}

Page machines_page(Node& node) {
  const Nodes nodes = nodes_of(node);
  Page page{counted(nodes.all.size(), "node"), node_notes(nodes), {node_table(nodes), shell_table(nodes)}};
  // The viewer runs no turns itself, so this column shows those of all shells.
  const std::vector<Column>& columns = page.tables[0].columns;
  const auto turns = static_cast<std::size_t>(std::ranges::find(columns, "running", &Column::head) - columns.begin());
  for (std::size_t i = 1; i < nodes.all.size(); ++i) {
    std::uint64_t sum = 0;
    const MachineFacts facts = nodes.all[i].figures.facts.value_or(MachineFacts());
    for (const ShellFacts& shell : facts.shells) sum += shell.turns;
    page.tables[0].rows[i][turns] = count_text(sum);
  }
  limit_notes(page);
  return page;
}

}  // namespace m31::runtime::top
