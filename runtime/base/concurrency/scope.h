// FibrilScope: the fibrils and jobs that one call of `sys.scope` has started, directly or not. They end together. Any
// thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

namespace m31::runtime {

class FibrilScope {
 public:
  FibrilScope(std::uint64_t its_id, std::shared_ptr<FibrilScope> its_outer)
      : id(its_id), outer(std::move(its_outer)), depth(outer ? outer->depth + 1 : 1) {}

  void stop() { is_stopped_ = true; }
  bool is_stopped() const { return is_stopped_.load(std::memory_order_relaxed) || (outer && outer->is_stopped()); }
  bool is_empty() const { return members_ == 0; }

  const std::uint64_t id;
  const std::shared_ptr<FibrilScope> outer;
  const unsigned depth;
  // The first error that nobody could receive, as a message. It is `no_more_failures` once the scope is closed.
  std::atomic<std::uint64_t> failure{0};
  static constexpr std::uint64_t no_more_failures = 1;

 private:
  friend class ScopeMember;
  void add_members(std::int64_t count) {
    if (outer) outer->add_members(count);
    members_ += count;
  }

  std::atomic<bool> is_stopped_{false};
  std::atomic<std::int64_t> members_{0};  // Those of inner scopes count too.
};

// While it exists, its scope and those around that are not empty. It may have no scope.
class ScopeMember {
 public:
  ScopeMember() = default;
  ScopeMember(const ScopeMember&) = delete;
  ~ScopeMember() { join(nullptr); }

  void join(std::shared_ptr<FibrilScope> scope) {
    if (scope) scope->add_members(1);
    if (scope_) scope_->add_members(-1);
    scope_ = std::move(scope);
  }
  const std::shared_ptr<FibrilScope>& scope() const { return scope_; }
  bool is_stopped() const { return scope_ && scope_->is_stopped(); }

 private:
  std::shared_ptr<FibrilScope> scope_;
};

}  // namespace m31::runtime
