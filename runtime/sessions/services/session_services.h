// SessionServices: starts and ends the services of a durable session, and keeps their names in the store. The
// checkpoint says which services exist, and the store's list follows it, also after a restart.
//
// Thread: the one that drives the processor, apart from `summaries`.
#pragma once

#include "runtime/base/concurrency/guarded.h"
#include "runtime/sessions/services/question_desk.h"
#include "runtime/sessions/services/service_states.h"
#include "runtime/sessions/services/summary.h"

namespace m31::runtime::services {

// A service whose fibril could not be restored.
struct Restart {
  std::string name;
  std::string cell;    // This code starts it again. It is empty if the function has no name.
  std::string advice;  // This is what its owner can do if that fails.
  std::uint64_t fibril = 0;
};

class SessionServices {
 public:
  SessionServices(SessionState& session, Checkpoints& checkpoints, CheckpointWriter& writer, Destination own)
      : session_(session), checkpoints_(checkpoints), writer_(writer), desk_(session, checkpoints, std::move(own)) {}

  // Returns nothing for the operations of a caller, which go to a driver.
  std::optional<vm::HostStatus> operation(vm::HostCall& call, std::string_view name);
  void fibril_ended(std::uint64_t fibril);
  bool write_changes(Rows& rows);  // Returns whether a response waits for them.
  void write_repeatable(Rows& rows, bool has_effects) { desk_.write_repeatable(rows, has_effects); }
  // It comes first, and needs the rows of another build's fibrils, too.
  void restore_states(const Rows& rows, const CellsByGeneration& cells);
  // Returns the services whose fibrils are not in the rows. Their questions wait until each has been replaced, or has
  // been ended by `fibril_ended`.
  std::expected<std::vector<Restart>, std::string> restore(const Rows& rows, bool is_upgrade);
  std::vector<Summary> summaries() { return summaries_.get(); }

 private:
  // A change of the store's list.
  struct Update {
    std::optional<Terms> added;
    std::shared_ptr<PendingCall> caller;  // It may be null.
    ServiceState state;                   // This is the first state of the added service.
  };
  vm::HostStatus open(vm::HostCall& call);
  vm::HostStatus stop(vm::HostCall& call);
  vm::HostStatus answer(vm::HostCall& call);
  vm::HostStatus take(vm::HostCall& call);
  void hand_over_soon();
  void release_hold_of(std::uint64_t fibril);
  void enqueue(Update update);
  void send_first_update();
  void on_updated(const store::Result<void>& result);
  void summarise();

  SessionState& session_;
  Checkpoints& checkpoints_;
  CheckpointWriter& writer_;
  QuestionDesk desk_;
  ServiceStates states_;
  std::map<std::string, std::shared_ptr<PendingCall>> takers_;  // They wait for the end of a service's present call.
  std::deque<Update> updates_;                                  // The first one is under way.
  bool has_changed_ = false;
  Guarded<std::vector<Summary>> summaries_;
};

}  // namespace m31::runtime::services
