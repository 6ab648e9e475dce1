// What the owner of a flow asks of a mapper, and what it gets back.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "kernel/dataflow/programs/block_program.h"
#include "kernel/dataflow/splits/distant_tables.h"
#include "kernel/dataflow/splits/flow_plan.h"
#include "kernel/dataflow/splits/parcels.h"
#include "kernel/dataflow/splits/split.h"
#include "kernel/vm/fibril.h"
#include "kernel/vm/flow_budget.h"
#include "kernel/vm/flow_threads.h"
#include "kernel/words/streams/item_places.h"

namespace m31::dataflow {

inline std::uint64_t ns_since(std::chrono::steady_clock::time_point then) {
  return static_cast<std::uint64_t>(std::chrono::nanoseconds(std::chrono::steady_clock::now() - then).count());
}

// What the mappers of one flow have in common.
struct FlowJob {
  const code::FnCode* code = nullptr;
  std::shared_ptr<vm::ChunkSource> origin;
  std::vector<words::Stage> stages;  // These are for a stream of lines.
  bool gives_items = false;  // The results are the items themselves, which the owner may stop taking at any one.
  bool is_on_agent = false;
  data::MakeJsonParser make_json_parser = nullptr;
  bool packs_parts = false;                // See part_packing.h.
  std::shared_ptr<vm::SplitLog> log;       // It is null on an agent.
  std::shared_ptr<vm::FlowBudget> budget;  // It is null there too, and outside of sandboxes.
  vm::FlowBudget::Limits limits;
  bool is_typed = false;                  // Its mappers are expected to run a typed loop.
  std::shared_ptr<BlockProgram> program;  // If there is one, the flow reads what it writes for the blocks of a split.
  DepositParcel deposit;                  // It is only set on an agent.
  std::vector<SentTable> tables;
  LookUp look_up;
  bool compacts_counts = false;  // Its mappers are too many for the owner to merge all of their tables.
  bool is_local = false;         // It uses no agents, which would only send back all that they have read.
  bool may_pack = false;         // Its owner may pack tables, and is in this process.
  bool stays_on_agents = false;  // Its result is a persisted table.
  bool reads_depots = false;     // Its source is one.

  bool needs_agents() const { return stays_on_agents || reads_depots; }
  std::size_t handle_count() const {
    return 1 + std::ranges::count_if(tables, [](const SentTable& table) { return !table.shards.empty(); });
  }
  // Returns the memory that a mapper may need for copies of all of those tables, or 0 if it may make none.
  std::uint64_t bytes_for_copies() const {
    std::uint64_t bytes = 0;
    for (const SentTable& table : tables) bytes += table.bytes_for_copy();
    return bytes <= limits.heap_bytes ? bytes : 0;
  }
};

struct DestroyFibril {
  void operator()(vm::Fibril* fibril) const { vm::destroy(fibril); }
};
using OwnedFibril = std::unique_ptr<vm::Fibril, DestroyFibril>;

// The encoded Carry between two splits. It is empty until a mapper has published it. The MapperPool guards it.
using CarrySlot = std::shared_ptr<std::string>;

// What came of reading a split.
struct Outcome {
  struct Discard {
    void operator()(vm::Message* message) const { vm::discard(message); }
  };
  bool has_succeeded = false, could_not_read = false;
  // The mapper has not finished, but waits for the carry before its split, or publishes the one after it.
  bool is_paused = false;
  std::string carry;
  // The part is one of these. It is in bytes if it goes to another process or has come from one (split_codec.h).
  vm::Slot scalar_part = 0;
  std::unique_ptr<vm::Message, Discard> part;
  std::string encoded_part;
  std::optional<Receipt> receipt;
  std::string part_aside;  // In a repetition, or if it is set aside, this takes the result of Mapper::leave_parcel.

  words::SharedState exit;
  words::ReadCounts counts;
  std::size_t last_text = 0;
  RangeEnds ends;
  std::vector<std::string> warnings;
  FlowPlan::Work work;
  words::ItemPlaces places;
  std::vector<std::uint64_t> item_counts;                     // So many items have passed the stages that are counted.
  std::string program_errors, program_failure, program_node;  // These are about FlowJob::program.
};

// A split, and the state in which its reader is guessed to be. Several mappers may try it at once.
struct Attempt {
  std::uint64_t number = 0;
  Split split;
  words::SharedState entry;             // It is null for lines.
  CarrySlot carry_before, carry_after;  // They are null unless a stage has a carry.
  FlowPlan::Patience patience;
  bool wants_records = false;                         // Its groups go to partitions (kernel/dataflow/partitions).
  bool leaves_parcel = false, is_repetition = false;  // See parcels.h and SplitRepeater.
  std::atomic<bool> is_cancelled{false};
  std::atomic<std::uint64_t> spent_ns{0};  // This has been taken from the budget.

  std::uint64_t ticket = 0;  // This one and the next belong to the MapperPool.
  bool is_done = false;
  Outcome outcome;  // The owner may look at it once the MapperPool reports that it is done.
};

}  // namespace m31::dataflow
