// Frames over a byte stream: a length of four bytes, little-endian, and then so many bytes. Memory is taken for bytes
// as they come, not for what a length announces.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "runtime/base/io/event_loop.h"
#include "runtime/base/io/fd.h"

namespace m31::runtime {

class FrameReader {
 public:
  explicit FrameReader(std::size_t bytes_max) : bytes_max_(bytes_max) {}
  std::expected<void, std::string> read_some(int fd);  // with one system call; an error: the stream has ended
  std::expected<void, std::string> read_some(int fd,
                                             std::span<char> some);  // for a native fibril, whose stack is small
  std::optional<std::string_view> next();                            // valid until the next read
  bool is_oversized() const;                                         // the frame that comes next
  bool empty() const { return used_ == bytes_.size(); }
  std::size_t held_bytes() const { return bytes_.size(); }
  void drop_used();  // frees what `next` gave

 private:
  std::optional<std::size_t> next_length() const;

  std::size_t bytes_max_, used_ = 0;
  std::string bytes_;
};

void append_frame(std::string_view frame, std::string& to);

// For descriptors that block. Nothing, or false: the other side is gone.
std::optional<std::string_view> await_frame(int fd, FrameReader& reader);
bool write_frame(int fd, std::string_view frame);
// Returns whether one of the events of poll has come. A confined process can only wait for one descriptor at a time.
bool await_descriptor(int fd, short events, std::chrono::milliseconds longest);

// For an event loop. Its handlers may destroy it; none is called from inside `send`.
class FrameStream {
 public:
  struct Handlers {
    std::function<void(std::string_view frame)> came;
    std::function<void(const std::string& why)> ended;  // must destroy it
  };
  // `out` is not open where `in` is a socket.
  FrameStream(EventLoop& loop, Fd in, Fd out, std::size_t bytes_max, Handlers handlers);
  ~FrameStream();
  FrameStream(const FrameStream&) = delete;

  void send(std::string_view frame);
  void pause(bool is_paused);  // its socket; frames that were read already still come
  std::size_t held_bytes() const { return unsent_.size() + receiving_->reader.held_bytes(); }
  std::size_t received_bytes() const { return receiving_->reader.held_bytes(); }  // It only counts those that it holds.
  std::size_t unsent_bytes() const { return unsent_.size() - sent_; }

 private:
  struct Receiving {  // outlives the stream while a handler runs
    FrameReader reader;
    Handlers handlers;
    bool is_destroyed = false;
  };
  void watch();
  void receive();
  void flush();

  EventLoop& loop_;
  Fd in_, out_;
  std::shared_ptr<Receiving> receiving_;
  std::string unsent_;
  std::size_t sent_ = 0;
  bool waits_to_send_ = false, is_paused_ = false;
};

}  // namespace m31::runtime
