// Directory: which agents a Coordinator dials, by which routes, and what they are called. They are those that were
// named, those of this machine, and, once one of them is a member, all members, as they come and go.
//
// A member is dialled at its address and, failing that, through the agents of others: so one open port is enough.
// Thread: that of the loop, or one that holds its mutex.
#pragma once

#include <deque>

#include "runtime/cluster/constellation/announcer.h"
#include "runtime/cluster/constellation/coordinator.h"
#include "runtime/cluster/constellation/member_file.h"
#include "runtime/cluster/wire/network.h"

namespace m31::runtime {

struct DirectoryOptions {
  std::vector<Address> addresses;
  std::optional<KeyPair> keys;  // in place of this machine's: those of an invitation
  Log log = [](std::string_view, const std::string&) {};
  // If this is set, agents of any build with the same wire version are used. They serve no turns, mappers or logins.
  bool accepts_other_builds = false;
};

class Directory {
 public:
  struct Entry {
    enum class Origin : std::uint8_t { named, discovered, member } origin = Origin::named;
    Address address;
    std::optional<Key> member;
    std::vector<std::string> labels;
    Announcer announcer = Announcer::for_dialler();
    std::shared_ptr<Tunnels> tunnels;
    bool is_requested = false;  // by one of the addresses, not only as another member
    bool gives_login = false;
    bool is_untrusted = false;  // It only gets harmless turns, and no tunnel.
    bool is_duplicate = false;  // Another entry stands for the same agent or machine.
    std::uint64_t instance = 0;
    std::string machine;
  };

  Directory(EventLoop& loop, Network& network, Coordinator& coordinator, DirectoryOptions options);

  void add_named(const Address& address);
  void tick();
  void settle();  // after each iteration of the loop

  const Entry& entry(WorkerId worker) const { return entries_[worker]; }
  bool is_listed(WorkerId worker) const;
  bool is_this_machine(WorkerId worker) const { return entries_[worker].member == members_.own_key(); }
  bool is_draining(WorkerId worker) const;
  bool lacks_local_agent() const;
  const std::vector<std::string>& setup_errors() const { return setup_errors_; }

  std::vector<WorkerId> matching(std::string_view name_or_label) const;  // empty text: all
  TunnelEnd open(WorkerId worker, Service service, std::string_view argument);

 private:
  std::optional<WorkerId> add(const Address& address, Entry::Origin origin);
  WorkerId add_member(const Member& member);
  bool enable_curve();
  bool on_announcement(WorkerId worker, std::string_view bytes);
  void drop_duplicate_of(WorkerId worker);
  void announce(WorkerId to);
  void follow_members();
  std::vector<WorkerId> best_relays() const;
  void update_routes();
  void note_trust(Entry& entry) const;
  std::vector<Address> routes_to(const Entry& entry, const Member& member) const;

  EventLoop& loop_;
  Network& network_;
  Coordinator& coordinator_;
  const DirectoryOptions options_;
  MemberFile members_;
  std::deque<Entry> entries_;  // by WorkerId
  std::map<Key, WorkerId> by_member_;
  std::vector<WorkerId> relays_;
  std::vector<std::string> setup_errors_;
  bool discovers_ = false, follows_members_ = false;
  bool is_outdated_ = true;  // An entry has changed since the routes were made.
  std::uint64_t ticks_ = 0;
};

}  // namespace m31::runtime
