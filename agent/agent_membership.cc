// The agent as a member: it keeps its own line right, tells its clients of each change, invites and lets join.
#include "agent/agent.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/cluster/constellation/key_files.h"
#include "runtime/cluster/wire/host_names.h"

namespace m31::agent {

using namespace runtime;

NeighbourOptions Agent::neighbour_options() {
  return {{.name = machine_name(), .now_ns = monotonic_ns, .seed = random_word(), .log = std::ref(log_)},
          std::bind_front(&Agent::serve_neighbour, this),
          [this](const Multiplexer& tunnels) { return worker_.is_connected(tunnels); }};
}

Announcement Agent::announcement_for(const Identity& peer) const {
  // An agent of `m31d --local` does not represent its machine, so a launched agent there is no duplicate of it.
  return {.labels = options_.labels,
          .gives_login = (access_.roles_of(peer).value_or(0) & login_role) != 0,
          .instance = instance_,
          .machine = options_.is_local ? "" : machine_identity()};
}

void Agent::follow_members() {
  clients_.remove_if([](const Client& client) { return client.tunnels.expired(); });
  if (!options_.listen || !members_.take_change()) return;
  if (is_member())
    if (const auto described = describe_self(); !described) log_("members", described.error());
  if (members_.has_changed()) return follow_members();
  for (const auto& [key, member] : members_.list().all())
    if (const auto& logged = logged_members_->all(); !logged.contains(key) || logged.at(key).state != member.state)
      log_("members", member.name + " (key " + key_text(key).substr(0, 12) + "): " + std::string(member.state_text()));
  logged_members_ = members_.shared_list();
  if (is_member() && !outgoing_.curve()) {
    const auto keys = load_own_keys();
    if (const auto enabled = keys ? outgoing_.enable_curve(*keys) : std::unexpected(keys.error()); !enabled)
      log_("members", enabled.error());
  }
  neighbours_.follow_list(is_member() && outgoing_.curve());
  worker_.set_draining(is_member() && members_.self()->state == Member::State::draining);
  worker_.check_roles();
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
  return members_.list().text();
}

}  // namespace m31::agent
