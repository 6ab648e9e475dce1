// SpanRecorder: the spans of one recording, as they are produced. All of them are timed by the coordinator's clock.
// Each processor fills a buffer of its own, so its lock is only contended while the spans are being collected.
//
// Thread: any.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <vector>

#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

// The end of a fibril is recorded separately, because it may happen on another processor.
enum class SpanKind : std::uint8_t {
  fibril,
  turn,
  transfer,
  queued,
  wait,
  send,
  receive,
  call,
  lost,
  split,
  fibril_end
};

using SpanLabel = std::uint16_t;  // It is the number of a string of the recorder, and 0 is the empty string.
inline constexpr SpanLabel here_label = 1;

struct Span {
  std::uint64_t start_ns = 0, end_ns = 0;
  std::uint64_t fibril = 0;
  // This is the parent of a fibril, the channel of a send, a receive or a wait, and otherwise a number of bytes.
  std::uint64_t subject = 0;
  // This is the position of a message among those of its channel. For a fibril, it identifies its `traceparent`.
  std::uint32_t number = 0;
  SpanLabel name = 0, line = 0, node = here_label, error = 0;
  SpanKind kind = SpanKind::turn;
  bool is_last_message = false;  // The result of a fibril has no number, because the fibril has ended by then.
};
static_assert(sizeof(Span) <= 48);

class SpanRecorder {
 public:
  static constexpr std::size_t usual_limit = 1'000'000;
  static constexpr std::size_t shared_buffer = 64;  // It is for threads that drive no processor.

  // The memory of the spans is charged to the sandbox, if there is one.
  SpanRecorder(std::size_t limit, std::shared_ptr<Sandbox> sandbox);
  ~SpanRecorder() { close(); }
  SpanRecorder(const SpanRecorder&) = delete;

  // Beyond the limit, only fibrils and errors are kept, up to twice the limit. Returns whether the span was kept.
  bool add(std::size_t buffer, const Span& span);
  // Extends the buffer's last turn, if that belongs to this fibril and ended at `ended_ns`.
  bool extend_turn(std::size_t buffer, std::uint64_t fibril, std::uint64_t ended_ns, std::uint64_t end_ns);

  SpanLabel label(std::string_view text);
  // Returns the label of `make_text()`, which is only called the first time that this buffer sees the key.
  template <class MakeText>
  SpanLabel cached_label(std::size_t buffer, const void* key, MakeText make_text) {
    Buffer& own = buffers_[buffer];
    const std::lock_guard lock(own.mutex);
    const auto [known, is_new] = own.labels.try_emplace(key);
    if (is_new) known->second = label(make_text());
    return known->second;
  }
  std::uint32_t add_traceparent(std::string header);

  struct Contents {
    std::vector<Span> spans;  // They are in no particular order.
    std::vector<std::string> labels, traceparents;
    std::uint64_t missing = 0;
  };
  Contents contents();
  // Frees the spans. Fibrils that outlive the recording notice this at their next turn.
  void close();
  bool is_closed() const { return is_closed_.load(std::memory_order_relaxed); }

 private:
  struct alignas(64) Buffer {
    std::mutex mutex;
    std::unique_ptr<std::deque<Span>> spans;
    Span* last_turn = nullptr;
    std::size_t room = 0;  // It has reserved room for so many more spans.
    std::uint64_t missing = 0;
    std::unordered_map<const void*, SpanLabel> labels;
  };
  bool reserve(std::size_t count, std::size_t limit);
  bool has_room(Buffer& buffer, const Span& span);

  const std::size_t limit_;
  const std::shared_ptr<Sandbox> sandbox_;
  std::atomic<std::size_t> reserved_{0};
  std::atomic<bool> is_closed_{false};
  std::array<Buffer, shared_buffer + 1> buffers_;
  std::mutex strings_mutex_;  // It guards the members below.
  std::vector<std::string> labels_{"", "here"}, traceparents_{""};
  std::unordered_map<std::string, SpanLabel> label_numbers_{{"", 0}, {"here", here_label}};
};

}  // namespace m31::runtime
