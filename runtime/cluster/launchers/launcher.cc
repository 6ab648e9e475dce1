#include "runtime/cluster/launchers/launcher.h"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <span>

#include "runtime/base/concurrency/random.h"
#include "runtime/cluster/launchers/launch_command.h"

namespace m31::runtime {
namespace {

constexpr std::size_t kept_text_bytes = 4096, kept_lines_max = 8;
constexpr unsigned retries_max = 6, first_retry_ms = 100;
constexpr std::chrono::milliseconds script_probe_every{500};

bool ends_with_line(std::string_view text, std::string_view line) {
  return text.ends_with('\n') && text.substr(0, text.size() - 1).ends_with(line);
}

// Returns the number in "srun: job 12 queued and waiting for resources", or nothing for any other line.
std::string queued_job(std::string_view line) {
  constexpr std::string_view before = "srun: job ";
  if (!line.starts_with(before) || !line.contains(" queued")) return {};
  line.remove_prefix(before.size());
  return std::string(line.substr(0, line.find_first_not_of("0123456789")));
}

}  // namespace

Launcher::~Launcher() {
  if (address_.kind == Address::Kind::k8s && handlers_.finished) shared_.kubernetes_jobs.unwatch(address_);
  end();
}

std::expected<void, std::string> Launcher::start() {
  if (address_.kind != Address::Kind::k8s) return run(address_);
  shared_.kubernetes_jobs.watch(address_, [this](const PodNews& news) { on_pod_news(news); });
  return {};
}

void Launcher::on_pod_news(const PodNews& news) {
  if (news.kind == PodNews::Kind::runs && news.text == entered_pod_) return;
  end();
  if (news.kind == PodNews::Kind::fails) return give_up(news.text);
  if (news.kind != PodNews::Kind::runs) return handlers_.waits(news.text);
  Address through = address_;
  through.words = news.command;
  entered_pod_ = news.text;
  if (auto started = run(through); !started) give_up(started.error());
}

void Launcher::give_up(std::string why) {
  if (address_.kind == Address::Kind::k8s) shared_.kubernetes_jobs.unwatch(address_);
  std::exchange(handlers_.finished, nullptr)(std::unexpected(std::move(why)));
}

std::expected<void, std::string> Launcher::run(const Address& address) {
  const auto& files = agent_files();
  if (!files) return std::unexpected(files.error());
  auto data = make_socket_pair(), errors = make_socket_pair();
  if (!data.ours.is_open() || !errors.ours.is_open()) return std::unexpected(system_message(errno));
  const KeptCommand command = launch_command(address, *files);
  if (auto started = keeper_.emplace(shared_.keepers).start(command, data.theirs, errors); !started) return started;
  socket_ = std::move(data.ours);
  errors_ = std::move(errors.ours);
  said_.clear();
  output_.clear();
  next_file_ = 0;
  uploaded_bytes_ = 0;
  watch_socket(false);
  loop_.watch(errors_.get(), EPOLLIN, [this](std::uint32_t) { read_errors(); });
  if (address_.kind == Address::Kind::exec || address_.kind == Address::Kind::k8s) {
    probes_ = 0;
    probe();
  }
  return {};
}

// See script_is_listening. The pauses grow, so that unread lines cannot fill the socket.
void Launcher::probe() {
  is_probing_ = true;
  ::send(socket_.get(), "\n", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
  retry_timer_ = loop_.add_timer(deadline_after(script_probe_every * ++probes_), [this] { probe(); });
}

void Launcher::end_probing() {
  if (!std::exchange(is_probing_, false)) return;
  loop_.cancel_timer(retry_timer_);
  ::send(socket_.get(), "go\n", 3, MSG_DONTWAIT | MSG_NOSIGNAL);
}

void Launcher::end() {
  loop_.cancel_timer(retry_timer_);
  shared_.slurm_queue.unwatch(pending_job_);
  loop_.unwatch(socket_.get());
  loop_.unwatch(errors_.get());
  socket_.reset();
  errors_.reset();
  keeper_.reset();
  entered_pod_.clear();
}

void Launcher::watch_socket(bool uploads) {
  loop_.watch(socket_.get(), uploads ? EPOLLIN | EPOLLOUT : EPOLLIN,
              [this](std::uint32_t events) { events == EPOLLOUT ? upload() : read_requests(); });
}

// It reads a byte at a time, because frames follow. What a login script prints is skipped.
void Launcher::read_requests() {
  for (std::size_t i = 0; i < kept_text_bytes; ++i) {
    char c = 0;
    const ssize_t count = ::recv(socket_.get(), &c, 1, MSG_DONTWAIT);
    if (count < 0 && errno == EAGAIN) return;
    if (count <= 0) return fail();
    output_ += c;
    if (ends_with_line(output_, agent_is_starting)) return finish();
    if (ends_with_line(output_, script_is_listening)) end_probing();
    if (ends_with_line(output_, upload_request)) {
      if (next_file_ == 0) handlers_.waits("the agent is being copied");
      watch_socket(next_file_ < agent_files()->size());
    }
    if (output_.size() > kept_text_bytes) output_.erase(0, kept_text_bytes / 2);
  }
}

void Launcher::upload() {
  const AgentFile& file = (*agent_files())[next_file_];
  std::array<char, std::size_t{64} << 10> bytes;
  const ssize_t count = ::pread(file.file.get(), bytes.data(), bytes.size(), uploaded_bytes_);
  if (count <= 0) return fail();
  uploaded_bytes_ += std::max<ssize_t>(
      ::send(socket_.get(), bytes.data(), static_cast<std::size_t>(count), MSG_DONTWAIT | MSG_NOSIGNAL), 0);
  if (uploaded_bytes_ < file.size_bytes) return;
  ++next_file_;
  uploaded_bytes_ = 0;
  watch_socket(false);
}

void Launcher::read_errors() {
  std::array<char, kept_text_bytes> bytes;
  const ssize_t count = ::recv(errors_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
  if (count == 0) loop_.unwatch(errors_.get());
  for (const char c : std::span(bytes).first(static_cast<std::size_t>(std::max<ssize_t>(count, 0))))
    if (c == '\n')
      on_error_line(std::exchange(error_line_, {}));
    else if (error_line_.size() < kept_text_bytes)
      error_line_ += c;
}

void Launcher::on_error_line(const std::string& line) {
  const std::string text = printable(line.substr(0, line.find_last_not_of("\r.") + 1));
  if (text.empty()) return;
  if (said_.size() == kept_lines_max) said_.erase(said_.begin());
  said_.push_back(text);
  // The agent may end its link in order, and then nobody asks for the last error.
  if (address_.kind == Address::Kind::slurm && text.contains("DUE TO TIME LIMIT")) return handlers_.waits(text);
  if (address_.kind != Address::Kind::slurm || !socket_.is_open() || text.contains("error")) return;
  shared_.slurm_queue.unwatch(std::exchange(pending_job_, queued_job(text)));
  if (pending_job_.empty()) return handlers_.waits(text.contains("has been allocated") ? "" : text);
  const std::string pending = "job " + pending_job_ + " is pending";
  shared_.slurm_queue.watch(
      pending_job_, [this, pending](const std::string& reason) { handlers_.waits(pending + " (" + reason + ")"); });
  handlers_.waits(pending);
}

std::string Launcher::last_error_line() {
  read_errors();
  on_error_line(std::exchange(error_line_, {}));
  return last_complaint(said_);
}

void Launcher::finish() {
  loop_.cancel_timer(retry_timer_);
  loop_.unwatch(socket_.get());
  shared_.slurm_queue.unwatch(pending_job_);
  if (address_.kind == Address::Kind::k8s) {
    shared_.kubernetes_jobs.unwatch(address_);
    shared_.kubernetes_jobs.note_entered(address_);
  }
  if (keeper_) keeper_->note_running_agent();
  std::exchange(handlers_.finished, nullptr)(std::move(socket_));
}

void Launcher::fail() {
  const std::string complaint = last_error_line();
  end();
  if (address_.kind == Address::Kind::k8s &&
      may_reach_pod_later(said_, shared_.kubernetes_jobs.was_entered(address_))) {
    // The first failure mostly means that the pod has just gone, and the news of that is on its way.
    if (retries_ > 0) handlers_.waits("kubectl cannot enter the pod (" + complaint + ")");
    retries_ = std::clamp(retries_, 2U, retries_max - 1);
  } else if (address_.kind != Address::Kind::ssh || !was_turned_away(said_) || next_file_ > 0 ||
             retries_ == retries_max) {
    return give_up(explain_failed_launch(address_, said_));
  }
  const unsigned pause_ms = first_retry_ms << retries_++;
  retry_timer_ =
      loop_.add_timer(deadline_after(std::chrono::milliseconds(pause_ms / 2 + random_below(pause_ms))), [this] {
        if (auto started = start(); !started) give_up(started.error());
      });
}

}  // namespace m31::runtime
