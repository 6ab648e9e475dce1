// What a Replica is given in place of a machine: clocks, a network and threads. process/ has the real ones, and the
// simulator has its own. A replica is used by one thread, which is the one that `post` leads to.
#pragma once

#include <memory>

#include "runtime/base/io/event_loop.h"
#include "runtime/shared_store/protocol/protocol.h"
#include "store/files/files.h"

namespace m31::runtime::replication {

using ConnectionNumber = std::uint64_t;

// Raft sends a heartbeat every second tick, and begins an election after 10 to 20 ticks without one.
inline constexpr std::uint64_t replica_tick_ns = 100 * millisecond_ns;
inline constexpr std::uint64_t day_ns = 86'400 * second_ns;

struct DiskSpace {
  std::uint64_t size_bytes = 0, free_bytes = 0;
};

class Host {
 public:
  virtual std::uint64_t now_ns() = 0;   // It never goes back.
  virtual std::uint64_t wall_ns() = 0;  // since 1970
  virtual std::uint64_t random() = 0;
  // Returns the space of the file system that holds the directory, or zeros if it cannot be measured.
  virtual DiskSpace disk_space(const std::string& directory) = 0;
  virtual void log(const std::string& line) = 0;

  // Each lane is a tunnel of its own, so that heartbeats do not wait behind the log, nor the log behind the large
  // requests and responses of clients. A frame may be lost. It returns false if that is certain.
  enum class Lane : std::uint8_t { control, data, bulk };
  virtual bool send(const MemberId& to, Lane lane, std::string frame) = 0;
  virtual void respond(ConnectionNumber to, std::string frame) = 0;

  // The jobs of one of these run in order, except for `reads` and those after it.
  enum class Thread : std::uint8_t { log, state, copies, reads, feeds, blocks, shards };
  virtual void run(Thread thread, Task job) = 0;
  virtual void post(Task task) = 0;  // Only jobs call this.
  // It waits for the jobs that run, and destroys those that have not begun. It leaves alone those of
  // blocks and shards, which do not use the state.
  virtual void drain() = 0;

 protected:
  ~Host() = default;
};

// Runs blocking work on the host's threads. What is posted back is dropped once this object is gone, but the work
// itself may go on, so it must own all that it uses.
class Jobs {
 public:
  explicit Jobs(Host& host) : host_(host) {}
  Jobs(const Jobs&) = delete;

  // Returns a function that a job can call with a task for the replica's thread.
  auto poster() const {
    return [&host = host_, alive = std::weak_ptr(alive_)](Task task) {
      host.post([alive, task = std::move(task)]() mutable {
        if (!alive.expired()) task();
      });
    };
  }

  template <class Work, class Done>
  void run(Host::Thread thread, Work work, Done done) const {
    host_.run(thread, [post = poster(), work = std::move(work), done = std::move(done)]() mutable {
      post([result = work(), done = std::move(done)]() mutable { done(std::move(result)); });
    });
  }

 private:
  Host& host_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

// The simulator shortens these, so that what is rare in life is common there.
struct Tuning {
  std::uint32_t level = known_level;
  std::uint64_t log_bytes_max = std::uint64_t{256} << 20;
  std::size_t snapshot_piece_bytes = piece_bytes;
  std::uint64_t replace_after_ns = 60 * second_ns;  // of silence
  std::uint64_t expire_every_ns = 60 * second_ns;
  // After this time, the blocks of a silent member are copied again, and those of a removed file are deleted.
  std::uint64_t grace_ns = store::dead_bytes_kept_s * second_ns;
  std::uint64_t scrub_every_ns = 30 * day_ns;
  std::uint64_t former_blocks_kept_ns = 7 * day_ns;
};

}  // namespace m31::runtime::replication
