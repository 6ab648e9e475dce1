// Each front end that attaches to a durable session gives its ticket to the members where the front end may log in.
// Only those can adopt the session, so it never gets rights that its user does not have.
#pragma once

#include <map>

#include "runtime/sessions/remote/session_protocol.h"

namespace m31::runtime {

class Constellation;

struct SharedTicket {
  std::vector<std::string> keepers;
  std::vector<std::string> problems;  // These say why other members do not have it.
};

SharedTicket share_ticket(Constellation& agents, const attach::Durable& session);  // It blocks.
std::string describe_durability(const std::string& name, const attach::Durable& session, const SharedTicket& shared);

struct KeyHolders {
  std::string owner;
  std::vector<std::string> heirs;
};
// Asks the members, and returns the sessions by their names. It blocks.
std::map<std::string, KeyHolders> key_holders(Constellation& members, bool asks_this_machine);
void warn_of_ending_sessions(Constellation& members, std::string_view program, std::string_view cause);

}  // namespace m31::runtime
