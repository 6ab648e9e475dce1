#include "runtime/sessions/services/session_services.h"

#include "kernel/data/codec.h"
#include "runtime/drivers/store/fs_call.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime::services {
namespace {

constexpr std::chrono::milliseconds update_again_after{1000};

bool may_succeed_later(const store::Error& error) {
  using enum store::ErrorCode;
  return error.code == unavailable || error.code == unknown_outcome || error.code == full || error.code == io;
}

std::vector<Terms> terms_in(const Rows& rows) {
  const auto row = rows.find({RowKind::services});
  if (row == rows.end()) return {};
  return codec::decode<std::vector<Terms>>(row->second).value_or(std::vector<Terms>());
}

}  // namespace

std::optional<vm::HostStatus> SessionServices::operation(vm::HostCall& call, std::string_view name) {
  if (name == "service.next") {
    hand_over_soon();
    return desk_.next(call);
  }
  if (name == "service.answer") return answer(call);
  if (name == "service.take") return take(call);
  if (name == "service.fail") return desk_.fail(call);
  if (name == "service.open") return open(call);
  if (name == "service.stop") return stop(call);
  return std::nullopt;
}

// The arguments of the terms are followed by the limit of a call, whether there is a state, and that state.
vm::HostStatus SessionServices::open(vm::HostCall& call) {
  auto terms = Terms::of(call);
  if (!terms) return call.raise(terms.error().kind, terms.error().message);
  if (const auto listening = desk_.listen(); !listening)
    return call.raise(ErrorKind::io_error, "net.service: " + listening.error());
  ServiceState state{.name = terms->offer.name, .fibril = terms->fibril, .limit_ns = call.args[3]};
  if (call.args[4]) state.set(call, 5);
  mark_as_of_service(record_of(call.fibril));
  enqueue(
      {std::move(*terms), session_.home->open_call(record_of(call.fibril), FibrilState::calling), std::move(state)});
  return vm::HostStatus::blocked;
}

// The arguments are the name, the answer, the previous state and the next state.
vm::HostStatus SessionServices::answer(vm::HostCall& call) {
  const std::string name(vm::text_of(call.args[0]));
  const ServiceState* const present = states_.find(name);
  if (!present || present->fibril != record_of(call.fibril).id || call.args[2] == call.args[3])
    return desk_.answer(call);
  // The copy is made first, so that a lack of memory cannot leave an answer without its state.
  ServiceState next{name, present->fibril, present->successor, present->limit_ns};
  next.set(call, 3);
  const vm::HostStatus status = desk_.answer(call);
  if (status == vm::HostStatus::done) states_.put(std::move(next));
  return status;
}

// From now on the service gets no questions, until the calling fibril has replaced it or has ended.
vm::HostStatus SessionServices::take(vm::HostCall& call) {
  const std::string name(vm::text_of(call.args[0]));
  FibrilRecord& fibril = record_of(call.fibril);
  if (!states_.reserve(name, fibril.id) || (takers_.contains(name) && takers_[name]->fibril))
    return call.raise(ErrorKind::conflict, "another call of `net.service` is taking over the state of " + name);
  desk_.set_held(name, true);
  takers_[name] = session_.home->open_call(fibril, FibrilState::calling);
  hand_over_soon();
  return vm::HostStatus::blocked;
}

void SessionServices::hand_over_soon() {
  if (takers_.empty()) return;
  checkpoints_.guarded([this] {
    for (const auto& [name, call] : std::exchange(takers_, {})) {
      if (!call->fibril) continue;
      if (desk_.busy_since_ns(name))
        takers_[name] = call;
      else
        session_.home->on_reply(*call, states_.read(name, vm::pending_type(*call->fibril->vm)->args[0]));
    }
  })();
}

void SessionServices::release_hold_of(std::uint64_t fibril) {
  if (const auto name = states_.release(fibril)) desk_.set_held(*name, false);
}

vm::HostStatus SessionServices::stop(vm::HostCall& call) {
  const std::string name(vm::text_of(call.args[0]));
  states_.remove(name);
  hand_over_soon();
  if (!desk_.services().contains(name)) return call.answer(false);
  desk_.remove(name);
  checkpoints_.changed(record_of(call.fibril));
  enqueue({std::nullopt, session_.home->open_call(record_of(call.fibril), FibrilState::calling)});
  return vm::HostStatus::blocked;
}

void SessionServices::fibril_ended(std::uint64_t fibril) {
  desk_.fibril_ended(fibril);
  release_hold_of(fibril);
  hand_over_soon();
  const auto found = std::ranges::find(desk_.services(), fibril, [](auto& each) { return each.second.terms.fibril; });
  if (found == desk_.services().end()) return;
  desk_.remove(std::string(found->first));
  enqueue({});
}

void SessionServices::enqueue(Update update) {
  has_changed_ = true;
  updates_.push_back(std::move(update));
  if (updates_.size() == 1) send_first_update();
}

// The checkpoint comes first, so that a restart cannot revive a service whose name has been given up.
void SessionServices::send_first_update() {
  const std::optional<Terms>& added = updates_.front().added;
  std::vector<store::ServiceOffer> offers;
  if (added) offers.push_back(added->offer);
  for (const auto& [name, service] : desk_.services())
    if (!added || name != added->offer.name) offers.push_back(service.terms.offer);
  checkpoints_.request([this, offers = std::move(offers)] {
    const auto result = std::make_shared<store::Result<void>>();
    const auto then = checkpoints_.guarded([this, result] { on_updated(*result); });
    writer_.use_store([offers, result, then](CheckpointStore& store) {
      *result = store.name_services(offers);
      then();
    });
  });
}

void SessionServices::on_updated(const store::Result<void>& result) {
  if (!result && may_succeed_later(result.error()))
    session_.node->io().after(update_again_after, checkpoints_.guarded([this] {
      if (updates_.empty()) enqueue({});
    }));
  auto [added, caller, state] = std::move(updates_.front());
  updates_.pop_front();
  FibrilRecord* const fibril = caller ? caller->fibril : nullptr;
  if (added && result && fibril) {
    desk_.add(std::move(*added));
    release_hold_of(fibril->id);
    if (const ServiceState* const replaced = states_.find(state.name)) state.successor = replaced->successor;
    states_.put(std::move(state));
    hand_over_soon();
    checkpoints_.changed(*fibril);
    has_changed_ = true;
  } else if (added && result) {
    updates_.emplace_back();  // Its fibril was killed meanwhile, so the name is given up again.
  }
  if (!updates_.empty()) send_first_update();
  if (!fibril) return;
  session_.home->on_reply(
      *caller, added && !result ? std::unexpected(failure_of(result.error())) : Reply(data::Datum::of_bool(true)));
}

bool SessionServices::write_changes(Rows& rows) {
  if (has_changed_ || !desk_.services().empty()) summarise();
  if (std::exchange(has_changed_, false)) {
    std::vector<Terms> all;
    for (const auto& [name, service] : desk_.services()) all.push_back(service.terms);
    rows[{RowKind::services}] = codec::encode(all);
  }
  states_.write_changes(rows);
  return desk_.write_changes(rows);
}

void SessionServices::summarise() {
  std::vector<Summary> all;
  const std::uint64_t now_ns = monotonic_ns();
  for (const auto& [name, service] : desk_.services())
    all.push_back({service.terms.offer, service.calls, service.errors, service.queue.size(),
                   (now_ns - desk_.busy_since_ns(name).value_or(now_ns)) / 1'000'000'000});
  summaries_.set(std::move(all));
}

void SessionServices::restore_states(const Rows& rows, const CellsByGeneration& cells) {
  states_.restore(rows, terms_in(rows), cells);
}

std::expected<std::vector<Restart>, std::string> SessionServices::restore(const Rows& rows, bool is_upgrade) {
  states_.release_all_without_row(rows);
  if (!rows.contains({RowKind::services})) return {};
  if (const auto listening = desk_.listen(); !listening) return std::unexpected(listening.error());
  std::set<std::uint64_t> fibrils;
  for (const auto& [key, bytes] : rows_of_kind(rows, RowKind::fibril)) fibrils.insert(key.id);
  desk_.restore(rows, fibrils, is_upgrade);
  std::vector<Restart> without_fibrils;
  for (Terms& terms : terms_in(rows)) {
    const ServiceState& state = *states_.find(terms.offer.name);
    if (!fibrils.contains(terms.fibril))
      without_fibrils.push_back({state.name, terms.cell_that_starts_it(state.limit_ns), state.advice(), terms.fibril});
    desk_.add(std::move(terms));
    desk_.set_held(state.name, state.successor != 0);
  }
  summarise();
  enqueue({});
  return without_fibrils;
}

}  // namespace m31::runtime::services
