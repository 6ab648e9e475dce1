// CallAnswers: collects what a call returns and prints into batches, and sends them to the shell.
//
// Thread: the home of the call's session.
#pragma once

#include "runtime/cluster/constellation/remote_calls.h"
#include "runtime/cluster/wire/value_codec.h"
#include "runtime/execution/fibrils/resident_inbox.h"
#include "runtime/session.h"

namespace m31::runtime {

class CallAnswers {
 public:
  // `inbox` is null unless the call is a resident.
  CallAnswers(int socket, CallKind kind, ResidentInbox* inbox);

  void add(const Event& event);
  std::uint64_t due_ns() const { return due_ns_; }  // It is 0 if nothing waits to be sent.
  // Somebody waits for each answer of a resident, so those are also sent as soon as it `is_idle`.
  void send_if_due(std::uint64_t now_ns, bool is_idle);
  void send_last(std::string raised);

 private:
  void send();

  const int socket_;
  const CallKind kind_;
  ResidentInbox* const inbox_;
  CallBatch batch_;
  ValueWriter items_;
  std::uint64_t due_ns_ = 0;
};

}  // namespace m31::runtime
