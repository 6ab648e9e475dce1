// HolderQueues: for each agent that holds stored bytes, the splits that wait for it and the mappers that it has. A
// split waits at all of its holders, and goes to the first one that has an idle mapper. It is a part of SplitSchedule.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "kernel/vm/text_holders.h"

namespace m31::dataflow {

class HolderQueues {
 public:
  using Ticket = std::uint64_t;
  using MapperId = std::uint32_t;

  void add_mapper(vm::HolderId holder) { ++queues_[holder].mapper_count; }
  void remove_mapper(vm::HolderId holder, MapperId id);
  void set_idle(vm::HolderId holder, MapperId id, bool is_idle);
  bool has_mapper(const vm::HolderSet& holders) const;

  void add(Ticket ticket, vm::HolderId holder) { queues_[holder].waiting.insert(ticket); }
  void remove(Ticket ticket, const vm::HolderSet& holders);
  const std::set<Ticket>& waiting_at(vm::HolderId holder) { return queues_[holder].waiting; }

  struct Match {
    MapperId mapper = 0;
    Ticket ticket = 0;
  };
  std::optional<Match> first_match() const;  // Returns the earliest split that an idle mapper can read.

 private:
  struct Queue {
    std::set<Ticket> waiting;
    std::set<MapperId> idle;
    std::size_t mapper_count = 0;
  };
  std::map<vm::HolderId, Queue> queues_;
};

}  // namespace m31::dataflow
