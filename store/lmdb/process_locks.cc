#include "store/lmdb/process_locks.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <optional>
#include <random>
#include <thread>

namespace m31::store {
namespace {

constexpr off_t process_ids_max = off_t{1} << 22;  // the kernel's own limit
constexpr off_t namespaces_at = off_t{1} << 33, namespaces_end = namespaces_at + (off_t{1} << 32);
constexpr off_t sessions_at = off_t{1} << 62;

off_t place_of_session(std::uint64_t incarnation_high, std::uint64_t incarnation_low) {
  constexpr std::uint64_t odd = 0x9e3779b97f4a7c15;  // incarnations are random: this only keeps small ones apart
  return sessions_at +
         static_cast<off_t>((incarnation_high * odd ^ incarnation_low) % static_cast<std::uint64_t>(sessions_at - 1));
}

// A lock on [from, to) that keeps `fd` from having the range alone; none when there is no such, or the system does not
// say.
std::optional<struct flock> lock_of_others(int fd, off_t from, off_t to) {
  if (from >= to) return std::nullopt;
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  lock.l_start = from;
  lock.l_len = to - from;
  if (fcntl(fd, F_OFD_GETLK, &lock) != 0 || lock.l_type == F_UNLCK) return std::nullopt;
  return lock;
}

constexpr pid_t owned_by_a_file = -1;  // what the system says of locks like ours

// A lock of LMDB that belongs to a process, as programs take them that are older than this one.
template <class Is>
bool any_of_older_programs(int fd, off_t from, off_t to, int& looks_left, const Is& is) {
  if (looks_left-- <= 0) return false;
  const auto found = lock_of_others(fd, from, to);
  if (!found) return false;
  if (found->l_pid != owned_by_a_file && is(*found)) return true;
  const off_t after = found->l_len > 0 ? found->l_start + found->l_len : to;  // 0: to the end of all files
  return any_of_older_programs(fd, from, found->l_start, looks_left, is) ||
         any_of_older_programs(fd, after, to, looks_left, is);
}

}  // namespace

ProcessLocks::~ProcessLocks() {
  if (fd_ >= 0) close(fd_);
}

int ProcessLocks::open(const std::string& path, std::size_t bytes) {
  if (!is_writable_) {
    if (fd_ >= 0) close(fd_);
    path_ = path;
    fd_ = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    is_writable_ = fd_ >= 0;
    if (!is_writable_) {
      const int refusal = errno;
      fd_ = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);  // locks of others can be seen
      return refusal;
    }
  }
  struct stat status;
  if (fstat(fd_, &status) != 0) return errno;
  const auto wanted = static_cast<off_t>(bytes);
  constexpr off_t block_bytes = 512;  // of st_blocks, whatever the file system has
  if (status.st_size >= wanted && status.st_blocks * block_bytes >= status.st_size) return 0;
  int code = 0;
  while ((code = posix_fallocate(fd_, 0, std::max(wanted, status.st_size))) == EINTR) {
  }
  return code;
}

int ProcessLocks::set(off_t at, short type) const {
  struct flock lock {};
  lock.l_type = type;
  lock.l_whence = SEEK_SET;
  lock.l_start = at;
  lock.l_len = 1;
  while (fcntl(fd_, F_OFD_SETLK, &lock) != 0)
    if (errno != EINTR) return errno;
  return 0;
}

bool ProcessLocks::others_hold(off_t from, off_t to) const { return lock_of_others(fd_, from, to).has_value(); }

bool ProcessLocks::may_be_in_use() const { return fd_ >= 0 ? others_hold(0, 1) : access(path_.c_str(), F_OK) == 0; }

int ProcessLocks::enter_namespace() {
  struct stat status;
  if (stat("/proc/self/ns/pid", &status) != 0) return 0;  // without /proc there is no telling
  const off_t ours = namespaces_at + static_cast<off_t>(status.st_ino & 0xffffffff);
  // An older program's lock stands where its process id says, as its own namespace has it; the system tells the id in
  // ours.
  const auto is_elsewhere = [](const struct flock& lock) { return lock.l_len == 1 && lock.l_pid != lock.l_start; };

  const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(namespace_wait_ms);
  std::minstd_rand random(static_cast<unsigned>(getpid()) + static_cast<unsigned>(status.st_ino));
  for (;;) {
    // First the lock, then the look: of two that come at once, one sees the other.
    if (int code = set(ours, F_RDLCK)) return code;
    int looks_left = 64;  // enough for whom it is meant for, and quick among hundreds
    if (!others_hold(namespaces_at, ours) && !others_hold(ours + 1, namespaces_end) &&
        !any_of_older_programs(fd_, 1, process_ids_max + 1, looks_left, is_elsewhere))
      return 0;
    set(ours, F_UNLCK);
    if (std::chrono::steady_clock::now() >= end) return EBUSY;
    std::this_thread::sleep_for(std::chrono::microseconds(500 + random() % 10'000));
  }
}

int ProcessLocks::hold_session(std::uint64_t incarnation_high, std::uint64_t incarnation_low) {
  const off_t at = place_of_session(incarnation_high, incarnation_low);
  std::lock_guard lock(mutex_);
  if (sessions_.contains(at)) return 0;
  if (int code = set(at, F_RDLCK)) return code;
  sessions_.insert(at);
  return 0;
}

void ProcessLocks::release_session(std::uint64_t incarnation_high, std::uint64_t incarnation_low) {
  const off_t at = place_of_session(incarnation_high, incarnation_low);
  std::lock_guard lock(mutex_);
  if (sessions_.erase(at)) set(at, F_UNLCK);
}

bool ProcessLocks::is_session_held(std::uint64_t incarnation_high, std::uint64_t incarnation_low) {
  const off_t at = place_of_session(incarnation_high, incarnation_low);
  std::lock_guard lock(mutex_);
  return !is_writable_ || sessions_.contains(at) || others_hold(at, at + 1);
}

}  // namespace m31::store
