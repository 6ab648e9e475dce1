// Doing something to one fibril, such as sys.kill or sys.migrate: every processor that may have it is asked, and the
// one that has it acts.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "kernel/vm/host.h"
#include "runtime/drivers/driver.h"
#include "runtime/execution/inspect/inspect.h"

namespace m31::runtime {

// A fibril, by its id or as the one whose messages a receiver gets.
struct FibrilTarget {
  std::uint64_t id = 0;
  std::shared_ptr<vm::HostObject> receiver;
  std::string shown;

  // Reads the first argument of the call, which is a URI or a receiver.
  static std::expected<FibrilTarget, Failure> of(const vm::HostCall& call, std::string_view operation);
  bool is(const FibrilRecord& fibril) const;
  std::uint64_t number() const { return receiver ? receiver->identity() : id; }
};

class FibrilAction {
 public:
  // It runs on the fibril's processor. If it returns nothing, it has taken it upon itself to answer the caller.
  using Act = std::function<std::optional<Reply>(Processor&, FibrilRecord&, const FibrilAction&)>;

  // The caller waits from now on. It gets the error Stale if the fibril is not found.
  FibrilAction(Processor& here, FibrilRecord& caller, FibrilTarget target, Act act);

  const std::shared_ptr<PendingCall>& caller() const { return caller_; }
  const std::string& recalled_from() const { return recalled_from_; }  // This is a node, or empty.
  // Both are for the caller's processor. The second one first fetches the state of a fibril that runs on an agent.
  void start() const;
  void start_with_present_state() const;

 private:
  std::shared_ptr<PendingCall> caller_;
  Scope scope_;
  FibrilTarget target_;
  Act act_;
  std::string recalled_from_;
};

Scope scope_of(FibrilRecord& asker);
void answer_later(const std::shared_ptr<PendingCall>& caller, Reply reply);  // Any thread may call it.

}  // namespace m31::runtime
