// Connects the host calls of a fibril to the lineage of stored files (runtime/execution/lineage/README.md). These
// functions are called by the processor that has the fibril.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "kernel/vm/host.h"
#include "runtime/cluster/offload/messages.h"
#include "runtime/drivers/driver.h"

namespace m31::runtime {

struct FibrilRecord;
struct Flow;

// Notes the input of an operation if it has no version, as with records and programs.
void note_unversioned_input(vm::HostCall& call, std::string_view operation);
std::string pattern_of_flow(const vm::HostCall& call);  // See Flow.
void note_opened_flow(FibrilRecord& fibril, const Flow& flow);
void note_reads_of_turn(FibrilRecord& fibril, std::span<const TurnReads> reads);

// Adds what the driver needs to report a read, to record the origin of a write, or to answer `fs.lineage`.
void add_lineage(vm::HostCall& call, Call& question);
// Returns null for a write of the library's own.
std::shared_ptr<const lineage::Origin> origin_of_write(FibrilRecord& fibril, std::string_view operation,
                                                       std::string_view path);

void hand_down_lineage(FibrilRecord& parent, FibrilRecord& child);
// This is for a child that was spawned in a turn, at a place that the coordinator has not seen.
void share_ancestry(FibrilRecord& founder, FibrilRecord& child);

}  // namespace m31::runtime
