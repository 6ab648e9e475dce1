#include "runtime/drivers/objects/object_source.h"

#include <algorithm>
#include <atomic>
#include <cstring>
#include <deque>
#include <utility>

#include "runtime/drivers/objects/range_download.h"

namespace m31::runtime {
namespace {

constexpr std::size_t range_bytes = RangeDownload::held_bytes_max;
constexpr std::size_t downloads_max = 16, ahead_bytes_max = 8 * range_bytes;

// Apart from what a ChunkProducer allows on any thread, it is used on the I/O thread.
class ObjectProducer final : public ChunkProducer, public std::enable_shared_from_this<ObjectProducer> {
 public:
  using Numbers = std::shared_ptr<const std::deque<std::size_t>>;
  ObjectProducer(IoThread& io, std::shared_ptr<ObjectSet> set, const vm::TextRange& range, Numbers kept = nullptr)
      : io_(io),
        set_(std::move(set)),
        kept_(std::move(kept)),
        range_(range),
        next_(range.first),
        offset_(range.offset) {}

  void start() override {
    if (!intake.claim()) return;
    io_.post([self = shared_from_this()] {
      self->has_claim_ = true;
      self->advance();
    });
  }

  void abandon() override {
    intake.close();
    io_.post([self = shared_from_this()] { self->stop(); });
  }

  std::shared_ptr<ChunkProducer> reopen(const vm::TextRange& range) const override {
    return std::make_shared<ObjectProducer>(io_, set_, range, kept_);
  }
  std::shared_ptr<ChunkProducer> only(const std::deque<std::size_t>& texts) const override {
    return std::make_shared<ObjectProducer>(io_, set_, vm::TextRange{0, texts.size()},
                                            std::make_shared<std::deque<std::size_t>>(texts));
  }

  // A reader that was stopped at the end of its range must be able to read on, even if another reader has found since
  // then that the server ignores ranges.
  bool can_seek(std::size_t) const override { return set_->has_ranges || has_stopped_at_range_end_; }

  // Without an ETag an agent could not know that it gets the same object.
  std::optional<TextAddress> address_of(std::size_t text, bool is_on_this_machine) const override {
    const RemoteObject& object = object_at(text);
    std::optional<std::string> url = set_->server.url_for_agent(object.target, is_on_this_machine);
    if (!url || object.version.etag.empty() || !object.version.size_bytes) return std::nullopt;
    return TextAddress{true, std::move(*url), {*object.version.size_bytes}, object.version.etag};
  }

  const ObjectServer& server() const { return set_->server; }

 private:
  struct Part {
    std::shared_ptr<RangeDownload> download;
    std::size_t object = 0, size_bytes = 0;
    bool begins_object = false;
  };

  RemoteObject& object_at(std::size_t text) const { return set_->objects[kept_ ? (*kept_)[text] : text]; }

  void note_news() {
    if (std::exchange(has_news_, true)) return;
    io_.post([self = shared_from_this()] {
      self->has_news_ = false;
      self->advance();
    });
  }

  void advance() {
    if (is_stopped_) return;
    plan();
    while (has_claim_ && !is_stopped_ && hand_over()) plan();
  }

  void stop() {
    is_stopped_ = true;
    for (const Part& part : std::exchange(parts_, {})) part.download->cancel();
    leader_ = nullptr;
  }

  // It reads further ahead as the flow lasts, so that `take(3)` costs one request.
  bool has_room() const {
    return parts_.empty() || (parts_.size() < std::min(downloads_max, 1 + parts_given_) &&
                              planned_bytes_ + range_bytes <= ahead_bytes_max);
  }

  void plan() {
    while (follows_leader() && next_ < range_.end && has_room()) {
      const RemoteObject& object = object_at(next_);
      const std::uint64_t whole_bytes = object.version.size_bytes.value_or(RangeDownload::no_end);
      const std::uint64_t size_bytes =
          range_.expected_end > 0 && set_->has_ranges ? std::min(whole_bytes, range_.expected_end) : whole_bytes;
      if (offset_ >= size_bytes) {
        next_object();
        continue;
      }
      const std::uint64_t length = std::min<std::uint64_t>(range_bytes, size_bytes - offset_);
      const bool is_leader = offset_ == 0 && (length < whole_bytes || !object.has_ranges);
      download(object.has_ranges || offset_ > 0 ? offset_ + length : RangeDownload::no_end, length);
      offset_ += length;
      if (is_leader) leader_ = parts_.back().download;
    }
  }

  // Nothing is planned beyond the first request for a large object until it is known how much that one brings.
  bool follows_leader() {
    if (!leader_) return true;
    const bool is_whole = leader_->end() == RangeDownload::no_end;
    if (is_whole) set_->has_ranges = false;
    if (is_whole ? !leader_->is_over() : !leader_->has_begun()) return false;
    if (is_whole) next_object();
    leader_ = nullptr;
    return true;
  }

  void next_object() {
    ++next_;
    offset_ = 0;
  }

  void download(std::uint64_t end, std::size_t size_bytes) {
    auto download = std::make_shared<RangeDownload>(object_at(next_), offset_, end, [this] { note_news(); });
    parts_.push_back({download, next_, size_bytes, offset_ == 0 || offset_ == range_.offset});
    planned_bytes_ += size_bytes;
    io_.fibrils().start(
        [self = shared_from_this(), download](NativeFibril& fibril) { download->run(fibril, self->set_->server); });
  }

  // Returns false if there is nothing to do for now.
  bool hand_over() {
    if (parts_.empty()) {
      has_claim_ = false;
      intake.end();
      return false;
    }
    Part& part = parts_.front();
    // No range can begin beyond the listed size, so the rest of such an object must not be split.
    if (part.download->exceeds_size()) set_->has_ranges = false;
    if (!part.download->held().empty()) {
      copy_bytes(part);
      has_claim_ = intake.go_on();
    } else if (!part.download->is_over()) {
      return false;
    } else if (!part.download->fault().empty()) {
      intake.fail(part.download->fault());
      stop();
    } else {
      if (part.download->end() == range_.expected_end) has_stopped_at_range_end_ = true;
      planned_bytes_ -= part.size_bytes;
      ++parts_given_;
      parts_.pop_front();
    }
    return true;
  }

  void copy_bytes(Part& part) {
    const std::span<char> room = intake.room();
    // The line end between two objects comes with the first bytes of the second.
    const std::size_t separator = part.begins_object && !ends_line_ ? 1 : 0;
    room[0] = '\n';
    if (std::exchange(part.begins_object, false)) intake.begin_text(separator, part.object);
    const std::string_view bytes = part.download->held().substr(0, room.size() - separator);
    std::memcpy(room.data() + separator, bytes.data(), bytes.size());
    ends_line_ = bytes.ends_with('\n');
    part.download->take(bytes.size());
    intake.commit(separator + bytes.size());
  }

  IoThread& io_;
  const std::shared_ptr<ObjectSet> set_;
  const Numbers kept_;  // Unless it is null, only these objects of the set are read.
  const vm::TextRange range_;
  std::size_t next_;  // This object is planned up to offset_.
  std::uint64_t offset_;
  std::deque<Part> parts_;
  std::shared_ptr<RangeDownload> leader_;
  std::size_t planned_bytes_ = 0, parts_given_ = 0;
  bool has_claim_ = false, has_news_ = false, is_stopped_ = false, ends_line_ = true;
  std::atomic<bool> has_stopped_at_range_end_{false};
};

}  // namespace

UrlTerms url_terms_of(const ChunkProducer& producer) {
  const auto* const objects = dynamic_cast<const ObjectProducer*>(&producer);
  return objects ? objects->server().terms_for_agents() : UrlTerms();
}

std::uint64_t key_generation_of(const ChunkProducer& producer) {
  const auto* const objects = dynamic_cast<const ObjectProducer*>(&producer);
  const AwsKeys* const keys = objects ? objects->server().keys() : nullptr;
  return keys ? keys->generation() : 0;
}

OpenedFlow make_object_flow(IoThread& io, std::shared_ptr<ObjectSet> set) {
  auto flow = std::make_shared<Flow>();
  flow->from = Flow::From::objects;
  flow->total = set->total_bytes;
  for (const RemoteObject& object : set->objects) {
    flow->paths.push_back(object.name);
    if (object.version.size_bytes) flow->sizes.push_back(*object.version.size_bytes);
    if (object.version.is_identified()) flow->versions.push_back(object.version.etag + object.version.modified);
    if (!object.has_ranges || !object.version.is_identified()) set->has_ranges = false;
  }
  const vm::TextRange all{0, set->objects.size()};
  if (flow->sizes.size() < all.end) flow->sizes.clear();
  flow->tables = std::move(set->tables);
  std::vector<std::string> warnings = std::move(set->warnings);
  return {std::make_shared<ObjectProducer>(io, std::move(set), all), std::move(flow), std::move(warnings)};
}

}  // namespace m31::runtime
