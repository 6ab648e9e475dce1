// What replicas say to each other, in the bytes of kernel/data/codec.h. Any message may be lost or repeated.
#pragma once

#include "kernel/data/codec.h"
#include "runtime/shared_store/replica/host/host.h"

namespace m31::runtime::replication {

inline constexpr std::size_t peer_message_bytes_max = response_bytes_max + piece_bytes;

// A replica that was wiped has another id, and so ignores what was meant for its former self.
struct Addressee {
  GenerationId generation = 0;
  ReplicaId id = 0;
  auto fields() { return std::tie(generation, id); }
};

struct RaftMessage {
  Addressee to;
  std::string bytes;
  auto fields() { return std::tie(to, bytes); }
};

// The leader sends one piece at a time, and the next when this one was taken.
struct SnapshotPiece {
  Addressee to;
  ReplicaId from = 0;
  std::uint64_t term = 0, transfer = 0, at = 0, size_bytes = 0;
  std::string bytes;
  auto fields() { return std::tie(to, from, term, transfer, at, size_bytes, bytes); }
};
struct PieceTaken {
  std::uint64_t transfer = 0, end = 0;
  auto fields() { return std::tie(transfer, end); }
};

// A replica passes a request on to the leader or to a holder, and the responses back to the client.
struct PassedRequest {
  std::uint64_t ticket = 0;
  Caller caller;
  Request request;
  auto fields() { return std::tie(ticket, caller, request); }
};
struct PassedResponse {
  std::uint64_t ticket = 0;
  Response response;
  auto fields() { return std::tie(ticket, response); }
};

// The leader repeats these while there are any, because a holder of blocks may have no state.
struct CurrentGrants {
  std::vector<Grant> grants;
  auto fields() { return std::tie(grants); }
};

// A plain Report, which every release can read, only shows the level of its sender and asks for this.
struct FullReport {
  Report report;
  auto fields() { return std::tuple_cat(report.fields(), report.block_fields()); }
};

// A holder repeats this to the leader once the rows of that generation know which of its copies are missing.
struct ShelfCompared {
  GenerationId generation = 0;
  auto fields() { return std::tie(generation); }
};

// The leader repeats which spaces it has indexed, so that its successor has the same indexes.
struct IndexedSpaces {
  GenerationId generation = 0;
  std::vector<std::uint32_t> spaces;
  auto fields() { return std::tie(generation, spaces); }
};

struct PeerMessage {
  using Body = std::variant<Report, RaftMessage, SnapshotPiece, PieceTaken, PassedRequest, PassedResponse,
                            CurrentGrants, FullReport, ShelfCompared, IndexedSpaces>;
  std::uint32_t version = protocol_version;
  Body body;
  auto fields() { return std::tie(version, body); }
};

inline bool send_to(Host& host, const MemberId& member, Host::Lane lane, PeerMessage::Body body) {
  return host.send(member, lane, codec::encode(PeerMessage{.body = std::move(body)}));
}

}  // namespace m31::runtime::replication
