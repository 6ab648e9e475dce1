#include "runtime/sessions/services/question_port.h"

#include <sys/epoll.h>

#include "kernel/data/codec.h"
#include "runtime/base/io/descriptor_limit.h"

namespace m31::runtime::services {
namespace {

constexpr std::size_t connections_max = 1000;
constexpr std::chrono::milliseconds resume_tried_every{5};

}  // namespace

Asked::Asked(std::shared_ptr<Caller> from, Question asked) : caller(std::move(from)), question(std::move(asked)) {
  caller->held_bytes += question.counted_bytes();
}

Asked::~Asked() { caller->held_bytes -= question.counted_bytes(); }

void QuestionPort::open() {
  raise_descriptor_limit(connections_max);
  io_.post([this, alive = shared_from_this()] {
    io_.loop().watch(listener_.get(), EPOLLIN, [this](std::uint32_t) { accept(); });
  });
}

void QuestionPort::close() {
  io_.post([this, alive = shared_from_this()] {
    io_.loop().unwatch(listener_.get());
    listener_.reset();
    connections_.clear();
  });
}

void QuestionPort::respond(const Caller& to, const Response& response) {
  io_.post([this, alive = shared_from_this(), id = to.connection, frame = codec::encode(response)] {
    if (const auto found = connections_.find(id); found != connections_.end()) found->second.stream->send(frame);
  });
}

// A caller for which there is no room tries again.
void QuestionPort::accept() {
  Fd socket(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  if (!socket.is_open() || connections_.size() >= connections_max) return;
  const std::uint64_t id = ++last_connection_;
  FrameStream::Handlers handlers{[this, id](std::string_view frame) { on_frame(id, frame); },
                                 [this, id](const std::string&) { hang_up(id); }};
  connections_[id].stream =
      std::make_unique<FrameStream>(io_.loop(), std::move(socket), Fd(), frame_bytes_max, std::move(handlers));
}

void QuestionPort::on_frame(std::uint64_t id, std::string_view frame) {
  Connection& connection = connections_.at(id);
  if (!connection.caller) {
    auto visitor = codec::decode<Visitor>(frame);
    if (!visitor) return hang_up(id);
    connection.caller = std::make_shared<Caller>();
    connection.caller->connection = id;
    connection.caller->visitor = std::move(*visitor);
    return;
  }
  auto question = codec::decode<Question>(frame);
  if (!question || question->number == 0 || question->service.size() > frame_bytes_max - body_bytes_max)
    return hang_up(id);
  take_(std::make_shared<Asked>(connection.caller, std::move(*question)));
  if (!connection.is_paused) throttle(id);
}

void QuestionPort::throttle(std::uint64_t id) {
  const auto found = connections_.find(id);
  if (found == connections_.end()) return;
  auto& [stream, caller, is_paused] = found->second;
  const bool is_full = caller->held_bytes + stream->unsent_bytes() > held_by_caller_bytes_max;
  if (std::exchange(is_paused, is_full) != is_full) stream->pause(is_full);
  if (is_full) io_.after(resume_tried_every, [self = shared_from_this(), id] { self->throttle(id); });
}

void QuestionPort::hang_up(std::uint64_t id) {
  if (const auto gone = connections_.extract(id); gone.mapped().caller) gone.mapped().caller->has_left = true;
}

}  // namespace m31::runtime::services
