// QuestionPort: accepts the callers of a session's services, and reads their questions. It stops reading from a caller
// whose questions or answers are piling up.
//
// Thread: the functions may be called on any. The connections belong to the I/O thread, which also calls `take`.
#pragma once

#include <atomic>
#include <map>

#include "runtime/base/io/frame_stream.h"
#include "runtime/base/io/io_thread.h"
#include "runtime/execution/services/protocol.h"

namespace m31::runtime::services {

struct Caller {
  std::uint64_t connection = 0;
  Visitor visitor;
  std::atomic<bool> has_left{false};
  std::atomic<std::size_t> held_bytes{0};
};

// A question counts against its caller for as long as it exists.
struct Asked {
  Asked(std::shared_ptr<Caller> from, Question asked);
  ~Asked();
  Asked(const Asked&) = delete;

  const std::shared_ptr<Caller> caller;
  const Question question;
};

class QuestionPort : public std::enable_shared_from_this<QuestionPort> {
 public:
  using Take = std::function<void(std::shared_ptr<Asked>)>;
  QuestionPort(IoThread& io, Fd listener, Take take)
      : io_(io), listener_(std::move(listener)), take_(std::move(take)) {}

  void open();
  void respond(const Caller& to, const Response& response);
  void close();

 private:
  struct Connection {
    std::unique_ptr<FrameStream> stream;
    std::shared_ptr<Caller> caller;  // It is null before the first frame.
    bool is_paused = false;
  };
  void accept();
  void on_frame(std::uint64_t id, std::string_view frame);
  void throttle(std::uint64_t id);
  void hang_up(std::uint64_t id);

  IoThread& io_;
  Fd listener_;
  const Take take_;
  std::map<std::uint64_t, Connection> connections_;
  std::uint64_t last_connection_ = 0;
};

}  // namespace m31::runtime::services
