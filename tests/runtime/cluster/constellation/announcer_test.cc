// Two Announcers on one link, each with a list that changes.
#include "runtime/cluster/constellation/announcer.h"

#include <catch2/catch.hpp>
#include <deque>
#include <random>

#include "kernel/data/codec.h"

namespace m31::runtime {

namespace {

Key numbered_key(std::size_t number) {
  return {static_cast<std::uint8_t>(number), static_cast<std::uint8_t>(number >> 8), 1};
}

void add_numbered(Membership& list, std::size_t number) {
  REQUIRE(list.join({.key = numbered_key(number), .name = "m" + std::to_string(number), .roles = all_roles}));
}

void remove_numbered(Membership& list, std::size_t number) {
  Member member = list.all().at(numbered_key(number));
  member.state = Member::State::removed;
  list.change(member);
}

struct AnnouncingEnd {
  KnownMembers members;
  Announcer announcer;
  std::deque<std::string> unsent;
  std::size_t sent_bytes = 0;

  void announce() {
    for (std::string& notice : announcer.say({}, members.shared_list())) {
      sent_bytes += notice.size();
      unsent.push_back(std::move(notice));
    }
  }
  void change(const std::function<void(Membership&)>& how) {
    REQUIRE(members.update(how));
    if (members.take_change()) announce();
  }
  bool hear_from(AnnouncingEnd& other) {
    if (other.unsent.empty()) return false;
    REQUIRE(announcer.hear(other.unsent.front(), members.shared_list()));
    other.unsent.pop_front();
    REQUIRE(members.merge(*announcer.told(), other.members.own_key()));
    if (members.take_change() || announcer.owes_answer()) announce();
    return true;
  }
};

struct AnnouncingPair {
  AnnouncingEnd listener, dialler;

  explicit AnnouncingPair(std::size_t count, bool is_same_build = true)
      : listener{KnownMembers(numbered_key(0)), Announcer::for_listener(is_same_build)},
        dialler{KnownMembers(numbered_key(1)), Announcer::for_dialler()} {
    const auto fill = [&](Membership& list) {
      for (std::size_t i = 0; i < count; ++i) add_numbered(list, i);
    };
    for (AnnouncingEnd* const end : {&listener, &dialler}) {
      REQUIRE(end->members.update(fill));
      end->members.take_change();
    }
  }
  void settle() {
    for (int notices = 0; dialler.hear_from(listener) || listener.hear_from(dialler); ++notices)
      REQUIRE(notices < 1000);
  }
  void check_agreement() const {
    CHECK(listener.members.list().text() == dialler.members.list().text());
    CHECK(dialler.announcer.told()->text() == listener.members.list().text());
    CHECK_FALSE(dialler.announcer.awaits_list());
  }
};

}  // namespace

TEST_CASE("equal lists and single changes cost a few bytes, however long the lists are") {
  AnnouncingPair pair(900);
  pair.listener.announce();
  pair.settle();
  pair.listener.change([](Membership& list) { add_numbered(list, 900); });
  pair.dialler.change([](Membership& list) { remove_numbered(list, 7); });
  pair.settle();
  pair.check_agreement();
  CHECK(pair.listener.members.list().is_removed(numbered_key(7)));
  CHECK(pair.listener.sent_bytes + pair.dialler.sent_bytes < 1000);
}

TEST_CASE("a dialler with an old list gets the whole new one, and does not send it back") {
  AnnouncingPair pair(900);
  pair.listener.change([](Membership& list) { add_numbered(list, 900); });
  pair.settle();
  pair.check_agreement();
  CHECK(pair.dialler.sent_bytes < 1000);
}

TEST_CASE("a lost notice is noticed with the next one") {
  AnnouncingPair pair(5);
  pair.listener.announce();
  pair.settle();
  pair.listener.change([](Membership& list) { remove_numbered(list, 4); });
  pair.listener.unsent.clear();
  pair.listener.change([](Membership& list) { add_numbered(list, 5); });
  pair.settle();
  pair.check_agreement();
  CHECK(pair.dialler.members.list().is_removed(numbered_key(4)));
}

TEST_CASE("the lists agree in whatever order changes, notices and restarts come") {
  std::mt19937 random(GENERATE(range(0, 200)));
  const bool is_same_build = random() % 4 != 0;
  AnnouncingPair pair(3, is_same_build);
  pair.listener.announce();
  for (std::size_t step = 0, next = 3; step < 40; ++step) {
    AnnouncingEnd& end = random() % 2 ? pair.listener : pair.dialler;
    const auto choice = random() % 10;
    if (choice < 3) end.change([&](Membership& list) { add_numbered(list, next++); });
    if (choice >= 3 && choice < 9) end.hear_from(&end == &pair.listener ? pair.dialler : pair.listener);
    if (choice < 9) continue;
    pair.listener.unsent.clear();
    pair.dialler.unsent.clear();
    pair.listener.announcer = Announcer::for_listener(is_same_build);
    pair.listener.announce();
  }
  pair.settle();
  pair.check_agreement();
}

TEST_CASE("another build gets whole lists of at most 1,000 lines, in the form that it knows") {
  AnnouncingPair pair(1000, false);
  pair.listener.change([](Membership& list) {
    remove_numbered(list, 5);
    add_numbered(list, 1000);
  });
  std::vector<std::ptrdiff_t> lines;
  lines.reserve(pair.listener.unsent.size());
  for (const std::string& notice : pair.listener.unsent)
    lines.push_back(std::ranges::count(codec::decode<Announcement>(notice).value_or(Announcement()).members, '\n'));
  CHECK(lines == std::vector<std::ptrdiff_t>{1000, 1});
  pair.settle();
  CHECK(pair.dialler.members.list() == pair.listener.members.list());
}

TEST_CASE("removed members make room for others, and their keys stay refused") {
  Membership list;
  for (std::size_t i = 0; i < members_max; ++i) add_numbered(list, i);
  CHECK_FALSE(list.join({.key = numbered_key(members_max), .name = "late"}));
  remove_numbered(list, 5);
  add_numbered(list, members_max);
  const Membership read = Membership::parse(list.text()).value_or(Membership());
  CHECK(read == list);
  CHECK(read.is_removed(numbered_key(5)));
}

}  // namespace m31::runtime
