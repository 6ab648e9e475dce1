#include "runtime/sessions/remote/login_process.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <csignal>
#include <fstream>

#include "kernel/base/memory.h"
#include "kernel/data/codec.h"
#include "runtime/base/processes/spawn_process.h"
#include "runtime/cluster/constellation/remote_calls.h"
#include "runtime/cluster/constellation/state_files.h"
#include "runtime/cluster/offload/turn_process.h"
#include "runtime/execution/depots/depot_messages.h"
#include "runtime/execution/imports/import_server.h"
#include "runtime/execution/mappers/agent/split_server.h"
#include "runtime/execution/node/free_memory.h"
#include "runtime/execution/node/node.h"
#include "runtime/sessions/remote/call_server.h"
#include "runtime/sessions/remote/session_folder.h"
#include "runtime/sessions/remote/session_server.h"

namespace m31::runtime {

struct LoginStart {  // its standard input
  LoginOptions options;
  bool is_session = false, has_died_before = false;
  SessionRequest request;
  bool is_mapper = false, has_lender = false, is_importer = false;
  auto fields() { return std::tie(options, is_session, has_died_before, request, is_mapper, has_lender, is_importer); }
};

namespace {

constexpr int login_client_fd = 3, login_listener_fd = 4;
constexpr std::size_t login_start_bytes_max = std::size_t{64} << 10;  // a socket takes it without a reader

NodeOptions node_options_of(const LoginStart& start, const SessionRequest& request) {
  const auto& [agent_name, memory_bytes_max, is_member] = start.options;
  NodeOptions node{.connect = request.connect,
                   .place = request.place,
                   .processors = request.processors,
                   .store_directory = request.store_directory,
                   .trace = request.trace,
                   .name = agent_name,
                   .uses_shared_store = request.uses_shared_store,
                   .reads_stale = request.reads_stale,
                   .is_durable = request.is_durable,
                   .fetches_on_agents = request.fetches_on_agents};
  if (start.is_session && is_member)
    node.connect = "local:" + agent_name + (node.connect.empty() ? "" : "\n") + node.connect;
  if (!start.is_session && request.uses_shared_store && std::ranges::count(local_agent_names(), agent_name) > 0)
    node.store_agent = "local:" + agent_name;
  node.fibrils_max = request.fibrils_max;
  node.memory_bytes_max =
      request.memory_bytes_max ? std::min(request.memory_bytes_max, memory_bytes_max) : memory_bytes_max;
  return node;
}

void serve_session(const LoginStart& start) {
  const SessionRequest& asked = start.request;
  Fd face(login_client_fd);
  const auto files = SessionFiles::of(asked.name);
  auto ticket = files ? files->read_ticket() : std::nullopt;
  if (ticket && files->is_ending()) {
    const auto removed = remove_durable_session(*make_node(node_options_of(start, ticket->request())), *files, *ticket);
    if (!removed)
      return turn_face_away(
          std::move(face),
          attach::Goodbye{"the earlier session of this name cannot be removed yet: " + removed.error()});
    ticket.reset();
  }
  if (!ticket && asked.must_exist)
    return turn_face_away(std::move(face), attach::Goodbye{std::string(session_was_ended)});
  const SessionRequest request = ticket ? ticket->request() : asked;
  SessionServer server(request, start.has_died_before && !request.is_durable);
  using Cause = SessionClaim::Cause;
  if (ticket)
    server.make_durable(*ticket, asked.must_exist ? Cause::restart : Cause::attaching);
  else if (files && asked.is_durable)
    server.make_durable(SessionTicket::for_new(asked), Cause::creation);
  server.run(node_options_of(start, request), std::move(face), Fd(asked.name.empty() ? -1 : login_listener_fd));
}

}  // namespace

std::expected<Fd, std::string> LoginProcesses::spawn(const LoginStart& start, const Fd& listener,
                                                     std::span<const Fd> inlets) {
  SocketPair client = make_socket_pair(), input = make_socket_pair();
  if (!client.ours.is_open() || !write_frame(input.ours.get(), codec::encode(start)))
    return std::unexpected(system_message(errno));
  std::map<int, int> descriptors{
      {STDIN_FILENO, input.theirs.get()}, {login_client_fd, client.theirs.get()}, {login_listener_fd, listener.get()}};
  depot::pass_inlets(inlets, descriptors);
  const auto started = spawn_process({.path = "/proc/self/exe",
                                      .arguments = {"m31d", login_process_flag},
                                      .descriptors = std::move(descriptors),
                                      .environment = own_environment(),
                                      .leads_session = true});
  if (!started) return std::unexpected("cannot start a process: " + system_message(started.error()));
  children_.push_back(*started);
  return std::move(client.ours);
}

void LoginProcesses::reap(const Log& log) {
  std::erase_if(children_, [&](pid_t child) {
    int status = 0;
    if (::waitpid(child, &status, WNOHANG) == 0) return false;
    if (WIFSIGNALED(status)) log("login", "a process " + ending_text(status));
    return true;
  });
}

std::expected<Fd, std::string> LoginProcesses::start_for_calls(std::string_view store, const LoginOptions& options) {
  const CallStore wanted = codec::decode<CallStore>(store).value_or(CallStore::none);
  const SessionRequest request{.uses_shared_store = wanted != CallStore::none,
                               .reads_stale = wanted == CallStore::shared_and_stale};
  return spawn({.options = options, .request = request}, {});
}

std::expected<Fd, std::string> LoginProcesses::start_for_splits(const LoginOptions& options, const Fd& lender,
                                                                std::span<const Fd> inlets) {
  static_assert(lender_fd == login_listener_fd);
  return spawn({.options = options, .is_mapper = true, .has_lender = lender.is_open()}, lender, inlets);
}

std::expected<Fd, std::string> LoginProcesses::start_for_import(const LoginOptions& options) {
  return spawn({.options = options, .is_importer = true}, {});
}

std::expected<Fd, std::string> LoginProcesses::open_session(std::string_view bytes, const LoginOptions& options) {
  const auto request = bytes.size() < login_start_bytes_max / 2 ? codec::decode<SessionRequest>(bytes) : std::nullopt;
  if (!request) return std::unexpected("a malformed request");
  if (request->name.empty()) return spawn({options, true, false, *request}, {});
  const auto files = SessionFiles::of(request->name);
  if (!files) return std::unexpected(files.error());
  const Fd lock = lock_state_file("sessions");
  if (Fd socket = files->connect(); socket.is_open()) return socket;
  if (errno != ENOENT && errno != ECONNREFUSED) return std::unexpected(system_message(errno));
  const bool has_died_before = files->read_info().has_value();
  if (request->must_exist && (!files->read_ticket() || files->is_ending()))
    return std::unexpected(std::string(has_died_before ? session_has_died : session_was_ended));
  if (request->must_exist && !files->failure().empty())
    return std::unexpected(restore_failure(request->name, files->failure()));
  const auto listener = files->listen();
  if (!listener) return std::unexpected(listener.error());
  return spawn({options, true, has_died_before, *request}, *listener);
}

void LoginProcesses::log_failure(const std::optional<SessionInfo>& info, const Log& log) {
  if (info && info->state == "failed" && std::exchange(logged_failures_[info->name], info->since_s) != info->since_s)
    log("login", "the job of the durable session " + info->name + " has failed: " + info->cell);
}

void LoginProcesses::restart_sessions(const LoginOptions& options, const Log& log) {
  host_.follow(log);
  for (const std::string& name : sessions_with_tickets()) {
    const auto files = SessionFiles::of(name);
    if (files) log_failure(files->read_info(), log);
    if (!files || files->has_process()) continue;
    const Fd lock = lock_state_file("sessions", false);
    const auto ticket = files->read_ticket();
    if (!lock.is_open() || !ticket || files->has_process()) continue;
    if (!files->is_ending() && !files->failure().empty()) continue;
    if (!files->is_ending() && !files->may_start_unattended(ticket->build)) {
      files->set_failure("it was saved by m31 " + ticket->build + ": attach to it to restore its names");
      continue;
    }
    const auto listener = files->listen();
    const auto started =
        listener ? spawn({options, true, false, {name, true}}, *listener) : std::unexpected(listener.error());
    log("login", started ? "started a process for the durable session " + name
                         : "cannot restart the session " + name + ": " + started.error());
  }
}

void login_process_main() {
  std::signal(SIGPIPE, SIG_IGN);
  prepare_process();
  FrameReader reader(login_start_bytes_max);
  const auto start = codec::decode<LoginStart>(await_frame(STDIN_FILENO, reader).value_or(""));
  if (!start) ::_exit(2);  // the socket stays, so that /dev/stdin cannot be opened, and does not seem empty
  ::prctl(PR_SET_NAME, start->is_session ? "m31d-session" : "m31d-call");
  std::ofstream("/proc/self/oom_score_adj") << 200;  // before the agent, after its turns
  if (start->is_importer) serve_imports(login_client_fd);
  if (start->is_mapper) {
    limit_memory(start->options.memory_bytes_max, true);
    ask_before_memory(has_free_memory);
    serve_splits_with_files(login_client_fd, start->options.agent_name, start->has_lender);
  }
  if (start->is_session)
    serve_session(*start);
  else
    serve_calls(login_client_fd, node_options_of(*start, start->request));
  ::_exit(0);
}

}  // namespace m31::runtime
