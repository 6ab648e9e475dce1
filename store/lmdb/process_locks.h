// What the processes that have a store open know of each other: each holds locks on bytes of `lock.mdb`, far behind
// those that LMDB uses (byte 0, and one for each process id). The system gives them back when their holder ends, in
// whatever way.
//
//   namespaces_at + inode of a PID namespace    shared by its processes as long as they have the store open
//   sessions_at + hash of an incarnation        as long as the session lives whose flushes have tokens in the store
//
// LMDB's own locks go by ids of processes and threads, which mean nothing in another PID namespace: there a process
// that is killed can take the write lock from one that writes. So the processes of one namespace at a time may have a
// store open.
//
// Any thread. May block for namespace_wait_ms.
#pragma once

#include <fcntl.h>
#include <sys/types.h>

#include <cstdint>
#include <mutex>
#include <set>
#include <string>

namespace m31::store {

class ProcessLocks {
 public:
  static constexpr int namespace_wait_ms = 200;  // for others to leave

  ProcessLocks() = default;
  ProcessLocks(const ProcessLocks&) = delete;
  ~ProcessLocks();

  // Opens the lock file, made when missing, and sees to it that it has `bytes` and a place on the disk for each: LMDB
  // writes through a map, where a disk without room ends the process. Gives an errno; may be called again.
  int open(const std::string& path, std::size_t bytes);

  // 0, EBUSY while processes of another PID namespace have the store open, or another errno. REQUIRES: open() gave 0.
  int enter_namespace();

  // Whether somebody else has the store open; where that cannot be told, yes.
  bool may_be_in_use() const;

  // Whether nobody has the store open; then nobody can open it until unlock_alone(). REQUIRES: LMDB has not opened it
  // here.
  bool lock_alone() const { return set(0, F_WRLCK) == 0; }
  void unlock_alone() const { set(0, F_UNLCK); }

  // `incarnation_*`: of a session (store::Token). A session is held once, however often this is called; gives an errno.
  int hold_session(std::uint64_t incarnation_high, std::uint64_t incarnation_low);
  void release_session(std::uint64_t incarnation_high, std::uint64_t incarnation_low);
  // Here or in another process. Where that cannot be told, yes.
  bool is_session_held(std::uint64_t incarnation_high, std::uint64_t incarnation_low);

 private:
  int set(off_t at, short type) const;
  bool others_hold(off_t from, off_t to) const;

  std::string path_;
  int fd_ = -1;
  bool is_writable_ = false;
  std::mutex mutex_;          // guards sessions_
  std::set<off_t> sessions_;  // held by this process
};

}  // namespace m31::store
