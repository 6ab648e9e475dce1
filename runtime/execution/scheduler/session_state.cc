#include "runtime/execution/scheduler/session_state.h"

#include <algorithm>

#include "runtime/base/io/jobs.h"
#include "runtime/drivers/sources/stream_source.h"
#include "runtime/isolation/sandbox/sandbox.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/scheduler.h"

namespace m31::runtime {

namespace {
constexpr std::size_t unheard_max = 10'000;     // events kept while nobody is in eval
}

FibrilRecord& SessionState::make_root(vm::Fibril* vm, const Cell& cell) {
  fibrils.fetch_add(1);
  root = home->make_record(vm, *this, &cell, child_id(incarnation_low, cell.generation));
  root->is_root = true;
  root_state = Root::running;
  running_cell.store(&cell);
  return *root;
}

void SessionState::forget_root() {
  running_cell.store(nullptr);
  home->forget_root(*std::exchange(root, nullptr));
  root_state = Root::none;
}

void SessionState::kill_running_cell() {
  if (!root->cell->is_stopped.exchange(true)) ++stops;
  if (is_cancelled(*root)) home->kill_cancelled(*this, stops);
}

bool SessionState::is_rare_one_cancelled(const FibrilRecord& fibril) const {
  if (const auto& since = fibril.extra_->stopped_at) return !may_clean_up(*since);
  if (fibril.extra_->member.is_stopped()) return true;
  if (fibril.extra_->is_of_service && fibril.cell->is_replaced) return fibril.cell->generation < oldest_alive.load(std::memory_order_relaxed);
  return is_cell_cancelled(*fibril.cell);
}

bool SessionState::may_run_finally(const FibrilRecord& fibril) const {
  if (is_cleaning_up(fibril) || is_in_trouble.load(std::memory_order_relaxed) || (fibril.sandbox && fibril.sandbox->over())) return false;
  return cleans_up_all || fibril.cell->is_stopped || (fibril.extra_ && fibril.extra_->member.is_stopped());
}

void SessionState::kill_cancelled_everywhere(Processor& here) {
  const std::uint32_t request = ++stops;
  for (std::uint16_t i = 0; i < here.scheduler().processor_count(); ++i)
    if (Processor& other = here.scheduler().processor(i); &other != &here && (other.takes_work() || &other == home))
      here.post(other, {.kind = MessageKind::stop, .number = request, .subject = this});
  here.kill_cancelled(*this, request);
}

void SessionState::end_for_signal() {
  if (!delays_exit) return;
  stop_all();
  emit({.kind = Event::Kind::pause});  // The front end flushes its output.
  if (delays_exit.exchange(false)) add_cleanup_delay(-1);
}

void SessionState::emit(Event event) {
  if (sink) {
    // A pause erases the progress bar, so the bar itself must not ask for one.
    const bool is_bar = event.kind == Event::Kind::progress && !event.type && (event.done > 0 || event.total > 0);
    if (!is_bar) has_spoken = event.kind != Event::Kind::pause;
    (*sink)(std::move(event));
  } else if (lost_errors && event.kind == Event::Kind::lost_error) {
    lost_errors(std::move(event));
  } else if (between_cells) {
    between_cells(std::move(event));
  } else if (unheard.size() < unheard_max) {
    unheard.push_back(std::move(event));
  }
}

void SessionState::keep_until_end(Sandbox& sandbox) {
  std::unique_lock lock(sandboxes_mutex);
  if (const auto [at, is_new] = sandboxes.try_emplace(&sandbox); is_new) at->second = hold(sandbox);
  if (sandboxes.size() < sandboxes_looked_at) return;
  lock.unlock();
  drop_unheld_sandboxes();
  lock.lock();
  sandboxes_looked_at = std::max<std::size_t>(16, 2 * sandboxes.size());
}

void SessionState::drop_unheld_sandboxes() {
  std::vector<std::shared_ptr<Sandbox>> gone;    // dropped when the lock has been left
  std::lock_guard lock(sandboxes_mutex);
  std::erase_if(sandboxes, [&](auto& each) {
    if (!each.second->is_held_once()) return false;
    gone.push_back(std::move(each.second));
    return true;
  });
}

void SessionState::forget_sandboxes() {
  aliases.clear();
  for (const auto& [at, sandbox] : sandboxes) sandbox->forget_callbacks();
  sandboxes.clear();
}

void SessionState::watch(std::shared_ptr<Flow> flow) {
  flow->is_saved.store(is_durable, std::memory_order_relaxed);
  std::lock_guard lock(flows_mutex);
  std::erase_if(flows, [](const std::weak_ptr<Flow>& each) { return each.expired(); });
  flows.push_back(std::move(flow));
}

std::vector<std::shared_ptr<Flow>> SessionState::running_flows() {
  std::lock_guard lock(flows_mutex);
  std::vector<std::shared_ptr<Flow>> running;
  for (const std::weak_ptr<Flow>& each : flows)
    if (auto flow = each.lock(); flow && flow->has_begun.load(std::memory_order_acquire) && !flow->has_ended.load(std::memory_order_relaxed))
      running.push_back(std::move(flow));
  return running;
}

SessionState::Progress SessionState::progress() {
  Progress all;
  bool is_known = true;
  for (const std::shared_ptr<Flow>& flow : running_flows()) {
    all.reads_stdin |= flow->from == Flow::From::descriptor && flow->paths[0] == "standard input";
    const bool is_records = flow->from == Flow::From::space;
    if (all.flows++ == 0) all.is_records = is_records;
    if (is_records != all.is_records) continue;
    all.done += flow->done.load(std::memory_order_relaxed);
    all.total += flow->total;
    if (all.activity.empty()) all.activity = flow->activity;
    if (all.traffic.empty()) all.traffic = flow->traffic.text(2);
    is_known = is_known && flow->total > 0;
  }
  // Line ends that are put between files are counted, too, and so are records that came meanwhile.
  all.total = is_known ? std::max(all.total, all.done) : 0;
  return all;
}

void SessionState::set_trouble(Trouble what) {
  trouble = std::make_unique<Trouble>(std::move(what));
  is_in_trouble.store(true, std::memory_order_relaxed);
}

void SessionState::forget_trouble() {
  trouble.reset();
  is_in_trouble.store(false, std::memory_order_relaxed);
}

void SessionState::fail_all(Trouble what) {
  if (trouble || root_state != Root::running) return;
  set_trouble(std::move(what));
  if (root) home->kill(*root);
  // A root that can run reads of it at its next iteration.
  if (root && root->state == FibrilState::runnable) vm::kill(*root->vm, trouble->kind, trouble->message);
  if (root && root->is_detached) home->end(*root, trouble->kind, trouble->message);
}

void SessionState::stop_cell(const Cell& cell) {
  cell.is_stopped.store(true);
  // While fibrils of other cells go on, there may always be some message under way.
  end_cancelled([&] { return cell.fibrils.load() > (cell.is_replaced ? cell.service_fibrils.load() : 0) || (fibrils.load() == 0 && has_something_out()); });
}

void SessionState::stop_all() {
  cancel_all();
  end_cancelled([&] { return has_something_out(); });
}

void SessionState::end_cancelled(const std::function<bool()>& is_left) {
  constexpr std::uint64_t look_again_ns = 100'000'000;
  for (std::uint64_t next_pass_ns = 0; is_left();) {
    // A fibril that waits in a `finally` block does not notice that its time is over.
    if (next_pass_ns == 0 || (has_stopped_fibrils && monotonic_ns() >= next_pass_ns)) {
      kill_cancelled_everywhere(*home);
      next_pass_ns = monotonic_ns() + look_again_ns;
    }
    home->run_once();
    if (is_left()) home->idle(monotonic_ns() + 10'000'000);
  }
  next_trouble.reset();
}

void Processor::report_trouble(SessionState& session, Trouble trouble) {
  if (session.home != this) {
    session.messages_in_flight.fetch_add(1, std::memory_order_relaxed);
    post(*session.home, {.kind = MessageKind::trouble, .subject = &session,
                         .object = new Trouble(std::move(trouble))});
    return;
  }
  if (!session.next_trouble) session.next_trouble = std::make_unique<Trouble>(std::move(trouble));
}

void Processor::say(const FibrilRecord& fibril, Event event) {
  SessionState& session = *fibril.part->session;
  event.cell = fibril.cell->name;
  if (session.home == this) return session.emit(std::move(event));
  session.messages_in_flight.fetch_add(1, std::memory_order_relaxed);
  post(*session.home, {.kind = MessageKind::say, .subject = &session,
                       .object = new Event(std::move(event))});
}

}  // namespace m31::runtime
