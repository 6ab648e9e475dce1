#include "runtime/sidecars/serve/connection.h"

#include <microhttpd.h>

namespace m31::runtime::serve {

using publish::Piece;
using publish::Response;

namespace {
constexpr std::size_t lagging_events_max = 1000, lagging_bytes_max = std::size_t{64} << 20;
constexpr std::size_t block_bytes = std::size_t{32} << 10;
}  // namespace

Connection::Connection(MHD_Connection* handle)
    : handle_(handle), socket_(MHD_get_connection_info(handle, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd) {}

RequestHead Connection::head(std::string_view method) const {
  RequestHead head{method, exchange.target, {}};
  const auto add_header = [](void* to, MHD_ValueKind, const char* name, const char* value) {
    static_cast<RequestHead*>(to)->headers.emplace_back(name, value ? value : "");
    return MHD_YES;
  };
  MHD_get_connection_values(handle_, MHD_HEADER_KIND, add_header, &head);
  return head;
}

void Connection::end_exchange() {
  exchange = {};
  pieces_.clear();
  offset_ = unsent_bytes_ = 0;
}

// Without chunks, the end of the connection is the end of the body, and only a reset can say that it is incomplete. The
// option is set ahead, so that it also holds if this process is killed.
void Connection::set_resets(bool resets) {
  const linger option{resets ? 1 : 0, 0};
  if (std::exchange(resets_, resets) != resets) ::setsockopt(socket_, SOL_SOCKET, SO_LINGER, &option, sizeof option);
}

bool Connection::respond(Response response) {
  exchange.state = Exchange::State::responding;
  const auto reader = [](void* self, std::uint64_t, char* to, std::size_t room) {
    return static_cast<Connection*>(self)->read_pieces(to, room);
  };
  MHD_Response* const made =
      response.body == Response::Body::whole
          ? MHD_create_response_from_buffer(response.text.size(), response.text.data(), MHD_RESPMEM_MUST_COPY)
          : MHD_create_response_from_callback(response.size_bytes.value_or(MHD_SIZE_UNKNOWN), block_bytes, reader, this,
                                              nullptr);
  if (!made) return false;
  if (response.body != Response::Body::whole && !response.size_bytes) {
    // libmicrohttpd 0.9.75 would send the last chunk even in response to HEAD.
    if (exchange.is_head) MHD_set_response_options(made, MHD_RF_HTTP_1_0_COMPATIBLE_STRICT, MHD_RO_END);
    set_resets(!exchange.is_head && !exchange.knows_chunks);
    MHD_add_response_header(made, "X-Accel-Buffering", "no");  // nginx would hold items back until its buffer is full.
  }
  for (const auto& [name, value] : response.headers) MHD_add_response_header(made, name.c_str(), value.c_str());
  MHD_add_response_header(made, "Cache-Control", "no-store");
  MHD_add_response_header(made, "X-Content-Type-Options", "nosniff");
  if (const std::string& origin = exchange.admission.origin; !origin.empty()) {
    MHD_add_response_header(made, "Access-Control-Allow-Origin", origin.c_str());
    MHD_add_response_header(made, "Access-Control-Expose-Headers", "Link");
  }
  const bool is_queued = MHD_queue_response(handle_, response.status, made) == MHD_YES;
  MHD_destroy_response(made);
  return is_queued;
}

void Connection::add(Bytes piece, Piece::End end) {
  if (exchange.end != Piece::End::no) return;
  exchange.end = end;
  exchange.since = std::chrono::steady_clock::now();
  unsent_bytes_ += piece->size();
  if (!piece->empty()) pieces_.push_back(std::move(piece));
  resume();
}

bool Connection::lags() const {
  return pieces_.size() > lagging_events_max || (pieces_.size() > 1 && unsent_bytes_ > lagging_bytes_max);
}

ssize_t Connection::read_pieces(char* to, std::size_t room) {
  if (is_dropped_) return MHD_CONTENT_READER_END_WITH_ERROR;
  std::size_t count = 0;
  while (count < room && !pieces_.empty()) {
    const std::size_t part = pieces_.front()->copy(to + count, room - count, offset_);
    count += part;
    offset_ += part;
    if (offset_ < pieces_.front()->size()) break;
    pieces_.pop_front();
    offset_ = 0;
  }
  unsent_bytes_ -= count;
  has_progressed_ |= count > 0;
  if (count > 0) return static_cast<ssize_t>(count);
  if (exchange.end == Piece::End::complete) {
    set_resets(false);
    return MHD_CONTENT_READER_END_OF_STREAM;
  }
  if (exchange.end == Piece::End::broken) return MHD_CONTENT_READER_END_WITH_ERROR;
  suspend();
  return 0;
}

void Connection::suspend() {
  if (!std::exchange(is_suspended_, true)) MHD_suspend_connection(handle_);
}

void Connection::resume() {
  if (std::exchange(is_suspended_, false)) MHD_resume_connection(handle_);
}

// libmicrohttpd has no call that closes a connection, but it does so when it finds the socket shut down.
void Connection::drop() {
  is_dropped_ = true;
  // Shutting the sending side down would look like the end of the body.
  ::shutdown(socket_, resets_ ? SHUT_RD : SHUT_RDWR);
  if (resets_ && !is_suspended_) MHD_set_connection_option(handle_, MHD_CONNECTION_OPTION_TIMEOUT, 1U);
  resume();
}

}  // namespace m31::runtime::serve
