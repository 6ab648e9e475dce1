#include "runtime/cluster/constellation/member_file.h"

#include "runtime/cluster/constellation/key_files.h"

namespace m31::runtime {

void MemberFile::read() {
  const FileVersion version = state_file_version("members");
  if (std::exchange(version_, version) == version) return;
  auto list = Membership::parse(read_state_file("members"));
  is_damaged_ = !list;
  set(std::move(list).value_or(Membership()));
}

void MemberFile::set(Membership list) {
  has_changed_ |= list != list_;
  list_ = std::move(list);
  if (own_key_ == Key{}) own_key_ = load_own_keys().value_or(KeyPair{}).public_key;
}

std::string MemberFile::why_no_member() const {
  if (is_damaged_) return state_path("members") + " is damaged: copy this file from another member";
  if (list_.is_removed(own_key_))
    return "this machine was removed from its constellation: run `m31d invite` on a member to get a new invitation";
  return "this machine is not a member of a constellation: create one with `m31d invite`";
}

bool MemberFile::take_change() {
  read();
  return std::exchange(has_changed_, false);
}

std::expected<void, std::string> MemberFile::update(const std::function<void(Membership&)>& change) {
  const Fd lock = lock_state_file("members");
  read();
  if (is_damaged_) return std::unexpected(why_no_member());
  Membership changed = list_;
  change(changed);
  if (changed == list_) return {};
  set(std::move(changed));
  return write_state_file("members", list_.text());
}

std::expected<void, std::string> MemberFile::merge(const Membership& told, const Key& teller) {
  if (!self() || told.all().empty() || told == list_) return {};
  return update([&](Membership& list) { list.merge(told, teller); });
}

}  // namespace m31::runtime
