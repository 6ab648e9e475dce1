// SpawnOptions: the name and the wishes that a new fibril gets, from the options of its spawn and from its parent.
#pragma once

#include <string>

#include "runtime/cluster/offload/node_choice.h"
#include "runtime/execution/fibrils/fibril_record.h"

namespace m31::runtime {

struct SpawnOptions {
  std::string name;
  Steering wishes;
  std::uint64_t deadline_ns = UINT64_MAX;

  // The value is the String of `on:`, or a record (kernel/checker/calls/spawn_options.h).
  static SpawnOptions read(const types::Type* type, vm::Slot value);
  static SpawnOptions of(const FibrilRecord& original);  // These are for its clone.
  // Returns false if `on` is neither the name nor a label of a node. The name of this node becomes "here".
  bool find_node(const FibrilRecord& parent);
  // A child inherits the anchor, unless it asks to stay in the shell, or its sandbox has a slice without that node.
  void inherit_from(const FibrilRecord& parent, const Sandbox* sandbox);
  void give_to(FibrilRecord& fibril) const;
};

}  // namespace m31::runtime
