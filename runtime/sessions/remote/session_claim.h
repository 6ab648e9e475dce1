// SessionClaim: how a process becomes the owner of a durable session. On the owner's machine it adopts the session at
// once, because it has the session's socket, so the earlier process is gone. On another machine it stands by until the
// owner has been silent for ten seconds, and meanwhile tells the front ends that come where the session is.
#pragma once

#include "runtime/sessions/remote/session_folder.h"
#include "runtime/sessions/session/durable_session.h"

namespace m31::runtime {

// Decides from the heads that were read whether the owner has stopped. Only this process's own clock is used.
class OwnerWatch {
 public:
  void saw(const store::SessionHead& head, std::uint64_t now_ns);
  bool is_silent(std::uint64_t now_ns, std::uint64_t extra_ns = 0) const;
  bool has_seen_life() const { return has_seen_life_; }

 private:
  bool has_seen_life_ = false;
  std::uint64_t epoch_ = 0, beats_ = 0;
  std::uint64_t read_ns_ = 0, changed_ns_ = 0, readable_since_ns_ = 0;
};

class SessionClaim {
 public:
  enum class Cause : std::uint8_t {
    creation,
    attaching,  // A person asks for the session, who may accept that another build only restores its names.
    restart,
  };
  struct Sockets {
    Fd& first_face;
    const Fd &listener, &signals;
  };
  SessionClaim(Node& node, const SessionFiles& files, SessionTicket ticket, Cause cause, const Sockets& sockets)
      : node_(node), files_(files), ticket_(std::move(ticket)), cause_(cause), sockets_(sockets) {}

  // Blocks. Returns nothing if the process has to exit, in which case the front ends have been told why.
  std::optional<DurableStart> run();
  void fail(const std::string& why);  // The session stays in the list as `died`.

 private:
  enum class Step : std::uint8_t { adopted, again, stop };
  Step consider(CheckpointStore& store);
  Step consider_foreign(CheckpointStore& store, const store::SessionHead& head);
  Step on_store_error(const store::Error& error);
  Step give_up(const attach::FromSession& answer);
  bool may_restore(const std::string& build) const;
  void note_services(store::Store& store);
  bool stand_by();  // Returns false if the process has to exit.

  Node& node_;
  const SessionFiles& files_;
  const SessionTicket ticket_;
  const Cause cause_;
  const Sockets sockets_;
  const std::uint64_t machine_ = session_machine();
  OwnerWatch watch_;
  std::uint64_t next_services_ns_ = 0;
  attach::Elsewhere answer_;
};

// Gives a front end that has connected one answer, and hangs up.
void turn_face_away(Fd face, const attach::FromSession& answer);
// Removes a session from the shared store without its key, if its owner stays silent. Returns whether it has. Blocks.
bool remove_stranded_session(const std::string& name);
// Removes the session from its store, and then its ticket. Blocks.
std::expected<void, std::string> remove_durable_session(Node& node, const SessionFiles& files,
                                                        const SessionTicket& ticket);

}  // namespace m31::runtime
