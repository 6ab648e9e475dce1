#include "runtime/drivers/publish/server_process.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <netdb.h>
#include <netinet/in.h>

#include <algorithm>
#include <filesystem>

#include "runtime/base/addresses/url.h"
#include "runtime/base/io/local_sockets.h"
#include "runtime/base/processes/beside.h"
#include "runtime/drivers/host_files.h"

namespace m31::runtime::publish {
namespace {

constexpr std::chrono::milliseconds kill_after{3000}, certificate_checked_every{1000};
// After a restart of the session, its earlier m31-serve may still have the port for a moment.
constexpr std::chrono::milliseconds listen_again_after{50};
constexpr unsigned listen_attempts_max = 100;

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

ServerProcess::~ServerProcess() { loop_.cancel_timer(certificate_timer_); }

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
  options_.port = ntohs(bound.sin6_port);
  const bool is_everywhere = host == "0.0.0.0" || host == "::";
  url_ = fmt::format("{}://{}:{}", setup_.certificate ? "https" : "http", is_everywhere ? machine_name() : shown,
                     options_.port);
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
  if (!prepared && prepared.error().code == EADDRINUSE && options_.is_restored && ++attempts_ < listen_attempts_max) {
    loop_.add_timer(deadline_after(listen_again_after), [this, alive = std::weak_ptr(alive_), started] {
      if (!alive.expired() && !is_stopping_) start(started);
    });
    return;
  }
  if (!prepared) {
    stop();
    return started(std::unexpected(prepared.error()));
  }
  started_ = std::move(started);
  launch();
  if (setup_.certificate) watch_certificate();
}

void ServerProcess::launch() {
  const std::string program = beside_executable("m31-serve");
  const auto started = helper_.supervise(
      loop_,
      {{program, {program, std::to_string(::getpid())}, {{listener_descriptor, listener_.get()}}}, control_descriptor},
      {4 * body_bytes_max, [this](std::string_view frame) { on_frame(frame); }, [this](int) { on_end(); },
       [this] { send_setup(); }});
  if (!started) return fail(fmt::format("cannot start {}: {}", program, system_message(started.error())));
  send_setup();
}

void ServerProcess::send_setup() {
  setup_.first_id = std::max(setup_.first_id, options_.ids_after) + first_request_id;
  setup_.is_public = options_.is_public;
  setup_.origins = options_.origins;
  setup_.tokens = tokens();
  send(setup_);
  if (newest_certificate_ && !started_) send(*newest_certificate_);
}

void ServerProcess::on_frame(std::string_view frame) {
  auto messages = messages_in<ToSession>(frame);
  if (!messages) return fail("m31-serve sent a malformed message");
  for (ToSession& message : *messages) {
    const Ready* const ready = std::get_if<Ready>(&message);
    if (ready && !ready->failure.empty()) return fail(ready->failure);
    if (ready && started_) std::exchange(started_, nullptr)(data::Datum::of_text(url_));
    if (!ready) handlers_.came(std::move(message));
  }
}

void ServerProcess::fail(std::string why) {
  start_failure_ = std::move(why);
  helper_.abandon();
}

void ServerProcess::on_end() {
  outbox_ = {};
  if (started_) {
    is_stopping_ = true;
    listener_.reset();
    std::exchange(started_, nullptr)(std::unexpected(Failure{ErrorKind::io_error, "net.serve: " + start_failure_}));
  }
  handlers_.lost();
  if (!is_stopping_) return;
  helper_.end();
  handlers_.stopped();
}

void ServerProcess::stop() {
  if (std::exchange(is_stopping_, true)) return;
  listener_.reset();
  start_failure_ = "it was stopped";
  if (!is_running()) return on_end();
  send(Stop{});
  helper_.abandon_after(kill_after);
}

void ServerProcess::send(const ToServer& message) {
  if (!is_running()) return;
  // A timer that is due runs after all the tasks of this turn of the loop, so their messages share a frame.
  if (outbox_.empty())
    loop_.add_timer({}, [this, alive = std::weak_ptr(alive_)] {
      if (!alive.expired() && is_running()) outbox_.flush(*helper_.frames());
    });
  outbox_.add(message, *helper_.frames());
}

Tokens ServerProcess::tokens() const {
  Tokens all;
  for (const auto& [name, hash] : options_.token_hashes) all.hashes.push_back(hash);
  return all;
}

bool ServerProcess::set_token(const std::string& name, std::optional<std::string_view> token) {
  const bool existed = options_.token_hashes.erase(name) > 0;
  if (token) options_.token_hashes[name] = token_hash(*token);
  send(tokens());
  // The caller may use the token as soon as it has it.
  if (is_running()) outbox_.flush(*helper_.frames());
  return existed;
}

}  // namespace m31::runtime::publish
