// SessionServices: starts and ends the services of a durable session, and keeps their names in the store. The
// checkpoint says which services exist, and the store's list follows it, also after a restart.
//
// Thread: the one that drives the processor, apart from `summaries`.
#pragma once

#include "runtime/base/concurrency/guarded.h"
#include "runtime/sessions/services/question_desk.h"
#include "runtime/sessions/services/summary.h"

namespace m31::runtime::services {

class SessionServices {
 public:
  SessionServices(SessionState& session, Checkpoints& checkpoints, CheckpointWriter& writer, Destination own)
      : session_(session), checkpoints_(checkpoints), writer_(writer), desk_(session, checkpoints, std::move(own)) {}

  // Returns nothing for the operations of a caller, which go to a driver.
  std::optional<vm::HostStatus> operation(vm::HostCall& call, std::string_view name);
  void fibril_ended(std::uint64_t fibril);
  bool write_changes(Rows& rows);  // Returns whether a response waits for them.
  // Returns the services whose fibrils are not in the rows. Their questions wait until each has been replaced, or has
  // been ended by `fibril_ended`.
  std::expected<std::vector<Terms>, std::string> restore(const Rows& rows);
  std::vector<Summary> summaries() { return summaries_.get(); }

 private:
  // A change of the store's list.
  struct Update {
    std::optional<Terms> added;
    std::shared_ptr<PendingCall> caller;  // It may be null.
  };
  vm::HostStatus open(vm::HostCall& call);
  vm::HostStatus stop(vm::HostCall& call);
  void enqueue(Update update);
  void send_first_update();
  void on_updated(const store::Result<void>& result);
  void summarise();

  SessionState& session_;
  Checkpoints& checkpoints_;
  CheckpointWriter& writer_;
  QuestionDesk desk_;
  std::deque<Update> updates_;  // The first one is under way.
  bool has_changed_ = false;
  Guarded<std::vector<Summary>> summaries_;
};

}  // namespace m31::runtime::services
