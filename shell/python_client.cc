#include "shell/python_client.h"

#include <fcntl.h>

#include <thread>

#include "kernel/data/column_batch.h"
#include "kernel/data/plot_svg.h"
#include "kernel/data/plot_text.h"
#include "kernel/data/rich.h"
#include "kernel/data/rows.h"
#include "runtime/base/concurrency/progress_text.h"
#include "runtime/base/io/fd.h"

namespace m31::shell {
namespace {

using runtime::Event;

constexpr std::string_view protocol_version = "1";

bool receive_exactly(int socket, char* to, std::size_t bytes) {
  for (char* const end = to + bytes; to < end;) {
    const ssize_t count = ::recv(socket, to, end - to, MSG_WAITALL);
    if (count == 0 || (count < 0 && errno != EINTR)) return false;
    to += std::max<ssize_t>(count, 0);
  }
  return true;
}

// A table is read straight into the buffer that the session decodes.
std::optional<data::Text> receive_frame(int socket) try {
  std::uint32_t size = 0;
  if (!receive_exactly(socket, reinterpret_cast<char*>(&size), sizeof size)) return std::nullopt;
  if (size == 0 || size > data::python_value_bytes_max) return std::nullopt;
  data::Buffer* const buffer = data::Buffer::make(size);
  const data::Text frame(buffer, {buffer->bytes, size});
  return receive_exactly(socket, buffer->bytes, size) ? std::optional(frame) : std::nullopt;
} catch (const std::bad_alloc&) {
  runtime::write_all(STDERR_FILENO, "m31sh: there is not enough memory for the value that Python has sent\n");
  return std::nullopt;
}

}  // namespace

// As the driver `stdin`, it also serves a session on an agent.
class PythonClient::InputDriver final : public runtime::Driver {
 public:
  explicit InputDriver(PythonClient& client) : client_(client) {}
  std::string_view name() const override { return "stdin"; }
  void cancel(std::uint64_t) override {}
  void call(runtime::Call call, runtime::Answer answer) override {
    std::unique_lock lock(client_.mutex_);
    auto input = call.operation == "stdin.python" ? std::exchange(client_.input_, std::nullopt) : std::nullopt;
    lock.unlock();
    if (input) return answer(data::Datum::of_text(std::move(*input)));
    answer(std::unexpected(runtime::Failure{
        ErrorKind::ended, "a session that Python has opened has no input: pass the value to `run` by its name"}));
  }

 private:
  PythonClient& client_;
};

PythonClient::PythonClient(const Options& options, runtime::NodeOptions& node, runtime::SessionOptions& session)
    : socket_(options.python_socket), face_(options, false) {
  ::fcntl(socket_, F_SETFD, FD_CLOEXEC);
  node.make_driver = [this](std::string_view name, runtime::Node&) {
    return name == "stdin" ? std::make_unique<InputDriver>(*this) : nullptr;
  };
  session = {.arguments = session.arguments,
             .interactive = true,
             .title = "python",
             .records_spans = session.records_spans,
             .stream_value =
                 options.has_python_tables ? types::StreamValue::python_tables : types::StreamValue::python_records};
}

void PythonClient::send(char letter, std::string_view body) const {
  const auto size = static_cast<std::uint32_t>(1 + body.size());
  if (runtime::write_all(socket_, std::string(reinterpret_cast<const char*>(&size), sizeof size) + letter))
    runtime::write_all(socket_, body);
}

bool PythonClient::send_picture(char letter, const Event& event) const {
  const auto send_parts = [&](std::string_view mime, std::string plain, std::string_view content) {
    std::erase(plain, '\0');
    send(letter, std::string(mime).append(1, '\0').append(plain).append(1, '\0').append(content));
    return true;
  };
  if (const auto plot = data::plot_of(event.type, event.value))
    return send_parts("image/svg+xml", data::draw_text(*plot, {.columns = 80}), data::draw_svg(*plot));
  const auto rich = data::rich_of(event.type, event.value);
  return rich && send_parts(rich->mime.view(), std::string(rich->plain.view()),
                            (rich->bytes.view().empty() ? rich->text : rich->bytes).view());
}

void PythonClient::on(const Event& event) {
  using enum Event::Kind;
  if (event.kind != output) face_.finish();
  if ((event.kind == value || event.kind == view) && send_picture(event.kind == value ? 'S' : 's', event)) return;
  if (event.kind == value && event.type->kind == types::TypeKind::bytes) {
    send('v', event.value.text.view());
  } else if (event.kind == error) {
    send('e', event.text);
  } else if (event.kind == diagnostics && !event.ok) {
    for (const syntax::Diagnostic& each : event.diagnostics) send('e', syntax::render(each, {}));
  } else if (event.kind == progress && !event.type) {
    send('p', runtime::progress_bar(event.done, event.total) + data::without_controls(event.text));
  } else {
    face_.on(event);
  }
}

void PythonClient::read_requests(runtime::Session& session) {
  while (const auto frame = receive_frame(socket_)) {
    const std::lock_guard lock(mutex_);
    if (frame->view()[0] == 'x') session.interrupt();
    if (frame->view()[0] == 'i') input_ = frame->slice(1);
    if (frame->view()[0] == 'r') cells_.emplace_back(frame->view().substr(1));
    changed_.notify_all();
  }
  std::unique_lock lock(mutex_);
  is_closed_ = true;
  changed_.notify_all();
  // A cell that is only about to start would miss a single request to leave.
  const auto soon = [] { return std::chrono::system_clock::now() + std::chrono::milliseconds(50); };
  while (!changed_.wait_until(lock, soon(), [this] { return has_finished_; })) session.leave();
}

std::optional<std::string> PythonClient::await_cell() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return is_closed_ || !cells_.empty(); });
  if (is_closed_) return std::nullopt;
  std::string cell = std::move(cells_.front());
  cells_.pop_front();
  return cell;
}

int PythonClient::serve(runtime::Session& session) {
  send('h', protocol_version);
  const std::jthread reader([&] { read_requests(session); });
  while (const auto cell = session.exit_status() ? std::nullopt : await_cell()) {
    const std::size_t name_end = cell->find('\0');
    const runtime::Outcome outcome =
        session.eval(cell->substr(0, name_end), cell->substr(name_end + 1), [this](const Event& event) { on(event); });
    face_.finish();
    if (!session.exit_status()) send('d', std::to_string(std::to_underlying(outcome)));
  }
  ::shutdown(socket_, SHUT_RD);
  const std::lock_guard lock(mutex_);
  has_finished_ = true;
  changed_.notify_all();
  return session.exit_status().value_or(0);
}

}  // namespace m31::shell
