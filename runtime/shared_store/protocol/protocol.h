// What a client of the shared store and a replica say to each other: one frame for each Request and each Response, in
// the bytes of kernel/data/codec.h. A connection has one request under way, and a newer one replaces it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

#include "runtime/shared_store/protocol/ids.h"
#include "runtime/shared_store/protocol/shard_messages.h"
#include "store/files/block.h"
#include "store/store.h"

namespace m31::runtime::replication {

// The version of these messages, and of those between replicas. Each frame begins with it.
inline constexpr std::uint32_t protocol_version = 1;
// Each new kind of change, and each change in what applying does, raises the level. A replica applies no entry of a
// level that it does not know, and a leader proposes none until all replicas know it.
// The bytes of a released message never change. A new message is appended to its variant, and is only sent to a replica
// that has reported its level.
inline constexpr std::uint32_t blocks_level = 2, fences_level = 3, sessions_level = 4, authors_level = 5,
                               services_level = 7, shards_level = 8, cases_level = 9, known_level = cases_level;
// Lower levels only occur in stored entries. A member that does not know this one is ignored.
inline constexpr std::uint32_t required_level = shards_level;
inline constexpr std::string_view outdated_member =
    "runs a release before 0.6.0: stop all such members, upgrade them, and start them again";

inline constexpr std::size_t request_bytes_max = std::size_t{128} << 20, response_bytes_max = std::size_t{256} << 20;
inline constexpr std::size_t usual_request_bytes_max = std::size_t{8} << 20;  // Only a single batch may be larger.
inline constexpr std::size_t piece_bytes = std::size_t{1} << 20;              // of a copy of the store
inline constexpr std::uint64_t millisecond_ns = 1'000'000, second_ns = 1000 * millisecond_ns;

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

// A member's folder of blocks. Its capacity is what the blocks take and what they may take in addition.
struct DiskReport {
  store::DiskId id = 0;
  std::vector<std::string> labels;
  std::uint64_t used_bytes = 0, capacity_bytes = 0;
  std::uint64_t room_bytes() const { return capacity_bytes - std::min(capacity_bytes, used_bytes); }
  auto fields() { return std::tie(id, labels, used_bytes, capacity_bytes); }
};

// What the leader has found when it last went through the blocks of all files.
struct BlockTally {
  bool is_known = false;  // Otherwise the counts are missing, or may be wrong for the disks as they are now.
  std::uint64_t blocks = 0;
  std::uint64_t to_copy_bytes = 0, left_ns = 0;  // The time is 0 until it can be estimated.
  // These count blocks.
  std::uint64_t unreadable = 0;  // No member that answers has a sound copy.
  std::uint64_t waiting = 0;     // A copy is on a silent member, which may still come back.
  std::uint64_t without_room = 0;
  std::uint64_t without_members = 0;  // Their rule asks for members that do not exist.
  auto fields() {
    return std::tie(is_known, blocks, to_copy_bytes, left_ns, unreadable, waiting, without_room, without_members);
  }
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
  // The remaining members are only sent in a FullReport or a FullDescription.
  std::uint32_t store_level = 1;  // the highest of the applied entries
  std::uint64_t files_index = 0;  // See StateSummary.
  bool is_nearly_full = false;
  DiskReport disk;
  auto fields() {
    return std::tie(member, name, id, generation, level, leads, has_port, keeps_copies, term, last_term, last_index,
                    applied, digest, applied_clock_ns, seats, failures_wanted, clock_ns, used_bytes, free_bytes,
                    failure);
  }
  auto block_fields() { return std::tie(store_level, files_index, is_nearly_full, disk); }
};

// Returns whether so many voters of `own` are known to be stopped or wiped that the rest is no quorum.
bool is_beyond_quorum(const Report& own, const std::vector<Report>& heard);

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
// Does what Evict does, but is only done once the member's blocks have been moved too.
struct Drain {  // a bool
  MemberId member;
  auto fields() { return std::tie(member); }
};
// A writer that finds no room asks that the bytes of removed files and idle uploads be freed now.
struct Reclaim {  // nothing
  auto fields() { return std::tie(); }
};
// Before a restore, the old generation agrees to take no more writes, because they would be lost. Only the founder of
// the new generation sets and lifts the fence.
struct Fence {  // nothing
  ReplicaId founder = 0;
  std::string name;           // of the founder
  std::uint64_t attempt = 0;  // It grows, so that a delayed request cannot undo a later one.
  bool lifts = false;
  auto fields() { return std::tie(founder, name, attempt, lifts); }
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
  // These two are only sent in a FullDescription.
  BlockTally blocks;                        // Only a leader knows it.
  std::vector<std::string> silent_holders;  // their names
  auto fields() { return std::tie(own, heard, grants, redundancy); }
};
struct DescribeFully {  // a FullDescription
  auto fields() { return std::tie(); }
};
struct FullDescription {
  Description description;
  void write_to(std::string& to) const;
  bool read_from(std::string_view& bytes);
};
struct DescribeFolder {  // a FolderReport.
  auto fields() { return std::tie(); }
};
// A state that was moved aside.
struct FormerState {
  std::string path, reason;  // The reason is empty if an earlier release has moved it.
  auto fields() { return std::tie(path, reason); }
};
struct FolderReport {
  std::vector<FormerState> former_states;
  std::uint64_t arriving_bytes = 0;  // of a snapshot
  bool has_doubt = false;            // Its log may have lost acknowledged entries.
  std::string fenced_by;             // the name of the founder, while there is a Fence
  auto fields() { return std::tie(former_states, arriving_bytes, has_doubt, fenced_by); }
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

// ---- The holder that one of these names serves it, and other replicas pass it on.

inline constexpr std::uint32_t piece_chunks = 4, read_chunks_max = 8;

// The pieces of a block are sent in order, and may be repeated. The last one is answered once the block is durable.
struct PutBlock {  // nothing
  Holder holder;
  GenerationId generation = 0;
  store::BlockId block;
  std::uint64_t size_bytes = 0, at = 0;
  std::string chunks;
  auto fields() { return std::tie(holder, generation, block, size_bytes, at, chunks); }
};
// Has the holder fetch the block from another one, so that a writer sends each block only once.
struct PullBlock {  // nothing
  Holder holder;
  GenerationId generation = 0;
  store::BlockId block;
  std::uint64_t size_bytes = 0;
  Holder from;
  auto fields() { return std::tie(holder, generation, block, size_bytes, from); }
};
struct ReadBlock {  // at least one of the chunks, with their checksums, which were verified
  Holder holder;
  store::BlockId block;
  std::uint32_t chunk = 0, count = 0;  // The first is counted from the start of the file.
  auto fields() { return std::tie(holder, block, chunk, count); }
};
// The first one with this id makes the holder read all its blocks.
struct CheckBlocks {  // a CheckProgress
  Holder holder;
  std::uint64_t id = 0;
  auto fields() { return std::tie(holder, id); }
};
struct CheckProgress {
  bool is_done = false;  // The rows say which copies are damaged.
  std::uint64_t checked = 0, damaged = 0;
  auto fields() { return std::tie(is_done, checked, damaged); }
};

// A restore asks the next three.
struct ListBlocks {  // a ShelfPage
  Holder holder;
  store::BlockId first;
  auto fields() { return std::tie(holder, first); }
};
struct ShelfPage {
  struct Block {
    store::BlockId id;
    std::uint64_t size_bytes = 0;
    auto fields() { return std::tie(id, size_bytes); }
  };
  std::vector<Block> blocks;
  std::optional<store::BlockId> next;
  auto fields() { return std::tie(blocks, next); }
};
struct VerifyBlock {  // a bool: whether the holder has a sound copy
  Holder holder;
  store::BlockId block;
  bool reads_again = false;  // even if it was sound when it was last read or written
  auto fields() { return std::tie(holder, block, reads_again); }
};
struct DropFormerBlock {  // a bool: whether it is being deleted, which a block of the present generation never is
  Holder holder;
  store::BlockId block;
  GenerationId present = 0;
  auto fields() { return std::tie(holder, block, present); }
};

using Question =
    std::variant<OpenClient, Write, Read, AwaitCommit, Grant, Evict, BeginCopy, FetchCopy, Describe, UploadBackup,
                 BeginGeneration, Reclaim, PutBlock, PullBlock, ReadBlock, CheckBlocks, Drain, DescribeFully, Fence,
                 DescribeFolder, ListBlocks, VerifyBlock, DropFormerBlock, VisitHolder, AskShard, FetchRows, PutRows,
                 BeginBackup, FetchRootRows, AbandonShards, DescribeShards>;

// Returns null unless the question is for a holder.
inline const Holder* holder_of(const Question& question) {
  const auto holder_in = [](const auto& held) -> const Holder* {
    if constexpr (requires { held.holder; }) return &held.holder;
    return nullptr;
  };
  return std::visit(holder_in, question);
}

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
    working,           // Another response follows. The body may have its size.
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
inline constexpr std::string_view restore_needs_quorum =
    "nothing was restored, because the voters that do not answer could take writes that the restore would undo\n"
    "try: start their agents, or run `m31d store recover` first if they are gone for good";
inline constexpr std::string_view no_store_yet = "there is no shared store yet: create it with `m31d store init`";

}  // namespace m31::runtime::replication
