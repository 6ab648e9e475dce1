// MemberFile: this machine's Membership. Its agent, its shells and the commands of m31d share the state file `members`,
// and each tells its peers what it finds there.
#pragma once

#include <functional>

#include "runtime/cluster/constellation/membership.h"
#include "runtime/cluster/constellation/state_files.h"

namespace m31::runtime {

// What each side of a link says of itself, at first and after each change.
struct Announcement {
  bool is_member_agent = false;
  std::vector<std::string> labels;
  std::string members;  // Membership::text; empty unless both are members
  // Only an agent fills in the rest.
  bool gives_login = false;
  std::uint64_t instance = 0;  // This random number tells it from all other agents.
  std::string machine;
  auto fields() { return std::tie(is_member_agent, labels, members, gives_login, instance, machine); }
};

class MemberFile {
 public:
  MemberFile() { read(); }

  const Membership& list() const { return list_; }
  const Key& own_key() const { return own_key_; }              // known once there is a list
  const Member* self() const { return list_.find(own_key_); }  // null: this machine is no member
  std::string why_no_member() const;
  const Member* peer(const Key& key) const { return self() ? list_.find(key) : nullptr; }

  bool take_change();  // whether the list is another since the last call
  // Where it cannot be written, the change still holds in this process.
  std::expected<void, std::string> update(const std::function<void(Membership&)>& change);
  std::expected<void, std::string> merge(const Membership& told, const Key& teller);

 private:
  void read();
  void set(Membership list);

  Membership list_;
  Key own_key_{};
  FileVersion version_;
  bool has_changed_ = false, is_damaged_ = false;
};

}  // namespace m31::runtime
