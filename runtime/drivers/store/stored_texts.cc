#include "runtime/drivers/store/stored_texts.h"

#include <algorithm>

namespace m31::runtime {
namespace {

class StoredProducer final : public ChunkProducer, public std::enable_shared_from_this<StoredProducer> {
 public:
  StoredProducer(IoThread* io, std::shared_ptr<const StoredTexts> texts, const vm::TextRange& range,
                 std::uint64_t unhurried_bytes)
      : io_(io),
        texts_(std::move(texts)),
        range_(range),
        unhurried_bytes_(unhurried_bytes),
        next_(range.first),
        at_(range.offset) {}

  void start() override {
    if (intake.claim() && may_read()) io_ ? submit_job() : job();
  }
  // Without threads, reading ahead would only push the text out of the processor's cache.
  std::shared_ptr<ChunkProducer> reopen(const vm::TextRange& range) const override {
    return std::make_shared<StoredProducer>(io_, texts_, range, io_ ? 0 : UINT64_MAX);
  }
  bool can_seek(std::size_t) const override { return true; }

 private:
  void submit_job() {
    io_->pool().submit([self = shared_from_this()] { self->job(); });
  }

  // Whoever holds the intake's claim owns the fields.
  bool may_read() { return unhurried_bytes_ > 0 ? intake.go_on_if_awaited() : intake.go_on(); }

  std::uint64_t end_of_text() const {
    const std::uint64_t size = texts_->sizes[next_];
    return range_.expected_end > range_.offset ? std::min(size, range_.expected_end) : size;
  }

  void job() {
    for (int reads = 0; reads < reads_per_job_max || !io_; ++reads) {
      for (; next_ < range_.end && at_ >= end_of_text(); ++next_) {
        owes_newline_ = owes_newline_ || !ends_in_newline_;
        is_new_text_ = true;
        at_ = 0;
      }
      if (next_ >= range_.end) return intake.end();
      if (!read_some() || !may_read()) return;
    }
    submit_job();
  }

  bool read_some() {
    const std::span<char> room = intake.room();
    // The newline between two files comes with the first bytes of the second.
    const std::size_t separator = owes_newline_ ? 1 : 0;
    if (owes_newline_) room[0] = '\n';
    std::uint64_t wanted = std::min<std::uint64_t>(room.size() - separator, end_of_text() - at_);
    if (unhurried_bytes_ > 0) wanted = std::min(wanted, store::chunk_bytes_max - at_ % store::chunk_bytes_max);
    const auto got = texts_->read(next_, at_, room.subspan(separator, wanted));
    if (!got) {
      intake.fail(got.error().message);
      return false;
    }
    if (std::exchange(is_new_text_, false)) intake.begin_text(separator, next_);
    at_ += *got;
    unhurried_bytes_ -= std::min(unhurried_bytes_, *got);
    ends_in_newline_ = room[separator + *got - 1] == '\n';
    owes_newline_ = false;
    intake.commit(separator + *got);
    return true;
  }

  IoThread* const io_;
  const std::shared_ptr<const StoredTexts> texts_;
  const vm::TextRange range_;
  std::uint64_t unhurried_bytes_;
  std::size_t next_;
  std::uint64_t at_;  // This is the offset in that text.
  bool is_new_text_ = true, ends_in_newline_ = true, owes_newline_ = false;
};

}  // namespace

std::shared_ptr<ChunkProducer> make_stored_producer(IoThread* io, std::shared_ptr<const StoredTexts> texts,
                                                    std::uint64_t unhurried_bytes) {
  const vm::TextRange all{0, texts->sizes.size()};
  return std::make_shared<StoredProducer>(io, std::move(texts), all, unhurried_bytes);
}

}  // namespace m31::runtime
