// The two mutexes in a store's lock.mdb, for tests that put them into states which are otherwise a matter of luck.
#pragma once

#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <string>

#include "kernel/base/ensure.h"

namespace m31::tests {

class MappedLocks {
 public:
  explicit MappedLocks(const std::string& directory) {
    const int fd = open((directory + "/lock.mdb").c_str(), O_RDWR | O_CLOEXEC);
    void* const map = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);
    ENSURE(map != MAP_FAILED);
    begin_ = static_cast<char*>(map);
  }
  ~MappedLocks() { munmap(begin_, bytes); }
  MappedLocks(const MappedLocks&) = delete;

  // The first follows LMDB's magic number and format, and the second begins the next cache line.
  pthread_mutex_t& of_reader_table() const { return *reinterpret_cast<pthread_mutex_t*>(begin_ + 8); }
  pthread_mutex_t& of_writers() const {
    return *reinterpret_cast<pthread_mutex_t*>(begin_ + (8 + sizeof(pthread_mutex_t) + 12 + 63) / 64 * 64);
  }

  static std::atomic_ref<unsigned> word_of(pthread_mutex_t& mutex) {
    return std::atomic_ref(*reinterpret_cast<unsigned*>(&mutex));
  }
  static bool has_waiter(pthread_mutex_t& mutex) { return (word_of(mutex) & FUTEX_WAITERS) != 0; }

 private:
  static constexpr std::size_t bytes = 4096;
  char* begin_ = nullptr;
};

}  // namespace m31::tests
