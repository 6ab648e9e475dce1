#include "runtime/isolation/recording/span_recorder.h"

#include <utility>

namespace m31::runtime {
namespace {

// Room is reserved in portions, so that the processors do not all write to one counter for each span.
constexpr std::size_t portion_spans = 64, limit_for_portions = 1024 * portion_spans;

std::int64_t bytes_of_spans(std::size_t count) { return static_cast<std::int64_t>(count * sizeof(Span)); }

}  // namespace

SpanRecorder::SpanRecorder(std::size_t limit, std::shared_ptr<Sandbox> sandbox)
    : limit_(limit), sandbox_(std::move(sandbox)) {}

bool SpanRecorder::reserve(std::size_t count, std::size_t limit) {
  if (reserved_.load(std::memory_order_relaxed) + count > limit) return false;
  if (sandbox_ && sandbox_->try_charge(Resource::memory, bytes_of_spans(count))) return false;
  reserved_.fetch_add(count, std::memory_order_relaxed);
  return true;
}

bool SpanRecorder::has_room(Buffer& buffer, const Span& span) {
  if (span.kind == SpanKind::fibril_end) return true;  // The beginning has reserved room for it.
  if (span.kind == SpanKind::fibril) return reserve(2, 2 * limit_);
  if (span.error != 0) return reserve(1, 2 * limit_);
  if (buffer.room == 0) {
    const std::size_t portion = limit_ >= limit_for_portions ? portion_spans : 1;
    if (!reserve(portion, limit_)) return false;
    buffer.room = portion;
  }
  --buffer.room;
  return true;
}

bool SpanRecorder::add(std::size_t buffer, const Span& span) {
  Buffer& own = buffers_[buffer];
  const std::lock_guard lock(own.mutex);
  if (is_closed()) return false;
  try {
    if (has_room(own, span)) {
      if (!own.spans) own.spans = std::make_unique<std::deque<Span>>();
      Span& kept = own.spans->emplace_back(span);
      if (span.kind == SpanKind::turn) own.last_turn = &kept;
      return true;
    }
  } catch (const std::bad_alloc&) {  // NOLINT(bugprone-empty-catch): The span is counted as missing.
  }
  ++own.missing;
  return false;
}

bool SpanRecorder::extend_turn(std::size_t buffer, std::uint64_t fibril, std::uint64_t ended_ns, std::uint64_t end_ns) {
  Buffer& own = buffers_[buffer];
  const std::lock_guard lock(own.mutex);
  if (!own.last_turn || own.last_turn->fibril != fibril || own.last_turn->end_ns != ended_ns) return false;
  own.last_turn->end_ns = end_ns;
  return true;
}

SpanLabel SpanRecorder::label(std::string_view text) {
  const std::lock_guard lock(strings_mutex_);
  std::string key(text);
  if (const auto known = label_numbers_.find(key); known != label_numbers_.end()) return known->second;
  if (labels_.size() > UINT16_MAX) return 0;
  labels_.push_back(key);
  return label_numbers_[std::move(key)] = static_cast<SpanLabel>(labels_.size() - 1);
}

std::uint32_t SpanRecorder::add_traceparent(std::string header) {
  const std::lock_guard lock(strings_mutex_);
  if (traceparents_.size() > limit_) return 0;
  traceparents_.push_back(std::move(header));
  return static_cast<std::uint32_t>(traceparents_.size() - 1);
}

SpanRecorder::Contents SpanRecorder::contents() {
  Contents all;
  all.spans.reserve(reserved_.load(std::memory_order_relaxed));
  for (Buffer& buffer : buffers_) {
    const std::lock_guard lock(buffer.mutex);
    if (buffer.spans) all.spans.insert(all.spans.end(), buffer.spans->begin(), buffer.spans->end());
    all.missing += buffer.missing;
  }
  const std::lock_guard lock(strings_mutex_);
  all.labels = labels_;
  all.traceparents = traceparents_;
  return all;
}

void SpanRecorder::close() {
  if (is_closed_.exchange(true)) return;
  for (Buffer& buffer : buffers_) {
    const std::lock_guard lock(buffer.mutex);
    buffer.last_turn = nullptr;
    buffer.spans.reset();
  }
  if (sandbox_) sandbox_->refund(Resource::memory, bytes_of_spans(reserved_.exchange(0)));
}

}  // namespace m31::runtime
