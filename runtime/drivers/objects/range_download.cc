#include "runtime/drivers/objects/range_download.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace m31::runtime {
namespace {

constexpr std::string_view was_replaced = "it was replaced while the flow was running; run the flow again";
constexpr const char* was_deleted =
    "; it was deleted or its table was replaced while the flow was running; run the flow again";

}  // namespace

void RangeDownload::run(NativeFibril& self, ObjectServer& server) {
  fibril_ = &self;
  const ObjectServer::Request request{
      object_.name, object_.target, [this] { return begin_try(); },
      [this](const HttpResponse& head, std::string_view bytes) { return add(head, bytes); }, &position_};
  // A server may send less than was asked for.
  while (position_ < end_ && fault_.empty() && !is_cancelled_) {
    const std::uint64_t before = position_;
    const auto response = server.ask(self, request);
    if (!response)
      fault_ = response.error().message + (response.error().kind == ErrorKind::not_found ? was_deleted : "");
    else if (response->status >= 300)
      fail(was_replaced);
    else if (!has_head_)
      accepts(*response);
    // Only the end of such a body shows where the object ends, which may be before this range.
    if (is_unpacked_ && (unwanted_bytes_ == 0 || position_ == begin_)) break;
    if (end_ == no_end && position_ >= object_.version.size_bytes.value_or(0) && unwanted_bytes_ == 0) break;
    if (position_ == before && position_ < end_) fail("the server sent fewer bytes than the object's size");
  }
  fibril_ = nullptr;
  is_over_ = true;
  on_news_();
}

void RangeDownload::cancel() {
  is_cancelled_ = true;
  if (fibril_) fibril_->cancel();
}

void RangeDownload::take(std::size_t count) {
  taken_ += count;
  if (taken_ < bytes_.size()) return;
  if (bytes_.size() >= held_bytes_max && fibril_) fibril_->wake();
  bytes_.clear();
  taken_ = 0;
}

HttpHeaders RangeDownload::begin_try() {
  has_head_ = is_unpacked_ = false;
  HttpHeaders headers;
  const std::uint64_t size_bytes = object_.version.size_bytes.value_or(0);
  has_asked_for_range_ =
      object_.has_ranges && (position_ > 0 || end_ < size_bytes) && position_ < std::min(end_, size_bytes);
  if (has_asked_for_range_)
    headers.emplace_back("Range", fmt::format("bytes={}-{}", position_, std::min(end_, size_bytes) - 1));
  if (object_.version.etag.starts_with('"')) headers.emplace_back("If-Match", object_.version.etag);
  return headers;
}

// Not every server honours If-Match, and a redirect to another one drops it, so each response is checked too.
bool RangeDownload::accepts(const HttpResponse& head) {
  has_head_ = true;
  is_unpacked_ = is_unpacked_by_server(head);
  ObjectVersion version = ObjectVersion::of(head);
  if (is_unpacked_) version.size_bytes.reset();
  if (version.differs_from(object_.version)) return fail(was_replaced);
  const std::optional<std::uint64_t> offset = offset_of_body(head);
  if (!offset || *offset > position_) return fail("the server sent a different range than was requested");
  unwanted_bytes_ = position_ - *offset;
  if (unwanted_bytes_ > 0 && !object_.version.is_identified())
    return fail("the connection broke, and the server offers neither ranges nor an ETag to resume with");
  // A listing may lack the ETag. The first response then determines the version that all others must have.
  object_.version.complete_from(version);
  // A body of unknown length may be longer than the listed size, so the last range reads all of it.
  if (head.status != 206 && !version.size_bytes && end_ >= object_.version.size_bytes.value_or(0)) end_ = no_end;
  if (position_ > 0 || head.status == 206) return true;
  if (has_asked_for_range_) object_.has_ranges = false;
  if (!object_.has_ranges) end_ = no_end;
  return true;
}

BodyWish RangeDownload::add(const HttpResponse& head, std::string_view bytes) {
  if (!has_head_ && !accepts(head)) return BodyWish::stop;
  if (position_ == end_) return BodyWish::stop;
  if (bytes_.size() >= held_bytes_max) return BodyWish::pause;
  const std::size_t skipped = std::min<std::uint64_t>(unwanted_bytes_, bytes.size());
  unwanted_bytes_ -= skipped;
  bytes = bytes.substr(skipped, end_ - position_);
  if (bytes_.empty() && end_ != no_end) bytes_.reserve(end_ - position_);
  bytes_ += bytes;
  position_ += bytes.size();
  on_news_();
  return BodyWish::more;
}

bool RangeDownload::fail(std::string_view why) {
  if (fault_.empty()) fault_ = fmt::format("cannot read {}: {}", object_.name, why);
  return false;
}

}  // namespace m31::runtime
