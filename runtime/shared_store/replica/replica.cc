#include "runtime/shared_store/replica/replica.h"

#include "runtime/base/addresses/address.h"
#include "runtime/cluster/constellation/membership.h"
#include "runtime/shared_store/replica/known_disks.h"

#include <algorithm>

namespace m31::runtime::replication {
namespace {

constexpr std::uint64_t ticks_between_reports = 4, ticks_between_rare_reports = 8, ticks_between_index_lists = 20;
constexpr std::uint64_t retry_after_ns = 5 * second_ns;
constexpr std::uint64_t measurements_until_full = 8, free_bytes_per_log_byte = 4;
constexpr std::size_t generations_replaced_max = 256;

bool is_plausible(const Report& report) {
  return is_agent_name(report.name) && report.seats.size() <= seats_max && report.disk.labels.size() <= labels_max &&
         std::ranges::all_of(report.disk.labels, is_agent_name) &&
         report.generation.replaces.size() <= generations_replaced_max &&
         std::ranges::all_of(report.seats, [](const Seat& seat) { return is_agent_name(seat.name); });
}

}  // namespace

Replica::Replica(Host& host, ReplicaOptions options)
    : host_(host),
      options_(std::move(options)),
      folder_(options_.directory, options_.tuning.level, options_.boot),
      peers_(host),
      tickets_(host),
      loopback_(host, tickets_,
                [this](Ticket ticket, Request request) { serve(ticket, {}, std::move(request), false); }),
      holder_(host, options_.tuning, options_.directory, tickets_, loopback_),
      shards_(host, options_.tuning, options_.directory, holder_.shelf().folder().id(), tickets_, loopback_,
              options_.is_suspect),
      is_suspect_(options_.is_suspect) {
  folder_.remove_leftovers();
  open();
}

void Replica::set_members(std::vector<Peer> members, bool has_port) {
  peers_.set_members(std::move(members));
  has_port_ = has_port;
}

// Such a replica stops, as on a full disk. If it gave up its copy instead, a growing store would lose one after the
// other.
std::optional<store::Error> Replica::excess_of(const StateSummary& state) const {
  if (!must_stop_growing(peers_, options_.member, state, options_.disk_bytes_max)) return std::nullopt;
  return store::Error{store::ErrorCode::full, "the store has outgrown its limit of " +
                                                  std::to_string(options_.disk_bytes_max) +
                                                  " bytes; start the agent with a larger --disk, or with --disk 0"};
}

void Replica::open() {
  folder_.remove_compacted();
  auto disk = is_suspect_ ? std::unexpected(store::Error{store::ErrorCode::damaged, "it crashes on its files"})
                          : folder_.open(host_.random() | 1);
  if (!disk) return stop(disk.error());
  if (!disk->log.cut().empty()) host_.log(disk->log.cut());
  if (auto excess = excess_of(disk->summary)) return stop(std::move(*excess));
  consensus_ = std::make_unique<Consensus>(host_, options_.tuning, std::move(*disk), static_cast<Events&>(*this));
  receiver_ = std::make_unique<SnapshotReceiver>(host_, folder_, *consensus_);
  if (consensus_->environment()) reads_ = std::make_unique<ReadService>(folder_, *consensus_, root_access());
  if (reads_) compactor_ = std::make_unique<Compactor>(host_, folder_, *consensus_);
  seated_ns_ = host_.now_ns();
  measure_disk();
  review();
  send_reports(report(), true);
}

void Replica::close() {
  for (const auto stage : {Tickets::Stage::here, Tickets::Stage::led, Tickets::Stage::proposed})
    tickets_.abandon(stage, "the replica at " + options_.name + " is restarting");
  leader_.reset();
  compactor_.reset();
  reads_.reset();
  receiver_.reset();
  host_.drain();
  consensus_.reset();
}

void Replica::stop(store::Error why) {
  const bool is_in_apply = consensus_ && consensus_->committed() > state().applied.index;
  close();
  // LMDB reports a write for which there was only some room as an I/O error, so the disk itself is asked.
  space_ = host_.disk_space(options_.directory);
  const bool has_made_room = space_.free_bytes < ballast_bytes(space_, options_.disk_bytes_max) && ballast_.drop();
  if (why.message != stopped_.why.message) host_.log("this replica has stopped: " + why.message);
  stopped_ = {std::move(why), is_suspect_ ? StateSummary{} : folder_.read_state().value_or(StateSummary{}),
              host_.now_ns() + (has_made_room ? 0 : retry_after_ns), is_in_apply};
  measure_disk();
}

// The replica gets a new id, so nobody counts on what the old one has promised.
void Replica::start_over(const std::string& why, bool keeps_state) {
  close();
  const auto aside = keeps_state ? folder_.move_aside(why) : folder_.discard().transform([] { return std::string(); });
  if (!aside) return stop(aside.error());
  host_.log(why + (aside->empty() ? "" : "; its former state was moved to " + *aside));
  is_suspect_ = false;
  stopped_ = {};
  open();
}

Report Replica::report() const {
  const Applied& applied = state().applied;
  const LogHead head =
      consensus_ ? consensus_->head() : LogHead{.last_index = applied.index, .last_term = applied.term};
  const Room left = room();
  const BlockShelf& shelf = holder_.shelf();
  return {.member = options_.member,
          .name = options_.name,
          .id = head.id,
          .generation = applied.generation,
          .level = options_.tuning.level,
          .leads = leads(),
          .has_port = has_port_,
          .keeps_copies = options_.disk_bytes_max > 0,
          .term = consensus_ ? consensus_->raft().term() : 0,
          .last_term = head.last_term,
          .last_index = head.last_index,
          .applied = applied.index,
          .digest = applied.digest,
          .applied_clock_ns = applied.clock_ns,
          .seats = applied.seats,
          .failures_wanted = state().failures_wanted,
          .clock_ns = host_.wall_ns(),
          .used_bytes = state().used_bytes,
          .free_bytes = left.free_bytes,
          .failure = consensus_ ? "" : stopped_.why.message,
          .store_level = applied.level,
          .files_index = state().files_index,
          .is_nearly_full = left.is_nearly_full,
          .disk = {shelf.folder().id(), options_.labels, shelf.used_bytes(), shelf.capacity_bytes()}};
}

void Replica::measure_disk() {
  space_ = host_.disk_space(options_.directory);
  measured_used_bytes_ = state().used_bytes + shards_.used_bytes();
  const Room left = room();
  holder_.shelf().set_limits(left.free_for_blocks_bytes, left.blocks_bytes_max);
  if (reads_) reads_->limit_index(left.indexed_bytes_max);
  // A long log only spares a replica that is behind a snapshot, which is not worth the last room on the disk.
  // Its old segment has to be deleted well before writes are refused for lack of that room.
  if (consensus_) consensus_->limit_log(space_.free_bytes / free_bytes_per_log_byte);
  if (options_.keeps_ballast && reads_ && !left.is_nearly_full)
    ballast_.keep(ballast_bytes(space_, options_.disk_bytes_max), space_.free_bytes);
}

// Between two regular measurements, fast writes can use up the whole reserve of a small disk.
void Replica::measure_disk_if_grown() {
  if (state().used_bytes + shards_.used_bytes() <= measured_used_bytes_ + space_.free_bytes / measurements_until_full)
    return;
  measure_disk();
  review();
}

void Replica::compact() {
  const Compactor::Step step = compactor_->tick(room().wants_compaction);
  if (step == Compactor::Step::wait || (step == Compactor::Step::hand_over && hand_over())) return;
  store::Result<void> installed;
  {
    const RaftLog log = consensus_->log();
    close();
    installed = folder_.install_compacted(log);
  }
  open();
  if (installed) host_.log("this replica was compacted to " + std::to_string(state().used_bytes) + " bytes");
  if (!installed && compactor_) compactor_->fail(installed.error());
}

void Replica::announce_indexes() {
  reads_->list_indexed_spaces([this](const std::vector<std::uint32_t>& spaces) {
    for (const Seat& seat : state().applied.seats)
      if (!spaces.empty() && peers_.answering(seat.member))
        send_to(host_, seat.member, Host::Lane::control, IndexedSpaces{state().applied.generation.id, spaces});
  });
}

// A replica without a state only speaks to those that speak to it. So a constellation without a store is quiet.
void Replica::send_reports(const Report& own, bool is_urgent) {
  const std::string plain = codec::encode(PeerMessage{.body = own});
  const std::string full = codec::encode(PeerMessage{.body = FullReport{own}});
  for (const Peer& peer : peers_.members()) {
    const Report* const theirs = peers_.answering(peer.member);
    const bool cares = own.generation.id != 0 || (theirs && theirs->generation.id != 0);
    const bool is_due = is_urgent || own.leads || ticks_ % ticks_between_rare_reports == 0;
    if (!peer.is_gone && cares && is_due) host_.send(peer.member, Host::Lane::control, theirs ? full : plain);
    if (!peer.is_gone && theirs && own.leads && !state().grants.empty())
      send_to(host_, peer.member, Host::Lane::control, CurrentGrants{state().grants});
    if (!peer.is_gone && theirs && theirs->leads && theirs->files_index != 0)
      send_to(host_, peer.member, Host::Lane::control, ShelfCompared{holder_.compared_generation()});
  }
}

void Replica::send(Raft::Message message) {
  const std::vector<Seat>& seats = state().applied.seats;
  const auto seat = std::ranges::find(seats, message.to, &Seat::id);
  const auto heard =
      std::ranges::find(peers_.all(), message.to, [](const auto& each) { return each.second.report.id; });
  const MemberId* const member = seat != seats.end()           ? &seat->member
                                 : heard != peers_.all().end() ? &heard->first
                                                               : nullptr;
  if (!member || !send_to(host_, *member, message.is_append ? Host::Lane::data : Host::Lane::control,
                          RaftMessage{{consensus_->head().generation, message.to}, std::move(message.bytes)}))
    consensus_->raft().report_unreachable(message.to);
}

void Replica::need_snapshot(ReplicaId follower) {
  follow_leadership();
  if (leader_) leader_->snapshots().begin(follower);
}

void Replica::readable(std::string_view context, std::uint64_t index) {
  if (leader_) leader_->readable(context, index);
}

void Replica::decided(std::vector<EntryResult> results) {
  if (leader_) leader_->decided(std::move(results));
}

bool Replica::take_report(const MemberId& from, Report theirs, bool is_full) {
  if (theirs.member != from || from == options_.member || !is_plausible(theirs)) return false;
  if (peers_.note_level(theirs)) host_.log(theirs.name + " " + std::string(outdated_member));
  if (peers_.is_outdated(from)) return true;
  theirs.failure = printable(theirs.failure);
  // A plain report of a holder is not kept, because its disk would then seem to be lost.
  if (!is_full || peers_.take(std::move(theirs))) send_to(host_, from, Host::Lane::control, FullReport{report()});
  return true;
}

bool Replica::take(const MemberId& from, PeerMessage::Body body) {
  if (auto* const plain = std::get_if<Report>(&body)) return take_report(from, std::move(*plain), false);
  if (auto* const full = std::get_if<FullReport>(&body)) return take_report(from, std::move(full->report), true);
  if (peers_.is_outdated(from)) return true;
  if (auto* const passed = std::get_if<PassedRequest>(&body)) {
    const Ticket ticket = tickets_.admit({from, passed->ticket, passed->request.attempt});
    serve(ticket, passed->caller, std::move(passed->request), true);
  } else if (auto* const answered = std::get_if<PassedResponse>(&body)) {
    if (const Peers::Heard* const leader = peers_.last(from)) answered->response.leader = leader->report.name;
    tickets_.pass_back(answered->ticket, std::move(answered->response));
  } else if (auto* const grants = std::get_if<CurrentGrants>(&body)) {
    heard_grants_ = std::move(*grants);
    heard_grants_ns_ = host_.now_ns();
  } else if (const auto* const compared = std::get_if<ShelfCompared>(&body)) {
    peers_.note_compared(from, compared->generation);
  } else if (auto* const indexed = std::get_if<IndexedSpaces>(&body)) {
    if (reads_ && indexed->generation == state().applied.generation.id)
      reads_->want_indexes(std::move(indexed->spaces));
  } else if (const auto* const taken = std::get_if<PieceTaken>(&body)) {
    if (leader_) leader_->snapshots().came(*taken);
  } else if (auto* const piece = std::get_if<SnapshotPiece>(&body)) {
    if (consensus_ && consensus_->accepts(piece->to.generation, piece->to.id)) receiver_->came(from, std::move(*piece));
  } else if (const auto* const message = std::get_if<RaftMessage>(&body)) {
    if (consensus_ && consensus_->accepts(message->to.generation, message->to.id))
      return consensus_->raft().step(message->bytes);
  }
  return true;
}

bool Replica::came_from(const MemberId& member, std::string_view frame) {
  auto message = codec::decode<PeerMessage>(frame);
  if (message && message->version == protocol_version && take(member, std::move(message->body))) return true;
  host_.log("refused a malformed message from the replica of " + printable(member));
  return false;
}

void Replica::follow_leadership() {
  const bool should_lead = consensus_ && reads_ && consensus_->leads();
  if (should_lead == leads() && (!leader_ || leader_->term() == consensus_->raft().term())) return;
  leader_.reset();
  for (const auto stage : {Tickets::Stage::led, Tickets::Stage::proposed})
    tickets_.abandon(stage, peers_.why_no_leader(report()));
  if (should_lead)
    leader_ = std::make_unique<Leader>(Leader::Parts{host_, options_.tuning, folder_, *consensus_, peers_, tickets_,
                                                     *reads_, loopback_, root_access()});
  host_.log(should_lead ? "this replica leads, in term " + std::to_string(leader_->term())
                        : "this replica no longer leads");
  if (should_lead) review();  // The leader has to know the room that is left before it takes a write.
  send_reports(report(), true);
}

bool Replica::hand_over() { return leader_ && leader_->steward().hand_over(report()); }

void Replica::settle_consensus() {
  while (consensus_) {
    follow_leadership();
    tickets_.set_context(state().applied.generation.id, state().catalogue_version);
    measure_disk_if_grown();
    if (leader_ && leader_->waits_for_voters()) review();
    if (leader_) leader_->settle();
    if (reads_) reads_->settle();
    receiver_->settle();
    const bool has_worked = consensus_->settle();
    if (auto failure = leader_ && leader_->shards().failure() ? leader_->shards().failure() : consensus_->failure()) {
      stop(std::move(*failure));
    } else if (consensus_->wants_snapshot_installed()) {
      close();
      const auto installed = folder_.install_snapshot();
      installed ? open() : stop(installed.error());
    } else if (consensus_->raft().is_unseated()) {
      close();
      open();
    } else if (!has_worked) {
      break;
    }
  }
}

void Replica::settle() {
  do settle_consensus();
  while (loopback_.settle());
  const Report* const leader = leads() ? nullptr : known_leader();
  if (const MemberId now = leader ? leader->member : ""; std::exchange(passes_to_, now) != now)
    tickets_.abandon(Tickets::Stage::passed_on, "the leader of the shared store has changed");
}

// Damage is only cured by a rebuild once a leader shows that the store lives on, and has got past the entry at which
// this replica has stopped. Otherwise one bad entry could make every replica give up its state.
void Replica::check_stopped() {
  const Applied& applied = stopped_.state.applied;
  const Report* const leader = peers_.leader(applied.generation.id, 0);
  if (stopped_.why.code == store::ErrorCode::damaged && leader &&
      leader->applied >= applied.index + stopped_.is_in_apply)
    return start_over("this replica is being rebuilt, because " + stopped_.why.message, true);
  if (host_.now_ns() >= stopped_.retries_ns) open();
}

void Replica::bound_doubt(const OtherVoters& others) {
  const RaftLog log = consensus_->log();
  close();
  const auto bounded = log.bound_doubt(others.last, others.term);
  bounded ? open() : stop(bounded.error());
}

// Writes to files without a name would be acknowledged and lost. A new folder might land on the wrong disk, so that is
// left to the operator.
void Replica::stop_for_vanished_state() {
  std::string why =
      "its data has vanished from " + options_.directory + "; put it back, or restart the agent to get a new copy";
  if (std::ranges::count_if(state().applied.seats, &Seat::votes) == 1 && leads()) {
    if (const auto rescued = folder_.rescue(*consensus_->environment()))
      why += "; the records were saved as the backup " + *rescued;
  }
  stop({store::ErrorCode::io, why});
  stopped_.has_vanished = true;
}

void Replica::check_self() {
  if (!Folder::has_state(options_.directory)) {
    if (reads_) stop_for_vanished_state();
    if (!consensus_ && stopped_.has_vanished) return;
  }
  const GenerationId generation = consensus_ ? consensus_->head().generation : state().applied.generation.id;
  if (const Report* const successor = find_successor(peers_, generation))
    return start_over("the store was restored or recovered at " + successor->name, true);
  if (!consensus_) return check_stopped();
  if (auto excess = excess_of(state())) return stop(std::move(*excess));
  const Report* const leader = leads() ? nullptr : peers_.leader(generation, 0);
  if (!reads_) {
    if (generation != 0 && !leader && peers_.leader(0, 0)) start_over("this replica turns to another store", false);
    return;
  }
  if (const auto others = doubt().is_unbounded ? hear_other_voters(peers_, *consensus_) : std::nullopt)
    return bound_doubt(*others);
  fence_.lift_if_abandoned(state(), consensus_->head().id);
  if (differs_from_majority(peers_, *consensus_)) {
    if (!leads()) return stop({store::ErrorCode::damaged, "its contents differ from those of the majority"});
    hand_over();
  }
  // The others may still need its vote for a while after it was removed. And its log may have an entry that seats it
  // again, after which the leader counts on it.
  if (!leader || leader->applied < consensus_->head().last_index ||
      std::ranges::count(leader->seats, consensus_->head().id, &Seat::id) > 0)
    seated_ns_ = host_.now_ns();
  if (host_.now_ns() >= seated_ns_ + options_.tuning.replace_after_ns)
    start_over("the store no longer needs a copy here", false);
}

Disks Replica::present_disks(const Report& own) const {
  const DiskClocks clocks{host_.now_ns(), options_.tuning.grace_ns, leader_ ? host_.now_ns() - leader_->began_ns() : 0};
  return known_disks(peers_, own, holder_.compared_generation(), clocks,
                     [this](const MemberId& member) { return leader_ && leader_->steward().is_evicting(member); });
}

void Replica::review() {
  if (!reads_) return;
  const Report own = report();
  disks_ = std::make_shared<const Disks>(present_disks(own));
  if (leader_) leader_->review(own, disks_);
  reads_->review(peers_.redundancy(own), disks_);
}

void Replica::tick() {
  if (consensus_) consensus_->tick();
  tickets_.tick();
  follow_leadership();
  if (++ticks_ % ticks_between_reports == 0) measure_disk();
  if (ticks_ % ticks_between_reports == 0) check_self();
  if (ticks_ % ticks_between_reports == 0 && compactor_) compact();
  if (ticks_ % ticks_between_index_lists == 0 && leader_) announce_indexes();
  if (ticks_ % ticks_between_reports == 0) send_reports(report(), false);
  review();
  if (leader_) leader_->tick();
  if (reads_) reads_->tick();
  const Report own = leads() ? report() : Report();
  holder_.tick(leads() ? &own : known_leader());
  const BlockShelf& shelf = holder_.shelf();
  shards_.tick(
      leads() ? &own : known_leader(),
      {shelf.capacity_bytes() - std::min(shelf.capacity_bytes(), shelf.used_bytes()), room().free_for_blocks_bytes});
}

}  // namespace m31::runtime::replication
