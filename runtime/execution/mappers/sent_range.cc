#include "runtime/execution/mappers/sent_range.h"

#include <new>
#include <utility>

#include "kernel/syntax/fingerprint.h"
#include "kernel/words/streams/cut_source.h"

namespace m31::runtime {
namespace {

class RangeReader : public std::enable_shared_from_this<RangeReader> {
 public:
  RangeReader(IoThread& io, const ChunkProducer& files, const vm::TextRange& range, std::size_t bytes_max,
              std::function<void(std::optional<SentRange>)> done)
      : io_(io), producer_(files.reopen(range)), range_(range), bytes_max_(bytes_max), done_(std::move(done)) {}

  void resume() {
    io_.post([self = shared_from_this()] {
      try {
        self->read();
      } catch (const std::bad_alloc&) {
        self->finish(false);
      }
    });
  }

 private:
  void read() {
    const auto make_wake = [this]() -> std::function<void()> {
      return [self = shared_from_this()] { self->resume(); };
    };
    for (data::Text chunk; sent_.bytes.size() < bytes_max_;) {
      producer_->read_at_once();
      const ChunkIntake::Next next = producer_->intake.next(chunk, make_wake);
      if (next == ChunkIntake::Next::failed) return finish(false);
      if (next == ChunkIntake::Next::ended) {
        sent_.is_complete = range_.offset + sent_.bytes.size() != range_.expected_end || range_.expected_end == 0;
        break;
      }
      producer_->start();
      if (next == ChunkIntake::Next::wait) return;
      append(chunk.view().substr(0, bytes_max_ - sent_.bytes.size()));
    }
    finish(true);
  }

  void append(std::string_view bytes) {
    for (const vm::ChunkSource::TextBegin& begin : producer_->intake.text_begins())
      if (begin.offset < bytes.size())
        sent_.begins.push_back({sent_.bytes.size() + begin.offset, begin.text - range_.first, begin.is_separated});
    sent_.bytes += bytes;
  }

  void finish(bool is_read) {
    if (!done_) return;
    sent_.text_count = range_.end - range_.first;
    sent_.can_seek = producer_->can_seek(range_.first);
    producer_->abandon();
    std::exchange(done_, nullptr)(is_read ? std::optional(std::move(sent_)) : std::nullopt);
  }

  IoThread& io_;
  const std::shared_ptr<ChunkProducer> producer_;
  const vm::TextRange range_;
  const std::size_t bytes_max_;
  std::function<void(std::optional<SentRange>)> done_;
  SentRange sent_;
};

class SentRangeSource final : public words::CutSource, private vm::InputSet {
 public:
  explicit SentRangeSource(SentRange sent)
      : text_count_(sent.text_count), can_seek_(sent.can_seek), is_complete_(sent.is_complete) {
    for (const SentRange::Begin& begin : sent.begins) begins_.push_back({begin.offset, begin.text, begin.is_separated});
    data::Buffer* const buffer = data::Buffer::adopt(std::move(sent.bytes));
    bytes_ = all_bytes_ = {buffer, {buffer->bytes, buffer->size_bytes}};
  }

  State poll(vm::Fibril&) override {
    if (!bytes_.view().empty()) return State::ready;
    return is_complete_ ? State::end : State::failed;
  }
  data::Text take() override { return std::exchange(bytes_, {}); }
  vm::SourceFailure failure() const override { return {"a record goes on beyond its block"}; }
  bool gives_bytes() const override { return true; }
  std::span<const TextBegin> text_begins() const override { return begins_; }
  const vm::InputSet& inputs() const override { return *this; }
  Cut cut() const override { return Cut::none; }
  void pass() override {}

 private:
  // The names and the sizes of the files are only known to the shell.
  std::size_t count() const override { return text_count_; }
  std::string_view name_of(std::size_t) const override { return {}; }
  std::uint64_t bytes_of(std::size_t) const override { return 0; }
  bool can_seek(std::size_t) const override { return can_seek_; }
  ChunkSource* open(const vm::TextRange&, const std::function<void()>&) const override {
    auto* const self = const_cast<SentRangeSource*>(this);
    self->bytes_ = all_bytes_;  // A mapper may start its split again.
    self->retain();
    return self;
  }

  data::Text all_bytes_, bytes_;
  std::vector<TextBegin> begins_;
  const std::size_t text_count_;
  const bool can_seek_, is_complete_;
};

}  // namespace

std::string SentRange::hash() const { return syntax::hash_bytes(bytes).hex(); }

void read_range(IoThread& io, const ChunkProducer& files, const vm::TextRange& range, std::size_t bytes_max,
                std::function<void(std::optional<SentRange>)> done) {
  std::make_shared<RangeReader>(io, files, range, bytes_max, std::move(done))->resume();
}

vm::ChunkSource* make_range_source(SentRange sent) {
  std::size_t least = 0;
  for (const SentRange::Begin& begin : sent.begins) {
    if (begin.offset < least || begin.offset >= sent.bytes.size() || (begin.is_separated && begin.offset == 0))
      return nullptr;
    least = begin.offset + 1;
  }
  return new SentRangeSource(std::move(sent));
}

}  // namespace m31::runtime
