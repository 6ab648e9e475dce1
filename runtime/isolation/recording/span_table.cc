#include "runtime/isolation/recording/span_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace m31::runtime {
namespace {

constexpr std::string_view span_kind_names[] = {"fibril", "turn",    "transfer", "queued", "wait",
                                                "send",   "receive", "call",     "lost",   "split"};

// Pairs each receive with its send, by the channel and the position of the message in it.
class Causes {
 public:
  void sent(const Span& span, std::uint32_t row) {
    if (span.is_last_message)
      last_messages_[span.subject] = row;
    else
      messages_[{span.subject, span.number}] = row;
  }

  std::uint32_t take_cause(const Span& receive) {
    if (const auto message = messages_.extract({receive.subject, receive.number})) return message.mapped();
    const auto last = last_messages_.extract(receive.subject);
    return last ? last.mapped() : 0;
  }

 private:
  using Message = std::pair<std::uint64_t, std::uint32_t>;
  struct Hash {
    std::size_t operator()(const Message& message) const {
      return message.first * 0x9e3779b97f4a7c15U + message.second;
    }
  };
  std::unordered_map<Message, std::uint32_t, Hash> messages_;
  std::unordered_map<std::uint64_t, std::uint32_t> last_messages_;
};

// A coarse clock can give a parent and its child, or a send and its receive, the same time.
bool starts_earlier(const Span& a, const Span& b) {
  return std::tie(a.start_ns, a.kind) < std::tie(b.start_ns, b.kind);
}

}  // namespace

SpanTable::SpanTable(SpanRecorder::Contents recorded, const std::optional<Span>& root, std::uint64_t left_out,
                     std::uint64_t now_ns)
    : strings_(std::move(recorded.labels)), first_kind_(static_cast<std::uint32_t>(strings_.size())) {
  strings_.insert(strings_.end(), std::begin(span_kind_names), std::end(span_kind_names));
  if (root) {
    std::erase_if(recorded.spans, [&](const Span& span) { return span.start_ns < root->start_ns; });
    recorded.spans.push_back(*root);
  }
  std::ranges::stable_sort(recorded.spans, starts_earlier);
  rows_.reserve(recorded.spans.size());
  std::unordered_map<std::uint64_t, std::uint32_t> fibrils;
  const auto row_of_fibril = [&](std::uint64_t id) {
    const auto found = fibrils.find(id);
    return found == fibrils.end() ? 0 : found->second;
  };
  Causes causes;
  for (const Span& span : recorded.spans) {
    const bool is_fibril = span.kind == SpanKind::fibril;
    const std::uint32_t parent = row_of_fibril(is_fibril ? span.subject : span.fibril);
    const bool is_root = root ? span.fibril == root->fibril : span.subject == 0 && span.fibril != left_out;
    if (parent == 0 && !(is_fibril && is_root)) continue;
    if (span.kind == SpanKind::fibril_end) {
      Row& fibril = rows_[parent - 1];
      fibril.took_ns = span.end_ns - fibril.start_ns;
      fibril.error = span.error;
      continue;
    }
    Row& row = rows_.emplace_back(row_of(span, parent));
    const auto position = static_cast<std::uint32_t>(rows_.size());
    if (span.kind == SpanKind::send) causes.sent(span, position);
    if (span.kind == SpanKind::receive) row.cause = causes.take_cause(span);
    if (!is_fibril) continue;
    fibrils[span.fibril] = position;
    row.took_ns = std::max(now_ns, span.start_ns) - span.start_ns;
    if (span.number != 0) row.traceparent = add_string(std::move(recorded.traceparents[span.number]));
  }
}

SpanTable::Row SpanTable::row_of(const Span& span, std::uint32_t parent) {
  const bool is_at_channel = span.kind == SpanKind::send || span.kind == SpanKind::receive ||
                             (span.kind == SpanKind::wait && span.subject != 0);
  const bool is_fibril = span.kind == SpanKind::fibril;
  return {.parent = parent,
          .fibril = is_fibril ? add_string(fmt::format("/fibril/{:016x}", span.fibril)) : rows_[parent - 1].fibril,
          .name = is_at_channel ? channel_name(span.subject) : span.name,
          .line = span.line,
          .kind = first_kind_ + static_cast<std::uint32_t>(span.kind),
          .node = span.node,
          .error = span.error,
          .start_ns = span.start_ns,
          .took_ns = span.end_ns - span.start_ns,
          .bytes = is_fibril || is_at_channel ? 0 : span.subject};
}

std::uint32_t SpanTable::add_string(std::string text) {
  strings_.push_back(std::move(text));
  return static_cast<std::uint32_t>(strings_.size() - 1);
}

std::uint32_t SpanTable::channel_name(std::uint64_t channel) {
  std::uint32_t& name = channel_names_[channel];
  if (name == 0) name = add_string(fmt::format("/chan/{}", channel));
  return name;
}

}  // namespace m31::runtime
