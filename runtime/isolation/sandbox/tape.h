// Tape: what the operations that fibrils of a sandbox asked for gave them: `record(sandbox)` makes one, and `replay(log)` gives the same
// again without asking the world. Each fibril has its own track, named by its place among those that were spawned ("1", "1.2"), so
// that fibrils which run side by side do not mix. What fibrils say to each other is not on it.
//
// Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <expected>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "kernel/data/datum.h"
#include "kernel/vm/host.h"

namespace m31::runtime {

class Tape {
 public:
  static constexpr std::size_t entries_max = 1'000'000, bytes_max = std::size_t{256} << 20;

  struct Entry {
    std::string track, operation;
    std::string asked;                                   // its arguments, as they are shown, cut short
    std::string gave;                                    // compact form of the result, by its type; of an error, as an Any
    bool failed = false;
  };

  Tape() = default;                                      // records
  explicit Tape(std::vector<Entry> entries);             // replays

  bool is_recording() const { return is_recording_; }
  std::string next_track() { return std::to_string(entered_.fetch_add(1, std::memory_order_relaxed) + 1); }   // of one spawned from outside

  // False: it is full.
  bool add(Entry entry);
  std::vector<Entry> entries() const;
  // The next on this track, or why it cannot be: the run differs from the recorded one.
  std::expected<const Entry*, std::string> next(const std::string& track, std::string_view operation, const std::string& asked);

  static std::string shown(const vm::HostCall& call);

 private:
  const bool is_recording_ = true;
  std::atomic<std::uint64_t> entered_{0};
  mutable std::mutex mutex_;                             // guards:
  std::vector<Entry> entries_;
  std::size_t bytes_ = 0;
  std::unordered_map<std::string, std::vector<std::size_t>> tracks_;   // replaying: what each has, the next one last
};

// As `sandbox.Entry` of the library: the datum of a list of them.
data::Datum datum_of(const std::vector<Tape::Entry>& entries);
std::vector<Tape::Entry> entries_of(const data::Datum& list);

}  // namespace m31::runtime
