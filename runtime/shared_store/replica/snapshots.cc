#include "runtime/shared_store/replica/snapshots.h"

#include <algorithm>

namespace m31::runtime::replication {
namespace {

constexpr std::uint64_t piece_patience_ns = 5 * second_ns, patience_ns_per_byte = 10'000;
constexpr std::uint64_t log_kept_after_arrival_ns = 10 * second_ns;

}  // namespace

void SnapshotSender::begin(ReplicaId follower) {
  std::erase_if(transfers_, [&](const auto& each) { return each.second.to.id == follower; });
  const Applied& applied = consensus_.state().applied;
  const auto seat = std::ranges::find(applied.seats, follower, &Seat::id);
  // The follower would ignore a copy that does not list it. Raft asks again at its next heartbeat.
  if (seat == applied.seats.end()) return consensus_.raft().report_snapshot(follower, false);
  const std::uint64_t id = host_.random();
  transfers_[id] = {*seat, applied.index};
  tick();
  jobs_.run(
      Host::Thread::copies, [folder = folder_, from = consensus_.environment()] { return folder.copy(*from); },
      [this, id](store::Result<Copy> copy) {
        const auto found = transfers_.find(id);
        if (found == transfers_.end()) return;
        if (!copy) {
          host_.log(copy.error().message);
          found->second.deadline_ns = host_.now_ns() + piece_patience_ns;
          return;
        }
        host_.log("sending a snapshot of " + std::to_string(copy->size_bytes) + " bytes to " + found->second.to.name);
        found->second.copy = std::make_shared<Copy>(std::move(*copy));
        send_piece(id);
      });
}

void SnapshotSender::send_piece(std::uint64_t id) {
  Transfer& transfer = transfers_.at(id);
  SnapshotPiece piece{{consensus_.head().generation, transfer.to.id},
                      consensus_.head().id,
                      consensus_.raft().term(),
                      id,
                      transfer.end,
                      transfer.copy->size_bytes};
  // It was just written, so it is nearly always in memory.
  auto bytes = transfer.copy->read(piece.at, tuning_.snapshot_piece_bytes);
  if (!bytes) return fail(id, bytes.error().message);
  transfer.end += bytes->size();
  transfer.deadline_ns = host_.now_ns() + piece_patience_ns + bytes->size() * patience_ns_per_byte;
  piece.bytes = std::move(*bytes);
  if (!send_to(host_, transfer.to.member, Host::Lane::data, std::move(piece))) fail(id, "it cannot be reached");
}

void SnapshotSender::came(const PieceTaken& taken) {
  const auto found = transfers_.find(taken.transfer);
  if (found == transfers_.end() || !found->second.copy || found->second.end != taken.end) return;
  Transfer& transfer = found->second;
  if (transfer.end < transfer.copy->size_bytes) return send_piece(taken.transfer);
  transfer.copy.reset();
  transfer.has_arrived = true;
  transfer.deadline_ns = host_.now_ns() + log_kept_after_arrival_ns;
  consensus_.raft().report_snapshot(transfer.to.id, true);
}

void SnapshotSender::fail(std::uint64_t id, const std::string& why) {
  const Transfer transfer = std::move(transfers_.extract(id).mapped());
  if (transfer.has_arrived) return;
  host_.log("the snapshot for " + transfer.to.name + " was given up: " + why);
  consensus_.raft().report_snapshot(transfer.to.id, false);
}

void SnapshotSender::tick() {
  std::uint64_t kept_after = UINT64_MAX;
  for (auto next = transfers_.begin(); next != transfers_.end();) {
    const auto& [id, transfer] = *next++;
    kept_after = std::min(kept_after, transfer.after_index);
    if (host_.now_ns() >= transfer.deadline_ns) fail(id, "it made no progress");
  }
  consensus_.keep_log_after(kept_after);
}

void SnapshotReceiver::came(const MemberId& from, SnapshotPiece piece) {
  const bool follows = piece.at == 0 || (piece.transfer == transfer_ && piece.at == end_);
  if (is_busy_ || !follows || piece.term < consensus_.raft().term()) return;
  transfer_ = piece.transfer;
  end_ = piece.at + piece.bytes.size();
  const bool is_last = end_ >= piece.size_bytes;
  is_busy_ = true;
  auto work = [folder = folder_, at = piece.at, bytes = std::move(piece.bytes), is_last] {
    return folder.write_piece(Folder::Arriving::snapshot, at, bytes).and_then([&] {
      return is_last ? folder.finish_snapshot() : Applied{};
    });
  };
  jobs_.run(Host::Thread::copies, std::move(work), [this, from, piece, is_last](store::Result<Applied> applied) {
    is_busy_ = applied && is_last && applied->generation.id == piece.to.generation;
    if (!applied) return host_.log("cannot take a snapshot: " + applied.error().message);
    if (is_busy_) arrived_ = {from, piece, std::move(*applied)};
    if (!is_last) send_to(host_, from, Host::Lane::control, PieceTaken{transfer_, end_});
  });
}

// With no write under way, the next Ready comes at once, and says whether the snapshot is needed.
void SnapshotReceiver::settle() {
  if (!arrived_ || consensus_.is_writing()) return;
  const Arrived arrived = std::move(*arrived_);
  arrived_.reset();
  consensus_.raft().offer_snapshot(arrived.last_piece.from, arrived.last_piece.term, arrived.applied);
  consensus_.settle();
  is_busy_ = consensus_.wants_snapshot_installed();
  send_to(host_, arrived.from, Host::Lane::control, PieceTaken{transfer_, end_});
}

}  // namespace m31::runtime::replication
