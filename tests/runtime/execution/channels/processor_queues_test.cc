// The inter-processor queues, without processors or threads.
#include "runtime/execution/channels/processor_queues.h"

#include <catch2/catch.hpp>
#include <numeric>
#include <vector>

using namespace m31::runtime;

TEST_CASE("messages keep their order through a queue that overflows", "[processor_queues]") {
  EventCount wakeup;
  ProcessorQueues sender(0, wakeup), receiver(1, wakeup);
  std::vector<std::uint32_t> sent(3 * ProcessorQueues::capacity), received;
  std::iota(sent.begin(), sent.end(), 0);
  const auto keep = [&](const ProcessorMessage& message) {
    received.push_back(message.number);
    return true;
  };
  for (const std::uint32_t number : sent) {
    sender.send(receiver, {.kind = MessageKind::stop, .number = number});
    // There is room again, but later messages must not pass those that wait.
    if (number == 2 * ProcessorQueues::capacity) receiver.receive(2, keep);
  }
  CHECK(sender.has_overflow());
  do sender.flush_overflow();
  while (receiver.receive(2, keep));
  CHECK(received == sent);
  CHECK_FALSE(sender.has_overflow());
  CHECK(receiver.empty(2));
  CHECK(sender.sent() == sent.size());
  CHECK(receiver.received() == sent.size());
}

TEST_CASE("a receiver that stops early goes on with the next sender", "[processor_queues]") {
  EventCount wakeup;
  ProcessorQueues busy(0, wakeup), quiet(1, wakeup), receiver(2, wakeup);
  for (int i = 0; i < 10; ++i) busy.send(receiver, {.kind = MessageKind::stop});
  quiet.send(receiver, {.kind = MessageKind::stop});
  std::vector<int> senders;
  for (int i = 0; i < 3; ++i)
    receiver.receive(3, [&](const ProcessorMessage& message) {
      senders.push_back(message.from);
      return false;
    });
  CHECK(senders == std::vector{0, 1, 0});
}

TEST_CASE("a steal request wakes its receiver and does not count as work", "[processor_queues]") {
  EventCount thief_wakeup, victim_wakeup;
  ProcessorQueues thief(0, thief_wakeup), victim(1, victim_wakeup);
  victim_wakeup.prepare();
  thief.send(victim, {.kind = MessageKind::steal_request});
  CHECK_FALSE(victim_wakeup.is_asleep());
  CHECK_FALSE(victim.empty(2));
  CHECK(thief.sent() == 0);
}
