// How an agent and its helper process, m31-store, work together. They share a socket of packets. The agent sends a
// HelperStart, and then a Visitor with a descriptor for each tunnel that it has admitted. The helper sends the lines of
// its log. When the agent shuts its side down, the helper hands over and ends.
#pragma once

#include "runtime/base/io/packets.h"
#include "runtime/shared_store/protocol/protocol.h"

namespace m31::runtime::replication {

inline constexpr const char* helper_name = "m31-store";
inline constexpr int helper_control_fd = 3;

struct HelperStart {
  std::uint32_t version = protocol_version;
  std::string directory, name;
  MemberId member;
  bool is_local = false;  // It is one of the agents of `m31d --local`, which keep a store among themselves.
  bool is_suspect = false;
  std::uint64_t disk_bytes_max = UINT64_MAX;
  std::string constellation;  // A replica that was kept for another one is moved aside.
  std::vector<std::string> labels;
  auto fields() {
    return std::tie(version, directory, name, member, is_local, is_suspect, disk_bytes_max, constellation, labels);
  }
};

struct Visitor {
  MemberId replica;  // It is empty for a client.
  Caller caller;
  bool is_mapper = false;  // Its socket carries the packets of held_files.h.
  auto fields() { return std::tie(replica, caller, is_mapper); }
};

// The argument of Service::replica.
struct ReplicaGreeting {
  bool is_local = false;
  std::string name;
  auto fields() { return std::tie(is_local, name); }
};

inline constexpr std::string_view of_another_store = "this agent belongs to another shared store";

}  // namespace m31::runtime::replication
