// Gossip: what an agent tells the other ends of its links, whoever has dialled them. It passes on each change of the
// list of members, and each summons. It is pure, but for its Tunnels.
#pragma once

#include <list>
#include <set>

#include "runtime/cluster/constellation/announcer.h"
#include "runtime/cluster/wire/transport.h"
#include "runtime/cluster/wire/tunnels.h"

namespace m31::runtime {

class Gossip {
 public:
  struct Contact {  // This is the other end of one link.
    Key key{};
    Announcer announcer;
    std::function<Announcement()> describe_self;  // It is only set if the other end has dialled.
    bool is_relayed = false;
    std::weak_ptr<Tunnels> tunnels;  // The contact is forgotten when they are.
    bool is_member_agent = false, was_member = false, is_muted = false;
  };

  Gossip(KnownMembers& members, Log log, std::function<void(const Key& by)> summoned)
      : members_(members), log_(std::move(log)), summoned_(std::move(summoned)) {}

  // Only one agent of a machine stands for it among the members.
  void set_member_agent(bool is) { is_member_agent_ = is; }
  Contact& add(Contact contact);
  const std::list<Contact>& contacts() const { return contacts_; }
  void announce(Contact& to, std::optional<Summons> summons = {});
  void announce_to_all();
  void mute(Contact& contact, bool is_muted);         // Notices must not pile up for a member that does not answer.
  bool hear(Contact& from, std::string_view notice);  // Returns false if the notice is malformed.
  void pass_on(const Summons& summons, const Contact* from = nullptr);
  // Returns whether a member has told of a role login that it could not grant, and that is still missing here.
  bool has_unconfirmed_login();

 private:
  bool is_peer(const Key& key) const { return is_member_agent_ && members_.peer(key); }
  void note_logins(const Membership& told);

  KnownMembers& members_;
  const Log log_;
  const std::function<void(const Key&)> summoned_;
  bool is_member_agent_ = false;
  std::list<Contact> contacts_;
  std::map<Key, std::uint64_t> unconfirmed_logins_;  // Each has its generation.
  std::set<std::uint64_t> recent_summonses_, earlier_summonses_;
};

}  // namespace m31::runtime
