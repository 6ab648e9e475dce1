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

}  // namespace

std::optional<vm::HostStatus> SessionServices::operation(vm::HostCall& call, std::string_view name) {
  if (name == "service.next") return desk_.next(call);
  if (name == "service.answer") return desk_.answer(call);
  if (name == "service.fail") return desk_.fail(call);
  if (name == "service.open") return open(call);
  if (name == "service.stop") return stop(call);
  return std::nullopt;
}

vm::HostStatus SessionServices::open(vm::HostCall& call) {
  auto terms = Terms::of(call);
  if (!terms) return call.raise(terms.error().kind, terms.error().message);
  if (const auto listening = desk_.listen(); !listening)
    return call.raise(ErrorKind::io_error, "net.service: " + listening.error());
  enqueue({std::move(*terms), session_.home->open_call(record_of(call.fibril), FibrilState::calling)});
  return vm::HostStatus::blocked;
}

vm::HostStatus SessionServices::stop(vm::HostCall& call) {
  const std::string name(vm::text_of(call.args[0]));
  if (!desk_.services().contains(name)) return call.answer(false);
  desk_.remove(name);
  checkpoints_.changed(record_of(call.fibril));
  enqueue({std::nullopt, session_.home->open_call(record_of(call.fibril), FibrilState::calling)});
  return vm::HostStatus::blocked;
}

void SessionServices::fibril_ended(std::uint64_t fibril) {
  desk_.fibril_ended(fibril);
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
  auto [added, caller] = std::move(updates_.front());
  updates_.pop_front();
  FibrilRecord* const fibril = caller ? caller->fibril : nullptr;
  if (added && result && fibril) {
    desk_.add(std::move(*added));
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
  return desk_.write_changes(rows);
}

void SessionServices::summarise() {
  std::vector<Summary> all;
  for (const auto& [name, service] : desk_.services())
    all.push_back({service.terms.offer, service.calls, service.errors, service.queue.size()});
  summaries_.set(std::move(all));
}

std::expected<std::vector<Terms>, std::string> SessionServices::restore(const Rows& rows) {
  const auto row = rows.find({RowKind::services});
  if (row == rows.end()) return {};
  if (const auto listening = desk_.listen(); !listening) return std::unexpected(listening.error());
  std::set<std::uint64_t> fibrils;
  for (const auto& [key, bytes] : rows_of_kind(rows, RowKind::fibril)) fibrils.insert(key.id);
  desk_.restore(rows, fibrils);
  std::vector<Terms> without_fibrils;
  for (Terms& terms : codec::decode<std::vector<Terms>>(row->second).value_or(std::vector<Terms>())) {
    if (!fibrils.contains(terms.fibril)) without_fibrils.push_back(terms);
    desk_.add(std::move(terms));
  }
  enqueue({});
  return without_fibrils;
}

}  // namespace m31::runtime::services
