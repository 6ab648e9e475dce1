// MapperProxies: the coordinator's handle on the mappers that one flow has in processes on agents
// (kernel/dataflow/splits). It carries their orders and answers without looking into them. When it is destroyed, the
// processes end.
//
// Thread: any. No function waits, or calls Events before it returns.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "kernel/code/code.h"
#include "kernel/vm/depot_proxies.h"
#include "kernel/vm/native.h"
#include "kernel/vm/text_holders.h"

namespace m31::vm {

class MapperProxies {
 public:
  using MapperId = std::uint32_t;  // It is below 2^31, and is not used twice.

  // These are called on one thread of the host.
  class Events {
   public:
    virtual void joined(MapperId mapper, bool shares_files) = 0;
    virtual void joined_at(MapperId mapper, HolderId holder) = 0;  // It takes the place of `joined` for held texts.
    // There is no outcome if the mapper could not get the text. Returns whether the flow has a use for the outcome.
    virtual bool answered(MapperId mapper, std::optional<std::string> outcome) = 0;
    virtual void lost(MapperId mapper) = 0;
    virtual void tick() = 0;  // It comes every few milliseconds while there are mappers, and when is_starting ends.

   protected:
    ~Events() = default;
  };

  struct Order {
    std::string split;
    // The mapper reads these texts itself if it shares them, and otherwise the host sends their bytes along. The range
    // is empty if `split` holds the text.
    TextRange texts;
    std::uint64_t bytes = 0;     // This is the size of the split.
    bool is_resumption = false;  // The mapper goes on with the split of its last order.
    std::string row_request;     // It is empty unless the split is a range of rows (column_source.h).
    bool leaves_parcel = false;  // The mapper should use the depot of its agent.
  };

  virtual ~MapperProxies() = default;
  virtual bool is_exclusive() const = 0;  // The user wants the work done by agents, whatever that costs.
  virtual bool adds_cores() const = 0;    // Returns false if all agents would only compete with the shell.
  virtual const code::FnCode* find_code(std::string_view identity) = 0;
  // If some of the agents have the flow's texts on their disks, only those get mappers, and each gets at least one.
  struct Holding {
    std::shared_ptr<const TextHolders> holders;  // It is null if they do not.
    std::size_t agents = 0, cores = 0;           // These count the holders that were working when the flow began.
  };
  virtual const Holding& holding() const = 0;

  // The flow runs a program, so only agents that allow logins can help. Call it before `begin` or `describe`.
  virtual void require_logins() = 0;
  virtual void require_parquet() = 0;  // Likewise, its splits are ranges of Parquet files.
  virtual void begin(std::string job, std::weak_ptr<Events> events) = 0;
  // Starts mappers until there are so many, or one for each core. The flow repeats this call for as long as it runs.
  // Without `sends_blocks`, only agents that share the files are of use.
  virtual void want(std::size_t mappers, bool sends_blocks) = 0;
  virtual bool is_starting() const = 0;
  virtual void send(MapperId mapper, Order order) = 0;  // A mapper has one order at a time, and answers each.
  virtual void stop(MapperId mapper) = 0;               // It answers at once.
  virtual void dismiss(MapperId mapper) = 0;            // It is ended without an answer.

  // Returns whether the agents that may keep the flow's data have more to offer than the coordinator's own cores.
  virtual bool favours_exchange() const = 0;
  // From now on, an agent gets a depot when one of its mappers needs it. Returns null if the one here cannot be
  // started.
  virtual std::shared_ptr<DepotProxies> open_depots() = 0;
  // The flow joins with a table in these depots, so its mappers reach them, in the order of the calls. Those on agents
  // that must not learn the flow's keys are given up. Call it before `begin`.
  virtual void join_with(DepotProxies& table) = 0;
  // Returns a handle for the same texts and depots that has not begun.
  virtual std::shared_ptr<MapperProxies> another() const = 0;
  virtual std::shared_ptr<MapperProxies> exclusive() const = 0;  // This is like `another`, but `is_exclusive`.
  // Returns a source with one count that cannot be read, but stands for parcels in these depots as if they were held
  // files. It may be passed to Host::mapper_proxies. The name of the agent is empty for the depot here.
  struct KeptParcel {
    std::string agent;
    std::uint64_t bytes = 0;
  };
  virtual ChunkSource* source_for(std::span<const KeptParcel> parcels) const = 0;

  // Asks the agents whether they see the files, and calls `done` on any thread with what `explain` says about them.
  // This takes the place of `begin`.
  virtual void describe(std::function<void(std::string)> done) = 0;
};

}  // namespace m31::vm
