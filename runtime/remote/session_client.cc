#include "runtime/remote/session_client.h"

#include <fcntl.h>
#include <sys/epoll.h>

#include "kernel/data/codec.h"
#include "runtime/concurrency/random.h"
#include "runtime/constellation/constellation.h"
#include "runtime/node/node.h"
#include "runtime/wire/local_sockets.h"
#include "runtime/wire/value_codec.h"

namespace m31::runtime {

namespace {
constexpr int input_chunk_bytes = 1 << 20;
}

SessionClient::SessionClient(IoThread& io, Node& node, std::string agent, SessionRequest request,
                             const SessionOptions& options, Handlers handlers)
    : io_(io),
      node_(node),
      agent_(std::move(agent)),
      request_(std::move(request)),
      attach_{.face = random_word(),
              .client = machine_name(),
              .stream_value = static_cast<std::uint8_t>(options.stream_value),
              .arguments = options.arguments},
      input_fd_(options.stdin_fd),
      handlers_(std::move(handlers)) {}

void SessionClient::connect() {
  if (has_ended_) return;
  TunnelEnd end = node_.constellation()->open(agent_, Service::attach, codec::encode(request_));
  if (!end.socket.is_open()) return on_closed({TunnelClosing::Kind::lost, end.closing.get().text});
  FrameStream::Handlers handlers{
      [this](std::string_view frame) { on_frame(frame); },
      [this, closing = end.closing](const std::string& why) { on_closed(closing_or(closing, why)); }};
  stream_ = std::make_unique<FrameStream>(io_.loop(), std::move(end.socket), Fd(), session_message_bytes_max,
                                          std::move(handlers));
  stream_->send(codec::encode(attach::ToSession(attach_)));
}

void SessionClient::send(const attach::ToSession& message) {
  if (is_attached_) stream_->send(codec::encode(message));
}

void SessionClient::on_frame(std::string_view frame) {
  auto message = codec::decode<attach::FromSession>(frame);
  if (!message) return end("it sent a malformed message");
  if (const auto* goodbye = std::get_if<attach::Goodbye>(&*message)) return end(printable(goodbye->why));
  if (const auto* welcome = std::get_if<attach::Welcome>(&*message)) return on_welcome(*welcome);
  if (std::holds_alternative<attach::WantInput>(*message)) {
    wants_input_ = true;
    return watch_input();
  }
  if (const auto* some = std::get_if<attach::Entries>(&*message)) {
    if (some->first != attach_.next) return end("its events have a gap before number " + std::to_string(some->first));
    attach_.next += some->entries.size();
  }
  handlers_.came(std::move(*message));
}

void SessionClient::on_welcome(const attach::Welcome& welcome) {
  is_attached_ = request_.must_exist = true;
  if (!std::exchange(attach_.resumes, true)) {
    attach_.next = welcome.first;
    return handlers_.came(welcome);
  }
  handlers_.note("attached again");
  heard(heard_);
  if (cell_.number > welcome.cells) send(cell_);
}

void SessionClient::on_closed(const TunnelClosing& closing) {
  const bool has_closed = closing.kind == TunnelClosing::Kind::done, was_attached = is_attached_;
  // One that closes may have had no room for its Goodbye: it is asked once more.
  if (is_leaving_ || request_.name.empty() || !attach_.resumes || closing.kind == TunnelClosing::Kind::refused ||
      (has_closed && !was_attached))
    return end(is_leaving_ ? "detached" : has_closed ? std::string(session_has_died) : closing.text);
  disconnect();
  if (was_attached && !has_closed)
    handlers_.note("the link is lost (" + closing.text +
                   "), but the session keeps running; reconnecting (press Ctrl-C to give up)");
  io_.after(std::chrono::milliseconds(100), [this] { connect(); });
}

void SessionClient::disconnect() {
  stream_.reset();
  is_attached_ = wants_input_ = false;
  watch_input();
  cancel_calls(std::nullopt);
}

void SessionClient::end(const std::string& why) {
  disconnect();
  if (!std::exchange(has_ended_, true)) handlers_.came(attach::Goodbye{why});
}

void SessionClient::detach() {
  is_leaving_ = true;
  is_attached_ ? send(attach::Detach{}) : end({});
}

void SessionClient::eval(attach::Eval cell) { send(cell_ = std::move(cell)); }
void SessionClient::heard(std::uint64_t next) { send(attach::Heard{heard_ = next}); }

void SessionClient::interrupt() {
  if (is_in_cell_) is_attached_ ? send(attach::Interrupt{}) : end("it cannot be reached, and keeps running");
}

void SessionClient::serve(const attach::DriverCall& message) {
  if (message.operation.empty()) return cancel_calls(message.fibril);
  if (!is_attached_ || calls_.contains(message.id)) return;
  const std::string name = message.operation.substr(0, message.operation.find('.'));
  Driver* driver = attach::is_face_driver(name) ? node_.driver(name) : nullptr;
  auto call = attach::decode_call(message);
  if (!driver || !call)
    return send(attach::DriverReply{message.id, message.operation + ": this operation is not available here", true});
  calls_[message.id] = {driver, message.fibril};
  driver->call(std::move(*call), [this, id = message.id](const Reply& reply) {
    io_.post([this, id, reply] {
      if (calls_.erase(id))
        send(reply ? attach::DriverReply{id, encode_value(*reply)}
                   : attach::DriverReply{id, reply.error().message, true, reply.error().kind});
    });
  });
}

void SessionClient::cancel_calls(std::optional<std::uint64_t> fibril) {
  std::erase_if(calls_, [&](const auto& each) {
    const bool is_meant = !fibril || each.second.fibril == fibril;
    if (is_meant) each.second.driver->cancel(each.second.fibril);
    return is_meant;
  });
}

void SessionClient::set_in_cell(bool is_in_cell) {
  is_in_cell_ = is_in_cell;
  watch_input();
}

void SessionClient::set_terminal_lent(bool is_lent) {
  is_terminal_lent_ = is_lent;
  watch_input();
}

void SessionClient::watch_input() {
  reads_terminal_ = wants_input_ && ::isatty(input_fd_) == 1;
  if (!wants_input_ || !is_in_cell_ || (reads_terminal_ && is_terminal_lent_)) return io_.loop().unwatch(input_fd_);
  ::fcntl(input_fd_, F_SETPIPE_SZ, input_chunk_bytes);  // each chunk costs a round trip
  if (io_.loop().watch(input_fd_, EPOLLIN, [this](std::uint32_t) { read_input(); }) != 0) read_input();  // a file
}

void SessionClient::read_input() {
  const auto bytes = std::make_unique_for_overwrite<char[]>(input_chunk_bytes);
  const ssize_t count = ::read(input_fd_, bytes.get(), input_chunk_bytes);
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (count < 0) handlers_.note("cannot read standard input: " + system_message(errno));
  wants_input_ = false;
  watch_input();
  send(attach::Input{{bytes.get(), static_cast<std::size_t>(std::max<ssize_t>(count, 0))}, count < 0});
}

}  // namespace m31::runtime
