#include "runtime/drivers/store/record_flow.h"

#include <mutex>
#include <optional>

#include "kernel/vm/fibril.h"

namespace m31::runtime {

// What the driver's thread hands over; outlives a flow that is dropped meanwhile.
struct RecordFlow::Answered {
  std::mutex mutex;
  std::optional<Reply> reply;
  std::function<void()> wake;
};

RecordFlow::RecordFlow(Driver& fs, Call question, std::shared_ptr<Flow> flow, MakeWake make_wake, Refusal refusal)
    : fs_(fs), question_(std::move(question)), flow_(std::move(flow)), make_wake_(std::move(make_wake)), refusal_(refusal), answered_(std::make_shared<Answered>()) {}

RecordFlow::~RecordFlow() { flow_->has_ended.store(true, std::memory_order_relaxed); }

void RecordFlow::ask() {
  Call call = question_;
  call.args.push_back(data::Datum::of_text(std::string_view(from_)));
  is_asked_ = true;
  fs_.call(std::move(call), [answered = answered_](Reply reply) {
    std::function<void()> wake;
    {
      std::lock_guard lock(answered->mutex);
      answered->reply = std::move(reply);
      wake = std::exchange(answered->wake, nullptr);
    }
    if (wake) wake();
  });
}

void RecordFlow::take_page(data::Datum page) {
  page_ = std::move(page);
  rest_ = page_.text.view();
  count_ = page_.kind == data::DatumKind::compact_list ? static_cast<std::size_t>(page_.integer) : page_.items.size();
  given_ = 0;
}

RecordFlow::Position RecordFlow::position() const {
  if (page_.kind == data::DatumKind::compact_list)
    return {{.kind = page_.kind, .integer = static_cast<std::int64_t>(count_ - given_), .text = data::Text(rest_)}, from_, is_last_};
  return {data::Datum::of_items({page_.items.begin() + static_cast<std::ptrdiff_t>(given_), page_.items.end()}), from_, is_last_};
}

void RecordFlow::resume(Position position) {
  take_page(std::move(position.rest));
  from_ = std::move(position.from);
  is_last_ = position.is_last;
}

vm::NativeStatus RecordFlow::next(vm::NativeCall& call) {
  if (refusal_)
    if (const std::string why = refusal_(call.fibril, "fs"); !why.empty()) return call.raise(ErrorKind::denied, why);
  while (given_ == count_) {
    if (is_last_ && !is_asked_) {
      flow_->has_ended.store(true, std::memory_order_relaxed);
      call.args[1] = 0;
      return words::done(call, 0);
    }
    flow_->has_begun.store(true, std::memory_order_relaxed);
    if (!is_asked_) ask();
    std::optional<Reply> reply;
    {
      std::lock_guard lock(answered_->mutex);
      reply = std::exchange(answered_->reply, std::nullopt);
      if (!reply) {
        answered_->wake = make_wake_(call.fibril);
        return vm::NativeStatus::blocked;
      }
    }
    is_asked_ = false;
    is_last_ = true;
    if (!*reply) return call.raise(reply->error().kind, reply->error().message);
    take_page(std::move((*reply)->items[0]));
    from_ = (*reply)->items[1].text.view();
    is_last_ = from_.empty();
    if (!is_last_) ask();
  }
  flow_->done.fetch_add(1, std::memory_order_relaxed);
  call.fuel -= 16;
  const types::Type* const type = question_.result_type->args[0];
  std::string_view rest = rest_;   // stays whole if the heap has no room
  *call.result = page_.items.empty() ? vm::build_compact(call.heap, type, rest) : vm::build(call.heap, type, page_.items[given_]);
  rest_ = rest;
  ++given_;
  call.args[1] = 1;
  return vm::NativeStatus::done;
}

}  // namespace m31::runtime
