#include "runtime/cluster/offload/messages.h"

#include "kernel/data/codec.h"

namespace m31::runtime {

std::string_view describe(TurnEnd end) {
  switch (end) {
    case TurnEnd::ran:
      return "it ran";
    case TurnEnd::holds_stream:
      return "it holds a stream";
    case TurnEnd::too_large:
      return "it is too large";
    case TurnEnd::out_of_time:
      return "its sandbox has no time left";
    case TurnEnd::unreadable:
      return "its state or code is unreadable";
    case TurnEnd::crashed:
      return "its process crashed";
    case TurnEnd::lost:
      return "its agent was lost";
  }
  return {};
}

std::string encode(const ToWorker& message) { return codec::encode(message); }
std::string encode(const FromWorker& message) { return codec::encode(message); }
std::optional<ToWorker> decode_to_worker(std::string_view bytes) { return codec::decode<ToWorker>(bytes); }
std::optional<FromWorker> decode_from_worker(std::string_view bytes) { return codec::decode<FromWorker>(bytes); }

std::optional<TurnResult> decode_result(std::string_view bytes) {
  auto message = decode_from_worker(bytes);
  if (!message || !std::holds_alternative<TurnResult>(*message)) return std::nullopt;
  return std::get<TurnResult>(std::move(*message));
}

}  // namespace m31::runtime
