// CallAnswers: collects what a call returns and prints into batches, and sends them to the shell.
//
// Thread: the home of the call's session.
#pragma once

#include "runtime/cluster/constellation/remote_calls.h"
#include "runtime/cluster/wire/value_codec.h"
#include "runtime/execution/fibrils/resident_inbox.h"
#include "runtime/isolation/sandbox/sandbox.h"
#include "runtime/session.h"

namespace m31::runtime {

class CallAnswers {
 public:
  // `inbox` is null unless the call is a resident. `sandbox` is null unless it has the limits of a slice.
  CallAnswers(int socket, CallKind kind, ResidentInbox* inbox, const Sandbox* sandbox);

  void add(const Event& event);
  std::uint64_t due_ns() const { return due_ns_; }  // It is 0 if nothing waits to be sent.
  // Somebody waits for each answer of a resident, so those are also sent as soon as it `is_idle`.
  void send_if_due(std::uint64_t now_ns, bool is_idle);
  void send_last(std::string raised, std::string raised_at, std::string exceeded);

 private:
  void send();
  void note_spending();

  const int socket_;
  const CallKind kind_;
  ResidentInbox* const inbox_;
  const Sandbox* const sandbox_;
  std::array<std::int64_t, resource_count> reported_{};
  CallBatch batch_;
  ValueWriter items_;
  std::uint64_t due_ns_ = 0;
};

}  // namespace m31::runtime
