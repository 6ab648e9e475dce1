#include "runtime/sessions/remote/session_client.h"

#include <fcntl.h>
#include <sys/epoll.h>

#include "kernel/data/codec.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/base/io/local_sockets.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/cluster/wire/value_codec.h"
#include "runtime/execution/node/node.h"

namespace m31::runtime {

namespace {
constexpr int input_chunk_bytes = 1 << 20;
constexpr std::chrono::milliseconds reconnect_after{100}, restart_after{10}, ask_again_after{250};
constexpr unsigned silent_seconds_max = 4, unanswered_seconds_max = 2, first_attempts_max = 3;
// This is enough for a member that has just started to adopt a session.
constexpr std::uint64_t first_attach_patience_ns = 30'000'000'000;
}  // namespace

SessionClient::SessionClient(IoThread& io, Node& node, std::string agent, SessionRequest request,
                             const SessionOptions& options, Handlers handlers)
    : io_(io),
      node_(node),
      search_(std::move(agent)),
      request_(std::move(request)),
      attach_{.face = random_word(),
              .client = machine_name(),
              .stream_value = static_cast<std::uint8_t>(options.stream_value),
              .arguments = options.arguments},
      input_fd_(options.stdin_fd),
      handlers_(std::move(handlers)) {}

void SessionClient::connect() {
  if (has_ended_) return;
  silent_seconds_ = 0;
  TunnelEnd end = node_.constellation()->open(search_.agent(), Service::attach, codec::encode(request_));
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
  silent_seconds_ = 0;
  if (std::holds_alternative<attach::Alive>(*message)) return;
  if (auto* durable = std::get_if<attach::Durable>(&*message)) return on_durable(std::move(*durable));
  if (const auto* elsewhere = std::get_if<attach::Elsewhere>(&*message)) return on_elsewhere(*elsewhere);
  if (const auto* goodbye = std::get_if<attach::Goodbye>(&*message)) return end(printable(goodbye->why));
  if (const auto* welcome = std::get_if<attach::Welcome>(&*message)) return on_welcome(*welcome);
  if (std::holds_alternative<attach::WantInput>(*message)) {
    wants_input_ = true;
    return watch_input();
  }
  if (auto* some = std::get_if<attach::Entries>(&*message)) return on_entries(std::move(*some));
  handlers_.came(std::move(*message));
}

void SessionClient::on_entries(attach::Entries some) {
  if (some.first != attach_.next) return end("its events have a gap before number " + std::to_string(some.first));
  attach_.next += some.entries.size();
  next_origin_ = std::max(next_origin_, origins_.origin_of(attach_.next - 1) + 1);
  const std::uint64_t known = std::clamp(new_from_, some.first, attach_.next) - some.first;
  some.entries.erase(some.entries.begin(), some.entries.begin() + static_cast<std::ptrdiff_t>(known));
  some.first += known;
  handlers_.came(std::move(some));
}

void SessionClient::on_durable(attach::Durable durable) {
  is_durable_ = true;
  if (!durable.ticket.empty() && !std::exchange(watches_silence_, true)) watch_silence();
  const bool is_new = std::exchange(origins_, durable.origins).first != durable.origins.first;
  if (!attach_.resumes) return handlers_.came(std::move(durable));
  is_new_epoch_ |= is_new;
  if (is_new) new_from_ = origins_.number_from(next_origin_);
}

void SessionClient::on_elsewhere(const attach::Elsewhere& elsewhere) {
  is_durable_ = request_.must_exist = true;
  if (!std::exchange(watches_silence_, true)) watch_silence();
  if (gives_up_ns_ == 0) gives_up_ns_ = monotonic_ns() + first_attach_patience_ns;
  if (!attach_.resumes) {
    if (!elsewhere.agent.empty() && !is_ready(elsewhere.agent) && !elsewhere.may_adopt)
      return end(printable(elsewhere.why));
    if (monotonic_ns() > gives_up_ns_) return end(printable(elsewhere.why));
  } else if (elsewhere.agent.empty() && std::exchange(last_reason_, elsewhere.why) != elsewhere.why) {
    handlers_.note(printable(elsewhere.why));
  }
  disconnect();
  connect_again(elsewhere.agent, attach_.resumes ? ask_again_after : reconnect_after);
}

bool SessionClient::is_ready(const std::string& agent) {
  if (std::ranges::count(node_.constellation()->members_behind(), agent) > 0) return true;
  return std::ranges::any_of(node_.constellation()->agents(), [&](const AgentInfo& each) {
    return each.status.name == agent && each.status.state == WorkerStatus::State::ready;
  });
}

// An agent that has been upgraded never accepts this shell again. Another member may still adopt the session.
std::string SessionClient::why_out_of_reach() {
  if (last_owner_.empty() || is_ready(last_owner_)) return {};
  const auto listed = node_.constellation()->candidates(last_owner_);
  std::string why = listed ? "" : listed.error();
  for (const AgentInfo& each : node_.constellation()->agents())
    if (each.status.name == last_owner_) why = each.status.why;
  if (!why.ends_with(install_same_build)) return {};
  if (upgraded_ns_ == 0) upgraded_ns_ = monotonic_ns();
  if (search_.has_others() && monotonic_ns() < upgraded_ns_ + first_attach_patience_ns) return {};
  why.resize(why.size() - install_same_build.size());
  return "its agent was upgraded (" + why + "): attach with the new build to see the rest";
}

void SessionClient::connect_again(const std::string& owner, std::chrono::milliseconds delay) {
  if (!owner.empty()) last_owner_ = owner;
  io_.after(delay, [this, owner] {
    if (const std::string why = why_out_of_reach(); !why.empty()) return end(why);
    search_.go_on(owner, [this](const std::string& agent) { return is_ready(agent); });
    connect();
  });
}

// A process that has been stopped keeps its connection open, and another member adopts its session meanwhile.
void SessionClient::watch_silence() {
  io_.after(std::chrono::seconds(1), [this] { watch_silence(); });
  if (!stream_ || !search_.has_others()) return;
  if (std::exchange(held_bytes_, stream_->held_bytes()) != stream_->held_bytes()) silent_seconds_ = 0;
  if (++silent_seconds_ <= (is_attached_ ? silent_seconds_max : unanswered_seconds_max)) return;
  search_.was_silent();
  on_closed({TunnelClosing::Kind::lost, search_.agent() + " does not answer"});
}

void SessionClient::on_welcome(const attach::Welcome& welcome) {
  is_attached_ = request_.must_exist = true;
  search_.was_found();
  last_reason_.clear();
  last_owner_ = search_.agent();
  upgraded_ns_ = 0;
  handlers_.attached(search_.agent());
  if (!std::exchange(attach_.resumes, true)) {
    attach_.next = welcome.first;
    next_origin_ = origins_.origin_of(welcome.first);
    last_cell_ = welcome.cells;
    return handlers_.came(welcome);
  }
  // A session that was restarted says so itself.
  const bool is_new_epoch = std::exchange(is_new_epoch_, false);
  if (is_new_epoch)
    attach_.next = welcome.first;
  else
    handlers_.note("attached again");
  heard(heard_);
  if (cell_.number > welcome.cells && (!is_new_epoch || (is_in_cell_ && cell_.number == welcome.cells + 1)))
    return send_cell();
  if (is_new_epoch && last_cell_ > welcome.cells) handlers_.lost_cells(last_cell_);
  cell_ = {};
}

void SessionClient::on_closed(const TunnelClosing& closing) {
  const bool has_closed = closing.kind == TunnelClosing::Kind::done, was_attached = is_attached_;
  const bool is_refused = closing.kind == TunnelClosing::Kind::refused && search_.was_refused();
  // The process may have died just now, and only its successor can say whether the session is durable.
  if (has_closed && !attach_.resumes && !is_durable_ && !is_leaving_ && !request_.name.empty() &&
      ++first_attempts_ < first_attempts_max) {
    disconnect();
    return connect_again("", reconnect_after);
  }
  // One that closes may have had no room for its Goodbye: it is asked once more.
  const bool is_over = is_durable_ ? !attach_.resumes && monotonic_ns() > gives_up_ns_
                                   : !attach_.resumes || (has_closed && !was_attached);
  if (is_leaving_ || request_.name.empty() || is_refused || is_over)
    return end(is_leaving_ ? "detached" : has_closed ? std::string(session_has_died) : closing.text);
  disconnect();
  if (was_attached && !has_closed)
    handlers_.note("the link is lost (" + closing.text + "), but the session " +
                   (search_.has_others() ? "will go on" : "keeps running") +
                   "; reconnecting (press Ctrl-C to give up)");
  const bool is_restarting = is_durable_ && was_attached && has_closed;
  connect_again(is_restarting ? search_.agent() : "", is_restarting ? restart_after : reconnect_after);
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

void SessionClient::eval(attach::EvalWithModules cell) {
  last_cell_ = cell.number;
  cell_ = std::move(cell);
  send_cell();
}

void SessionClient::send_cell() { cell_.modules.empty() ? send(static_cast<const attach::Eval&>(cell_)) : send(cell_); }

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
