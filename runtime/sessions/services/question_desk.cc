#include "runtime/sessions/services/question_desk.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "runtime/execution/inspect/row_values.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/execution/services/messages.h"
#include "runtime/execution/services/sockets.h"

namespace m31::runtime::services {
namespace {

constexpr std::size_t error_message_bytes_max = std::size_t{64} << 10;

// This is a stored format.
struct QuestionId {
  std::uint64_t lane = 0, number = 0;
  bool operator==(const QuestionId&) const = default;
  auto fields() { return std::tie(lane, number); }
};

Response error_response(std::string_view type, std::string_view message) {
  return {.kind = Response::Kind::error,
          .body = std::string(message.substr(0, error_message_bytes_max)),
          .error_type = std::string(type)};
}

Response error_response(const Failure& failure) { return error_response(name_of(failure.kind), failure.message); }

}  // namespace

QuestionDesk::~QuestionDesk() {
  *is_alive_ = false;
  if (!port_) return;
  remove_sockets_of(own_.session);
  port_->close();
}

std::expected<void, std::string> QuestionDesk::listen() {
  if (port_) return {};
  auto listener = listen_for_callers(own_);
  if (!listener) return std::unexpected(listener.error());
  const auto post = [this, &mailbox = session_.home->mailbox(), is_alive = is_alive_](std::shared_ptr<Asked> asked) {
    mailbox.post([this, is_alive, asked = std::move(asked)] {
      if (*is_alive) take(asked);
    });
  };
  port_ = std::make_shared<QuestionPort>(session_.node->io(), std::move(*listener), post);
  port_->open();
  return {};
}

void QuestionDesk::add(Terms terms) {
  Offered& service = services_[terms.offer.name];
  dismiss(service);
  service.terms = std::move(terms);
}

void QuestionDesk::remove(const std::string& name) {
  auto removed = services_.extract(name);
  dismiss(removed.mapped());
  for (const auto& asked : removed.mapped().queue) admit(asked);
}

void QuestionDesk::set_held(const std::string& name, bool is_held) {
  const auto found = services_.find(name);
  if (found == services_.end()) return;
  found->second.is_held = is_held;
  wake(found->second);
}

std::optional<std::uint64_t> QuestionDesk::busy_since_ns(const std::string& name) const {
  const auto service = services_.find(name);
  const auto taken = service == services_.end() ? taken_.end() : taken_.find(service->second.terms.fibril);
  return taken == taken_.end() ? std::nullopt : std::optional(taken->second.since_ns);
}

void QuestionDesk::dismiss(Offered& service) {
  if (const auto call = std::exchange(service.idle_call, nullptr); call && call->fibril)
    session_.home->on_reply(*call, data::Datum::of_items({}));
}

// ---------------------------------------------------------------------------------------- questions

void QuestionDesk::take(std::shared_ptr<Asked> asked) {
  if (asked->question.is_withdrawal()) return withdraw(*asked);
  Offered* const service = admit(asked);
  if (!service) return;
  service->queue.push_back(std::move(asked));
  wake(*service);
}

void QuestionDesk::withdraw(const Asked& withdrawal) {
  const auto is_meant = [&](const std::shared_ptr<Asked>& each) {
    return each->question.lane == withdrawal.question.lane && each->question.number == withdrawal.question.number &&
           each->caller == withdrawal.caller;
  };
  for (auto& [name, service] : services_)
    if (const auto found = std::ranges::find_if(service.queue, is_meant); found != service.queue.end())
      service.queue.erase(found);
}

void QuestionDesk::wake(Offered& service) {
  const FibrilRecord* const idle = service.idle_call ? service.idle_call->fibril : nullptr;
  if (auto question = idle ? hand_out(service, vm::pending_type(*idle->vm)) : std::nullopt)
    session_.home->on_reply(*std::exchange(service.idle_call, nullptr), std::move(*question));
}

// A question that has been handed out before gets the response of that time, even if its service has ended since.
bool QuestionDesk::is_known(const std::shared_ptr<Asked>& asked) {
  const Lane* const lane = lanes_.find(asked->question.lane);
  if (!lane) return false;
  if (asked->question.number != lane->number) return asked->question.number < lane->number || lane->taker != 0;
  if (lane->response) respond_when_saved(asked, *lane->response);
  // The caller's earlier connection may not have been closed yet, but nobody reads it.
  if (auto* const present = lane->taker ? &taken_.at(lane->taker).asked : nullptr)
    if (!*present || (*present)->caller->connection < asked->caller->connection) *present = asked;
  return lane->response || lane->taker != 0;
}

// Returns the service that has to handle the question, or else deals with it.
QuestionDesk::Offered* QuestionDesk::admit(const std::shared_ptr<Asked>& asked) {
  if (asked->caller->has_left || is_known(asked)) return nullptr;
  const auto found = services_.find(asked->question.service);
  if (found == services_.end() || hash_of_types(found->second.terms.offer) != asked->question.types)
    refuse(*asked, {.kind = Response::Kind::outdated});
  else if (const auto refusal = found->second.terms.refusal_of(asked->caller->visitor))
    refuse(*asked, error_response(*refusal));
  else if (!lanes_.has_room_for(asked->question.lane))
    refuse(*asked, error_response({ErrorKind::limit_exceeded,
                                   "its session has had 100,000 callers in 20 minutes: make more calls from each"}));
  else
    return &found->second;
  return nullptr;
}

// The question is admitted again, because a copy of it may have been handled, or the service replaced, while it waited.
std::optional<data::Datum> QuestionDesk::hand_out(Offered& service, const types::Type* list) {
  while (!service.is_held && !service.queue.empty()) {
    const std::shared_ptr<Asked> asked = std::move(service.queue.front());
    service.queue.pop_front();
    if (!admit(asked)) continue;
    const Question& question = asked->question;
    Reply value = decode_body("question", list->args[0], question.body);
    if (!value) {
      refuse(*asked, error_response(value.error()));
      continue;
    }
    lanes_.set(question.lane, {question.number, service.terms.fibril}, monotonic_ns());
    taken_[service.terms.fibril] = {question.lane, asked, monotonic_ns()};
    data::Datum one = data::Datum::of_items({});
    one.items.push_back(std::move(*value));
    return one;
  }
  return std::nullopt;
}

vm::HostStatus QuestionDesk::next(vm::HostCall& call) {
  FibrilRecord& fibril = record_of(call.fibril);
  // The fibril was restored from a row that is older than its question, so it had done nothing but compute.
  if (const auto unhandled = taken_.extract(fibril.id)) {
    const auto& [lane, asked, since_ns, is_repeatable] = unhandled.mapped();
    lanes_.set(lane, {lanes_.find(lane)->number}, monotonic_ns());
    if (asked) take(asked);
  }
  const auto found = services_.find(std::string(vm::text_of(call.args[0])));
  if (found == services_.end() || found->second.terms.fibril != fibril.id)
    return return_value(call, data::Datum::of_items({}));
  if (const auto question = hand_out(found->second, call.result_type)) return return_value(call, *question);
  found->second.idle_call = session_.home->open_call(fibril, FibrilState::calling);
  return vm::HostStatus::blocked;
}

// ---------------------------------------------------------------------------------------- responses

vm::HostStatus QuestionDesk::answer(vm::HostCall& call) {
  auto body = encode_body("answer", call.types[1], vm::read(call.types[1], call.args[1]));
  return body ? complete(call, {.body = std::move(*body)}) : call.raise(body.error().kind, body.error().message);
}

vm::HostStatus QuestionDesk::fail(vm::HostCall& call) {
  const data::Datum error = vm::read(call.types[1], call.args[1]);
  if (!error.type || !error.type->decl || !error.type->decl->is_error)
    return complete(call, error_response({ErrorKind::value_error, "it raised " + data::show(call.types[1], error)}));
  const std::vector<data::Datum>& fields = error.items.at(0).items;
  Response response = error_response(error.type->decl->name, fields.at(0).text.view());
  if (fields.size() > 1) response.code = fields[1].integer;
  return complete(call, std::move(response));
}

vm::HostStatus QuestionDesk::complete(vm::HostCall& call, Response response) {
  if (const auto found = services_.find(std::string(vm::text_of(call.args[0]))); found != services_.end()) {
    ++found->second.calls;
    found->second.errors += response.kind == Response::Kind::error;
  }
  has_responses_ = true;
  record(record_of(call.fibril).id, std::move(response));
  return call.answer(0);
}

void QuestionDesk::fibril_ended(std::uint64_t fibril) {
  if (taken_.contains(fibril))
    record(fibril, error_response({ErrorKind::unknown, "it ended during the call, which may have had some effect"}));
}

void QuestionDesk::record(std::uint64_t fibril, Response response) {
  const auto taken = taken_.extract(fibril);
  if (!taken) return;
  response.lane = taken.mapped().lane;
  response.number = lanes_.find(response.lane)->number;
  lanes_.set(response.lane, {response.number, 0, response}, monotonic_ns());
  if (taken.mapped().asked) respond_when_saved(taken.mapped().asked, std::move(response));
}

void QuestionDesk::refuse(const Asked& asked, Response response) {
  response.lane = asked.question.lane;
  response.number = asked.question.number;
  port_->respond(*asked.caller, response);
}

void QuestionDesk::respond_when_saved(std::shared_ptr<Asked> asked, Response response) {
  checkpoints_.request(
      [this, asked = std::move(asked), response = std::move(response)] { port_->respond(*asked->caller, response); });
}

// -------------------------------------------------------------------------------------- checkpoints

bool QuestionDesk::write_changes(Rows& rows) {
  lanes_.write_changes(rows, monotonic_ns());
  return std::exchange(has_responses_, false);
}

// The effects of all fibrils count, because the service's function may have asked another fibril for them.
void QuestionDesk::write_repeatable(Rows& rows, bool has_effects) {
  std::vector<QuestionId> repeatable;
  for (auto& [fibril, taken] : taken_) {
    if (has_effects) taken.is_repeatable = false;
    if (taken.is_repeatable) repeatable.push_back({taken.lane, lanes_.find(taken.lane)->number});
  }
  rows[{RowKind::repeatable_questions}] = repeatable.empty() ? "" : codec::encode(repeatable);
}

void QuestionDesk::restore(const Rows& rows, const std::set<std::uint64_t>& fibrils, bool is_upgrade) {
  std::vector<QuestionId> repeatable;
  if (const auto row = rows.find({RowKind::repeatable_questions}); row != rows.end())
    repeatable = codec::decode<std::vector<QuestionId>>(row->second).value_or(repeatable);
  for (const std::uint64_t lane : lanes_.restore(rows, monotonic_ns())) {
    const std::uint64_t taker = lanes_.find(lane)->taker, number = lanes_.find(lane)->number;
    const bool is_repeatable = std::ranges::count(repeatable, QuestionId{lane, number}) > 0;
    // If the fibril was lost in another way, this question may be what made the session die.
    if (is_upgrade && is_repeatable) {
      lanes_.set(lane, {number}, monotonic_ns());
      continue;
    }
    taken_[taker] = {lane, nullptr, monotonic_ns(), is_repeatable};
    if (!fibrils.contains(taker)) fibril_ended(taker);
  }
}

}  // namespace m31::runtime::services
