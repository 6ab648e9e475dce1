#include "runtime/shared_store/replica/host/tickets.h"

#include "runtime/shared_store/replica/host/messages.h"

#include <algorithm>

namespace m31::runtime::replication {
namespace {

constexpr std::uint64_t tell_every_ns = 300 * millisecond_ns;
constexpr std::size_t small_response_bytes = 4096, announced_response_bytes = 256 << 10;

}  // namespace

Ticket Tickets::admit(Asker asker) {
  open_[++last_] = {.asker = std::move(asker), .told_ns = host_.now_ns()};
  return last_;
}

void Tickets::set_stage(Ticket ticket, Stage stage) {
  if (const auto found = open_.find(ticket); found != open_.end()) found->second.stage = stage;
}

std::size_t Tickets::count_of(ConnectionNumber connection) const {
  return static_cast<std::size_t>(std::ranges::count_if(open_, [&](const auto& each) {
    return each.second.asker.via.empty() && each.second.asker.number == connection;
  }));
}

void Tickets::forget(ConnectionNumber connection) {
  std::erase_if(
      open_, [&](const auto& each) { return each.second.asker.via.empty() && each.second.asker.number == connection; });
}

// Only the leader speaks for a request that was passed on, so that the client notices if it was lost on the way.
void Tickets::tick() {
  for (auto& [ticket, open] : open_) {
    if (open.stage == Stage::passed_on || host_.now_ns() < open.told_ns + tell_every_ns) continue;
    open.told_ns = host_.now_ns();
    answer(ticket, Response::Status::working);
  }
}

void Tickets::answer(Ticket ticket, Response::Status status, std::string body) {
  Response response = context_;
  response.status = status;
  response.body = std::move(body);
  pass_back(ticket, std::move(response));
}

void Tickets::answer_at_length(Ticket ticket, std::string body) {
  if (body.size() >= announced_response_bytes) answer(ticket, Response::Status::working, codec::encode(body.size()));
  answer(ticket, Response::Status::done, std::move(body));
}

void Tickets::fail(Ticket ticket, const store::Error& error) {
  answer(ticket, Response::Status::failed, codec::encode(error));
}

void Tickets::pass_back(Ticket ticket, Response response) {
  const auto found = open_.find(ticket);
  if (found == open_.end()) return;
  const Asker asker = found->second.asker;
  if (response.status != Response::Status::working) open_.erase(found);
  response.attempt = asker.attempt;
  if (asker.via.empty() && asker.number >= first_own_connection)
    return own_responses_.push_back({asker.number, codec::encode(response)});
  if (asker.via.empty()) return host_.respond(asker.number, codec::encode(response));
  const Host::Lane lane = response.body.size() <= small_response_bytes ? Host::Lane::control : Host::Lane::bulk;
  send_to(host_, asker.via, lane, PassedResponse{asker.number, std::move(response)});
}

void Tickets::abandon(Stage stage, const std::string& why) {
  for (auto next = open_.begin(); next != open_.end();) {
    const auto& [ticket, open] = *next++;
    if (open.stage == stage)
      answer(ticket, stage >= Stage::proposed ? Response::Status::in_doubt : Response::Status::not_taken, why);
  }
}

}  // namespace m31::runtime::replication
