// RangeDownload: fetches a range of an object, or all of it, and keeps the bytes until they are taken. After a broken
// connection it goes on where it was. It fails rather than mix two versions of the object.
//
// It is used on the I/O thread.
#pragma once

#include <functional>
#include <limits>
#include <memory>

#include "runtime/drivers/objects/object_server.h"
#include "runtime/drivers/objects/remote_object.h"

namespace m31::runtime {

class RangeDownload {
 public:
  static constexpr std::uint64_t no_end = std::numeric_limits<std::uint64_t>::max();
  // A download pauses while it holds so much, which is also the size of a range.
  static constexpr std::size_t held_bytes_max = std::size_t{4} << 20;

  // `on_news` is called when bytes have come and at the end, perhaps from within libcurl.
  RangeDownload(RemoteObject& object, std::uint64_t begin, std::uint64_t end, std::function<void()> on_news)
      : object_(object), begin_(begin), end_(end), position_(begin), on_news_(std::move(on_news)) {}

  void run(NativeFibril& self, ObjectServer& server);
  void cancel();

  // Once it has bytes, it is known whether the server honours ranges. If it does not, the first range of an object has
  // become the whole of it.
  bool has_begun() const { return position_ > begin_; }
  std::uint64_t end() const { return end_; }
  // A server that decompresses an object sends more than its listing reported.
  bool exceeds_size() const { return position_ > object_.version.size_bytes.value_or(no_end); }
  std::string_view held() const { return std::string_view(bytes_).substr(taken_); }
  void take(std::size_t count);
  bool is_over() const { return is_over_; }
  const std::string& fault() const { return fault_; }  // It is empty unless the download has failed.

 private:
  HttpHeaders begin_try();
  BodyWish add(const HttpResponse& head, std::string_view bytes);
  bool accepts(const HttpResponse& head);
  bool fail(std::string_view why);

  RemoteObject& object_;
  const std::uint64_t begin_;
  std::uint64_t end_, position_;
  const std::function<void()> on_news_;
  NativeFibril* fibril_ = nullptr;
  std::string bytes_;
  std::size_t taken_ = 0;
  // These are about the current try.
  bool has_asked_for_range_ = false, has_head_ = false, is_unpacked_ = false;
  std::uint64_t unwanted_bytes_ = 0;
  bool is_cancelled_ = false, is_over_ = false;
  std::string fault_;
};

}  // namespace m31::runtime
