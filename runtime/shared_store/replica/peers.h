// Peers: the other members that may keep a copy, and what each has last reported. It is pure.
#pragma once

#include <map>

#include "runtime/shared_store/replica/host/host.h"
#include "store/store.h"

namespace m31::runtime::replication {

struct Peer {
  MemberId member;
  bool is_gone = false;  // It has left the constellation, or was removed.
  bool operator==(const Peer&) const = default;
};

class Peers {
 public:
  explicit Peers(Host& host) : host_(host) {}

  void set_members(std::vector<Peer> members) { members_ = std::move(members); }
  const std::vector<Peer>& members() const { return members_; }
  bool is_gone(const MemberId& member) const;

  bool take(Report report);  // It returns whether the sender is new, or has another replica by now.
  struct Heard {
    Report report;
    std::uint64_t at_ns = 0;
    GenerationId compared_generation = 0;  // See ShelfCompared.
  };
  void note_compared(const MemberId& member, GenerationId generation);
  const std::map<MemberId, Heard>& all() const { return heard_; }
  const Heard* last(const MemberId& member) const;
  // These only return reports that are recent.
  const Report* answering(const MemberId& member) const;
  const Report* leader(GenerationId generation, std::uint64_t term_min) const;  // Generation 0 stands for any.
  const Report* most_advanced() const;                                          // of those that have a state
  std::vector<Report> all_answering() const;
  bool works(const Seat& seat, const Report& own) const;

  // Notes whether the sender lacks required_level, and returns whether that is news. Its messages are then ignored.
  bool note_level(const Report& report);
  bool is_outdated(const MemberId& member) const { return outdated_.contains(member); }

  // These describe the configuration in `own`.
  std::string why_no_leader(const Report& own) const;
  store::Redundancy redundancy(const Report& own) const;
  std::uint64_t median_clock_ns(const std::vector<Seat>& seats) const;
  // Returns how many failures the members could tolerate if all of them that want to kept a copy.
  std::uint32_t failures_max() const;

 private:
  Host& host_;
  std::vector<Peer> members_;
  std::map<MemberId, Heard> heard_;
  std::map<MemberId, std::string> outdated_;  // These are their names.
};

}  // namespace m31::runtime::replication
