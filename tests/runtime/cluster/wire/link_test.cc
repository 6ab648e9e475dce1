// Two links, frame by frame. Random faults are the simulator's (tests/sim).
#include "runtime/cluster/wire/link.h"

#include <catch2/catch.hpp>

using namespace m31::runtime;

namespace {

struct TwoLinks {
  static constexpr LinkLimits limits{.part_bytes = 4, .window_bytes = 16, .message_bytes = 100};
  Link a{1, "a", limits}, b{2, "b", limits};
  std::uint64_t now_ns = 0;

  TwoLinks() { connect(); }
  void connect() {
    a.opened(now_ns);
    b.opened(now_ns);
    settle();
  }
  // Gives the number of frames. Without `to` they are lost.
  int carry(Link& from, Link* to) const {
    int count = 0;
    for (; const auto frame = from.next_frame(now_ns); ++count)
      if (to) REQUIRE(to->came(*frame, now_ns));
    return count;
  }
  void settle() {
    while (carry(a, &b) + carry(b, &a) > 0) continue;
  }
};

}  // namespace

TEST_CASE_METHOD(TwoLinks, "a message arrives once, though parts and acknowledgements were lost") {
  const std::string message = "the quick brown fox jumps over the lazy dog";
  a.send(message);
  a.send("");
  CHECK(carry(a, &b) == 4);  // a window
  carry(b, &a);
  carry(a, GENERATE(true, false) ? &b : nullptr);
  carry(b, nullptr);
  connect();
  CHECK(b.next_message() == message);
  CHECK(b.next_message() == "");
  CHECK_FALSE(b.next_message());
}

TEST_CASE_METHOD(TwoLinks, "a peer that speaks but does not hear is silent") {
  a.send("x");
  for (int i = 0; i < 4; ++i) {
    carry(a, nullptr);
    now_ns += heartbeat_ns;
    CHECK(carry(b, &a) == 1);
  }
  CHECK(a.silence_ns(now_ns) == now_ns);
}

TEST_CASE_METHOD(TwoLinks, "another incarnation is told from the old one") {
  Link again(3, "b", limits);
  again.opened(now_ns);
  a.opened(now_ns);
  const auto taken = a.came(again.next_frame(now_ns).value_or(""), now_ns);
  REQUIRE_FALSE(taken);
  CHECK(taken.error().kind == LinkEnd::Kind::replaced);
}

TEST_CASE_METHOD(TwoLinks, "a message is refused when it passes the limit, not at its end") {
  a.send(std::string(1000, 'x'));
  while (b.came(a.next_frame(now_ns).value_or(""), now_ns)) carry(b, &a);
  CHECK(b.held_bytes() == limits.message_bytes);
}
