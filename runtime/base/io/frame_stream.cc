#include "runtime/base/io/frame_stream.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>

namespace m31::runtime {

namespace {

constexpr std::size_t length_bytes = 4, read_at_once_bytes = std::size_t{128} << 10;
constexpr std::size_t kept_capacity_bytes = std::size_t{1} << 20;

void erase_front(std::string& bytes, std::size_t& count) {
  if (count == 0) return;
  bytes.erase(0, std::exchange(count, 0));
  if (bytes.capacity() > kept_capacity_bytes + 4 * bytes.size()) bytes.shrink_to_fit();
}

}  // namespace

void append_frame(std::string_view frame, std::string& to) {
  for (std::size_t i = 0; i < length_bytes; ++i) to += static_cast<char>(frame.size() >> (8 * i));
  to += frame;
}

std::expected<void, std::string> FrameReader::read_some(int fd) {
  std::array<char, read_at_once_bytes> some;
  return read_some(fd, some);
}

std::expected<void, std::string> FrameReader::read_some(int fd, std::span<char> some) {
  drop_used();
  const ssize_t count = ::read(fd, some.data(), some.size());
  if (count == 0) return std::unexpected(empty() ? "the connection was closed" : "an unfinished frame");
  if (count < 0 && errno != EINTR && errno != EAGAIN) return std::unexpected(system_message(errno));
  try {
    if (count > 0) bytes_.append(some.data(), static_cast<std::size_t>(count));
  } catch (const std::bad_alloc&) {
    return std::unexpected("there is not enough memory for a frame");
  }
  return {};
}

void FrameReader::drop_used() { erase_front(bytes_, used_); }

std::optional<std::size_t> FrameReader::next_length() const {
  if (bytes_.size() - used_ < length_bytes) return std::nullopt;
  std::size_t length = 0;
  for (std::size_t i = 0; i < length_bytes; ++i)
    length |= std::size_t{static_cast<unsigned char>(bytes_[used_ + i])} << (8 * i);
  return length;
}

bool FrameReader::is_oversized() const { return next_length().value_or(0) > bytes_max_; }

std::optional<std::string_view> FrameReader::next() {
  const auto length = next_length();
  if (!length || *length > bytes_max_ || bytes_.size() - used_ - length_bytes < *length) return std::nullopt;
  used_ += length_bytes + *length;
  return std::string_view(bytes_).substr(used_ - *length, *length);
}

std::optional<std::string_view> await_frame(int fd, FrameReader& reader) {
  for (;;) {
    if (const auto frame = reader.next()) return frame;
    if (reader.is_oversized() || !reader.read_some(fd)) return std::nullopt;
  }
}

bool write_frame(int fd, std::string_view frame) {
  std::string bytes;
  append_frame(frame, bytes);
  return write_all(fd, bytes);
}

bool await_descriptor(int fd, short events, std::chrono::milliseconds longest) {
  pollfd awaited{.fd = fd, .events = events};
  const timespec time{longest.count() / 1000, longest.count() % 1000 * 1'000'000};
  return ::ppoll(&awaited, 1, &time, nullptr) > 0;
}

FrameStream::FrameStream(EventLoop& loop, Fd in, Fd out, std::size_t bytes_max, Handlers handlers)
    : loop_(loop),
      in_(std::move(in)),
      out_(std::move(out)),
      receiving_(std::make_shared<Receiving>(Receiving{FrameReader(bytes_max), std::move(handlers)})) {
  ::fcntl(in_.get(), F_SETFL, O_NONBLOCK);
  if (out_.is_open()) ::fcntl(out_.get(), F_SETFL, O_NONBLOCK);
  watch();
}

FrameStream::~FrameStream() {
  receiving_->is_destroyed = true;
  loop_.unwatch(in_.get());
  loop_.unwatch(out_.get());
}

void FrameStream::pause(bool is_paused) {
  if (std::exchange(is_paused_, is_paused) != is_paused) watch();
}

void FrameStream::watch() {
  if (is_paused_) return loop_.unwatch(in_.get());
  const bool is_socket = !out_.is_open();
  loop_.watch(in_.get(), is_socket && waits_to_send_ ? EPOLLIN | EPOLLOUT : EPOLLIN, [this](std::uint32_t events) {
    if (events & EPOLLOUT) flush();
    if (events != EPOLLOUT) receive();
  });
  if (!is_socket && waits_to_send_)
    loop_.watch(out_.get(), EPOLLOUT, [this](std::uint32_t) { flush(); });
  else
    loop_.unwatch(out_.get());
}

void FrameStream::receive() {
  const std::shared_ptr<Receiving> receiving = receiving_;
  auto& [reader, handlers, is_destroyed] = *receiving;
  if (const auto read = reader.read_some(in_.get()); !read) return handlers.ended(read.error());
  while (const auto frame = reader.next()) {
    handlers.came(*frame);
    if (is_destroyed) return;
  }
  reader.drop_used();
  if (reader.is_oversized()) handlers.ended("an oversized frame");
}

void FrameStream::send(std::string_view frame) {
  append_frame(frame, unsent_);
  if (!waits_to_send_) flush();
}

void FrameStream::flush() {
  const char* bytes = unsent_.data() + sent_;
  const ssize_t count = out_.is_open() ? ::write(out_.get(), bytes, unsent_bytes())
                                       : ::send(in_.get(), bytes, unsent_bytes(), MSG_NOSIGNAL);
  if (count >= 0)
    sent_ += static_cast<std::size_t>(count);
  else if (errno != EAGAIN && errno != EINTR)
    sent_ = unsent_.size();  // reading will find that it has ended
  if (sent_ >= unsent_bytes()) erase_front(unsent_, sent_);
  if (waits_to_send_ == !unsent_.empty()) return;
  waits_to_send_ = !unsent_.empty();
  watch();
}

}  // namespace m31::runtime
