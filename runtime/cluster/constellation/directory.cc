#include "runtime/cluster/constellation/directory.h"

#include <algorithm>

#include "runtime/base/io/descriptor_limit.h"
#include "runtime/base/io/local_sockets.h"
#include "runtime/cluster/constellation/key_files.h"

namespace m31::runtime {

namespace {
constexpr std::uint64_t discover_every_ticks = 4;
constexpr std::size_t routes_max = 5, descriptors_per_agent = 8;

bool answers(const WorkerStatus& status) {
  return status.state == WorkerStatus::State::ready || status.state == WorkerStatus::State::silent;
}
}  // namespace

Directory::Directory(EventLoop& loop, Network& network, Coordinator& coordinator, DirectoryOptions options)
    : loop_(loop), network_(network), coordinator_(coordinator), options_(std::move(options)) {
  network_.fds().open_relay = [this](const Address& to) { return open(to.via, Service::relay, key_text(to.key)); };
  for (const Address& address : options_.addresses) add_named(address);
}

void Directory::add_named(const Address& address) {
  is_outdated_ = true;
  const Member* member = members_.self() ? members_.list().named(address.host) : nullptr;
  if (address == Address{}) {
    discovers_ = true;
    ticks_ = 0;
  } else if (address.kind != Address::Kind::member) {
    add(address, Entry::Origin::named);
  } else if (member || (address.host.empty() && members_.self())) {
    follows_members_ = true;
    if (member) entries_[add_member(*member)].is_requested = true;
  } else {
    add({.host = address.host}, Entry::Origin::named);
  }
}

bool Directory::enable_curve() {
  if (network_.curve() || !setup_errors_.empty()) return network_.curve();
  const auto keys = options_.keys ? *options_.keys : load_own_keys();
  const auto enabled = keys ? network_.enable_curve(*keys) : std::unexpected(keys.error());
  if (!enabled) setup_errors_.push_back(enabled.error());
  return enabled.has_value();
}

std::optional<WorkerId> Directory::add(const Address& address, Entry::Origin origin) {
  if (const auto known = std::ranges::find(entries_, address, &Entry::address); known != entries_.end())
    return known - entries_.begin();
  if (address.kind == Address::Kind::curve && !enable_curve()) return std::nullopt;
  raise_descriptor_limit(descriptors_per_agent * (entries_.size() + 1));
  const WorkerId worker = coordinator_.add_worker(address);
  Entry& entry = entries_.emplace_back(origin, address);
  entry.is_requested = origin != Entry::Origin::member;
  note_trust(entry);
  Tunnels::Handlers handlers;
  handlers.noticed = [this, worker](std::string_view bytes) { return on_announcement(worker, bytes); };
  handlers.serve = [](Service, const std::string&) { return std::unexpected("this node is not an agent"); };
  entry.tunnels = std::make_shared<Tunnels>(loop_, true, coordinator_.sender_to(worker), std::move(handlers));
  coordinator_.set_multiplexer(worker, entry.tunnels);
  return worker;
}

WorkerId Directory::add_member(const Member& member) {
  if (const auto known = by_member_.find(member.key); known != by_member_.end()) return known->second;
  auto found = std::ranges::find(entries_, std::optional(member.key), &Entry::member);
  if (found == entries_.end())
    found = std::ranges::find(entries_, member.key, [](const Entry& each) { return each.address.key; });
  const Address address = member.key == members_.own_key()
                              ? Address{.host = member.name}
                              : Address{.kind = Address::Kind::member, .host = member.name, .key = member.key};
  const WorkerId worker =
      found != entries_.end() ? found - entries_.begin() : add(address, Entry::Origin::member).value_or(0);
  entries_[worker].member = member.key;
  return by_member_[member.key] = worker;
}

bool Directory::on_announcement(WorkerId worker, std::string_view bytes) {
  Entry& entry = entries_[worker];
  auto said = entry.announcer.hear(bytes, members_.shared_list());
  if (!said || !std::ranges::all_of(said->labels, is_agent_name)) return false;
  coordinator_.hold_back(worker, false);
  entry.labels = std::move(said->labels);
  if (entry.is_untrusted) said->instance = 0;  // Otherwise it could displace another agent as a duplicate.
  entry.gives_login = said->gives_login && !entry.is_untrusted;
  entry.machine = std::move(said->machine);
  if (std::exchange(entry.instance, said->instance) != said->instance)
    loop_.defer([this, worker] { drop_duplicate_of(worker); });
  const Key& key = entry.address.kind == Address::Kind::local ? members_.own_key() : entry.address.key;
  if (!said->is_member_agent || options_.keys || !members_.peer(key)) return true;
  is_outdated_ |= std::exchange(entry.member, key) != key;
  is_outdated_ |= !std::exchange(follows_members_, true);
  if (coordinator_.status(worker).address.kind != Address::Kind::relay)  // which could say anything in its name
    if (const auto merged = members_.merge(*entry.announcer.told(), key); !merged)
      options_.log("members", merged.error());
  if (entry.announcer.owes_answer()) announce(worker);
  // A program must not start before it knows of all members that this one knows.
  coordinator_.hold_back(worker, entry.announcer.awaits_list());
  return true;
}

// Two launched agents on one machine are meant to be two. One that only repeats an agent that runs there anyway is not.
void Directory::drop_duplicate_of(WorkerId worker) {
  const auto is_launched = [this](WorkerId each) { return entries_[each].address.is_launched(); };
  const auto claimed_name = [&](WorkerId each) {
    return is_launched(each) ? entries_[each].address.host : coordinator_.own_name(each);
  };
  const Entry& entry = entries_[worker];
  for (WorkerId other = 0; other < entries_.size() && !entry.is_duplicate; ++other) {
    const Entry& known = entries_[other];
    if (other == worker || known.is_duplicate || known.instance == 0) continue;
    const bool is_same_machine = is_launched(worker) != is_launched(other) && !known.machine.empty() &&
                                 known.machine == entry.machine && claimed_name(other) == claimed_name(worker);
    if (known.instance != entry.instance && !is_same_machine) continue;
    // The one that gives a login stays, or else the member, which others may need as a relay.
    const auto rank = [&](WorkerId each) {
      return std::tuple(!entries_[each].gives_login, !entries_[each].member, each);
    };
    const WorkerId dropped = rank(worker) < rank(other) ? other : worker;
    entries_[dropped].is_duplicate = is_outdated_ = true;
    coordinator_.drop(dropped, dropped == worker ? other : worker);
  }
}

void Directory::announce(WorkerId to) {
  Entry& entry = entries_[to];
  for (const std::string& notice : entry.announcer.say({}, members_.shared_list())) entry.tunnels->notify(notice);
}

void Directory::tick() {
  if (discovers_ && (ticks_++ % discover_every_ticks == 0 || coordinator_.dispatcher().slots() == 0))
    for (std::string& name : local_agent_names()) add({.host = std::move(name)}, Entry::Origin::discovered);
  members_.read();
  settle();
}

void Directory::settle() {
  if (members_.has_changed() && members_.take_change()) {
    for (WorkerId worker = 0; worker < entries_.size(); ++worker) {
      note_trust(entries_[worker]);
      if (entries_[worker].member && coordinator_.has_link(worker)) announce(worker);
    }
    is_outdated_ = true;
  }
  if (!follows_members_ || !enable_curve()) return;
  const bool is_outdated = std::exchange(is_outdated_, false);
  if (is_outdated) follow_members();
  if (!coordinator_.take_change() && !is_outdated) return;
  const std::vector<WorkerId> before = std::exchange(relays_, best_relays());
  if (is_outdated || relays_ != before) update_routes();
}

// This goes by the key that was dialled, and not by what the agent says about itself.
void Directory::note_trust(Entry& entry) const {
  const auto member = members_.list().all().find(entry.address.key);
  entry.is_untrusted = member != members_.list().all().end() && member->second.is_untrusted();
}

void Directory::follow_members() {
  for (const auto& [key, member] : members_.list().all())
    if (members_.self() && member.works()) add_member(member);
}

// Relays that may log in come first, for a login needs that of its relay, too. No member is its own relay, so there is
// one to spare. Members without a port rely on this order (rings.cc).
std::vector<WorkerId> Directory::best_relays() const {
  std::vector<WorkerId> relays;
  for (const Roles login : {login_role, Roles{0}})
    for (WorkerId via = 0; via < entries_.size() && relays.size() <= routes_max; ++via) {
      const Member* relay = members_.peer(entries_[via].member.value_or(Key{}));
      const WorkerStatus& status = coordinator_.status(via);
      if (relay && !relay->is_untrusted() && !entries_[via].is_duplicate && !relay->address.empty() &&
          (relay->roles & login_role) == login && status.address.kind != Address::Kind::relay &&
          status.state != WorkerStatus::State::unreachable)
        relays.push_back(via);
    }
  return relays;
}

void Directory::update_routes() {
  for (WorkerId worker = 0; worker < entries_.size(); ++worker) {
    const Entry& entry = entries_[worker];
    if (!entry.member || is_this_machine(worker) || entry.is_duplicate) continue;
    const Member* member = members_.list().find(*entry.member);
    coordinator_.set_routes(worker, member && member->works() ? routes_to(entry, *member) : std::vector<Address>());
  }
}

std::vector<Address> Directory::routes_to(const Entry& entry, const Member& member) const {
  std::vector<Address> routes;
  if (entry.origin == Entry::Origin::named) {
    routes.push_back(entry.address);
  } else if (auto address = parse_host_and_port(member.address)) {
    address->key = member.key;
    routes.push_back(*address);
  }
  for (const WorkerId via : relays_)
    if (const Member* relay = members_.peer(entries_[via].member.value_or(Key{}));
        relay != &member && routes.size() < routes_max)
      routes.push_back({.kind = Address::Kind::relay, .host = relay->name, .key = member.key, .via = via});
  return routes;
}

bool Directory::is_listed(WorkerId worker) const {
  const Entry& entry = entries_[worker];
  if (entry.is_duplicate) return false;
  if (entry.origin == Entry::Origin::discovered) return answers(coordinator_.status(worker));
  return !entry.member || members_.list().find(*entry.member);
}

bool Directory::is_draining(WorkerId worker) const {
  const Member* member = members_.list().find(entries_[worker].member.value_or(Key{}));
  return member && member->state == Member::State::draining;
}

bool Directory::lacks_local_agent() const {
  for (WorkerId worker = 0; worker < entries_.size(); ++worker)
    if (const Entry& entry = entries_[worker];
        entry.address.kind == Address::Kind::local && (entry.is_duplicate || answers(coordinator_.status(worker))))
      return false;
  return discovers_;
}

std::vector<WorkerId> Directory::matching(std::string_view wanted) const {
  std::vector<WorkerId> named, labelled;
  for (WorkerId worker = 0; worker < entries_.size(); ++worker) {
    if (!is_listed(worker)) continue;
    if (wanted.empty() || coordinator_.status(worker).name == wanted) named.push_back(worker);
    if (std::ranges::count(entries_[worker].labels, wanted) && answers(coordinator_.status(worker)))
      labelled.push_back(worker);
  }
  return named.empty() ? labelled : named;
}

TunnelEnd Directory::open(WorkerId worker, Service service, std::string_view argument) {
  const WorkerStatus& status = coordinator_.status(worker);
  if (status.state == WorkerStatus::State::unreachable) return TunnelEnd::refused(status.name + " is " + status.text());
  if (entries_[worker].is_untrusted && service != Service::log && service != Service::relayed)
    return TunnelEnd::refused(status.name + " was invited with --untrusted, so it only takes turns");
  return entries_[worker].tunnels->open(service, argument);
}

}  // namespace m31::runtime
