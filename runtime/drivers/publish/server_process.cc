#include "runtime/drivers/publish/server_process.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <netdb.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/wait.h>

#include <algorithm>
#include <filesystem>

#include "runtime/base/addresses/url.h"
#include "runtime/base/io/local_sockets.h"
#include "runtime/base/processes/beside.h"
#include "runtime/base/processes/spawn_process.h"
#include "runtime/drivers/host_files.h"

namespace m31::runtime::publish {
namespace {

constexpr std::chrono::milliseconds restart_after{100}, kill_after{3000}, certificate_checked_every{1000};

std::unexpected<Failure> wrong_option(const std::string& why) {
  return std::unexpected(Failure{ErrorKind::value_error, "net.serve: " + why});
}

std::expected<std::string, Failure> read_pem_file(const std::string& path) {
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  std::string text(std::size_t{128} << 10, '\0');
  const ssize_t count = file.is_open() ? ::read(file.get(), text.data(), text.size()) : -1;
  if (count < 0) return std::unexpected(file_failure("read", path, errno));
  text.resize(static_cast<std::size_t>(count));
  return text;
}

}  // namespace

ServerProcess::~ServerProcess() {
  loop_.cancel_timer(process_timer_);
  loop_.cancel_timer(certificate_timer_);
  kill();
}

void ServerProcess::kill() {
  stream_.reset();
  outbox_ = {};
  if (pid_ == 0) return;
  ::kill(pid_, SIGKILL);
  ::waitpid(std::exchange(pid_, 0), nullptr, 0);
}

std::expected<void, Failure> ServerProcess::listen() {
  std::string host = options_.address == "localhost" ? "127.0.0.1" : options_.address;
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (options_.port < 0 || options_.port > 65535) return wrong_option("the port must be from 0 to 65535");
  const addrinfo wanted{.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), std::to_string(options_.port).c_str(), &wanted, &found) != 0)
    return wrong_option(fmt::format("`listen` must be an IP address such as 0.0.0.0, not `{}`", options_.address));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> address(found, ::freeaddrinfo);
  const std::string shown = address->ai_family == AF_INET6 ? "[" + host + "]" : host;
  setup_.is_loopback = is_loopback(shown);
  if (!setup_.is_loopback && !setup_.certificate && !options_.waives_tls)
    return wrong_option(
        fmt::format("on {} the token and the data would cross the network in the clear: add "
                    "`tls: {{cert: \"cert.pem\", key: \"key.pem\"}}`, or `tls: False` behind a proxy",
                    shown));
  listener_.reset(::socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int yes = 1;
  ::setsockopt(listener_.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  sockaddr_in6 bound{};  // The port has the same place in both families.
  socklen_t size = sizeof bound;
  if (::bind(listener_.get(), address->ai_addr, address->ai_addrlen) != 0 ||
      ::listen(listener_.get(), SOMAXCONN) != 0 ||
      ::getsockname(listener_.get(), reinterpret_cast<sockaddr*>(&bound), &size) != 0) {
    const int error = errno;
    return std::unexpected(
        Failure{ErrorKind::io_error,
                fmt::format("net.serve: cannot listen on {}:{}: {}{}", shown, options_.port, system_message(error),
                            error == EADDRINUSE ? "; stop the server that has the port, or choose another" : ""),
                error});
  }
  const bool is_everywhere = host == "0.0.0.0" || host == "::";
  url_ = fmt::format("{}://{}:{}", setup_.certificate ? "https" : "http", is_everywhere ? machine_name() : shown,
                     ntohs(bound.sin6_port));
  return {};
}

std::expected<Certificate, Failure> ServerProcess::read_certificate() const {
  const auto chain = read_pem_file(options_.certificate_path), key = read_pem_file(options_.key_path);
  if (!chain || !key) return std::unexpected(chain ? key.error() : chain.error());
  return Certificate{*chain, *key};
}

void ServerProcess::watch_certificate() {
  if (const auto now = read_certificate(); now && (!newest_certificate_ || now->chain != newest_certificate_->chain ||
                                                   now->key != newest_certificate_->key)) {
    newest_certificate_ = *now;
    send(*now);
  }
  certificate_timer_ = loop_.add_timer(deadline_after(certificate_checked_every), [this] { watch_certificate(); });
}

void ServerProcess::start(Answer started) {
  std::expected<void, Failure> prepared;
  for (const std::string& origin : options_.origins)
    if (const auto url = parse_url(origin, nullptr); !url || url->text() != origin + "/" || url->path != "/")
      prepared = wrong_option(fmt::format("an origin is written as in \"https://example.org\", not `{}`", origin));
  if (prepared && !options_.certificate_path.empty()) {
    // The files are read again later, when the session may be in another folder.
    std::error_code ignored;
    for (std::string* const path : {&options_.certificate_path, &options_.key_path})
      *path = std::filesystem::absolute(*path, ignored);
    if (auto certificate = read_certificate())
      newest_certificate_ = setup_.certificate = std::move(*certificate);
    else
      prepared = std::unexpected(certificate.error());
  }
  if (prepared) prepared = listen();
  if (!prepared) {
    stop();
    return started(std::unexpected(prepared.error()));
  }
  started_ = std::move(started);
  launch();
  if (setup_.certificate) watch_certificate();
}

void ServerProcess::launch() {
  SocketPair control = make_socket_pair();
  std::string program = beside_executable("m31-serve"), parent = std::to_string(::getpid());
  // The copy cannot be one of the descriptors that the child gets, so the order of the two steps does not matter.
  const Fd listener(::fcntl(listener_.get(), F_DUPFD_CLOEXEC, listener_descriptor + 1));
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, control.theirs.get(), control_descriptor);
  posix_spawn_file_actions_adddup2(&actions, listener.get(), listener_descriptor);
  for (const int output : {STDOUT_FILENO, STDERR_FILENO})
    posix_spawn_file_actions_addopen(&actions, output, "/dev/null", O_WRONLY, 0);
  const std::array<char*, 3> arguments{program.data(), parent.data()};
  const std::array<char*, 1> environment{};
  if (const int error = spawn_process(pid_, program.c_str(), actions, arguments.data(), environment.data(),
                                      listener_descriptor + 1)) {
    pid_ = 0;
    return on_end(fmt::format("cannot start {}: {}", program, system_message(error)));
  }
  const auto ended = [this](const std::string&) {
    on_end("m31-serve did not start; it needs the library of the Debian package libmicrohttpd12");
  };
  stream_ =
      std::make_unique<FrameStream>(loop_, std::move(control.ours), Fd(), 4 * body_bytes_max,
                                    FrameStream::Handlers{[this](std::string_view frame) { on_frame(frame); }, ended});
  setup_.first_id += first_request_id;
  setup_.is_public = options_.is_public;
  setup_.origins = options_.origins;
  setup_.tokens = tokens();
  send(setup_);
  if (newest_certificate_ && !started_) send(*newest_certificate_);
}

void ServerProcess::on_frame(std::string_view frame) {
  auto messages = messages_in<ToSession>(frame);
  if (!messages) return on_end("m31-serve sent a malformed message");
  for (ToSession& message : *messages) {
    const Ready* const ready = std::get_if<Ready>(&message);
    if (ready && !ready->failure.empty()) return on_end(ready->failure);
    if (ready && started_) std::exchange(started_, nullptr)(data::Datum::of_text(url_));
    if (!ready) handlers_.came(std::move(message));
  }
}

void ServerProcess::on_end(const std::string& why) {
  kill();
  loop_.cancel_timer(process_timer_);
  if (started_) {
    is_stopping_ = true;
    listener_.reset();
    std::exchange(started_, nullptr)(std::unexpected(Failure{ErrorKind::io_error, "net.serve: " + why}));
  }
  handlers_.lost();
  if (is_stopping_) return handlers_.stopped();
  process_timer_ = loop_.add_timer(deadline_after(restart_after), [this] { launch(); });
}

void ServerProcess::stop() {
  if (std::exchange(is_stopping_, true)) return;
  listener_.reset();
  if (!stream_) return on_end("it was stopped");
  send(Stop{});
  process_timer_ = loop_.add_timer(deadline_after(kill_after), [this] { on_end("it was stopped"); });
}

void ServerProcess::send(const ToServer& message) {
  if (!stream_) return;
  // A timer that is due runs after all the tasks of this turn of the loop, so their messages share a frame.
  if (outbox_.empty())
    loop_.add_timer({}, [this, alive = std::weak_ptr(alive_)] {
      if (!alive.expired() && stream_) outbox_.flush(*stream_);
    });
  outbox_.add(message, *stream_);
}

Tokens ServerProcess::tokens() const {
  Tokens all;
  for (const auto& [name, hash] : token_hashes_) all.hashes.push_back(hash);
  return all;
}

bool ServerProcess::set_token(const std::string& name, std::optional<std::string_view> token) {
  const bool existed = token_hashes_.erase(name) > 0;
  if (token) token_hashes_[name] = token_hash(*token);
  send(tokens());
  // The caller may use the token as soon as it has it.
  if (stream_) outbox_.flush(*stream_);
  return existed;
}

}  // namespace m31::runtime::publish
