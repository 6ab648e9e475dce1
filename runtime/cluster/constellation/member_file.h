// MemberFile: this machine's Membership. Its agent, its shells and the commands of m31d share the state file `members`,
// and each tells its peers what it finds there.
#pragma once

#include "runtime/cluster/constellation/known_members.h"
#include "runtime/cluster/constellation/state_files.h"

namespace m31::runtime {

class MemberFile final : public KnownMembers {
 public:
  MemberFile() { read(); }

  std::string why_no_member() const;

  void read();                  // It does nothing unless the file has changed.
  bool take_change() override;  // whether the list is another since the last call
  // Where it cannot be written, the change still holds in this process.
  std::expected<void, std::string> update(const std::function<void(Membership&)>& change) override;

 private:
  void load_own_key();

  FileVersion version_;
  bool is_damaged_ = false;
};

}  // namespace m31::runtime
