#include "runtime/execution/inspect/fibril_target.h"

#include <algorithm>

#include "runtime/execution/inspect/survey.h"
#include "runtime/execution/scheduler/offloader.h"
#include "runtime/execution/scheduler/scheduler.h"

namespace m31::runtime {
namespace {

FibrilRecord* find_target(Processor& processor, const Scope& scope, const FibrilTarget& target) {
  for (FibrilRecord* fibril = processor.first_of(*scope.session); fibril; fibril = fibril->next)
    if (target.is(*fibril) && scope.holds(*fibril)) return fibril;
  return nullptr;
}

}  // namespace

Scope scope_of(FibrilRecord& asker) {
  return {asker.part->session, asker.sandbox ? hold(*asker.sandbox) : nullptr, asker.id};
}

void answer_later(const std::shared_ptr<PendingCall>& caller, Reply reply) {
  caller->processor->deliver([caller, reply = std::move(reply)] { caller->processor->on_reply(*caller, reply); });
}

std::expected<FibrilTarget, Failure> FibrilTarget::of(const vm::HostCall& call, std::string_view operation) {
  if (call.types[0]->kind == types::TypeKind::receiver) {
    vm::HostObject* const end = vm::as<vm::Handle>(call.args[0])->object;
    end->retain();
    return FibrilTarget{
        0, {end, [](vm::HostObject* held) { held->drop(); }}, "the sender of /chan/" + std::to_string(end->identity())};
  }
  const std::string uri(vm::text_of(call.args[0]));
  if (const std::uint64_t id = fibril_named(uri)) return FibrilTarget{id, nullptr, uri};
  if (uri.starts_with("/node/") && uri.contains("/session/"))
    return std::unexpected(
        Failure{ErrorKind::not_found, std::string(operation) + ": `" + uri.substr(0, 100) +
                                          "` belongs to another session: attach to that one, or use `m31sh top`"});
  return std::unexpected(Failure{
      ErrorKind::not_found,
      std::string(operation) + ": `" + uri.substr(0, 100) +
          "` is not the name of a fibril: a name looks like /fibril/0123456789abcdef, and `sys.fibrils()` lists them"});
}

bool FibrilTarget::is(const FibrilRecord& fibril) const {
  return receiver ? fibril.out && &fibril.out->receiver_end == receiver.get() : fibril.id == id;
}

FibrilAction::FibrilAction(Processor& here, FibrilRecord& caller, FibrilTarget target, Act act)
    : caller_(here.open_call(caller, FibrilState::calling)),
      scope_(scope_of(caller)),
      target_(std::move(target)),
      act_(std::move(act)) {}

void FibrilAction::start() const {
  struct Outcome {
    bool is_found = false;
    std::optional<Reply> reply;
  };
  if (!caller_->fibril) return;
  Processor& here = *caller_->processor;
  const std::uint32_t mark = scope_.session->moves.mark(target_.number());
  survey<Outcome>(
      here, *scope_.session,
      [action = *this](Processor& processor) {
        FibrilRecord* const fibril = find_target(processor, action.scope_, action.target_);
        return fibril ? Outcome{true, action.act_(processor, *fibril, action)} : Outcome{};
      },
      [&here, action = *this, mark](std::vector<Outcome> outcomes) {
        const auto found = std::ranges::find(outcomes, true, &Outcome::is_found);
        if (found != outcomes.end()) {
          if (found->reply) here.on_reply(*action.caller_, *found->reply);
        } else if (action.scope_.session->moves.has_moved(action.target_.number(), mark)) {
          action.start();
        } else {
          here.on_reply(
              *action.caller_,
              std::unexpected(Failure{
                  ErrorKind::stale,
                  action.target_.shown +
                      " is not a live fibril of this session: it has ended; `sys.fibrils()` lists the live fibrils"}));
        }
      });
}

void FibrilAction::start_with_present_state() const {
  Processor& here = *caller_->processor;
  if (!caller_->fibril || !here.offloader()) return start();
  survey<int>(
      here, *scope_.session,
      [&here, action = *this](Processor& processor) {
        FibrilRecord* const fibril = find_target(processor, action.scope_, action.target_);
        if (!fibril || !Offloader::is_away(*fibril)) return 0;
        // The session does not end before the state has come.
        action.scope_.session->messages_in_flight.fetch_add(1, std::memory_order_relaxed);
        FibrilAction recalled = action;
        recalled.recalled_from_ = node_name_of(*fibril);
        processor.offloader()->recall(*fibril, [&here, action = std::move(recalled)] {
          here.mailbox().post([action] {
            action.start();
            action.scope_.session->messages_in_flight.fetch_sub(1, std::memory_order_release);
          });
        });
        return 1;
      },
      [action = *this](const std::vector<int>& recalled) {
        if (std::ranges::count(recalled, 1) == 0) action.start();
      });
}

}  // namespace m31::runtime
