// StreamNumber: the number in the URI of a stream that a function has made. It is never used again, so the name of a
// stream that has ended cannot come to mean another one.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

namespace m31::vm {

// If it is set, this thread takes its numbers from it. Code that works on secrets has a counter of its own, because
// other code could otherwise learn how many streams it has named.
inline thread_local constinit std::uint64_t* private_stream_counter = nullptr;

class StreamNumber {
 public:
  StreamNumber() = default;
  StreamNumber(const StreamNumber&) {}  // A copy is another stream.
  StreamNumber& operator=(const StreamNumber&) = delete;

  // Few streams are ever asked for their name, so the number is only assigned here.
  std::uint64_t get() const {
    std::uint64_t known = number_.load(std::memory_order_relaxed);
    if (known != 0) return known;
    const std::uint64_t fresh = next();
    return number_.compare_exchange_strong(known, fresh, std::memory_order_relaxed) ? fresh : known;
  }

 private:
  // Agents make streams too, so each process starts at a number of its own, far above those of files and programs.
  static std::uint64_t next() {
    if (private_stream_counter) return ++*private_stream_counter;
    static std::atomic<std::uint64_t> counter{[] {
      const auto ticks = static_cast<std::uint64_t>(std::chrono::steady_clock::now().time_since_epoch().count());
      return (std::uint64_t{1} << 47) + (ticks * 0x9e3779b97f4a7c15U >> 17);
    }()};
    return counter.fetch_add(1, std::memory_order_relaxed);
  }

  mutable std::atomic<std::uint64_t> number_{0};
};

}  // namespace m31::vm
