// Scratch: what a host lends to one sort, grouping or join that may not fit in memory. It is a file without a
// name, a share of the memory, and threads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "kernel/vm/flow_sizes.h"
#include "kernel/vm/stage_figures.h"

namespace m31::vm {

class ChunkSource;
class Fibril;

// Thread: any. All functions but the first wait for the disk, so a fibril leaves them to jobs.
class ScratchFile {
 public:
  virtual ~ScratchFile() = default;
  virtual std::uint64_t written_bytes() const = 0;
  virtual std::expected<std::uint64_t, std::string> write(std::string_view bytes) = 0;  // Returns their offset.
  virtual std::expected<void, std::string> read(std::uint64_t offset, std::span<char> to) = 0;
  virtual void discard(std::uint64_t offset, std::uint64_t size) = 0;  // Frees bytes that were written together.
};

// A thread may wait for this inside of a long native step. Thread: any.
class Signal {
 public:
  virtual ~Signal() = default;
  virtual void raise() = 0;
  virtual void await_briefly() = 0;  // It returns when it is raised, or when the next cancellation point is due.
};

// Moving less to disk frees nothing, and it takes time to find out how much memory there is.
inline constexpr std::size_t spilled_bytes_min = std::size_t{256} << 10;

class Scratch : public virtual ScratchFile {
 public:
  // ---- for the fibril that has borrowed it
  virtual std::size_t memory_bytes() = 0;      // The borrower may take so much. Each call returns the same.
  virtual std::size_t free_bytes() const = 0;  // The fibril could still allocate so much.
  // Returns whether data that had better stay in the heap has to leave it, once it takes so many bytes.
  bool is_needed_for(std::size_t heap_bytes) const { return heap_bytes > free_bytes() / 3; }
  virtual bool has_folder() const { return true; }  // Returns false if its file could not be created.
  virtual unsigned thread_count() const = 0;
  virtual TableSizes sizes() const = 0;
  // Returns what wakes the fibril after a native function has returned `blocked`. It may be called on any thread.
  virtual std::function<void()> wake_of(Fibril& fibril) = 0;
  // `activity` is a literal, such as "sorting".
  virtual void show_progress(Fibril& fibril, std::string_view activity, std::uint64_t done_bytes,
                             std::uint64_t total_bytes) = 0;
  std::shared_ptr<const StageFigures> stage;  // It is null unless the borrower has left its work to an exchange.
  // From now on, `top` lists that stage as a persisted table, in place of the source that it has been read from.
  virtual void show_as_kept(Fibril&, const ChunkSource&) {}

  // ---- on any thread
  virtual void submit(std::function<void()> job) = 0;
  virtual std::shared_ptr<Signal> make_signal() = 0;
  virtual void charge_memory(std::size_t bytes) = 0;  // The borrower has so much in all from now on.
};

}  // namespace m31::vm
