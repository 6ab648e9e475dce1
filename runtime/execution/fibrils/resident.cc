#include "runtime/execution/fibrils/resident.h"

namespace m31::runtime {

void Resident::drop() {
  if (count_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
}

std::shared_ptr<Resident> Resident::stop_with_last_owner() {
  retain();
  return {this, [](Resident* owned) {
            owned->stop(SIGTERM);
            owned->drop();
          }};
}

void Resident::follow(RemoteCalls::CallId call, std::string node) {
  const std::lock_guard lock(mutex_);
  call_ = call;
  node_ = std::move(node);
  if (is_stopped_) calls_.stop(call_, SIGTERM);
}

void Resident::stop(int signal) {
  const std::lock_guard lock(mutex_);
  is_stopped_ = true;
  calls_.stop(call_, signal);
}

void Resident::set_paused(bool is_paused) {
  const std::lock_guard lock(mutex_);
  calls_.send(call_, {static_cast<char>(is_paused ? CallFrame::pause : CallFrame::resume)}, [](bool) {});
}

std::string Resident::node() {
  const std::lock_guard lock(mutex_);
  return node_;
}

}  // namespace m31::runtime
