#include "runtime/cluster/constellation/member_file.h"

#include "runtime/cluster/constellation/key_files.h"

namespace m31::runtime {

void MemberFile::read() {
  const FileVersion version = state_file_version("members");
  if (std::exchange(version_, version) == version) return;
  auto list = Membership::parse(read_state_file("members"));
  is_damaged_ = !list;
  set(std::move(list).value_or(Membership()));
  load_own_key();
}

void MemberFile::load_own_key() {
  if (own_key_ == Key{}) own_key_ = load_own_keys().value_or(KeyPair{}).public_key;
}

std::string MemberFile::why_no_member() const {
  if (is_damaged_) return state_path("members") + " is damaged: copy this file from another member";
  if (list().is_removed(own_key_))
    return "this machine was removed from its constellation: run `m31d invite` on a member to get a new invitation";
  return "this machine is not a member of a constellation: create one with `m31d invite`";
}

bool MemberFile::take_change() {
  read();
  return KnownMembers::take_change();
}

std::expected<void, std::string> MemberFile::update(const std::function<void(Membership&)>& change) {
  const Fd lock = lock_state_file("members");
  read();
  if (is_damaged_) return std::unexpected(why_no_member());
  const SharedList before = shared_list();
  if (auto changed = KnownMembers::update(change); !changed || shared_list() == before) return changed;
  load_own_key();
  auto written = write_state_file("members", list().text());
  if (written && lock.is_open()) version_ = state_file_version("members");
  return written;
}

}  // namespace m31::runtime
