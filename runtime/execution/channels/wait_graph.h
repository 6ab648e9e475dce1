// WaitGraph: who waits for an end of a channel, and who holds which: enough to tell whom nobody can wake any more. Pure.
//
// A node is a fibril that waits at channels, or the messages in a channel; it *needs* ends (whoever holds one may wake the fibril, or
// take the messages) and *holds* ends. Whatever is no node (a fibril that can run, a name of the session, a message
// on its way) is known by its handles only: channels count them, and those that no node holds are held outside.
//
//   unreachable = all nodes, less those that need an end which somebody outside holds, or a node that is reachable
//
// That is trial deletion (Christopher 1984; Lins 1992), which is what counting references does about cycles.
// What is not known for certain counts as reachable: what is in use is never told to be unreachable.
#pragma once

#include <cstdint>
#include <unordered_map>
#include <vector>

namespace m31::runtime {

class Channel;

// One kind of end of one channel.
enum class EndKey : std::uintptr_t {};
inline EndKey end_key(const Channel& channel, bool sender) { return static_cast<EndKey>(reinterpret_cast<std::uintptr_t>(&channel) | (sender ? 1 : 0)); }

class WaitGraph {
 public:
  struct Node {
    std::uint64_t fibril = 0;            // its id; 0: messages
    std::uint32_t slices = 0;            // of the fibril, when it was looked at
    bool is_certain = true;              // false: it may be on its way to run, so it counts as reachable
    std::size_t begin = 0, needs_end = 0, end = 0;   // in ends: what it needs, then what it holds
  };
  std::vector<Node> nodes;
  std::vector<EndKey> ends;
  std::unordered_map<EndKey, std::int64_t> counts;   // handles of it that there are, at least

  // Of the node made last: what it needs comes first.
  Node& add(std::uint64_t fibril, std::uint32_t slices);
  void needs(EndKey end);
  void holds(EndKey end);
  void append(const WaitGraph& other);
  std::vector<std::size_t> unreachable() const;      // indexes of nodes that are fibrils
};

}  // namespace m31::runtime
