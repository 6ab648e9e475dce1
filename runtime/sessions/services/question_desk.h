// QuestionDesk: hands each question to the fibril of its service exactly once, and sends the response when a checkpoint
// has recorded it together with its effects.
//
// Thread: the one that drives the processor.
#pragma once

#include <deque>

#include "runtime/sessions/durable/checkpoints.h"
#include "runtime/sessions/services/lanes.h"
#include "runtime/sessions/services/question_port.h"
#include "runtime/sessions/services/terms.h"

namespace m31::runtime::services {

class QuestionDesk {
 public:
  struct Offered {
    Terms terms;
    std::deque<std::shared_ptr<Asked>> queue;
    std::shared_ptr<PendingCall> idle_call;  // Its fibril waits in this for a question.
    std::uint64_t calls = 0, errors = 0;
    bool is_held = false;
  };
  QuestionDesk(SessionState& session, Checkpoints& checkpoints, Destination own)
      : session_(session), checkpoints_(checkpoints), own_(std::move(own)) {}
  ~QuestionDesk();

  std::expected<void, std::string> listen();
  const std::map<std::string, Offered>& services() const { return services_; }
  // A service of the same name finishes its present question, and leaves the waiting ones to this one.
  void add(Terms terms);
  void remove(const std::string& name);
  // The questions of a service wait while it is held. Both functions accept a name that no service has.
  void set_held(const std::string& name, bool is_held);
  std::optional<std::uint64_t> busy_since_ns(const std::string& name) const;

  // ---- These are the operations of a service's fibril. Their first argument is its name.
  vm::HostStatus next(vm::HostCall& call);
  vm::HostStatus answer(vm::HostCall& call);
  vm::HostStatus fail(vm::HostCall& call);
  void fibril_ended(std::uint64_t fibril);

  bool write_changes(Rows& rows);  // Returns whether a response waits for them.
  // Records which unanswered questions another build may begin again. `has_effects` specifies whether writes or calls
  // wait for this checkpoint.
  void write_repeatable(Rows& rows, bool has_effects);
  void restore(const Rows& rows, const std::set<std::uint64_t>& fibrils, bool is_upgrade);

 private:
  struct Taken {
    std::uint64_t lane = 0;
    std::shared_ptr<Asked> asked;  // After a restart, it is null until the caller repeats the question.
    std::uint64_t since_ns = 0;
    bool is_repeatable = true;  // No write or call has left the session since the question was taken.
  };
  void take(std::shared_ptr<Asked> asked);
  void withdraw(const Asked& withdrawal);
  void wake(Offered& service);
  bool is_known(const std::shared_ptr<Asked>& asked);
  Offered* admit(const std::shared_ptr<Asked>& asked);
  std::optional<data::Datum> hand_out(Offered& service, const types::Type* list);
  void dismiss(Offered& service);
  vm::HostStatus complete(vm::HostCall& call, Response response);
  void record(std::uint64_t fibril, Response response);
  void refuse(const Asked& asked, Response response);
  void respond_when_saved(std::shared_ptr<Asked> asked, Response response);

  SessionState& session_;
  Checkpoints& checkpoints_;
  const Destination own_;
  const std::shared_ptr<bool> is_alive_ = std::make_shared<bool>(true);
  std::shared_ptr<QuestionPort> port_;
  std::map<std::string, Offered> services_;
  Lanes lanes_;
  std::map<std::uint64_t, Taken> taken_;  // by fibril
  bool has_responses_ = false;
};

}  // namespace m31::runtime::services
