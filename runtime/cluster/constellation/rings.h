// Rings: which members an agent stays connected to. It is pure.
//
// The members with a port form three rings, each ordered by another part of their keys. An agent dials its next
// member in each ring, and goes on to the following ones until one answers. So a member has about three watchers, the
// members that can reach each other stay connected, and a change reaches 1,000 of them in about six steps. Two rings
// have only the members that speak for all, because no other member passes changes on.
#pragma once

#include <functional>
#include <set>

#include "runtime/cluster/constellation/membership.h"

namespace m31::runtime {

class Rings {
 public:
  // Up to this number of members with a port, every agent dials them all.
  static constexpr std::size_t few_ports_max = 8;
  enum class Reach : std::uint8_t { unknown, answers, lost };
  using ReachOf = std::function<Reach(const Key&)>;

  Rings() = default;
  Rings(const Membership& list, const Key& own);

  // The result also has a few of the lost members that it skips, and other ones in each `round`. With `needs_login`, a
  // fourth ring leads to a member that can confirm the role login.
  std::set<Key> choose(const ReachOf& reach_of, std::uint64_t round, bool needs_login) const;
  bool is_always_dialled_by(const Member& other) const {
    return is_relay_ && (has_few_ports_ || other.address.empty());
  }

 private:
  static constexpr std::size_t ring_count = 4;

  std::array<std::vector<Key>, ring_count> rings_;  // Each begins after this member.
  std::vector<Key> always_dialled_;
  bool has_few_ports_ = true, is_relay_ = false;
};

}  // namespace m31::runtime
