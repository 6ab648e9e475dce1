#include "store/lmdb/process_locks.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <random>
#include <thread>

namespace m31::store {
namespace {

constexpr off_t namespaces_at = off_t{1} << 33, namespaces_end = namespaces_at + (off_t{1} << 32);
constexpr off_t sessions_at = off_t{1} << 62;

off_t place_of_session(std::uint64_t incarnation_high, std::uint64_t incarnation_low) {
  constexpr std::uint64_t odd = 0x9e3779b97f4a7c15;  // incarnations are random: this only keeps small ones apart
  return sessions_at +
         static_cast<off_t>((incarnation_high * odd ^ incarnation_low) % static_cast<std::uint64_t>(sessions_at - 1));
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

// Returns false if the system does not say.
bool ProcessLocks::others_hold(off_t from, off_t to) const {
  if (from >= to) return false;
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  lock.l_start = from;
  lock.l_len = to - from;
  return fcntl(fd_, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

bool ProcessLocks::may_be_in_use() const { return fd_ >= 0 ? others_hold(0, 1) : access(path_.c_str(), F_OK) == 0; }

int ProcessLocks::enter_namespace() {
  struct stat status;
  if (stat("/proc/self/ns/pid", &status) != 0) return 0;  // without /proc there is no telling
  const off_t ours = namespaces_at + static_cast<off_t>(status.st_ino & 0xffffffff);

  const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(namespace_wait_ms);
  std::minstd_rand random(static_cast<unsigned>(getpid()) + static_cast<unsigned>(status.st_ino));
  for (;;) {
    // First the lock, then the look: of two that come at once, one sees the other.
    if (int code = set(ours, F_RDLCK)) return code;
    if (!others_hold(namespaces_at, ours) && !others_hold(ours + 1, namespaces_end)) return 0;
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
