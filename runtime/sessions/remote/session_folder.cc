#include "runtime/sessions/remote/session_folder.h"

#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>

#include "kernel/data/codec.h"
#include "runtime/base/addresses/address.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/cluster/constellation/state_files.h"
#include "runtime/cluster/launchers/build_id.h"

namespace m31::runtime {

namespace {

std::string sessions_folder(const std::string& host = machine_name()) { return state_path("sessions/" + host); }

}  // namespace

std::expected<SessionFiles, std::string> SessionFiles::of(const std::string& name, const std::string& host) {
  if (name.contains(':'))
    return std::unexpected("give the agent and the session separately: `--connect AGENT --attach NAME`");
  if (!is_agent_name(name))
    return std::unexpected("a session name must consist of at most 64 letters, digits, `.`, `-` and `_`");
  if (const auto made = make_state_folder(); !made) return std::unexpected(made.error());
  std::error_code ignored;
  std::filesystem::create_directories(sessions_folder(host), ignored);
  SessionFiles files;
  files.host_ = host;
  files.name_ = name;
  files.folder_.reset(::open(sessions_folder(host).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!files.folder_.is_open()) return std::unexpected(sessions_folder(host) + ": " + system_message(errno));
  return files;
}

std::string SessionFiles::path(std::string_view ending) const { return path_in(folder_, name_ + std::string(ending)); }

Fd SessionFiles::connect() const { return connect_in(folder_, name_ + ".socket"); }

bool SessionFiles::has_process() const { return connect().is_open() || (errno != ENOENT && errno != ECONNREFUSED); }

bool SessionFiles::stop_process() const {
  const auto info = read_info();
  if (!info || info->pid <= 1 || !connect().is_open()) return false;
  ::kill(static_cast<pid_t>(info->pid), SIGTERM);
  return true;
}

std::expected<Fd, std::string> SessionFiles::listen() const {
  if (!read_ticket()) remove_info();  // A durable session stays in the list while it is being restored.
  if (Fd socket = listen_in(folder_, name_ + ".socket"); socket.is_open()) return socket;
  return std::unexpected(sessions_folder() + ": " + system_message(errno));
}

std::string SessionFiles::read(std::string_view ending) const {
  std::ifstream file(path(ending));
  return {std::istreambuf_iterator<char>(file), {}};
}

void SessionFiles::replace(std::string_view ending, const std::string& bytes) const {
  if (std::ofstream(path(".new")) << bytes << std::flush) ::rename(path(".new").c_str(), path(ending).c_str());
}

std::optional<SessionInfo> SessionFiles::read_info() const { return codec::decode<SessionInfo>(read(".info")); }

void SessionFiles::write_info(const SessionInfo& info) const { replace(".info", codec::encode(info)); }

std::vector<services::Summary> SessionFiles::read_services() const {
  return codec::decode<services::Summaries>(read(".services")).value_or(services::Summaries()).all;
}

bool SessionFiles::may_start_unattended(std::string_view saving_build) const {
  return saving_build == build_id() || !read_services().empty();
}

void SessionFiles::write_services(const std::vector<services::Summary>& all) const {
  if (const std::string bytes = codec::encode(services::Summaries{all});
      bytes != codec::encode(services::Summaries{read_services()}))
    replace(".services", bytes);
}

Fd SessionFiles::make_spool() const {
  std::string name = path(".XXXXXX");
  Fd file(::mkostemp(name.data(), O_CLOEXEC));
  ::unlink(name.c_str());
  return file;
}

void SessionFiles::remove() const {
  for (const char* ending : {".info", ".socket", ".busy"}) ::unlink(path(ending).c_str());
}

void SessionFiles::remove_info() const { ::unlink(path(".info").c_str()); }

bool SessionFiles::is_busy() const { return ::access(path(".busy").c_str(), F_OK) == 0; }

void SessionFiles::set_busy(bool is_busy) const {
  if (is_busy)
    std::ofstream(path(".busy")).flush();
  else
    ::unlink(path(".busy").c_str());
}

std::string SessionFiles::log_path() const { return path(".log"); }

std::string SessionFiles::state_file(std::string_view ending) const {
  return "sessions/" + host_ + "/" + name_ + std::string(ending);
}

std::optional<SessionTicket> SessionFiles::read_ticket() const { return SessionTicket::decode(read(".ticket")); }

std::expected<void, std::string> SessionFiles::write_ticket(const SessionTicket& ticket) const {
  return write_state_file(state_file(".ticket"), codec::encode(ticket));
}

void SessionFiles::remove_ticket() const {
  for (const char* ending : {".ticket", ".failure", ".ending", ".services"}) ::unlink(path(ending).c_str());
  std::error_code ignored;
  std::filesystem::remove_all(path(".saves"), ignored);
}

std::string SessionFiles::folder_of_saves() const { return state_path(state_file(".saves")); }

std::string SessionFiles::failure() const { return read_state_file(state_file(".failure")); }

void SessionFiles::set_failure(std::string_view why) const {
  if (why.empty() || !write_state_file(state_file(".failure"), why)) ::unlink(path(".failure").c_str());
}

bool SessionFiles::is_ending() const { return ::access(path(".ending").c_str(), F_OK) == 0; }

// The file is empty, so that a session can be ended on a full disk.
void SessionFiles::mark_ending() const { std::ofstream(path(".ending")).flush(); }

std::uint64_t session_machine() {
  const std::string file = "sessions/" + machine_name() + "/machine";
  if (read_state_file(file).empty() && !write_state_file(file, std::to_string(random_word() | 1), false)) return 0;
  return std::strtoull(read_state_file(file).c_str(), nullptr, 10);
}

std::vector<std::string> sessions_with_tickets() {
  std::vector<std::string> names;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(sessions_folder(), ignored))
    if (entry.path().extension() == ".ticket") names.push_back(entry.path().stem());
  return names;
}

std::expected<std::string, std::string> keep_session_ticket(std::string_view bytes) {
  const auto ticket = SessionTicket::decode(bytes);
  if (!ticket || !ticket->uses_shared_store) return std::unexpected("the request is malformed");
  const auto files = SessionFiles::of(ticket->name);
  if (!files) return std::unexpected(files.error());
  const Fd lock = lock_state_file("sessions");
  const auto present = files->read_ticket();
  const bool is_same = present && present->secret == ticket->secret;
  if (!is_same && (files->read_info() || (present && !present->uses_shared_store) || files->is_ending()))
    return std::unexpected("it has another session of this name");
  if (!is_same || present->build != ticket->build) {
    if (const auto written = files->write_ticket(*ticket); !written) return std::unexpected(written.error());
    files->set_failure({});
  }
  return std::to_string(session_machine());
}

std::vector<KeptSession> kept_sessions() {
  std::vector<KeptSession> kept;
  for (const std::string& name : sessions_with_tickets()) {
    const auto files = SessionFiles::of(name);
    const auto ticket = files ? files->read_ticket() : std::nullopt;
    if (!ticket || !ticket->uses_shared_store || files->is_ending()) continue;
    const bool is_owner = files->read_info().has_value();
    if (is_owner || (files->may_start_unattended(ticket->build) && files->failure().empty()))
      kept.push_back({name, is_owner});
  }
  return kept;
}

void forget_sessions_of_others() {
  for (const auto& [name, is_owner] : kept_sessions())
    if (const auto files = SessionFiles::of(name); files && !is_owner) files->remove_ticket();
}

// It is a lock, so that it ends with a command that is interrupted.
Fd begin_session_handover() { return lock_state_file("handover"); }

bool is_handing_over_sessions() {
  const Fd lock(::open(state_path("handover.lock").c_str(), O_RDONLY | O_CLOEXEC));
  return lock.is_open() && ::flock(lock.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

std::vector<ListedSession> list_sessions(std::string_view which) {
  std::vector<ListedSession> all;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(sessions_folder(), ignored)) {
    const auto files = SessionFiles::of(entry.path().stem());
    auto info = files && entry.path().extension() == ".info" ? files->read_info() : std::nullopt;
    if (!info) continue;
    const auto can_run = [&] { return files->has_process() || (files->read_ticket() && files->failure().empty()); };
    if (which == only_jobs && !((info->state == "running" || files->is_busy()) && can_run())) continue;
    std::uint64_t pages = 0;
    if (files->connect().is_open()) {
      std::ifstream("/proc/" + std::to_string(info->pid) + "/statm") >> pages >> pages;
    } else {
      info->state = "died";
      info->client.clear();
    }
    if (files->read_ticket()) info->state += ", durable";
    if (const std::string failure = files->failure(); !failure.empty()) info->cell = failure;
    if (which == only_shared && !files->read_ticket().value_or(SessionTicket()).uses_shared_store) continue;
    if (which == only_shared) info->cell = info->client = "";
    info->memory_bytes = pages * ::sysconf(_SC_PAGESIZE);
    info->since_s = std::max<std::uint64_t>(std::time(nullptr), info->since_s) - info->since_s;
    all.push_back({std::move(*info), {files->read_services()}});
  }
  std::ranges::sort(all, {}, &SessionInfo::name);
  return all;
}

std::expected<std::string, std::string> end_session(const std::string& name) {
  const auto files = SessionFiles::of(name);
  const auto info = files ? files->read_info() : std::nullopt;
  if (!info) return std::unexpected("no session is called " + printable(name));
  if (files->read_ticket()) files->mark_ending();
  if (!files->stop_process()) files->remove();
  return {};
}

std::expected<std::string, std::string> part_of_session_log(const LogRequest& request) {
  constexpr std::size_t log_part_bytes_max = std::size_t{1} << 20;
  const auto files = SessionFiles::of(request.session);
  if (!files) return std::unexpected(files.error());
  std::uint64_t offset = request.offset;
  for (const std::string& path : {files->log_path() + std::string(older_log_ending), files->log_path()}) {
    std::ifstream file(path, std::ios::ate);
    if (const std::uint64_t size = file ? static_cast<std::uint64_t>(file.tellg()) : 0; offset >= size) {
      offset -= size;
      continue;
    }
    std::string part(log_part_bytes_max, '\0');
    file.seekg(static_cast<std::streamoff>(offset)).read(part.data(), log_part_bytes_max);
    part.resize(static_cast<std::size_t>(file.gcount()));
    return part;
  }
  return {};
}

}  // namespace m31::runtime
