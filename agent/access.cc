#include "agent/access.h"

#include "runtime/base/concurrency/event_count.h"
#include "runtime/cluster/constellation/key_files.h"

namespace m31::agent {

using namespace runtime;

namespace {
constexpr std::string_view relay_mark = " via ", allow_login_file = "allow-login";

// By a clock that nobody sets, and that goes on while the machine sleeps.
std::uint64_t boot_time_after(std::chrono::nanoseconds time) { return time_of(CLOCK_BOOTTIME) + time.count(); }
bool allows_login() { return state_file_version(allow_login_file) != FileVersion(); }
}  // namespace

Identity::Identity(std::string_view text, const Key& own) {
  const std::size_t mark = text.find(relay_mark);
  key = text.empty() ? own : parse_key(text.substr(0, mark)).value_or(Key{1});
  if (mark != text.npos) relay = parse_key(text.substr(mark + relay_mark.size())).value_or(Key{1});
}

std::string Identity::relayed(const Key& key, const Key& relay) {
  return key_text(key) + std::string(relay_mark) + key_text(relay);
}

std::expected<void, std::string> allow_login() { return write_state_file(allow_login_file, ""); }

Roles Access::roles_of(const Key& key) const {
  if (key == own_) return all_roles;
  if (members_.list().is_removed(key)) return 0;
  const Member* member = members_.peer(key);
  return admitted_roles(key) | (member ? member->roles & ~(allows_login() ? 0 : login_role) : 0);
}

std::optional<Roles> Access::roles_of(const Identity& peer) const {
  const Roles roles = peer.relay ? roles_of(peer.key) & roles_of(*peer.relay) : roles_of(peer.key);
  if (roles == 0 && (peer.relay || (!invitations_.contains(peer.key) && peer.key != standing_))) return std::nullopt;
  return roles;
}

std::string Access::why_no_login(const Identity& peer) const {
  const bool is_relay = peer.relay && (roles_of(peer.key) & login_role);
  const Key& key = is_relay ? *peer.relay : peer.key;
  const Member* member = members_.peer(key);
  if (member && (member->roles & login_role))
    return "that machine does not allow logins: run `m31d --allow-login` there";
  return std::string(is_relay ? "the agent that relays the connection" : "this machine") +
         " is not allowed to log in there: on that machine, run `m31d admit --login " + key_text(key) + "`";
}

bool Access::take_change() {
  const std::pair versions(state_file_version("keys"), state_file_version(allow_login_file));
  const auto has_ended = [](const auto& each) { return each.second.ends_ns <= boot_time_after({}); };
  const std::size_t ended = std::erase_if(invitations_, has_ended);
  return std::exchange(versions_, versions) != versions || ended > 0;
}

Key Access::invite(Roles roles, std::chrono::seconds valid_for) {
  const KeyPair keys = key_pair_of(random_key());
  invitations_[keys.public_key] = {roles, boot_time_after(std::min(valid_for, invitation_time_max))};
  return keys.secret_key;
}

std::optional<Roles> Access::invited_roles(const Identity& peer) const {
  if (!peer.relay && peer.key == standing_) return all_roles;
  const auto found = invitations_.find(peer.key);
  if (peer.relay || found == invitations_.end() || found->second.roles == 0) return std::nullopt;
  return found->second.roles;
}

void Access::use_invitation(const Identity& peer) {
  invitations_[peer.key] = {0, boot_time_after(std::chrono::seconds(5))};
}

}  // namespace m31::agent
