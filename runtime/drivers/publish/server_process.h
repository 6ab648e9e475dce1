// Keeps one m31-serve running: it owns the listening socket, starts the process again if it dies, and gives it the
// tokens and the certificate, also when these change.
//
// Thread: the I/O thread.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "runtime/base/processes/child_process.h"
#include "runtime/drivers/driver.h"
#include "runtime/sidecars/serve/frames.h"

namespace m31::runtime::publish {

struct ServerOptions {
  std::int64_t port = 0;
  std::string address;
  bool is_public = false, waives_tls = false;
  std::string certificate_path, key_path;
  std::vector<std::string> origins;
  std::map<std::string, std::string> token_hashes;  // by name
  std::uint64_t ids_after = 0;                      // Its requests get greater ids.
  bool is_restored = false;
};

class ServerProcess {
 public:
  struct Handlers {
    std::function<void(ToSession)> came;  // anything but Ready
    std::function<void()> lost;           // All requests so far have lost their clients.
    std::function<void()> stopped;        // It must destroy this object, but not before it has returned.
  };
  ServerProcess(EventLoop& loop, ServerOptions options, Handlers handlers)
      : loop_(loop), options_(std::move(options)), handlers_(std::move(handlers)) {}
  ~ServerProcess();

  // `started` gets the URL.
  void start(Answer started);
  void stop();
  bool is_running() const { return helper_.frames() != nullptr; }
  void send(const ToServer& message);

  // Without a token, the one of that name is revoked. Returns whether there was one.
  bool set_token(const std::string& name, std::optional<std::string_view> token);
  bool is_public() const { return options_.is_public; }
  const ServerOptions& options() const { return options_; }  // Once it has started, they have its actual port.
  bool is_stopping() const { return is_stopping_; }

 private:
  std::expected<void, Failure> listen();
  std::expected<Certificate, Failure> read_certificate() const;
  void watch_certificate();
  void launch();
  void send_setup();
  void on_frame(std::string_view frame);
  void fail(std::string why);
  void on_end();
  Tokens tokens() const;

  EventLoop& loop_;
  ServerOptions options_;
  const Handlers handlers_;
  Answer started_;
  Fd listener_;
  std::string url_;
  Setup setup_;
  std::optional<Certificate> newest_certificate_;  // It may not be usable, unlike that of `setup_`.
  ChildProcess helper_;
  std::string start_failure_ = "m31-serve did not start; it needs the library of the Debian package libmicrohttpd12";
  Outbox<ToServer> outbox_;
  EventLoop::TimerId certificate_timer_{};
  unsigned attempts_ = 0;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  bool is_stopping_ = false;
};

}  // namespace m31::runtime::publish
