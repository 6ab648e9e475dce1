// What a client of the shared store and a replica say to each other: one frame for each Request and each Response, in
// the bytes of kernel/data/codec.h. A connection has one request under way, and a newer one replaces it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

#include "store/store.h"

namespace m31::runtime::replication {

// The version of these messages, and of those between replicas. Each frame begins with it.
inline constexpr std::uint32_t protocol_version = 1;
// Each new kind of change, and each change in what applying does, raises the level. A replica applies no entry of a
// level that it does not know, and a leader proposes none until all replicas know it.
inline constexpr std::uint32_t known_level = 1;

inline constexpr std::size_t request_bytes_max = std::size_t{128} << 20, response_bytes_max = std::size_t{256} << 20;
inline constexpr std::size_t usual_request_bytes_max = std::size_t{8} << 20;  // Only a single batch may be larger.
inline constexpr std::size_t piece_bytes = std::size_t{1} << 20;              // of a copy of the store
inline constexpr std::uint64_t millisecond_ns = 1'000'000, second_ns = 1000 * millisecond_ns;

// None of these is ever 0.
using ReplicaId = std::uint64_t;
using GenerationId = std::uint64_t;
using ClientId = std::uint64_t;
// The public key of a member as text, or the name of an agent of `m31d --local`.
using MemberId = std::string;

// Creating, restoring and recovering the store each begin a generation, with one voter.
struct Generation {
  GenerationId id = 0;
  std::vector<GenerationId> replaces;
  auto fields() { return std::tie(id, replaces); }
};

// A replica's place in the configuration.
struct Seat {
  ReplicaId id = 0;
  MemberId member;
  std::string name;
  bool votes = false;
  bool operator==(const Seat&) const = default;
  auto fields() { return std::tie(id, member, name, votes); }
};

// What a replica says about itself, to the other replicas and to `m31d store status`.
struct Report {
  MemberId member;
  std::string name;
  ReplicaId id = 0;
  Generation generation;  // Its id is 0 while the replica has no state.
  std::uint32_t level = 0;
  bool leads = false, has_port = false, keeps_copies = false;
  std::uint64_t term = 0, last_term = 0, last_index = 0;  // of Raft, and of the last entry in its log
  std::uint64_t applied = 0, digest = 0, applied_clock_ns = 0;
  std::vector<Seat> seats;
  std::uint32_t failures_wanted = 0;
  std::uint64_t clock_ns = 0, used_bytes = 0, free_bytes = 0;
  std::string failure;  // why it has stopped working
  auto fields() {
    return std::tie(member, name, id, generation, level, leads, has_port, keeps_copies, term, last_term, last_index,
                    applied, digest, applied_clock_ns, seats, failures_wanted, clock_ns, used_bytes, free_bytes,
                    failure);
  }
};

enum class Rights : std::uint8_t { none, read, write, administer, last = administer };

// The agent that has checked a connection's keys says this about it.
struct Caller {
  std::vector<std::string> guests;  // the keys of the client and its relay that only have what they were granted
  auto fields() { return std::tie(guests); }
};

// ---- The leader serves these, and other replicas pass them on to it. Each comment says what the answer is.

struct OpenClient {  // a ClientId
  auto fields() { return std::tie(); }
};
// A client numbers its writes. The same number again gets the same answer, and changes nothing.
struct Write {  // a store::Result<store::Outcome>, of the last change
  ClientId client = 0;
  std::uint64_t number = 0;
  std::uint32_t level = 1;  // that its changes need
  std::string changes;      // a vector of store::Change
  auto fields() { return std::tie(client, number, level, changes); }
};
// `preferred` is linearizable while the replica knows a leader, and otherwise local.
enum class Consistency : std::uint8_t { linearizable, preferred, local, last = local };
struct Read {  // for each query its result, as a string
  Consistency consistency = Consistency::linearizable;
  std::vector<std::string> queries;  // Each is a Query (queries.h).
  auto fields() { return std::tie(consistency, queries); }
};
struct AwaitCommit {  // the index of the last applied entry, once it is greater than this, or after some seconds
  std::uint64_t after = 0;
  auto fields() { return std::tie(after); }
};
struct Grant {  // nothing
  std::string key, name;
  Rights rights = Rights::none;
  auto fields() { return std::tie(key, name, rights); }
};
// Moves the member's vote and copy elsewhere, for as long as this is repeated every few seconds.
struct Evict {  // a bool: whether that is done
  MemberId member;
  auto fields() { return std::tie(member); }
};
struct BeginCopy {  // a CopyInfo
  auto fields() { return std::tie(); }
};
struct CopyInfo {
  std::uint64_t id = 0, size_bytes = 0;
  auto fields() { return std::tie(id, size_bytes); }
};
struct FetchCopy {  // up to piece_bytes of it. A copy that is not used any more is soon removed.
  std::uint64_t id = 0, at = 0;
  auto fields() { return std::tie(id, at); }
};

// ---- The replica that receives one of these serves it.

struct Describe {  // a Description
  auto fields() { return std::tie(); }
};
struct Description {
  Report own;
  std::vector<Report> heard;  // from others, within the last seconds
  std::vector<Grant> grants;
  store::Redundancy redundancy;
  auto fields() { return std::tie(own, heard, grants, redundancy); }
};
struct UploadBackup {  // nothing
  std::uint64_t at = 0;
  std::string bytes;
  auto fields() { return std::tie(at, bytes); }
};
struct BeginGeneration {  // nothing
  enum class From : std::uint8_t { nothing, upload, own_log, last = own_log } from = From::nothing;
  Generation generation;
  auto fields() { return std::tie(from, generation); }
};

using Question = std::variant<OpenClient, Write, Read, AwaitCommit, Grant, Evict, BeginCopy, FetchCopy, Describe,
                              UploadBackup, BeginGeneration>;

struct Request {
  std::uint32_t version = protocol_version;
  std::uint64_t attempt = 0;
  GenerationId generation = 0;  // that it is meant for, or 0 for any
  Question question;
  auto fields() { return std::tie(version, attempt, generation, question); }
};

struct Response {
  enum class Status : std::uint8_t {
    done,
    failed,            // The body is a store::Error.
    working,           // Another response follows.
    not_taken,         // The body says why. The client may try again.
    in_doubt,          // This is the same, but the request may still take effect.
    no_store,          // This replica has never heard of a store.
    unknown_client,    // It has expired.
    other_generation,  // The store was restored or recovered.
    last = other_generation
  };
  std::uint32_t version = protocol_version;
  std::uint64_t attempt = 0;
  Status status = Status::done;
  GenerationId generation = 0;
  std::uint64_t catalogue_version = 0;
  std::string leader;  // its name, if another replica has passed the request on
  std::string body;
  auto fields() { return std::tie(version, attempt, status, generation, catalogue_version, leader, body); }
};

// The arguments of Service::store, which usually has none. With the first, a lone agent becomes the only member of a
// constellation, and opens no tunnel. With the second, an agent refuses unless its replica is running already.
inline constexpr std::string_view to_become_member = "found", if_running = "running";
inline constexpr std::string_view no_store_yet = "there is no shared store yet: create it with `m31d store init`";

}  // namespace m31::runtime::replication
