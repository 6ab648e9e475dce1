#include "runtime/cluster/constellation/membership.h"

#include <catch2/catch.hpp>
#include <random>

namespace m31::runtime {

namespace {

Membership founded_with(std::initializer_list<Roles> roles) {
  Membership list;
  for (std::uint8_t i = 0; const Roles each : roles) {
    REQUIRE(list.join({.key = {i}, .name = "m" + std::to_string(i), .roles = each}));
    ++i;
  }
  return list;
}

void set_member_state(Membership& list, std::uint8_t which, Member::State state) {
  Member member = list.all().at({which});
  member.state = state;
  list.change(member);
}

}  // namespace

TEST_CASE("lists of members agree once all were exchanged, whatever each was told before") {
  std::mt19937 random(GENERATE(range(0, 50)));
  std::vector<Membership> lists(3, founded_with({all_roles, all_roles, all_roles}));
  for (int step = 0; step < 60; ++step) {
    Membership& list = lists[random() % 3];
    const std::uint8_t teller = random() % 3, subject = 3 + random() % 4;
    if (random() % 3 == 0)
      list.merge(Membership(lists[teller]), {teller});
    else if (list.find({subject}))
      set_member_state(list, subject, static_cast<Member::State>(random() % 4));
    else
      REQUIRE(list.join({.key = {subject}, .name = std::to_string(step), .roles = static_cast<Roles>(random() % 8)}));
  }
  const std::vector<Membership> told = lists;
  for (Membership& list : lists) {
    for (std::uint8_t i = 0; i < 3; ++i) list.merge(told[i], {i});
    CHECK(list.text() == lists[0].text());
    CHECK(Membership::parse(list.text()) == list);
  }
}

TEST_CASE("later changes do not undo a removal") {
  Membership here = founded_with({all_roles, all_roles}), there = here;
  set_member_state(here, 1, Member::State::removed);
  for (const auto state : {Member::State::draining, Member::State::active}) set_member_state(there, 1, state);
  here.merge(there, {0});
  CHECK(here.is_removed({1}));
}

TEST_CASE("a member hands on no more than it has") {
  Membership here = founded_with({run_role | work_role, work_role});
  const Membership told = founded_with({all_roles, all_roles, all_roles}), before = here;
  for (const Key& teller : {Key{1}, Key{2}}) here.merge(told, teller);
  CHECK(here == before);
  here.merge(told, {0});
  for (std::uint8_t i = 0; i < 3; ++i) CHECK(here.all().at({i}).roles == (run_role | work_role));
}

}  // namespace m31::runtime
