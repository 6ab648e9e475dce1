// Tells a process that another one may have committed to a store, by watching data.mdb with inotify.
//
// LMDB writes a commit before it announces it to readers, so the signal can come a moment too early. It does not come
// at all where the system has no watches left. A caller therefore also looks again by itself.
#pragma once

#include <functional>
#include <string>
#include <thread>

#include "store/store.h"

namespace m31::store {

class CommitSignal final : public CommitListener {
 public:
  // `notify` is called on a thread of this object's own.
  CommitSignal(const std::string& directory, std::function<void()> notify);
  ~CommitSignal() override;
  CommitSignal(const CommitSignal&) = delete;

 private:
  void listen(const std::function<void()>& notify) const;

  int events_ = -1, stop_ = -1;
  std::thread thread_;
};

}  // namespace m31::store
