#include "runtime/shared_store/replica/leader.h"
#include "runtime/base/addresses/address.h"
#include "runtime/shared_store/protocol/deletions.h"

#include <algorithm>

namespace m31::runtime::replication {
namespace {

constexpr std::size_t entries_under_way_max = 16;
constexpr std::uint64_t await_commit_ns = 5 * second_ns, second_copy_patience_ns = second_ns;
constexpr std::uint64_t voters_patience_ns = 3 * second_ns, confirm_again_after_ns = 2 * second_ns;
constexpr std::size_t grants_max = 1000, grant_bytes_max = 200;
// An upload may be idle for this many grace periods, but only for a minute when the disks are full.
constexpr std::uint64_t idle_upload_graces = 6, pressed_idle_upload_ns = 60 * second_ns,
                        reclaiming_lasts_ns = second_ns;

BackedWrite as_backed(Proposal write) {
  auto* const backed = std::get_if<BackedWrite>(&write);
  return backed ? std::move(*backed) : BackedWrite{std::get<Write>(std::move(write))};
}

}  // namespace

Leader::Leader(const Parts& parts)
    : parts_(parts),
      term_(parts.consensus.raft().term()),
      began_ns_(parts.host.now_ns()),
      steward_(parts.host, parts.tuning, parts.consensus, parts.peers),
      snapshots_(parts.host, parts.tuning, parts.folder, parts.consensus),
      mover_(parts.host, parts.loopback),
      shards_(parts.root, *this, parts.reads.completer()),
      expires_ns_(parts.host.now_ns() + parts.tuning.expire_every_ns) {
  parts.reads.set_leading(&shards_.reads());
  const StateSummary& state = parts.consensus.state();
  if (std::ranges::count_if(state.applied.seats, &Seat::votes) > 1) staffed_version_ = state.catalogue_version;
}

std::optional<store::Error> Leader::lack_of_level(std::uint32_t level) const {
  const Applied& applied = parts_.consensus.state().applied;
  if (level <= std::max(applied.level, required_level)) return std::nullopt;
  std::string names;
  for (const Seat& seat : applied.seats) {
    const Peers::Heard* const heard = parts_.peers.last(seat.member);
    const std::uint32_t known = seat.id == parts_.consensus.head().id ? parts_.tuning.level
                                : heard                               ? heard->report.level
                                                                      : 0;
    if (known < level) names.append(names.empty() ? "" : ", ").append(seat.name);
  }
  // A member without a replica counts too, because its shells have to be able to read what is written.
  for (const auto& [member, heard] : parts_.peers.all())
    if (heard.report.level < level && parts_.peers.answering(member) && !parts_.peers.is_gone(member) &&
        std::ranges::count(applied.seats, member, &Seat::member) == 0)
      names.append(names.empty() ? "" : ", ").append(heard.report.name);
  if (names.empty()) return std::nullopt;
  return store::Error{store::ErrorCode::older_format,
                      "this change needs a newer m31 on every replica of the shared store: start or upgrade " + names};
}

void Leader::serve(Ticket ticket, Question question) {
  Tickets& tickets = parts_.tickets;
  tickets.set_stage(ticket, Tickets::Stage::led);
  if (auto* const write = std::get_if<Write>(&question)) {
    if (const auto lack = lack_of_level(write->level)) return tickets.fail(ticket, *lack);
    shards_.writes().take(ticket, std::move(*write));
  } else if (auto* const grant = std::get_if<Grant>(&question)) {
    const bool has_room = grant->rights == Rights::none || parts_.consensus.state().grants.size() < grants_max;
    if (!has_room || grant->key.size() + grant->name.size() > grant_bytes_max)
      return tickets.fail(ticket, {store::ErrorCode::too_large,
                                   "the shared store keeps at most " + std::to_string(grants_max) + " short grants"});
    waiting_.emplace_back(ticket, std::move(*grant));
  } else if (auto* const fence = std::get_if<Fence>(&question)) {
    if (!is_agent_name(fence->name))
      return tickets.fail(ticket, {store::ErrorCode::bad_record, "the fence is malformed"});
    waiting_.emplace_back(ticket, std::move(*fence));
  } else if (std::holds_alternative<OpenClient>(question)) {
    waiting_.emplace_back(ticket, OpenClient{});
  } else if (std::holds_alternative<Reclaim>(question)) {
    reclaim();
    tickets.answer(ticket, Response::Status::done);
  } else if (const auto* const await = std::get_if<AwaitCommit>(&question)) {
    awaiting_.push_back({ticket, await->after, parts_.host.now_ns() + await_commit_ns});
  } else if (const auto* const fetch = std::get_if<FetchCopy>(&question)) {
    parts_.reads.fetch_copy(ticket, *fetch);
  } else if (auto* const rows = std::get_if<FetchRootRows>(&question)) {
    shards_.reads().fetch_root_rows(ticket, std::move(rows->request));
  } else {
    unconfirmed_.push_back({ticket, std::move(question)});
  }
}

void Leader::admit(Ticket ticket, BackedWrite backed) {
  Write& write = backed.write;
  if (const auto lack = headroom_.refusal(write.changes.size(), pending_bytes_); lack && !only_deletes(write)) {
    reclaim();
    return parts_.tickets.fail(ticket, *lack);
  }
  pending_bytes_ += write.changes.size();
  enqueue(ticket, backed.evidence.empty() && backed.attempts == 0 ? Proposal(std::move(write)) : std::move(backed));
}

bool Leader::has_applied(std::uint64_t mark) {
  for (; !marks_.empty() && marks_.front().first <= parts_.consensus.state().applied.index; marks_.pop_front())
    applied_mark_ = marks_.front().second;
  return applied_mark_ >= mark;
}

void Leader::reclaim() {
  if (parts_.host.now_ns() < reclaims_until_ns_) return;
  reclaims_until_ns_ = parts_.host.now_ns() + reclaiming_lasts_ns;
  expires_ns_ = 0;
}

// What has come while the last entry was being synced goes into the next one together.
void Leader::propose() {
  if (waiting_.empty() || parts_.consensus.is_writing() || proposed_.size() >= entries_under_way_max) return;
  Proposals entry{.level = required_level,
                  .clock_ns = parts_.peers.median_clock_ns(parts_.consensus.state().applied.seats),
                  .failures_max = parts_.peers.failures_max()};
  std::vector<Ticket> tickets;
  std::size_t bytes = 0, evidence_bytes = 0;
  for (; !waiting_.empty() && tickets.size() < proposals_max; waiting_.pop_front()) {
    auto& [ticket, proposal] = waiting_.front();
    const auto* const backed = std::get_if<BackedWrite>(&proposal);
    if (const auto* const write = backed ? &backed->write : std::get_if<Write>(&proposal)) {
      if (backed) evidence_bytes += codec::encode(backed->evidence).size();
      if (bytes + evidence_bytes + write->changes.size() > usual_request_bytes_max && !tickets.empty()) break;
      bytes += write->changes.size();
      entry.level = std::max(entry.level, write->level);
    }
    tickets.push_back(ticket);
    entry.proposals.push_back(std::move(proposal));
  }
  const bool is_proposed = parts_.consensus.raft().propose(codec::encode(entry));
  has_applied(0);  // It drops the marks that have passed.
  marks_.emplace_back(parts_.consensus.last_proposed(), dequeued_ += tickets.size());
  if (!is_proposed) {
    pending_bytes_ -= bytes;
    for (const Ticket ticket : tickets)
      parts_.tickets.answer(ticket, Response::Status::not_taken, "the leader of the shared store is handing over");
    return;
  }
  for (const Ticket ticket : tickets) parts_.tickets.set_stage(ticket, Tickets::Stage::proposed);
  const bool changes_grants =
      std::ranges::any_of(entry.proposals, [](const Proposal& each) { return std::holds_alternative<Grant>(each); });
  proposed_[marks_.back().first] = {std::move(tickets), std::move(entry.proposals), bytes, changes_grants};
}

void Leader::decided(std::vector<EntryResult> results) {
  for (EntryResult& result : results) {
    auto own = proposed_.extract(result.index);
    if (!own) continue;
    auto& [tickets, proposals, bytes, changes_grants] = own.mapped();
    pending_bytes_ -= bytes;
    if (result.term != term_ || tickets.size() != result.verdicts.size()) continue;
    for (std::size_t i = 0; i < result.verdicts.size(); ++i) {
      if (auto& lacking = result.verdicts[i].lacking)
        shards_.writes().take_again(tickets[i], as_backed(std::move(proposals[i])), std::move(*lacking));
      else if (tickets[i] != 0)
        held_.push_back({tickets[i], result.index, parts_.host.now_ns(), result.catalogue_version,
                         std::move(result.verdicts[i]), changes_grants});
      else if (codec::decode<bool>(result.verdicts[i].body).value_or(false))
        expires_ns_ = 0;
    }
  }
}

// A new store, and a space that asks for more voters, are not used before they have them, unless that takes long.
void Leader::release_verdicts() {
  const std::uint64_t copied = held_.empty() ? 0 : steward_.second_copy().value_or(UINT64_MAX);
  for (; !held_.empty(); held_.pop_front()) {
    Held& held = held_.front();
    // Rights are checked against the committed state, which a verdict usually does not wait for.
    if (held.changes_grants && parts_.consensus.state().applied.index < held.index) return;
    const std::uint64_t waited_ns = parts_.host.now_ns() - held.since_ns;
    if (held.index > copied && waited_ns < second_copy_patience_ns) return;
    if (staffed_version_ < held.catalogue_version && waited_ns < voters_patience_ns) return;
    staffed_version_ = std::max(staffed_version_, std::optional(held.catalogue_version));
    parts_.tickets.set_context(parts_.consensus.head().generation, held.catalogue_version);
    parts_.tickets.answer(held.ticket, held.verdict.status, std::move(held.verdict.body));
  }
}

// A context that was used before could be confirmed by an old heartbeat's answer, so each has the term and a count.
void Leader::confirm_reads() {
  if (unconfirmed_.empty()) return;
  std::string context = codec::encode(term_) + codec::encode(++contexts_);
  parts_.consensus.raft().read_index(context);
  confirming_[std::move(context)] = {std::exchange(unconfirmed_, {}), parts_.host.now_ns()};
}

void Leader::readable(std::string_view context, std::uint64_t index) {
  const auto found = confirming_.find(context);
  if (found != confirming_.end()) confirmed_.emplace(index, std::move(confirming_.extract(found).mapped().asked));
}

void Leader::answer_eviction(Ticket ticket, const MemberId& member, bool waits_for_blocks) {
  const bool is_unseated = steward_.evict(member);
  const auto disk = std::ranges::find(disks_->all, member, [](const KnownDisk& each) { return each.holder.member; });
  store::Result<bool> is_drained = true;
  // A new leader may not have heard of the member's disk yet, which does not mean that it has no blocks.
  if (waits_for_blocks && parts_.consensus.state().files_index != 0)
    is_drained = disk != disks_->all.end() ? mover_.has_drained(*disk, parts_.consensus.state().files_index)
                                           : disks_->is_complete;
  if (const auto has_no_shards = waits_for_blocks ? shards_.has_drained(member) : true;
      is_drained && !has_no_shards.value_or(false))
    is_drained = has_no_shards;
  if (!is_drained) return parts_.tickets.fail(ticket, is_drained.error());
  parts_.tickets.answer(ticket, Response::Status::done, codec::encode(is_unseated && *is_drained));
}

// Behind a fence, the new generation may have newer data.
void Leader::answer_read(Ticket ticket, Read read) {
  const std::optional<Fence>& fence = parts_.consensus.state().fence;
  if (fence && read.consistency == Consistency::linearizable)
    return parts_.tickets.answer(ticket, Response::Status::not_taken, refusal_behind(*fence));
  parts_.reads.read(ticket, std::move(read));
}

void Leader::run_reads() {
  const std::uint64_t applied = parts_.consensus.state().applied.index;
  while (!confirmed_.empty() && confirmed_.begin()->first <= applied && has_applied_own_entry()) {
    const auto due = confirmed_.extract(confirmed_.begin());
    for (auto& [ticket, question] : due.mapped()) {
      if (auto* const read = std::get_if<Read>(&question))
        answer_read(ticket, std::move(*read));
      else if (const auto* const evict = std::get_if<Evict>(&question))
        answer_eviction(ticket, evict->member, false);
      else if (const auto* const drain = std::get_if<Drain>(&question))
        answer_eviction(ticket, drain->member, true);
      else if (const auto* const abandon = std::get_if<AbandonShards>(&question))
        shards_.abandon(ticket, abandon->space);
      else if (std::holds_alternative<BeginBackup>(question))
        shards_.reads().begin_backup(ticket);
      else
        parts_.reads.begin_copy(ticket);
    }
  }
  std::erase_if(awaiting_, [&](const Awaiting& each) {
    const bool is_due = applied != each.after || parts_.host.now_ns() >= each.until_ns;
    if (is_due) parts_.tickets.answer(each.ticket, Response::Status::done, codec::encode(applied));
    return is_due;
  });
}

void Leader::settle() {
  run_reads();
  if (has_applied_own_entry()) shards_.settle();
  propose();
  confirm_reads();
  release_verdicts();
}

void Leader::review(const Report& own, std::shared_ptr<const Disks> disks) {
  disks_ = std::move(disks);
  headroom_ = Headroom(parts_.peers, own, parts_.consensus.state().reusable_bytes);
  shards_.set_root_room(own.free_bytes + parts_.consensus.state().reusable_bytes);
  // The founder of a restore has to keep its seat, because only its own state tells it to lift an abandoned fence.
  if (!parts_.consensus.state().fence) steward_.plan(own);
  const auto voters = static_cast<std::size_t>(std::ranges::count_if(own.seats, &Seat::votes));
  if (voters >= std::min<std::size_t>(voters_wanted(own.failures_wanted), 2 * parts_.peers.failures_max() + 1))
    staffed_version_ = std::max(staffed_version_, std::optional(parts_.consensus.state().catalogue_version));
}

void Leader::tick() {
  steward_.tick();
  snapshots_.tick();
  if (has_applied_own_entry()) shards_.tick();
  mover_.tick(parts_.consensus.state().files_index, *disks_);
  // Raft forgets a ReadIndex that waits for a voter which is then removed.
  for (auto next = confirming_.begin(); next != confirming_.end();) {
    const auto each = next++;
    if (parts_.host.now_ns() >= each->second.since_ns + confirm_again_after_ns)
      std::ranges::move(confirming_.extract(each).mapped().asked, std::back_inserter(unconfirmed_));
  }
  if (parts_.host.now_ns() < expires_ns_) return;
  expires_ns_ = parts_.host.now_ns() + parts_.tuning.expire_every_ns;
  waiting_.emplace_back(0, next_expiry());
}

Proposal Leader::next_expiry() const {
  const std::uint64_t idle_kept_ns = idle_upload_graces * parts_.tuning.grace_ns;
  if (parts_.host.now_ns() < reclaims_until_ns_)
    return ExpireUploads{0, std::min(idle_kept_ns, pressed_idle_upload_ns)};
  return ExpireUploads{parts_.tuning.grace_ns, idle_kept_ns};
}

}  // namespace m31::runtime::replication
