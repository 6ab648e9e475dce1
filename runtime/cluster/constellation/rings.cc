#include "runtime/cluster/constellation/rings.h"

#include <algorithm>
#include <ranges>
#include <span>

namespace m31::runtime {

namespace {

// Behind a firewall that drops packets, each try takes seconds, so a long row of lost members is tried in parallel.
constexpr std::size_t tried_at_once_max = 8, retried_at_once_max = 3;

std::uint64_t place_in_ring(const Key& key, std::size_t ring) {
  std::uint64_t place = 0;
  for (const std::uint8_t byte : std::span(key).subspan(ring * sizeof place, sizeof place)) place = place << 8 | byte;
  return place;
}

bool stands_in_ring(const Member& member, std::size_t ring) {
  return ring == 0 || (member.speaks_for_all() && (ring < 3 || (member.roles & login_role)));
}

}  // namespace

Rings::Rings(const Membership& list, const Key& own) {
  const Member* const self = list.find(own);
  if (!self) return;
  std::vector<const Member*> with_ports;
  for (const Member& member : list.all() | std::views::values)
    if (member.works() && !member.address.empty()) with_ports.push_back(&member);
  has_few_ports_ = with_ports.size() <= few_ports_max;
  // A shell of any release looks for relays in this order (directory.cc), so members without a port wait there.
  std::ranges::stable_sort(with_ports, {}, [](const Member* member) {
    return std::pair(member->is_untrusted(), (member->roles & login_role) == 0);
  });
  for (const Member* const member : with_ports | std::views::take(few_ports_max)) {
    is_relay_ |= member == self;
    if (member != self && (has_few_ports_ || self->address.empty())) always_dialled_.push_back(member->key);
  }
  for (std::size_t ring = 0; ring < ring_count && !has_few_ports_; ++ring) {
    std::vector<std::pair<std::uint64_t, const Member*>> by_distance;
    for (const Member* const member : with_ports)
      if (member != self && stands_in_ring(*member, ring))
        by_distance.emplace_back(place_in_ring(member->key, ring) - place_in_ring(own, ring), member);
    std::ranges::stable_sort(by_distance, {}, [](const auto& each) { return each.first; });
    rings_[ring].reserve(by_distance.size());
    for (const Member* const member : by_distance | std::views::values) rings_[ring].push_back(member->key);
  }
}

std::set<Key> Rings::choose(const ReachOf& reach_of, std::uint64_t round, bool needs_login) const {
  std::set<Key> chosen(always_dialled_.begin(), always_dialled_.end());
  std::vector<const Key*> passed;
  for (const std::vector<Key>& ring : rings_ | std::views::take(needs_login ? ring_count : ring_count - 1)) {
    std::size_t lost = 0, tried = 0;
    for (const Key& key : ring) {
      const Reach reach = reach_of(key);
      // The very next member is never given up, so a partition heals as soon as it can.
      if (reach != Reach::lost || lost++ == 0)
        chosen.insert(key);
      else
        passed.push_back(&key);
      if (reach == Reach::answers || (reach == Reach::unknown && ++tried >= std::min(lost, tried_at_once_max))) break;
    }
  }
  for (std::size_t i = 0; i < std::min(retried_at_once_max, passed.size()); ++i)
    chosen.insert(*passed[(round * retried_at_once_max + i) % passed.size()]);
  return chosen;
}

}  // namespace m31::runtime
