// Access: what a peer may do at this agent, by the file of admitted keys, the members and the open invitations.
#pragma once

#include <chrono>
#include <map>

#include "runtime/cluster/constellation/member_file.h"

namespace m31::agent {

inline constexpr std::chrono::seconds invitation_time_max = std::chrono::minutes(10);

inline constexpr std::string_view invitation_is_over =
    "the invitation has expired or was already used: create another with `m31d invite` on a member";

// Who is at the other end of a connection, as its transport says: "" for this user, a key, or "KEY via KEY".
struct Identity {
  Identity(std::string_view text, const runtime::Key& own);
  static std::string relayed(const runtime::Key& key, const runtime::Key& relay);

  runtime::Key key{};
  std::optional<runtime::Key> relay;  // that vouches for it
};

class Access {
 public:
  Access(const runtime::MemberFile& members, const runtime::Key& own) : members_(members), own_(own) {}

  // Nothing: it may not connect. Through a relay, nobody may do more than the relay itself.
  std::optional<runtime::Roles> roles_of(const Identity& peer) const;
  bool is_owner(const Identity& peer) const { return peer.key == own_ && !peer.relay; }
  std::string why_no_login(const Identity& peer) const;
  bool take_change();  // whether a file other than the members' has changed, or an invitation has ended

  runtime::Key invite(runtime::Roles roles, std::chrono::seconds valid_for);  // gives its secret key
  void invite_for_good(const runtime::Key& key) {
    standing_ = key;
  }  // Whoever has its secret key joins with all roles.
  std::optional<runtime::Roles> invited_roles(const Identity& peer) const;
  void use_invitation(const Identity& peer);

 private:
  struct Invitation {
    runtime::Roles roles = 0;  // 0: it was used, and lasts only until its answer has arrived
    std::uint64_t ends_ns = 0;
  };
  runtime::Roles roles_of(const runtime::Key& key) const;

  const runtime::MemberFile& members_;
  const runtime::Key& own_;
  std::map<runtime::Key, Invitation> invitations_;
  std::optional<runtime::Key> standing_;
  std::pair<runtime::FileVersion, runtime::FileVersion> versions_;
};

std::expected<void, std::string> allow_login();  // to members with that role, from now on

}  // namespace m31::agent
