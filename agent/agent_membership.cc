// The agent as a member: it keeps its own line right, tells its clients of each change, invites and lets join.
#include "agent/agent.h"
#include "runtime/cluster/wire/host_names.h"

namespace m31::agent {

using namespace runtime;

// One that has just been removed is still told, so that it knows.
void Agent::announce(Client& to) {
  const bool is_peer = is_member() && members_.peer(to.identity.key);
  const bool is_told = std::exchange(to.is_member, is_peer) || is_peer;
  const bool gives_login = access_.roles_of(to.identity).value_or(0) & login_role;
  // An agent of `m31d --local` does not represent its machine, so a launched agent there is no duplicate of it.
  const std::string machine = options_.is_local ? "" : machine_identity();
  if (const auto tunnels = to.tunnels.lock())
    for (const std::string& notice : to.announcer.say({is_told, options_.labels, "", gives_login, instance_, machine},
                                                      is_told ? members_.shared_list() : nullptr))
      tunnels->notify(notice);
}

bool Agent::on_announcement(Client& from, std::string_view bytes) {
  const auto said = from.announcer.hear(bytes, members_.shared_list());
  if (!said) return false;
  if (from.announcer.owes_answer()) announce(from);
  if (from.identity.relay) return true;  // the relay could say anything in its name, and tells what is new itself
  from.is_member_agent = said->is_member_agent;
  if (const auto merged = members_.merge(*from.announcer.told(), from.identity.key); !merged)
    log_("members", merged.error());
  loop_.defer([this] { follow_members(); });
  return true;
}

void Agent::follow_members() {
  clients_.remove_if([](const Client& client) { return client.tunnels.expired(); });
  if (!options_.listen || !members_.take_change()) return;
  if (is_member())
    if (const auto described = describe_self(); !described) log_("members", described.error());
  for (const auto& [key, member] : members_.list().all())
    if (const auto& logged = logged_members_.all(); !logged.contains(key) || logged.at(key).state != member.state)
      log_("members", member.name + " (key " + key_text(key).substr(0, 12) + "): " + std::string(member.state_text()));
  logged_members_ = members_.list();
  for (Client& client : clients_) announce(client);
  worker_.set_draining(is_member() && members_.self()->state == Member::State::draining);
  worker_.check_roles();
  if (!is_member() || peers_) return;
  const auto serve = [this](const Key& by, Service service, const std::string& argument) {
    if (service == Service::parcels) return admit_to_depot(by, argument);
    return service == Service::relayed ? accept_relayed(by, argument)
                                       : std::unexpected("this request needs a direct connection to the agent");
  };
  peers_ = std::make_unique<Constellation>(
      DirectoryOptions{.serve = serve, .log = std::ref(log_), .accepts_other_builds = true});
}

// Begins a constellation where there is none.
std::expected<void, std::string> Agent::describe_self() {
  // `m31d leave` removes the file, but an agent that joins again keeps its port, and must also have it after a restart.
  const bool is_forgotten = !member_address_.empty() && read_state_file("listen").empty();
  if (is_forgotten || (member_address_.empty() && (!options_.listens_by_default || !options_.advertise.empty()))) {
    member_address_ = public_address().host_and_port();
    if (auto kept = write_state_file("listen", listens_at_.host_and_port() + " " + options_.advertise + "\n"); !kept)
      return kept;
  }
  std::expected<void, std::string> joined;
  const auto written = members_.update([&](Membership& list) {
    if (list.all().empty()) joined = list.join({.key = own_key_, .name = options_.name, .roles = all_roles});
    if (!list.find(own_key_)) return;
    Member self = *list.find(own_key_);
    if (!list.named(options_.name)) self.name = options_.name;
    self.address = member_address_;
    self.has_agent = true;
    self.labels = options_.labels;
    list.change(std::move(self));
  });
  return joined ? written : joined;
}

// A machine that has left a constellation begins another. A member stays what it is.
std::expected<void, std::string> Agent::found_constellation() {
  bool was_member = false;
  auto done = members_.update([&](Membership& list) {
    was_member = !list.all().empty() && !list.find(own_key_);
    if (was_member) list = {};
  });
  if (done && was_member) done = note_other_constellation();
  return done ? describe_self() : done;
}

// A service may start before the network is up, and a machine may get another address later.
void Agent::correct_address() {
  const bool listens_everywhere = listens_at_.host == "0.0.0.0" || listens_at_.host == "[::]";
  const auto told = parse_host_and_port(member_address_);
  if (!listens_everywhere || !options_.advertise.empty() || !told || !is_outdated_address(told->host)) return;
  const std::string before = std::exchange(member_address_, {});
  if (const auto described = describe_self(); !described) log_("members", described.error());
  if (member_address_ != before) log_("agent", "the address of this agent changed to " + member_address_);
}

Agent::Served Agent::invite(const InviteRequest& request) {
  if (!options_.member_lock.is_open()) return std::string();  // another agent of this machine is asked next
  if (const Member* self = members_.self(); self && ((request.roles | run_role | work_role) & all_roles & ~self->roles))
    return std::unexpected("this machine only has the roles " + roles_text(self->roles) +
                           " and cannot grant others: run `m31d invite` on a member that has them (see `m31d status`)");
  if (std::exchange(options_.listens_by_default, false)) {
    listens_at_.host = needs_ipv6(request.advertise) ? "[::]" : "0.0.0.0";
    network_.curve()->restart_listener(listens_at_);
    log_("agent", "listening on " + listens_at_.host_and_port() + " for other members");
  }
  if (!request.advertise.empty()) options_.advertise = request.advertise;
  member_address_.clear();
  auto done = found_constellation();
  if (done && (request.roles & login_role)) done = allow_login();
  if (!done) return std::unexpected(done.error());
  log_("members", "created an invitation for " + roles_text(request.roles));
  const Key secret = access_.invite(request.roles, std::chrono::seconds(request.seconds));
  return "m31://" + member_address_ + "/" + key_text(own_key_) + "/" + key_text(secret);
}

Agent::Served Agent::join(const Identity& peer, const std::string& line) {
  const auto roles = access_.invited_roles(peer);
  auto member = Member::parse(line);
  if (!roles || !member || !is_member()) return std::unexpected(std::string(invitation_is_over));
  member->roles = *roles;
  std::expected<void, std::string> joined;
  const auto written = members_.update([&, joining = *member](Membership& list) { joined = list.join(joining); });
  if (!joined) return std::unexpected(joined.error());
  access_.use_invitation(peer);
  if (!written) return std::unexpected(written.error());
  loop_.defer([this] { follow_members(); });
  return members_.list().text();
}

}  // namespace m31::agent
