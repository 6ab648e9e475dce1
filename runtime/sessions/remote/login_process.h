// The processes that an agent starts for a login, as sshd does: unconfined, with its user, folder and environment. Each
// leads a session of its own, so neither's end is the other's.
#pragma once

#include <expected>
#include <map>
#include <span>

#include "runtime/base/io/fd.h"
#include "runtime/cluster/wire/transport.h"
#include "runtime/sessions/remote/renamed_host.h"
#include "runtime/sessions/remote/session_protocol.h"

namespace m31::runtime {

inline constexpr const char* login_process_flag = "--login-process";

struct LoginOptions {
  std::string agent_name;
  std::size_t memory_bytes_max = 0;
  bool is_member = false;
  auto fields() { return std::tie(agent_name, memory_bytes_max, is_member); }
};

struct LoginStart;

class LoginProcesses {
 public:
  // Each of these returns a socket to it.
  std::expected<Fd, std::string> start_for_calls(std::string_view store, const LoginOptions& options);
  std::expected<Fd, std::string> start_for_splits(const LoginOptions& options, const Fd& lender,
                                                  std::span<const Fd> inlets);  // The lender may be closed.
  std::expected<Fd, std::string> start_for_import(const LoginOptions& options);
  // `request`: a SessionRequest. The session is started unless it runs.
  std::expected<Fd, std::string> open_session(std::string_view request, const LoginOptions& options);
  void reap(const Log& log);
  // Starts a process for each ticket of a durable session that has none, and logs the jobs that have failed.
  void restart_sessions(const LoginOptions& options, const Log& log);

 private:
  std::expected<Fd, std::string> spawn(const LoginStart& start, const Fd& listener, std::span<const Fd> inlets = {});
  void log_failure(const std::optional<SessionInfo>& info, const Log& log);

  std::vector<pid_t> children_;
  RenamedHost host_;
  std::map<std::string, std::uint64_t> logged_failures_;  // the time of the last one of each session
};

[[noreturn]] void login_process_main();

}  // namespace m31::runtime
