// DepotProxies: the coordinator's handle on the depots of one exchange (kernel/dataflow/exchange). It carries their
// orders and reports without looking into them. When it is destroyed, the depots end, and their data vanishes.
//
// It is used by one fibril. No function waits.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace m31::vm {

using DepotId = std::uint32_t;            // It is not used twice.
inline constexpr DepotId depot_here = 0;  // This one is on the coordinator's machine, and is the first to join.

// The mappers of one flow can reach the depots of so many other exchanges.
inline constexpr std::size_t distant_tables_max = 7;

class DepotProxies {
 public:
  struct Event {
    enum class Kind : std::uint8_t { joined, reported, lost } kind = Kind::joined;
    DepotId depot = 0;
    std::string text;    // This is the name of its agent, the report, or why the depot is lost.
    unsigned cores = 0;  // With 0, it only gets the tasks that no other depot can run.
  };

  virtual ~DepotProxies() = default;
  virtual std::vector<Event> take_events() = 0;
  // Calls `wake` once, on any thread and perhaps at once, when there are events or a fraction of a second has passed.
  virtual void await(std::function<void()> wake) = 0;
  virtual void send(DepotId depot, std::string order) = 0;
  virtual std::string code_for(std::string_view state) = 0;  // Returns the bundle that a serialised fibril needs.
  virtual void dismiss(DepotId depot, std::string why) = 0;  // An event reports it as lost.
  // Has the depot here answer a lookup. Any thread may call this, and `answered` is called on another one. The answer
  // is empty if that depot is lost.
  virtual void look_up(std::string lookup, std::function<void(std::string)> answered) = 0;
  virtual void log(const std::string& line) = 0;
};

}  // namespace m31::vm
