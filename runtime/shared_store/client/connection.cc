#include "runtime/shared_store/client/connection.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>

#include "runtime/base/concurrency/event_count.h"

#include <algorithm>

namespace m31::runtime::replication {

namespace {

constexpr std::uint64_t queued_within_ns = 100 * millisecond_ns, queued_patience_ns = 300 * millisecond_ns;

}  // namespace

Fd Connection::make_wake() { return Fd(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)); }

void Connection::interrupt() {
  is_interrupted_ = true;
  ::eventfd_write(wake_.get(), 1);
}

void Connection::close() {
  is_closed_ = true;
  interrupt();
}

store::Result<std::string> Connection::ask(Question question, std::uint64_t patience_ns, bool is_bound) {
  const bool is_write = std::holds_alternative<Write>(question);
  has_alternatives_ = !only_.empty() && holder_of(question);
  is_interrupted_ = false;
  client_.begin(std::move(question), monotonic_ns(), patience_ns, is_bound);
  for (;; exchange()) {
    if (auto sending = client_.next_sending(monotonic_ns())) send(*sending);
    if (auto answer = client_.take_answer()) return std::move(*answer);
    if (!only_.empty() && !refusal_.empty())
      return std::unexpected(store::Error{store::ErrorCode::not_found, std::exchange(refusal_, {})});
    if (!unreachable_.empty())
      return std::unexpected(store::Error{store::ErrorCode::unavailable, std::exchange(unreachable_, {})});
    if (!is_write && (is_interrupted_ || is_closed_))
      return std::unexpected(store::Error{store::ErrorCode::unavailable, "the call was cancelled"});
  }
}

store::Result<std::vector<std::string>> Connection::read(Read queries, bool is_bound) {
  const std::size_t count = queries.queries.size();
  // Reads that were queued behind one that has failed have waited long enough already.
  const bool has_just_failed = failed_ns_ != 0 && monotonic_ns() < failed_ns_ + queued_within_ns;
  auto results = decode_answer<std::vector<std::string>>(
      ask(std::move(queries), has_just_failed ? queued_patience_ns : usual_patience_ns, is_bound));
  failed_ns_ =
      !results && results.error().code == store::ErrorCode::unavailable && !is_interrupted_ ? monotonic_ns() : 0;
  if (results) results->resize(count);  // One that is missing is then reported as malformed.
  return results;
}

store::Result<store::Outcome> Connection::write(Write request, std::uint64_t patience_ns, bool is_bound) {
  if (request.changes.size() > request_bytes_max - piece_bytes)
    return std::unexpected(store::Error{
        store::ErrorCode::too_large,
        "one flush to the shared store can have at most " + std::to_string((request_bytes_max - piece_bytes) >> 20) +
            " MiB; spread the writes over several flushes, or several calls of fs.atomic"});
  return decode_result<store::Result<store::Outcome>>(ask(std::move(request), patience_ns, is_bound));
}

std::expected<void, Routes::Failure> Connection::connect(const std::string& preferred) {
  const auto names = only_.empty() ? routes_.names() : std::vector{only_};
  if (!names) return std::unexpected(names.error());
  auto chosen = std::ranges::find(*names, preferred);
  if (chosen == names->end() && !preferred.empty() && tunnel_.socket.is_open()) return {};  // It passes requests on.
  if (chosen == names->end()) {
    chosen = std::ranges::find(*names, agent_);
    if (chosen != names->end()) ++chosen;
    if (chosen == names->end()) chosen = names->begin();
  }
  agent_ = *chosen;
  tunnel_ = routes_.open(agent_, argument_);
  reader_ = FrameReader(response_bytes_max);
  unsent_.clear();
  sent_ = 0;
  if (!tunnel_.socket.is_open())
    return std::unexpected(Routes::Failure{Client::Loss::unreachable, closing_or(tunnel_.closing, "").text});
  ::fcntl(tunnel_.socket.get(), F_SETFL, O_NONBLOCK);
  return {};
}

void Connection::send(const Client::Sending& sending) {
  if (sending.reconnects || !tunnel_.socket.is_open())
    if (auto connected = connect(sending.preferred); !connected) {
      if (has_alternatives_) unreachable_ = only_ + " does not answer";
      return client_.lost(connected.error().loss, std::move(connected.error().why), monotonic_ns());
    }
  const bool was_idle = unsent_.empty();
  append_frame(sending.frame, unsent_);
  if (was_idle && tunnel_.send_now(unsent_)) unsent_.clear();
}

void Connection::note_end() {
  const TunnelClosing closing = closing_or(tunnel_.closing, "");
  const bool is_refusal = closing.kind == TunnelClosing::Kind::refused;
  if (is_refusal) refusal_ = closing.text;
  tunnel_.socket.reset();
  unsent_.clear();
  sent_ = 0;
  client_.lost(is_refusal ? Client::Loss::refused : Client::Loss::broken,
               is_refusal ? closing.text : "the connection to the shared store at " + agent_ + " was lost",
               monotonic_ns());
}

// Sends what it can, and waits for a response until the client has something else to do.
void Connection::exchange() {
  const int socket = tunnel_.socket.get();
  if (sent_ < unsent_.size()) {
    const ssize_t count = ::send(socket, unsent_.data() + sent_, unsent_.size() - sent_, MSG_NOSIGNAL);
    if (count < 0 && errno != EAGAIN && errno != EINTR) return note_end();
    if (count > 0) client_.made_progress(monotonic_ns());
    sent_ += std::max<ssize_t>(count, 0);
    if (sent_ == unsent_.size()) unsent_.resize(sent_ = 0);
  }
  const std::uint64_t now_ns = monotonic_ns(), wait_ns = std::max(client_.due_ns(), now_ns) - now_ns;
  const timespec timeout{static_cast<time_t>(wait_ns / second_ns), static_cast<long>(wait_ns % second_ns)};
  pollfd waited[] = {{socket, static_cast<short>(unsent_.empty() ? POLLIN : POLLIN | POLLOUT), 0},
                     {wake_.get(), POLLIN, 0}};
  ::ppoll(waited, 2, &timeout, nullptr);
  if (eventfd_t count = 0; waited[1].revents != 0) ::eventfd_read(wake_.get(), &count);
  if ((waited[0].revents & ~POLLOUT) == 0) return;
  if (!reader_.read_some(socket) || reader_.is_oversized()) return note_end();
  client_.made_progress(monotonic_ns());
  while (const auto frame = reader_.next()) client_.came(*frame, monotonic_ns());
}

}  // namespace m31::runtime::replication
