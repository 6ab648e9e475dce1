#include "runtime/cluster/constellation/gossip.h"

#include <algorithm>

namespace m31::runtime {

namespace {
constexpr std::size_t recent_summonses_max = 4096;
}

Gossip::Contact& Gossip::add(Contact contact) {
  contacts_.remove_if([](const Contact& each) { return each.tunnels.expired(); });
  return contacts_.emplace_back(std::move(contact));
}

// One that has just been removed is still told, so that it knows.
void Gossip::announce(Contact& to, std::optional<Summons> summons) {
  const std::shared_ptr<Tunnels> tunnels = to.tunnels.lock();
  if (!tunnels) return;
  const bool is_told = std::exchange(to.was_member, is_peer(to.key)) || is_peer(to.key);
  Announcement about_self = to.describe_self ? to.describe_self() : Announcement();
  about_self.is_member_agent = is_told;
  for (const std::string& notice :
       to.announcer.say(std::move(about_self), is_told ? members_.shared_list() : nullptr, std::move(summons)))
    tunnels->notify(notice);
}

void Gossip::announce_to_all() {
  for (Contact& contact : contacts_)
    if (!contact.is_muted && (contact.describe_self || contact.is_member_agent)) announce(contact);
}

void Gossip::mute(Contact& contact, bool is_muted) {
  if (std::exchange(contact.is_muted, is_muted) && !is_muted && contact.is_member_agent) announce(contact);
}

bool Gossip::hear(Contact& from, std::string_view notice) {
  const auto said = from.announcer.hear(notice, members_.shared_list());
  if (!said) return false;
  const std::optional<Summons> summons = from.announcer.take_summons();
  // A relay could say anything in the name of another, and tells what is new itself.
  if (!from.is_relayed) {
    from.is_member_agent = said->is_member_agent;
    const SharedList told = from.announcer.told();
    if (const auto merged = members_.merge(*told, from.key); !merged) log_("members", merged.error());
    const Member* const teller = members_.peer(from.key);
    if (teller && teller->speaks_for_all() && !(teller->roles & login_role)) note_logins(*told);
  }
  if (from.announcer.owes_answer() && (from.describe_self || from.is_member_agent)) announce(from);
  if (summons && from.is_member_agent && is_peer(from.key) && !members_.peer(from.key)->is_untrusted())
    pass_on(*summons, &from);
  return true;
}

void Gossip::pass_on(const Summons& summons, const Contact* from) {
  if (earlier_summonses_.contains(summons.number) || !recent_summonses_.insert(summons.number).second) return;
  if (recent_summonses_.size() == recent_summonses_max) earlier_summonses_ = std::exchange(recent_summonses_, {});
  for (Contact& contact : contacts_)
    if (&contact != from && !contact.is_muted && contact.is_member_agent && is_peer(contact.key) &&
        contact.announcer.sends_changes())
      announce(contact, summons);
  const std::optional<Key> by = parse_key(summons.by);
  if (by && std::ranges::count(summons.members, Summons::mark_of(members_.own_key())) > 0) summoned_(*by);
}

void Gossip::note_logins(const Membership& told) {
  if (told == members_.list()) return;
  for (const auto& [key, member] : told.all())
    if ((member.roles & login_role) && !member.is_gone()) unconfirmed_logins_[key] = member.generation;
  has_unconfirmed_login();
}

bool Gossip::has_unconfirmed_login() {
  std::erase_if(unconfirmed_logins_, [this](const auto& claim) {
    const Member* const member = members_.peer(claim.first);
    return !member || member->generation != claim.second || (member->roles & login_role);
  });
  return !unconfirmed_logins_.empty();
}

}  // namespace m31::runtime
