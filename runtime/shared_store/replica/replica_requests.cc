// Where a replica sends each request: to its own parts, to the leader, or back with the reason why it cannot be served.
#include "runtime/base/addresses/address.h"
#include "runtime/shared_store/protocol/store_formats.h"
#include "runtime/shared_store/replica/replica.h"
#include "runtime/shared_store/replica/rights.h"

#include <sys/mman.h>
#include <algorithm>

namespace m31::runtime::replication {
namespace {

using Status = Response::Status;

constexpr std::size_t unanswered_max = 16;  // of one connection, whose client may have cancelled some
constexpr std::size_t small_request_bytes = 4096, replaced_at_once_max = 128;
constexpr std::uint64_t heard_grants_last_ns = 2 * second_ns;

bool is_for_this_replica(const Question& question) {
  return std::holds_alternative<Describe>(question) || std::holds_alternative<DescribeFully>(question) ||
         std::holds_alternative<DescribeFolder>(question) || std::holds_alternative<UploadBackup>(question) ||
         std::holds_alternative<BeginGeneration>(question) || std::holds_alternative<DescribeShards>(question);
}

store::Error replaced_meanwhile() {
  return {store::ErrorCode::conflict, "the shared store was created or replaced meanwhile; see `m31d store status`"};
}

}  // namespace

bool Replica::came(ConnectionNumber connection, const Caller& caller, std::string_view frame) {
  auto request = codec::decode<Request>(frame);
  if (!request || request->version != protocol_version || tickets_.count_of(connection) >= unanswered_max) {
    host_.log(request && request->version == protocol_version
                  ? "refused a client that does not wait for its answers"
                  : "refused a request that is malformed, or of another version");
    return false;
  }
  const Ticket ticket = tickets_.admit({{}, connection, request->attempt});
  serve(ticket, caller, std::move(*request), false);
  return true;
}

const Report* Replica::known_leader() const {
  return peers_.leader(state().applied.generation.id, reads_ ? consensus_->raft().term() : 0);
}

void Replica::serve(Ticket ticket, const Caller& caller, Request request, bool was_passed_on) {
  follow_leadership();
  const Generation& generation = state().applied.generation;
  tickets_.set_context(generation.id, state().catalogue_version);
  if (holder_of(request.question)) return serve_holder(ticket, caller, std::move(request), was_passed_on);
  auto* const read = std::get_if<Read>(&request.question);
  // A follower may not have applied a new grant yet, so it leaves a refusal to the leader.
  const bool needs_leader = !leads() && known_leader() && denial_of(caller, request.question, state().grants);
  // Only the leader knows which copies of a shard are up to date.
  const bool prefers_leader = read && reads_ && read->consistency == Consistency::local && !was_passed_on && !leads() &&
                              known_leader() && reads_->concerns_shards(*read);
  const bool reads_here = read && reads_ && !needs_leader && !prefers_leader &&
                          (read->consistency == Consistency::local ||
                           (read->consistency == Consistency::preferred && !leads() && !known_leader()));
  const bool is_for_leader = !reads_here && !is_for_this_replica(request.question);
  if (is_for_leader && !leader_) {
    const Report* const leader = was_passed_on ? nullptr : known_leader();
    if (!leader || !pass_on(ticket, leader->member, caller, std::move(request))) refuse_without_leader(ticket);
    return;
  }
  if (is_for_leader && !caller.guests.empty() && !leader_->has_applied_own_entry())
    return tickets_.answer(ticket, Status::not_taken, "the leader of the shared store is catching up");
  if (const auto denial = denial_of(caller, request.question, state().grants)) {
    host_.log("refused a request: " + printable(denial->message));
    return tickets_.fail(ticket, *denial);
  }
  if (request.generation != 0 && request.generation != generation.id) {
    if (std::ranges::count(generation.replaces, request.generation) > 0)
      return tickets_.answer(ticket, Status::other_generation);
    return tickets_.fail(ticket, {store::ErrorCode::stale,
                                  options_.name + " has another shared store than the one that this shell has used so "
                                                  "far; see `m31d store status`"});
  }
  if (reads_here) return reads_->read_locally(ticket, std::move(*read));
  is_for_leader ? leader_->serve(ticket, std::move(request.question)) : administer(ticket, std::move(request.question));
}

bool Replica::pass_on(Ticket ticket, const MemberId& to, const Caller& caller, Request request) {
  std::string frame = codec::encode(PeerMessage{.body = PassedRequest{ticket, caller, std::move(request)}});
  const Host::Lane lane = frame.size() <= small_request_bytes ? Host::Lane::control : Host::Lane::bulk;
  if (!host_.send(to, lane, std::move(frame))) return false;
  tickets_.set_stage(ticket, Tickets::Stage::passed_on);
  return true;
}

// This replica's own state may be far behind, and so only counts while there is no leader to hear from.
std::span<const Grant> Replica::current_grants() const {
  if (leads() || !known_leader()) return state().grants;
  return host_.now_ns() < heard_grants_ns_ + heard_grants_last_ns ? std::span(heard_grants_.grants)
                                                                  : std::span<const Grant>();
}

void Replica::serve_holder(Ticket ticket, const Caller& caller, Request request, bool was_passed_on) {
  // The grant may be on its way, so the client tries again.
  if (const auto denial = denial_of(caller, request.question, current_grants()))
    return tickets_.answer(ticket, Status::not_taken, denial->message);
  const Holder holder = *holder_of(request.question);
  if (holder.member == options_.member && ShardHolder::serves(request.question))
    return holder.disk == holder_.shelf().folder().id()
               ? shards_.serve(ticket, std::move(request.question))
               : tickets_.fail(ticket, {store::ErrorCode::not_found, "the member has another disk by now"});
  if (holder.member == options_.member) return holder_.serve(ticket, std::move(request.question));
  if (was_passed_on || !pass_on(ticket, holder.member, caller, std::move(request)))
    tickets_.fail(ticket, {store::ErrorCode::unavailable, printable(holder.name) + " does not answer"});
}

std::pair<LentChunks, Fd> Replica::lend(const Caller& caller, const WantedChunk& wanted) {
  if (denial_of(caller, ReadBlock{}, current_grants())) return {};
  BlockShelf& shelf = holder_.shelf();
  if (const BlockShelf::Shelved* const shelved = shelf.find_with(wanted.upload, wanted.chunk)) {
    Fd file = wanted.is_damaged ? Fd() : shelf.folder().open(shelved->file);
    if (!file.is_open()) shelf.verify(shelved->file.id, [](bool) {});
    return {LentChunks{shelved->file.id.first_chunk, shelved->file.size_bytes}, std::move(file)};
  }
  if (!reads_ || wanted.is_damaged) return {};
  const std::string chunk =
      queries::ReadChunks{wanted.upload, wanted.chunk, 1}.read(*consensus_->environment()).value_or("");
  Fd file(chunk.empty() ? -1 : ::memfd_create("chunk", MFD_CLOEXEC));
  if (!file.is_open() || !write_all(file.get(), chunk)) return {};
  return {LentChunks{wanted.chunk, chunk.size()}, std::move(file)};
}

void Replica::refuse_without_leader(Ticket ticket) {
  Report own = report();
  if (const Report* const other = own.seats.empty() ? peers_.most_advanced() : nullptr) own.seats = other->seats;
  if (!own.seats.empty())
    return tickets_.answer(ticket, Status::not_taken,
                           peers_.why_no_leader(own) + (consensus_ && !doubt() ? "" : "; see `m31d store status`"));
  if (!consensus_)
    return tickets_.answer(ticket, Status::not_taken, "the replica at " + own.name + " has stopped: " + own.failure);
  if (!options_.claim_creation) return tickets_.answer(ticket, Status::no_store, std::string(no_store_yet));
  if (const Fd lock = options_.claim_creation(); lock.is_open()) begin_generation({.generation = {host_.random() | 1}});
  tickets_.answer(ticket, Status::not_taken,
                  failed_generation_.first != 0
                      ? failed_generation_.second.message
                      : "none of the agents that keep the shared store answers; start as many as before with --local");
}

void Replica::begin_generation(const BeginGeneration& order) {
  const std::uint64_t clock_ns = std::max(host_.wall_ns(), state().applied.clock_ns);
  close();
  const auto aside =
      folder_.begin_generation(order, {host_.random() | 1, options_.member, options_.name, true}, clock_ns);
  if (aside) {
    host_.log("a new generation of the store begins here" +
              (aside->empty() ? "" : "; the former state was moved to " + *aside));
    is_suspect_ = false;
  } else {
    failed_generation_ = {order.generation.id, aside.error()};
    folder_.remove_leftovers();
  }
  open();
}

// The store may have been replaced while the fence was being set. Requests that wait here are then sent again.
void Replica::restore_behind_fence(const BeginGeneration& order) {
  fence_.set(report(), [this, order, old = state().applied.generation.id](const store::Result<void>& set) {
    if (set && state().applied.generation.id == old) return begin_generation(order);
    failed_generation_ = {order.generation.id, set ? replaced_meanwhile() : set.error()};
    folder_.remove_upload();
    tickets_.abandon(Tickets::Stage::here, failed_generation_.second.message);
  });
}

FolderReport Replica::folder_report() const {
  return {.former_states = folder_.former_states(),
          .arriving_bytes = folder_.arrived_bytes(Folder::Arriving::snapshot),
          .has_doubt = static_cast<bool>(doubt()),
          .fenced_by = state().fence.value_or(Fence{}).name};
}

ShardsReport Replica::shards_report() const {
  ShardsReport said{shards_.kept()};
  for (const auto& [id, space] : state().shards->spaces)
    said.spaces.push_back({id, space.known->space.name, space.shards});
  if (leader_) said.concerns = leader_->shards().concerns();
  return said;
}

void Replica::administer(Ticket ticket, Question question) {
  if (const auto* const piece = std::get_if<UploadBackup>(&question)) {
    const auto written = folder_.write_piece(Folder::Arriving::backup, piece->at, piece->bytes);
    return written ? tickets_.answer(ticket, Status::done) : tickets_.fail(ticket, written.error());
  }
  // It is answered when the client asks again, because the replica is closed in between.
  if (const auto* const order = std::get_if<BeginGeneration>(&question)) {
    const auto& [id, replaces] = order->generation;
    const GenerationId present = state().applied.generation.id;
    if (id == 0 || replaces.size() > replaced_at_once_max || std::ranges::count(replaces, id) > 0 ||
        std::ranges::count(replaces, 0) > 0)
      return tickets_.fail(ticket, {store::ErrorCode::bad_record, "the new generation is malformed"});
    if (id == present) return tickets_.answer(ticket, Status::done);
    if (id == failed_generation_.first) return tickets_.fail(ticket, failed_generation_.second);
    if (present != 0 && std::ranges::count(replaces, present) == 0) return tickets_.fail(ticket, replaced_meanwhile());
    if (fence_.is_being_set()) return;
    const bool needs_fence = order->from == BeginGeneration::From::upload && present != 0 &&
                             !is_beyond_quorum(report(), peers_.all_answering());
    return needs_fence ? restore_behind_fence(*order) : begin_generation(*order);
  }
  if (std::holds_alternative<DescribeShards>(question))
    return tickets_.answer(ticket, Status::done, codec::encode(shards_report()));
  if (std::holds_alternative<DescribeFolder>(question))
    return tickets_.answer(ticket, Status::done, codec::encode(folder_report()));
  Description description{.own = report(), .heard = peers_.all_answering(), .grants = state().grants};
  for (const auto& [member, heard] : peers_.all())
    if (!peers_.is_gone(member) && !peers_.answering(member) && heard.report.disk.used_bytes > 0)
      description.silent_holders.push_back(heard.report.name);
  // The disks of the last tick could be older than the reports in this description.
  if (leader_) description.blocks = leader_->block_tally(present_disks(description.own));
  description.redundancy = peers_.redundancy(description.own);
  const bool is_full = std::holds_alternative<DescribeFully>(question);
  tickets_.answer(ticket, Status::done,
                  is_full ? codec::encode(FullDescription{description}) : codec::encode(description));
}

}  // namespace m31::runtime::replication
