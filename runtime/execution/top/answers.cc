#include "runtime/execution/top/answers.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "runtime/execution/fibrils/wait_name.h"
#include "runtime/execution/inspect/fibril_walk.h"
#include "runtime/execution/scheduler/offloader.h"
#include "runtime/execution/top/fibril_rows.h"
#include "runtime/execution/top/numbers.h"
#include "runtime/execution/top/overview.h"

namespace m31::runtime::top {
namespace {

using Kind = Request::Kind;
using Reply = std::function<void(Page)>;

// Keeps the fibrils with the lowest ids, so that the list does not change from one frame to the next.
struct FibrilList {
  std::map<std::uint64_t, std::vector<std::string>> rows;
  std::uint64_t count = 0;
  std::map<const core::FnInstance*, bool> is_wanted;
};

std::string short_state(const FibrilRecord& fibril, std::uint64_t now_ns) {
  if (fibril.is_paused) return "paused";
  // The processor answers between two slices, so the fibril that it runs has only just become ready.
  constexpr std::uint64_t slice_gap_ns = 5'000'000;
  if (fibril.state == FibrilState::runnable && now_ns < fibril.since_ns + slice_gap_ns) return "running";
  const std::string_view wait = wait_name_of(fibril);
  if (fibril.state == FibrilState::at_channel) return fmt::format("{} /chan/{}", wait, fibril.waiter.channel->id());
  return wait.empty() ? state_of(fibril, now_ns) : std::string(wait);
}

std::vector<std::string> fibril_row(const FibrilRecord& fibril, const Offloader* offloader) {
  const std::uint64_t now_ns = monotonic_ns();
  const std::string line = place_of(fibril);
  return {uri_of(fibril),
          short_state(fibril, now_ns),
          time_text(now_ns - std::min(now_ns, fibril.since_ns)),
          offloader ? node_name_of(fibril) : "",
          line.substr(line.rfind('/') + 1),
          bytes_text(memory_bytes_of(fibril)),
          time_text(time_ns_of(fibril)),
          std::string(offloader ? offloader->why_stays(fibril) : "")};
}

Page fibrils_page(const std::string& function, std::vector<FibrilList> lists) {
  FibrilList all;
  for (FibrilList& list : lists) {
    all.count += list.count;
    all.rows.merge(list.rows);
  }
  Table table{{{"fibril"},
               {"state"},
               {"for", true, 3},
               {"node"},
               {"line"},
               {"memory", true, 1},
               {"time", true, 2},
               {"stays because", false, 4}}};
  for (auto& [id, row] : all.rows) {
    if (table.rows.size() == table_rows_max) break;
    table.keys.push_back(row[0]);
    table.rows.push_back(std::move(row));
  }
  const std::string cut = all.count > table_rows_max ? fmt::format(", of which {} are listed", table_rows_max) : "";
  return {fmt::format("{}: {}{}", function, counted(all.count, "fibril"), cut), {}, {std::move(table)}};
}

void list_fibrils_of(Processor& home, SessionState& session, const std::string& function, Reply reply) {
  const auto visit = [function](FibrilList& list, Processor& processor, FibrilRecord& fibril) {
    const auto is_function_wanted = [&] {
      const auto [wanted, is_new] = list.is_wanted.try_emplace(fibril.instance);
      if (is_new) wanted->second = work_name_of(fibril) == function;
      return wanted->second;
    };
    if (fibril.is_hidden || (given_name_of(fibril).empty() ? !is_function_wanted() : given_name_of(fibril) != function))
      return;
    ++list.count;
    if (list.rows.size() == table_rows_max && fibril.id > list.rows.rbegin()->first) return;
    list.rows[fibril.id] = fibril_row(fibril, processor.offloader());
    if (list.rows.size() > table_rows_max) list.rows.erase(std::prev(list.rows.end()));
  };
  walk_fibrils<FibrilList>(home, {&session}, visit,
                           [function, reply = std::move(reply)](std::vector<FibrilList> lists) {
                             reply(fibrils_page(function, std::move(lists)));
                           });
}

Page stack_page(const FibrilRecord& fibril) {
  Page page{fmt::format("{} {}: {}", work_name_of(fibril), uri_of(fibril), state_of(fibril, monotonic_ns()))};
  if (Offloader::is_away(fibril))
    page.notes.push_back(fmt::format("It runs on {}. This is its state before that turn.", node_name_of(fibril)));
  page.lines = stack_lines_of(fibril);
  page.lines.resize(std::min(page.lines.size(), table_rows_max));
  return page;
}

Page act_on_fibril(Kind kind, Processor& processor, FibrilRecord& fibril) {
  if (kind == Kind::inspect) return stack_page(fibril);
  if (kind == Kind::frames) return page_of_frames(fibril);
  const std::string name = uri_of(fibril);
  if (kind == Kind::kill) {
    processor.end(fibril, ErrorKind::killed,
                  (fibril.is_root ? "the program" : name_of(fibril)) + " was killed from `m31sh top`");
    return {name + " was killed"};
  }
  const bool pauses = !fibril.is_paused;
  if (pauses) fibril.extra().pause_token = fibril.part->session->pause_token;
  processor.set_paused(fibril, pauses);
  return {name + (pauses ? " is paused" : " is resumed")};
}

Page page_for_ended(const Request& request) { return {request.key + " has ended"}; }

void find_fibril(Processor& home, SessionState& session, const Request& request, const Reply& reply) {
  using Found = std::optional<Page>;
  const auto visit = [kind = request.kind, id = fibril_named(request.key)](Found& found, Processor& processor,
                                                                           FibrilRecord& fibril) {
    if (fibril.id == id) found = act_on_fibril(kind, processor, fibril);
  };
  walk_fibrils<Found>(home, {&session}, visit, [&session, request, reply](std::vector<Found> answers) {
    for (Found& found : answers)
      if (found) return reply(std::move(*found));
    reply(request.kind == Kind::frames ? page_of_rows(session, {}) : page_for_ended(request));
  });
}

Page page_of_idle_session(SessionGate& gate, const Request& request) {
  if (request.kind == Kind::fibrils) return fibrils_page(request.key, {});
  const bool wants_rows = request.kind == Kind::rows || request.kind == Kind::frames || request.kind == Kind::steer;
  if (!wants_rows && request.kind != Kind::headline && request.kind != Kind::overview) return page_for_ended(request);
  Page page{"the session is ending"};
  gate.if_open([&](SessionState& session) {
    page = wants_rows                       ? page_of_rows(session, {})
           : request.kind == Kind::headline ? Page{headline_of(session)}
                                            : overview_of(session, {});
  });
  return page;
}

}  // namespace

Page page_without_fibrils(SessionGate& gate, const Request& request) {
  constexpr std::string_view why = "the session does not answer; it may be blocked while it writes its output";
  if (request.kind != Kind::overview) return {std::string(why)};
  Page page = page_of_idle_session(gate, request);
  page.notes.emplace(page.notes.begin(), why);
  return page;
}

void answer(SessionGate& gate, const Request& request, const std::function<void(Page)>& reply) {
  if (request.kind == Kind::headline) return reply(page_of_idle_session(gate, request));
  const SessionGate::Entry entry = gate.post([request, reply](Processor& home, SessionState& session) {
    if (request.kind == Kind::fibrils) return list_fibrils_of(home, session, request.key, reply);
    if (request.kind == Kind::rows) return list_rows(home, session, reply);
    if (request.kind == Kind::steer) return steer_fibril(home, session, request.key, reply);
    if (request.kind != Kind::overview) return find_fibril(home, session, request, reply);
    survey_work(home, {&session},
                [&session, reply](const std::vector<WorkRow>& work) { reply(overview_of(session, work)); });
  });
  if (entry == SessionGate::Entry::has_no_fibrils) reply(page_of_idle_session(gate, request));
  if (entry == SessionGate::Entry::refused) reply(page_without_fibrils(gate, request));
}

}  // namespace m31::runtime::top
