#include "runtime/execution/mappers/agent/confined_decoder.h"

#include <fcntl.h>
#include <poll.h>

#include "runtime/base/processes/beside.h"
#include "runtime/drivers/decoder_environment.h"
#include "runtime/drivers/parquet/batch_source.h"
#include "runtime/execution/mappers/agent/split_inputs.h"

namespace m31::runtime {
namespace {

constexpr std::size_t duckdb_own_bytes = std::size_t{512} << 20;  // The limit counts addresses, also those of code.
constexpr int decoder_socket_bytes = 1 << 20;

class AgentBatches final : public BatchSource {
 public:
  AgentBatches(DecoderRequest* request, ConfinedDecoder& decoder)
      : BatchSource(words::Counted<DecoderRequest>(request)), confined_(decoder) {}

 private:
  Decoder& begin_request(vm::Fibril&, words::Counted<vm::ChunkSource> request) override {
    confined_.begin(std::move(request));
    return confined_;
  }

  ConfinedDecoder& confined_;
};

class RequestedRows final : public SplitInputs {
 public:
  RequestedRows(ConfinedDecoder& decoder, words::Counted<vm::ChunkSource> files, std::string request)
      : SplitInputs(std::vector<std::uint64_t>(files->inputs().count())),
        decoder_(decoder),
        files_(std::move(files)),
        request_(std::move(request)) {}

 private:
  ChunkSource* open(const vm::TextRange&, const std::function<void()>& wake) const override {
    return new AgentBatches(new FetchingRequest(request_, *files_, 0, wake), decoder_);
  }

  ConfinedDecoder& decoder_;
  const words::Counted<vm::ChunkSource> files_;
  const std::string request_;
};

}  // namespace

ConfinedDecoder::ConfinedDecoder(std::size_t memory_bytes_max) : received_(decoder_socket_bytes, '\0') {
  SocketPair sockets = make_socket_pair();
  for (const int end : {sockets.ours.get(), sockets.theirs.get()})
    ::setsockopt(end, SOL_SOCKET, SO_SNDBUF, &decoder_socket_bytes, sizeof decoder_socket_bytes);
  const std::size_t limit = std::min(memory_bytes_max, SIZE_MAX - duckdb_own_bytes) + duckdb_own_bytes;
  ProcessCommand command{beside_executable("m31-duck"),
                         {"m31-duck", "--read-confined", std::to_string(::getpid()), std::to_string(limit)},
                         {{STDOUT_FILENO, sockets.theirs.get()}},
                         environment_for_decoder(),
                         "/"};
  socket_ = process_.start({std::move(command), STDIN_FILENO}, std::move(sockets)).value_or(Fd());
  has_ended_ = ::fcntl(socket_.get(), F_SETFL, O_NONBLOCK) != 0;
}

std::expected<std::string, std::string> ConfinedDecoder::await_start() {
  Frame frame;
  while (!frames_.next(frame)) {
    if (has_ended_) return std::unexpected("m31-duck does not start");
    await(std::chrono::seconds(1));
    receive();
  }
  if (frame.tag != DuckFrame::ready) return std::unexpected(std::string(frame.contents.view()));
  return std::string(frame.contents.view());
}

words::Counted<vm::ChunkSource> ConfinedDecoder::rows_of(words::Counted<vm::ChunkSource> files, std::string request) {
  return words::Counted<vm::ChunkSource>(new RequestedRows(*this, std::move(files), std::move(request)));
}

// The frames of the request are taken at once, so that each request is answered even if it is given up.
void ConfinedDecoder::begin(words::Counted<vm::ChunkSource> request) {
  std::string frames(unsent_.view());
  if (request_) {
    frames += duck_frame(DuckFrame::stop);
    ++abandoned_;
  }
  request_ = std::move(request);
  unsent_ = data::Text(std::move(frames += request_->take().view()));
}

void ConfinedDecoder::await(std::chrono::milliseconds longest) const {
  await_descriptor(socket_.get(), unsent_.view().empty() ? POLLIN : POLLIN | POLLOUT, longest);
}

// Returns whether something has come.
bool ConfinedDecoder::receive() {
  const ssize_t count = ::read(socket_.get(), received_.data(), received_.size());
  if (count > 0) frames_.add(data::Text(std::string_view(received_).substr(0, count)));
  has_ended_ = count == 0 || (count < 0 && errno != EAGAIN && errno != EINTR);
  return count > 0;
}

// Sends as much as the socket takes. Returns the state of the request.
auto ConfinedDecoder::feed(vm::Fibril& fibril) -> State {
  for (;;) {
    if (unsent_.view().empty()) {
      if (const State state = request_->poll(fibril); state != State::ready) return state;
      unsent_ = request_->take();
    }
    const ssize_t count = ::write(socket_.get(), unsent_.view().data(), unsent_.view().size());
    if (count <= 0) return State::ready;
    unsent_ = unsent_.slice(count);
  }
}

auto ConfinedDecoder::next(vm::Fibril& fibril, bool, Frame& frame) -> State {
  for (;;) {
    while (frames_.next(frame)) {
      const bool is_last = frame.tag == DuckFrame::end_of_request;
      has_ended_ = frame.tag == DuckFrame::too_large;  // The next frame may not be found after that.
      if (abandoned_ == 0 && is_last) request_.reset();
      if (abandoned_ == 0 || has_ended_) return State::ready;
      abandoned_ -= is_last ? 1 : 0;
    }
    const State fed = feed(fibril);
    if (fed == State::failed) return fail_like(*request_);
    lacks_bytes_ = fed == State::wait;
    if (!receive()) return has_ended_ ? fail({ErrorKind::shell_error, "DuckDB has ended early"}) : State::wait;
  }
}

}  // namespace m31::runtime
