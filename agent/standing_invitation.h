// StandingInvitation: a secret that machines share so that they become members without anybody's help, as the pods of a
// StatefulSet do. The key of each member is derived from the secret and its name. The listed peers therefore know each
// other's keys from the start and need no founder. A member that has lost its disk gets the same key again.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "runtime/cluster/constellation/membership.h"

namespace m31::agent {

class StandingInvitation {
 public:
  // Each peer is a HOST[:PORT] whose first label is that member's name.
  static std::expected<StandingInvitation, std::string> read(const std::string& file,
                                                             const std::vector<std::string>& peers);

  runtime::KeyPair keys() const { return keys_for(""); }  // A machine that is no member yet connects with these.
  // Makes this machine the member with that name, unless it is one. It waits until a peer answers, unless it is a peer.
  std::expected<void, std::string> join(const std::string& name) const;
  static bool was_used();  // It is about this machine.

 private:
  runtime::KeyPair keys_for(std::string_view name) const;
  std::expected<void, std::string> adopt_key(const std::string& name) const;

  std::string secret_;
  std::vector<runtime::Member> peers_;
};

}  // namespace m31::agent
