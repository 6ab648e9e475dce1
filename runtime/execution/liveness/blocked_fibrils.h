// BlockedFibrils: a snapshot of fibrils that nothing can wake, with the channels that they wait for and the ends that
// they hold. Each processor describes its own fibrils; the session's home joins the parts and draws the conclusions
// (closed_channels.h, deadlock_report.h). Channels are only identified here and are never dereferenced.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "kernel/syntax/source.h"
#include "runtime/execution/channels/wait_graph.h"

namespace m31::runtime {

struct FibrilRecord;

struct BlockedFibril {
  struct Wait {
    Channel* channel = nullptr;
    EndKey needed{};  // Whoever holds this end could end the wait.
    bool sends = false, has_closed_sender = false;
  };
  struct Variable {
    EndKey end{};
    std::string name;
    bool is_exact = false;  // The name is an expression for the end itself, not for a value that contains it.
  };
  std::uint64_t id = 0, parent = 0;
  bool is_root = false, is_paused = false;
  bool is_muted = false;       // Its sandbox may not print, so its names and its place are left empty.
  bool has_ended_arm = false;  // Its `select` ignores an arm whose channel has ended.
  std::string function{};      // This is empty if it has no name that the user wrote.
  syntax::SourcePtr source{};
  syntax::Span span{};
  std::vector<Wait> waits{};
  std::vector<EndKey> holds{};  // There is one entry for each handle.
  std::vector<Variable> variables{};
  std::optional<EndKey> result{};  // This is the sender of its messages to its parent.
};

// Describes a fibril on its own processor. The root also holds what the session's variables hold.
BlockedFibril describe_blocked(const FibrilRecord& fibril, bool finds_variables);

class BlockedFibrils {
 public:
  using List = std::span<const BlockedFibril* const>;
  explicit BlockedFibrils(std::vector<BlockedFibril> fibrils);
  BlockedFibrils(const BlockedFibrils&) = delete;

  const BlockedFibril* root() const { return root_; }  // Returns null if the program is not among them.
  // Returns the root and the fibrils that it depends on, nearest first. Without a root, it returns all of them.
  List involved() const { return involved_; }
  List holders_of(EndKey end) const { return list_in(holders_, end); }
  List waiters_for(EndKey end) const { return list_in(waiters_, end); }
  const BlockedFibril* with_id(std::uint64_t id) const;

 private:
  using Index = std::unordered_map<EndKey, std::vector<const BlockedFibril*>>;
  static List list_in(const Index& index, EndKey end);
  void follow_waits_of_root();

  const std::vector<BlockedFibril> fibrils_;
  const BlockedFibril* root_ = nullptr;
  std::vector<const BlockedFibril*> involved_;
  Index holders_, waiters_;
  std::unordered_map<std::uint64_t, const BlockedFibril*> by_id_;
};

}  // namespace m31::runtime
