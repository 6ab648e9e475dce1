#include "runtime/drivers/store/record_pages.h"

#include <algorithm>
#include <atomic>
#include <expected>
#include <iterator>
#include <mutex>
#include <new>
#include <optional>
#include <utility>

#include "kernel/data/codec.h"
#include "kernel/data/text.h"
#include "kernel/formats/records/record_batch.h"

namespace m31::runtime {

struct PageOfBatches {
  std::vector<std::string> batches;
  std::uint64_t records = 0, bytes = 0;
  std::string next;
};

namespace {

// A batch has this part of the records so far. A slow function over a small space is then split too, whereas the
// pages of a large space need no cutting.
constexpr std::uint64_t batches_of_records_so_far = 128;
constexpr std::uint64_t guessed_record_bytes = 32;

using BatchedReply = std::expected<PageOfBatches, Failure>;

// The items are only decoded already if they are versions, or if the space has been altered since the type check.
BatchedReply as_batches(const Reply& reply, const types::Type* item, std::uint64_t earlier_records) {
  if (!reply) return std::unexpected(reply.error());
  const data::Datum& list = reply->items[0];
  const bool is_compact = list.kind == data::DatumKind::compact_list;
  std::string encoded;
  for (const data::Datum& each : list.items) data::encode(item, each, encoded);
  for (std::string_view rest = encoded; !rest.empty();)
    if (!formats::skip_record(item, rest))
      return std::unexpected(Failure{ErrorKind::limit_exceeded, "a version of this record is nested too deeply"});
  const std::string_view bodies = is_compact ? list.text.view() : encoded;
  const std::uint64_t count = is_compact ? static_cast<std::uint64_t>(list.integer) : list.items.size();
  const bool is_boxed = item->kind == types::TypeKind::any;
  return PageOfBatches{
      formats::cut_into_batches(is_boxed ? list.type : item, is_boxed, count, bodies,
                                std::max<std::uint64_t>((earlier_records + count) / batches_of_records_so_far, 1)),
      count, bodies.size(), std::string(reply->items[1].text.view())};
}

}  // namespace

// It outlives a stream that is dropped while the driver works.
struct RecordPages::Answer {
  std::mutex mutex;
  std::optional<BatchedReply> page;
  std::function<void()> wake;
};

RecordPages::RecordPages(Driver& fs, Call question, std::shared_ptr<Flow> flow, MakeWake make_wake, Position position)
    : fs_(fs),
      question_(std::move(question)),
      flow_(std::move(flow)),
      make_wake_(std::move(make_wake)),
      batches_(std::move_iterator(position.batches.begin()), std::move_iterator(position.batches.end())),
      from_(std::move(position.from)),
      is_last_(position.is_last) {}

RecordPages::~RecordPages() { flow_->has_ended.store(true, std::memory_order_relaxed); }

formats::RecordReader* RecordPages::open(Driver& fs, Call question, std::shared_ptr<Flow> flow, MakeWake make_wake,
                                         Refusal refusal, Position position) {
  auto* const pages =
      new RecordPages(fs, std::move(question), std::move(flow), std::move(make_wake), std::move(position));
  pages->ask(refusal, "fs");
  words::ChunkReader reader(pages);
  return new formats::RecordReader(std::move(reader));
}

const RecordPages* RecordPages::behind(vm::HostObject& stream) {
  auto* const reader = dynamic_cast<formats::RecordReader*>(&stream);
  return reader ? dynamic_cast<const RecordPages*>(&reader->texts().source()) : nullptr;
}

auto RecordPages::position_of(const formats::RecordReader& reader) const -> Position {
  Position position{{}, from_, is_last_};
  if (std::string rest = reader.rest_of_batch(); !rest.empty()) position.batches.push_back(std::move(rest));
  position.batches.insert(position.batches.end(), batches_.begin(), batches_.end());
  return position;
}

std::uint64_t RecordPages::size_bytes() const {
  return flow_->total * (received_records_ > 0 ? received_bytes_ / received_records_ : guessed_record_bytes);
}

void RecordPages::request_page() {
  Call call = question_;
  call.args.push_back(data::Datum::of_text(std::string_view(from_)));
  answer_ = std::make_shared<Answer>();
  fs_.call(std::move(call),
           [answer = answer_, item = question_.result_type->args[0], earlier = received_records_](const Reply& reply) {
             BatchedReply page;
             try {
               page = as_batches(reply, item, earlier);
             } catch (const std::bad_alloc&) {
               page = std::unexpected(Failure{ErrorKind::limit_exceeded, "there is no memory for a page of records"});
             }
             std::unique_lock lock(answer->mutex);
             answer->page = std::move(page);
             const std::function<void()> wake = std::exchange(answer->wake, nullptr);
             lock.unlock();
             if (wake) wake();
           });
}

auto RecordPages::take_page(vm::Fibril& fibril, bool may_wait) -> State {
  flow_->has_begun.store(true, std::memory_order_relaxed);
  if (!answer_) request_page();
  std::unique_lock lock(answer_->mutex);
  std::optional<BatchedReply> answered = std::exchange(answer_->page, std::nullopt);
  if (!answered) {
    if (may_wait) answer_->wake = make_wake_(fibril);
    return State::wait;
  }
  lock.unlock();
  answer_.reset();
  BatchedReply& page = *answered;
  if (!page) {
    has_failed_ = true;
    failure_ = std::move(page.error());
    return State::failed;
  }
  batches_.assign(std::move_iterator(page->batches.begin()), std::move_iterator(page->batches.end()));
  received_records_ += page->records;
  received_bytes_ += page->bytes;
  from_ = std::move(page->next);
  is_last_ = from_.empty();
  if (!is_last_) request_page();
  return State::ready;
}

auto RecordPages::next_batch(vm::Fibril& fibril, bool may_wait) -> State {
  if (has_failed_) return State::failed;
  if (std::string why = refusal_ ? refusal_(fibril, "fs") : ""; !why.empty()) {
    failure_ = {ErrorKind::denied, std::move(why)};
    return State::failed;
  }
  while (batches_.empty() && !is_last_)
    if (const State state = take_page(fibril, may_wait); state != State::ready) return state;
  if (!batches_.empty()) return State::ready;
  flow_->has_ended.store(true, std::memory_order_relaxed);
  return State::end;
}

data::Text RecordPages::take() {
  const auto batch = codec::decode<formats::RecordBatch>(batches_.front());
  flow_->done.fetch_add(batch ? batch->count : 0, std::memory_order_relaxed);
  data::Buffer* const bytes = data::Buffer::adopt(std::move(batches_.front()));
  batches_.pop_front();
  return {bytes, {bytes->bytes, bytes->size_bytes}};
}

}  // namespace m31::runtime
