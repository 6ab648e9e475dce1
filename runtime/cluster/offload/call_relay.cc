#include "runtime/cluster/offload/call_relay.h"

#include "kernel/data/codec.h"
#include "runtime/cluster/offload/turn_call.h"

namespace m31::runtime {

bool CallRelay::start() {
  const auto came = [this](std::string_view frame) {
    const auto reply = codec::decode<NumberedCall>(frame);
    reply ? answer(reply->number, reply->bytes) : process_.abandon();
  };
  const auto ended = [this](int) {
    while (!open_.empty()) answer(open_.begin()->first, {});
  };
  return process_.supervise(loop_, command_, {turn_message_bytes_max, came, ended}).has_value();
}

std::uint64_t CallRelay::ask(std::string_view call, Answered answered) {
  const std::uint64_t number = ++last_number_;
  open_[number] = std::move(answered);
  if (!call.empty() && (process_.frames() || start()))
    process_.frames()->send(codec::encode(NumberedCall{number, call}));
  else
    answer(number, {});
  return number;
}

void CallRelay::cancel(std::uint64_t number) {
  if (!open_.contains(number)) return;
  if (process_.frames()) process_.frames()->send(codec::encode(NumberedCall{number}));
  answer(number, {});
}

void CallRelay::answer(std::uint64_t number, std::string_view bytes) {
  if (const auto call = open_.extract(number)) call.mapped()(bytes);
}

}  // namespace m31::runtime
