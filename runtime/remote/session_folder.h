// Where the named sessions of a user are found, whichever agent has started them: NAME.socket and NAME.info in
// sessions/HOST of the state files. Not in $XDG_RUNTIME_DIR, which is emptied at the last logout.
#pragma once

#include <expected>

#include "runtime/io/fd.h"
#include "runtime/remote/session_protocol.h"

namespace m31::runtime {

class SessionFiles {
 public:
  static std::expected<SessionFiles, std::string> of(const std::string& name);

  Fd connect() const;  // else errno says why
  std::expected<Fd, std::string> listen() const;
  std::optional<SessionInfo> read_info() const;
  void write_info(const SessionInfo& info) const;
  Fd make_spool() const;  // a file without a name
  void remove() const;

 private:
  std::string path(std::string_view ending) const;

  Fd folder_;
  std::string name_;
};

std::vector<SessionInfo> list_sessions();
std::expected<std::string, std::string> end_session(const std::string& name);

}  // namespace m31::runtime
