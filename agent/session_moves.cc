#include "agent/session_moves.h"

#include <fmt/format.h>

#include <map>
#include <thread>

#include "kernel/data/codec.h"
#include "runtime/sessions/remote/session_folder.h"
#include "runtime/sessions/remote/ticket_sharing.h"

namespace m31::agent {

using namespace runtime;

namespace {

// Saving may take 8 s, and the others adopt a session after 10 s of silence.
constexpr std::chrono::seconds adoption_patience{60};
constexpr std::chrono::milliseconds look_every{250}, front_ends_follow_within{1000};

std::unexpected<std::string> refusal_to_leave(const std::string& session, const std::string& why) {
  return std::unexpected(fmt::format(
      "the durable session {0} cannot move, because {1}\ntry: run `m31d --allow-login` on a member of the same build, "
      "and attach to the session from a machine that may log in there; or end it with `m31sh sessions --end {0}`",
      session, printable(why)));
}

}  // namespace

std::map<std::string, std::string> sessions_without_heir(Constellation& members) {
  std::map<std::string, std::string> owners;
  for (const auto& [name, holders] : key_holders(members, true))
    if (holders.heirs.empty()) owners[printable(name)] = holders.owner;
  return owners;
}

std::vector<std::string> own_shared_sessions() {
  std::vector<std::string> names;
  for (const auto& [name, is_owner] : kept_sessions())
    if (is_owner) names.push_back(name);
  return names;
}

Done find_heirs(Constellation& members, const std::vector<std::string>& sessions) {
  for (const std::string& name : sessions) {
    const auto files = SessionFiles::of(name);
    const auto ticket = files ? files->read_ticket() : std::nullopt;
    if (!ticket) continue;
    if (!files->failure().empty()) return refusal_to_leave(name, files->failure());
    const SharedTicket shared = share_ticket(members, {codec::encode(*ticket), session_machine()});
    if (key_holders(members, false).contains(name)) continue;
    return refusal_to_leave(
        name, "no other member can adopt it" + (shared.problems.empty() ? "" : " (" + shared.problems.front() + ")"));
  }
  return {};
}

Done hand_over(Constellation& members, const std::vector<std::string>& sessions) {
  const Fd handover = begin_session_handover();
  fmt::print(stderr, "m31d: waiting until other members have adopted {}\n", fmt::join(sessions, ", "));
  for (const std::string& name : sessions)
    if (const auto files = SessionFiles::of(name)) files->stop_process();
  const auto deadline = std::chrono::steady_clock::now() + adoption_patience;
  for (const std::string& name : sessions) {
    std::string owner;
    while ((owner = key_holders(members, false)[name].owner).empty()) {
      if (std::chrono::steady_clock::now() > deadline) return refusal_to_leave(name, "no member has adopted it");
      std::this_thread::sleep_for(look_every);
    }
    if (const auto files = SessionFiles::of(name)) files->remove_info();
    fmt::print(stderr, "m31d: note: the durable session {} goes on at {}\n", name, owner);
  }
  std::this_thread::sleep_for(front_ends_follow_within);  // They learn of the new owner from this machine.
  return {};
}

}  // namespace m31::agent
