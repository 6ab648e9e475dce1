// KnownMembers: the Membership as one member knows it. It is pure, and MemberFile keeps it in a file.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "runtime/cluster/constellation/membership.h"

namespace m31::runtime {

// A change makes a new list, so each link can hold on to the one that it has announced without a copy.
using SharedList = std::shared_ptr<const Membership>;

class KnownMembers {
 public:
  explicit KnownMembers(const Key& own_key = {}) : own_key_(own_key) {}
  KnownMembers(const KnownMembers&) = default;
  KnownMembers& operator=(const KnownMembers&) = default;
  virtual ~KnownMembers() = default;

  const Membership& list() const { return *list_; }
  const SharedList& shared_list() const { return list_; }
  const Key& own_key() const { return own_key_; }               // It is known once there is a list.
  const Member* self() const { return list_->find(own_key_); }  // It is null if this machine is no member.
  const Member* peer(const Key& key) const { return self() ? list_->find(key) : nullptr; }

  bool has_changed() const { return has_changed_; }  // This tells what take_change would, apart from new files.
  virtual bool take_change() { return std::exchange(has_changed_, false); }
  virtual std::expected<void, std::string> update(const std::function<void(Membership&)>& change) {
    Membership changed = *list_;
    change(changed);
    set(std::move(changed));
    return {};
  }
  std::expected<void, std::string> merge(const Membership& told, const Key& teller) {
    if (!self() || told.all().empty() || told == *list_) return {};
    return update([&](Membership& list) { list.merge(told, teller); });
  }

 protected:
  void set(Membership list) {
    if (list == *list_) return;
    list_ = std::make_shared<const Membership>(std::move(list));
    has_changed_ = true;
  }

  Key own_key_;

 private:
  SharedList list_ = std::make_shared<const Membership>();
  bool has_changed_ = false;
};

}  // namespace m31::runtime
