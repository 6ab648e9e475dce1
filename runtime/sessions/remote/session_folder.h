// Where the named sessions of a user are found, whichever agent has started them: NAME.socket and NAME.info in
// sessions/HOST of the state files. Not in $XDG_RUNTIME_DIR, which is emptied at the last logout.
// NAME.busy exists while the session has fibrils between two cells. NAME.log and NAME.log.1 are its log.
//
// A durable session also has these files:
//   NAME.ticket   on its own machine, and on each that may adopt it
//   NAME.failure  why it cannot be restored; only an attaching front end tries again
//   NAME.services what `m31sh sessions` shows of its services; a member that stands by has their names
//   NAME.saves    a folder with the rows of its unfinished saves
//   NAME.ending   It has been ended, and its checkpoint has yet to be removed from the store.
#pragma once

#include <expected>

#include "runtime/base/io/fd.h"
#include "runtime/base/io/local_sockets.h"
#include "runtime/sessions/remote/session_ticket.h"

namespace m31::runtime {

class SessionFiles {
 public:
  static std::expected<SessionFiles, std::string> of(const std::string& name, const std::string& host = machine_name());

  Fd connect() const;  // else errno says why
  bool has_process() const;
  bool stop_process() const;  // Returns false if there is none. A durable session saves itself first.
  std::expected<Fd, std::string> listen() const;
  std::optional<SessionInfo> read_info() const;
  void write_info(const SessionInfo& info) const;
  std::vector<services::Summary> read_services() const;
  // Another build ends the fibrils of a session, so it waits for a person, unless callers are waiting for services.
  bool may_start_unattended(std::string_view saving_build) const;
  void write_services(const std::vector<services::Summary>& all) const;
  Fd make_spool() const;  // a file without a name
  void remove() const;
  void remove_info() const;
  bool is_busy() const;
  void set_busy(bool is_busy) const;
  std::string log_path() const;

  std::optional<SessionTicket> read_ticket() const;
  std::expected<void, std::string> write_ticket(const SessionTicket& ticket) const;
  void remove_ticket() const;  // It also removes the failure and the mark of an ending.
  std::string folder_of_saves() const;
  std::string failure() const;
  void set_failure(std::string_view why) const;  // An empty string removes it.
  bool is_ending() const;
  void mark_ending() const;

 private:
  std::string read(std::string_view ending) const;
  void replace(std::string_view ending, const std::string& bytes) const;
  std::string state_file(std::string_view ending) const;
  std::string path(std::string_view ending) const;

  Fd folder_;
  std::string host_, name_;
};

// Returns a random number that stays the same for this folder.
std::uint64_t session_machine();
std::vector<std::string> sessions_with_tickets();
// Keeps the ticket of a session that runs elsewhere, and returns session_machine().
std::expected<std::string, std::string> keep_session_ticket(std::string_view bytes);

// A session of the shared store that this machine owns, or could adopt.
struct KeptSession {
  std::string name;
  bool is_owner = false;
  auto fields() { return std::tie(name, is_owner); }
};
std::vector<KeptSession> kept_sessions();
void forget_sessions_of_others();
// While the descriptor is open, this machine adopts no session of the shared store, not even its own.
Fd begin_session_handover();
bool is_handing_over_sessions();

// With this argument, the list only has the sessions in which a cell or a fibril is running.
inline constexpr std::string_view only_jobs = "jobs";
// With this one, it only has the sessions of the shared store, without their cells and clients. That needs no login.
inline constexpr std::string_view only_shared = "shared";
std::vector<ListedSession> list_sessions(std::string_view which = {});
std::expected<std::string, std::string> end_session(const std::string& name);

inline constexpr std::string_view older_log_ending = ".1";
struct LogRequest {
  std::string session;
  std::uint64_t offset = 0;
  auto fields() { return std::tie(session, offset); }
};
// Returns the next part of a session's log, which is empty at its end.
std::expected<std::string, std::string> part_of_session_log(const LogRequest& request);

}  // namespace m31::runtime
