#include "runtime/sidecars/serve/http_server.h"

#include <microhttpd.h>
#include <poll.h>
#include <sys/epoll.h>

#include <algorithm>

#include "runtime/sidecars/serve/certificates.h"

namespace m31::runtime::serve {

using namespace std::chrono_literals;
using publish::Piece;
using publish::Response;
using State = Connection::Exchange::State;

namespace {

constexpr auto tick_every = 250ms, suspend_after = 2ms;
constexpr auto request_within = 10s, comment_every = 15s, stop_within = 1s;
constexpr unsigned unread_seconds_max = 60, requests_per_frame_max = 8;
constexpr std::size_t connection_bytes = std::size_t{32} << 10, frame_bytes_max = std::size_t{1} << 30;

Connection& connection_of(MHD_Connection* handle) {
  return *static_cast<Connection*>(MHD_get_connection_info(handle, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context);
}

Connection::Bytes shared(std::string bytes) { return std::make_shared<const std::string>(std::move(bytes)); }

}  // namespace

HttpServer::HttpServer(EventLoop& loop)
    : loop_(loop),
      session_(loop, Fd(publish::control_descriptor), Fd(), frame_bytes_max,
               {.came =
                    [this](std::string_view frame) {
                      auto messages = publish::messages_in<publish::ToServer>(frame);
                      if (!messages) ::_exit(1);
                      for (publish::ToServer& message : *messages)
                        std::visit([this](auto& each) { take(std::move(each)); }, message);
                    },
                .ended = [](const std::string&) { ::_exit(0); }}) {}

void HttpServer::take(publish::Setup setup) {
  setup_ = std::move(setup);
  next_id_ = setup_.first_id;
  const std::string unusable = setup_.certificate ? use_certificate(*setup_.certificate) : "";
  tell(publish::Ready{unusable.empty() ? start_daemon() : "the certificate and its key cannot be used: " + unusable});
}

std::string HttpServer::start_daemon() {
  const MHD_AccessHandlerCallback on_request = [](void* self, MHD_Connection* handle, const char*, const char* method,
                                                  const char* version, const char* upload, std::size_t* size, void**) {
    Connection& connection = connection_of(handle);
    connection.exchange.knows_chunks = std::string_view(version) != MHD_HTTP_VERSION_1_0;
    const std::string_view bytes(upload, std::exchange(*size, 0));
    return static_cast<HttpServer*>(self)->handle(connection, method, bytes) ? MHD_YES : MHD_NO;
  };
  const MHD_NotifyConnectionCallback on_connection = [](void* self, MHD_Connection* handle, void** context,
                                                        MHD_ConnectionNotificationCode code) {
    static_cast<HttpServer*>(self)->note_connection(handle, context, code == MHD_CONNECTION_NOTIFY_STARTED);
  };
  const MHD_RequestCompletedCallback on_end = [](void* self, MHD_Connection* handle, void**,
                                                 MHD_RequestTerminationCode code) {
    static_cast<HttpServer*>(self)->end_exchange(connection_of(handle), code == MHD_REQUEST_TERMINATED_COMPLETED_OK);
  };
  // The handler only gets the path after it has been decoded, when %2F can no longer be told from a slash.
  void* (*const on_target)(void*, const char*, MHD_Connection*) = [](void*, const char* target,
                                                                     MHD_Connection* handle) -> void* {
    connection_of(handle).exchange.target = target ? target : "";
    return nullptr;
  };
  const bool uses_tls = setup_.certificate.has_value();
  std::array<MHD_OptionItem, 3> tls{};
  if (uses_tls) {
    tls[0] = {MHD_OPTION_HTTPS_CERT_CALLBACK2, 0, certificate_callback()};
    tls[1] = {MHD_OPTION_HTTPS_PRIORITIES, 0, const_cast<char*>("NORMAL:-VERS-TLS1.0:-VERS-TLS1.1")};
  }
  daemon_ = MHD_start_daemon(
      MHD_USE_EPOLL | MHD_USE_TURBO | MHD_ALLOW_SUSPEND_RESUME | (uses_tls ? MHD_USE_TLS : 0), 0, nullptr, nullptr,
      on_request, this, MHD_OPTION_LISTEN_SOCKET, publish::listener_descriptor, MHD_OPTION_CONNECTION_LIMIT,
      accepted_max, MHD_OPTION_CONNECTION_MEMORY_LIMIT, connection_bytes, MHD_OPTION_CONNECTION_TIMEOUT,
      unread_seconds_max, MHD_OPTION_NOTIFY_CONNECTION, on_connection, this, MHD_OPTION_NOTIFY_COMPLETED, on_end, this,
      MHD_OPTION_URI_LOG_CALLBACK, on_target, this, MHD_OPTION_ARRAY, tls.data(), MHD_OPTION_END);
  if (!daemon_) return "libmicrohttpd did not start";
  loop_.watch(MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd, EPOLLIN, [](std::uint32_t) {});
  tick();
  return {};
}

void HttpServer::take(publish::Tokens tokens) {
  setup_.tokens = std::move(tokens);
  for (auto& [handle, connection] : connections_)
    if (const std::string& hash = connection.exchange.admission.token_hash;
        !hash.empty() && std::ranges::count(setup_.tokens.hashes, hash) == 0)
      connection.drop();
}

void HttpServer::take(const publish::Certificate& certificate) { use_certificate(certificate); }

void HttpServer::take(Response response) {
  const auto found = by_id_.find(response.id);
  if (found == by_id_.end()) return;
  Connection& connection = *found->second;
  Connection::Exchange& exchange = connection.exchange;
  exchange.is_events = response.body == Response::Body::events;
  exchange.source = response.source;
  if (response.source) events_[response.source].readers.insert(&connection);
  if (response.source || response.body == Response::Body::whole) by_id_.erase(std::exchange(exchange.id, 0));
  if (response.body != Response::Body::whole) connection.add(shared(std::move(response.text)), Piece::End::no);
  exchange.admission.answer = std::move(response);
  connection.resume();
}

void HttpServer::take(Piece piece) {
  const Connection::Bytes bytes = shared(std::move(piece.bytes));
  if (piece.id < publish::first_request_id) {
    for (Connection* const reader : events_[piece.id].readers) {
      if (reader->is_dropped()) continue;
      reader->add(bytes, piece.end);
      if (reader->lags()) reader->drop();
    }
  } else if (const auto found = by_id_.find(piece.id); found != by_id_.end()) {
    found->second->add(bytes, piece.end);
  }
}

void HttpServer::take(publish::Drained asked) {
  if (asked.id < publish::first_request_id)
    events_[asked.id].is_asked = true;
  else
    asked_.insert(asked.id);
}

void HttpServer::take(publish::Stop) {
  stop_by_ = deadline_after(stop_within);
  if (daemon_) ::close(MHD_quiesce_daemon(daemon_));
  for (const auto& [source, events] : events_) take(Piece{source, "", Piece::End::complete});
}

void HttpServer::note_connection(MHD_Connection* handle, void** context, bool has_started) {
  if (has_started) {
    if (connections_.size() >= connections_max) make_room();
    *context = &connections_.try_emplace(handle, handle).first->second;
  } else {
    end_exchange(connection_of(handle), false);
    connections_.erase(handle);
  }
}

// Clients without a token can hold connections, so the one that has been sending a request for longest gives way.
void HttpServer::make_room() {
  Connection* oldest = nullptr;
  for (auto& [handle, each] : connections_)
    if (each.exchange.state == State::reading_head && !each.is_dropped() &&
        (!oldest || each.exchange.since < oldest->exchange.since))
      oldest = &each;
  if (oldest) oldest->drop();
}

bool HttpServer::begin_request(Connection& connection, std::string_view method) {
  Connection::Exchange& exchange = connection.exchange;
  exchange.state = State::reading_body;
  exchange.is_head = method == "HEAD";
  exchange.admission = admit(connection.head(method), setup_);
  const auto is_in_use = [](const auto& each) {
    return !each.second.is_dropped() && each.second.exchange.state != State::reading_head;
  };
  if (!exchange.admission.answer && connections_.size() > connections_max &&
      std::ranges::count_if(connections_, is_in_use) > connections_max)
    exchange.admission.answer =
        publish::problem(0, 503, "LimitExceeded", "the server has 1,024 connections; try again later");
  return !exchange.admission.answer || connection.respond(*exchange.admission.answer);
}

bool HttpServer::handle(Connection& connection, std::string_view method, std::string_view upload) {
  Connection::Exchange& exchange = connection.exchange;
  publish::Request& request = exchange.admission.request;
  if (connection.is_dropped()) return false;
  if (exchange.state == State::reading_head) return begin_request(connection, method);
  if (exchange.state == State::responding) return true;
  if (exchange.state == State::waiting) {
    if (std::optional<Response>& answer = exchange.admission.answer) {
      has_responded_ = true;
      return connection.respond(std::move(*answer));
    }
  } else if (!upload.empty()) {
    // No response can be queued in the middle of a body, so a chunked one that is too large is read on for a while.
    exchange.body_bytes += upload.size();
    if (exchange.body_bytes <= publish::body_bytes_max) request.body += upload;
    return exchange.body_bytes <= 8 * publish::body_bytes_max;
  } else if (exchange.body_bytes > publish::body_bytes_max) {
    return connection.respond(body_too_large());
  } else {
    exchange.state = State::waiting;
    exchange.since = std::chrono::steady_clock::now();
    exchange.id = request.id = next_id_++;
    by_id_[exchange.id] = &connection;
    tell(std::move(request));
    // The session can then work on these while more are read.
    if (exchange.id % requests_per_frame_max == 0) outbox_.flush(session_);
  }
  // Suspending and resuming take three system calls, and most responses are here sooner. Until then, each run of
  // libmicrohttpd asks again.
  if (std::chrono::steady_clock::now() - exchange.since < suspend_after)
    is_polled_ = true;
  else
    connection.suspend();
  return true;
}

void HttpServer::end_exchange(Connection& connection, bool is_complete) {
  const Connection::Exchange& exchange = connection.exchange;
  // The response to HEAD is complete before the session has sent its last piece.
  if (exchange.id && (!is_complete || exchange.end == Piece::End::no)) tell(publish::Left{exchange.id});
  if (exchange.source) events_[exchange.source].readers.erase(&connection);
  by_id_.erase(exchange.id);
  connection.end_exchange();
}

bool HttpServer::run() {
  if (daemon_) {
    is_polled_ = has_responded_ = false;
    MHD_run(daemon_);
    MHD_UNSIGNED_LONG_LONG wait_ms = 0;
    const bool is_busy = MHD_get_timeout(daemon_, &wait_ms) == MHD_YES && wait_ms == 0;
    // It also calls itself busy while it polls us, but then there is nothing to do until the session replies.
    loop_.cancel_timer(next_run_);
    if (is_busy)
      next_run_ = loop_.add_timer(is_polled_ && !has_responded_ ? deadline_after(suspend_after) : SteadyTime(), [] {});
    tell_drained(is_busy);
  }
  outbox_.flush(session_);
  const auto is_idle = [](const auto& each) { return each.second.exchange.is_reading(); };
  return !stop_by_ || (std::chrono::steady_clock::now() < *stop_by_ && !std::ranges::all_of(connections_, is_idle));
}

void HttpServer::tell_drained(bool is_busy) {
  std::erase_if(asked_, [this](std::uint64_t id) {
    const auto found = by_id_.find(id);
    if (found == by_id_.end()) return true;
    if (found->second->is_drained()) tell(publish::Drained{id});
    return found->second->is_drained();
  });
  // Events go on as soon as no reader takes any more. A reader whose socket is full thus holds up nobody.
  for (auto& [source, events] : events_) {
    if (!events.is_asked) continue;
    bool is_taken = false;
    for (Connection* const reader : events.readers) is_taken |= reader->take_progress();
    events.is_asked = is_busy && is_taken;
    if (!events.is_asked) tell(publish::Drained{source});
  }
}

// libmicrohttpd only limits the time between two bytes, and does not notice that a suspended client has left.
void HttpServer::tick() {
  const SteadyTime now = std::chrono::steady_clock::now();
  std::vector<pollfd> sockets;
  std::vector<Connection*> suspended;
  for (auto& [handle, connection] : connections_) {
    const Connection::Exchange& exchange = connection.exchange;
    if (exchange.is_reading() && now - exchange.since > request_within) connection.drop();
    if (!connection.is_suspended() || now - exchange.since < tick_every / 2) continue;
    if (exchange.is_events && now - exchange.since > comment_every) connection.add(shared(":\n\n"), Piece::End::no);
    sockets.push_back({connection.socket(), POLLRDHUP, 0});
    suspended.push_back(&connection);
  }
  const timespec at_once{};
  if (!sockets.empty() && ::ppoll(sockets.data(), sockets.size(), &at_once, nullptr) > 0)
    for (std::size_t i = 0; i < sockets.size(); ++i)
      if (sockets[i].revents) suspended[i]->drop();
  loop_.add_timer(now + tick_every, [this] { tick(); });
}

}  // namespace m31::runtime::serve
