// CellReads: what the fibrils of one cell have read, by the call path of each read. README.md explains how a write
// chooses its inputs among them. Any thread may call its functions.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "runtime/drivers/lineage/reads.h"
#include "runtime/execution/lineage/call_path.h"

namespace m31::runtime::lineage {

class CellReads;
class WritePlan;
struct Trail;

using Moment = std::uint64_t;  // It counts the reads of a cell.

struct VariableOrigin {
  std::shared_ptr<CellReads> cell;  // This has assigned the variable last. It is null if that is not known any more.
  std::string symbol;               // That cell calls it so.
};
using VariableOrigins = std::map<std::string, VariableOrigin, std::less<>>;

// A call path, including the paths at which its fibril and the ancestors of that were spawned.
struct Site {
  struct Entry {
    Moment first = 0, last = 0;  // The same read may have been repeated.
    std::shared_ptr<const Trail> reader;
    std::shared_ptr<const Read> read;
  };
  CallPath path;
  std::deque<Entry> entries;
  Moment dropped_until = 0;
  std::shared_ptr<WritePlan> plan;  // Only a site that writes has one.
};

// A fibril and its ancestry. It may outlive the fibril.
struct Trail {
  std::shared_ptr<const Trail> parent;
  std::shared_ptr<const Site> spawn_site;
  Moment born = 0;
  unsigned depth = 0;
  // These are the latest moments at which it has written, and at which it has spawned. One site may do both, as in
  // `parallel(f) | fs.save(path)`. The mutex of its cell guards them.
  using Events = std::map<const Site*, std::vector<Moment>>;
  Events writes, spawns;

  std::size_t inherited_frames() const { return spawn_site ? spawn_site->path.size() : 0; }
};

// What a fibril needs to record its reads.
struct Reader {
  std::shared_ptr<CellReads> cell;
  std::shared_ptr<Trail> trail;
};

class CellReads {
 public:
  struct Facts {
    const core::FnInstance* function = nullptr;  // It is null if the cell has begun in another process.
    std::uint32_t generation = 0;
    VariableOrigins earlier;  // These are the variables that it may use, as they were when it began.
    unsigned depth = 0;       // This is the length of the longest chain of cells through those.
    bool has_ended = false, has_failed = false;
  };
  explicit CellReads(Facts facts) : facts_(std::move(facts)) {}
  ~CellReads();
  CellReads(const CellReads&) = delete;

  // In all three, `path` has only the fibril's own frames.
  void add(const std::shared_ptr<Trail>& reader, const CallPath& path, Read read);
  std::shared_ptr<Trail> spawn(const std::shared_ptr<Trail>& parent, const CallPath& path);
  Origin write(const std::shared_ptr<Trail>& writer, const CallPath& path, std::string_view file);

  void end(bool has_failed);
  // Forgets all that cannot have gone into these variables. REQUIRES: no fibril of the cell is left.
  void keep_only(const std::vector<std::string_view>& symbols);
  unsigned depth() const;

 private:
  friend class WritePlan;
  std::shared_ptr<Site> site_for(const Trail& trail, const CallPath& own);
  void note_event(Trail::Events& events, const Site& site) const;
  void forget_fibrils();

  mutable std::mutex mutex_;  // A thread that holds it may take that of an earlier cell.
  Facts facts_;
  std::map<CallPath, std::shared_ptr<Site>> sites_;
  std::vector<std::shared_ptr<Site>> read_sites_;
  Moment now_ = 0;
  std::size_t input_count_ = 0;
  bool has_lost_sites_ = false;
};

}  // namespace m31::runtime::lineage
