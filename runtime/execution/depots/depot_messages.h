// What a depot says to the processes around it (kernel/dataflow/exchange/README.md). All of it is in frames, except for
// the agent's packets.
#pragma once

#include <chrono>
#include <map>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "kernel/dataflow/exchange/lookups.h"
#include "runtime/base/processes/child_process.h"

namespace m31::runtime::depot {

using namespace dataflow::depot;

inline constexpr std::size_t message_bytes_max = std::size_t{640} << 20;
inline constexpr std::chrono::milliseconds heartbeat{250}, longest_silence_of_peer{4'000};

// ---- starting it
inline constexpr const char* process_flag = "--depot";  // PROGRAM --depot CORES MEMORY DISK REACH RIGHTS
inline constexpr int shell_fd = 3, agent_fd = 4;
// A mapper reaches the depot of its flow here, and those of its distant tables by the following descriptors.
inline constexpr int inlet_fd = 5;
void pass_inlets(std::span<const Fd> inlets, std::map<int, int>& descriptors);

struct InletRequest {
  enum class Kind : std::uint8_t {
    parcel,        // It gets an optional dataflow::Receipt.
    lookup,        // It gets a Found.
    stored_range,  // See member_store.h.
    last = stored_range
  } kind = Kind::parcel;
  std::string_view bytes;
  auto fields() { return std::tie(kind, bytes); }
};

// A depot writes part files only where the shell could write them through that machine anyway.
inline constexpr std::uint64_t may_log_in = 1, may_use_store = 2;
// The depot of a member opens a port as well. Its route is then the key, a space, and the address of the port.
inline constexpr std::uint64_t may_open_port = 4;

struct Means {
  unsigned cores = 1;
  std::uint64_t memory_bytes = 0;
  std::uint64_t disk_bytes = 0;  // With 0, it may use half of the free space.
  // This is how it reaches other depots without the shell: not at all if it is empty, by a port of its own, or as the
  // member with this key.
  std::string reach;
  std::uint64_t rights = 0;
};
inline constexpr std::string_view by_port = "port";
HelperCommand command(const std::string& program, const Means& means);

// This is the argument of Service::depot.
struct Opening {
  std::string flow;   // The mappers were started with the same string.
  std::string token;  // Other members show this to Service::parcels.
  auto fields() { return std::tie(flow, token); }
};

// ---- packets. The agent passes a socket with one of these two. The depot sends the key of a member with a socket, on
// which the agent passes it a tunnel to the depot of that member.
inline constexpr std::string_view from_mapper = "mapper", from_peer = "peer";

// ---- between depots
struct Cursor {
  std::uint64_t run = 0, block = 0;
  auto fields() { return std::tie(run, block); }
};

struct Fetch {
  StageId stage = 0;
  dataflow::LotId lot = 0;
  dataflow::KeySpan keys;
  KeyBounds bounds;
  Cursor from;
  auto fields() { return std::tie(stage, lot, keys, bounds, from); }
};

using Question = std::variant<Fetch, ShardQuery, ParcelQuery>;

// A lot consists of runs, each of which is in order by itself.
struct Fetched {
  struct Block {
    std::uint64_t run = 0;
    std::string records;
    auto fields() { return std::tie(run, records); }
  };
  std::vector<Block> blocks;
  std::optional<Cursor> next;
  auto fields() { return std::tie(blocks, next); }
};

// ---- with the shell, whose first frame is a Setup
struct Setup {
  vm::DepotId id = 0;
  std::string secret;  // All ports of the exchange have this key.
  bool is_beside_shell = false;
  auto fields() { return std::tie(id, secret, is_beside_shell); }
};

struct Letter {
  enum class Kind : std::uint8_t {
    alive,
    failed,    // It has the reason, and the depot ends.
    remark,    // It has a line for the log.
    owner,     // It has an Order or a Report.
    question,  // It has a Question. The shell passes it on to `peer`, and puts the sender there.
    answer,    // It is passed on likewise. It is empty if the peer is lost.
    lookup,    // It has a Lookup of the shell itself, or the answer to that.
    last = lookup
  } kind = Kind::alive;
  std::string_view bytes;
  vm::DepotId peer = 0;
  std::uint64_t number = 0;
  auto fields() { return std::tie(kind, bytes, peer, number); }
};

}  // namespace m31::runtime::depot
