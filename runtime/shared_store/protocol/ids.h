// The names of the things that the shared store's messages refer to.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>

#include "store/files/block.h"

namespace m31::runtime::replication {

// None of these is ever 0.
using ReplicaId = std::uint64_t;
using GenerationId = std::uint64_t;
using ClientId = std::uint64_t;
// The public key of a member as text, or the name of an agent of `m31d --local`.
using MemberId = std::string;

// A member that keeps blocks and shards.
struct Holder {
  store::DiskId disk = 0;
  MemberId member;
  std::string name;
  bool operator==(const Holder&) const = default;
  auto fields() { return std::tie(disk, member, name); }
};

}  // namespace m31::runtime::replication
