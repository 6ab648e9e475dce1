#include "runtime/base/concurrency/spsc_queue.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <set>
#include <thread>
#include <vector>

#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/concurrency/mailbox.h"
#include "runtime/base/concurrency/pool.h"

using namespace m31::runtime;

TEST_CASE("a ring is full at its capacity and gives back in order", "[ring]") {
  SpscQueue<int> ring(4);
  for (int i = 0; i < 4; ++i) CHECK(ring.push(i));
  CHECK_FALSE(ring.push(4));
  int item = -1;
  for (int i = 0; i < 4; ++i) {
    REQUIRE(ring.pop(item));
    CHECK(item == i);
  }
  CHECK_FALSE(ring.pop(item));
  CHECK(ring.empty());
}

TEST_CASE("a ring carries a million items between two threads, all in order", "[ring]") {
  constexpr std::uint64_t count = 1'000'000;
  SpscQueue<std::uint64_t> ring(256);
  std::thread producer([&] {
    for (std::uint64_t i = 0; i < count;)
      if (ring.push(i))
        ++i;
      else
        std::this_thread::yield();
  });
  std::uint64_t expected = 0, item = 0;
  bool in_order = true;
  while (expected < count)
    if (ring.pop(item))
      in_order &= item == expected++;
    else
      std::this_thread::yield();
  producer.join();
  CHECK(in_order);
}

TEST_CASE("a letter posted to a sleeper wakes it, and none is lost", "[ring]") {
  EventCount sleeper;
  Mailbox mailbox(sleeper);
  int opened = 0;
  std::thread poster([&] {
    for (int i = 0; i < 2000; ++i) {
      mailbox.post([&] { ++opened; });
      if (i % 100 == 0) std::this_thread::yield();
    }
  });
  while (opened < 2000) {
    sleeper.prepare();
    if (mailbox.empty()) {
      sleeper.sleep(0);
    } else {
      sleeper.cancel();
    }
    while (!mailbox.empty()) mailbox.take()();
  }
  poster.join();
  CHECK(opened == 2000);
}

TEST_CASE("a sleep without a wake ends at its deadline", "[ring]") {
  EventCount sleeper;
  const auto before = monotonic_ns();
  sleeper.prepare();
  sleeper.sleep(before + 20'000'000);
  CHECK(monotonic_ns() >= before + 20'000'000);
  CHECK_FALSE(sleeper.is_asleep());
}

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
TEST_CASE("a pool gives out what was given back", "[ring]") {
  Slabs slabs;
  Pool<std::uint64_t> pool(slabs);
  std::uint64_t* a = pool.make(1u);
  std::uint64_t* b = pool.make(2u);
  CHECK(a != b);
  CHECK(*b == 2);
  pool.destroy(a);
  CHECK(pool.make(3u) == a);
}

TEST_CASE("what one pool gives out and another takes back is given out again", "[ring]") {
  Slabs slabs;
  Pool<std::uint64_t> here(slabs), there(slabs);
  constexpr std::size_t at_once = 1000;
  std::set<std::uint64_t*> seen;
  std::vector<std::uint64_t*> all(at_once);
  for (std::uint64_t round = 0; round < 50; ++round) {
    for (std::uint64_t*& each : all) seen.insert(each = here.make(round));
    CHECK(std::ranges::all_of(all, [&](const std::uint64_t* each) { return *each == round; }));
    for (std::uint64_t* each : all) there.destroy(each);
  }
  CHECK(seen.size() < 2 * at_once);
}
#endif
