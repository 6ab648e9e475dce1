#include "runtime/cluster/constellation/neighbours.h"

#include <algorithm>
#include <ranges>

namespace m31::runtime {

namespace {

constexpr std::uint64_t kept_after_work_ns = 30'000'000'000;
// A link that the rings no longer need stays until the new one has had time to carry the list.
constexpr std::uint64_t kept_after_choice_ns = 2'000'000'000;
constexpr std::uint64_t round_ns = 6'000'000'000;  // This is longer than a dial may take.
// A summons visits every member, so they are rationed.
constexpr std::uint64_t between_summonses_ns = 500'000'000, summons_again_after_ns = 5'000'000'000;
constexpr std::uint64_t summons_answered_within_ns = 1'500'000'000;

}  // namespace

Neighbours::Neighbours(EventLoop& loop, Transport& transport, KnownMembers& members, NeighbourOptions options)
    : loop_(loop),
      members_(members),
      options_(std::move(options)),
      random_(~options_.seed),
      coordinator_(transport, options_, /*accepts_other_builds=*/true),
      gossip_(members, options_.log, [this](const Key& by) { keep(by); }) {}

void Neighbours::follow_list(bool is_member_agent) {
  is_member_agent_ = is_member_agent;
  gossip_.set_member_agent(is_member_agent);
  gossip_.announce_to_all();
  rings_ = is_member_agent ? Rings(members_.list(), members_.own_key()) : Rings();
  choose_links();
}

Neighbours::Neighbour& Neighbours::neighbour(const Member& member) {
  const auto [place, is_new] = neighbours_.try_emplace(member.key);
  Neighbour& made = place->second;
  if (!is_new) return made;
  made.worker = coordinator_.add_worker({.kind = Address::Kind::member, .host = member.name, .key = member.key});
  Tunnels::Handlers handlers{std::bind_front(options_.serve, member.key),
                             [this, &made](std::string_view notice) { return gossip_.hear(*made.contact, notice); }};
  made.tunnels = std::make_shared<Tunnels>(loop_, true, coordinator_.sender_to(made.worker), std::move(handlers));
  made.contact = &gossip_.add({.key = member.key, .announcer = Announcer::for_dialler(), .tunnels = made.tunnels});
  coordinator_.set_multiplexer(made.worker, made.tunnels);
  return made;
}

void Neighbours::dial(Neighbour& neighbour, const Member& member) {
  std::optional<Address> address =
      neighbour.address == member.address ? std::nullopt : parse_host_and_port(member.address);
  if (!address) return;
  address->key = member.key;
  neighbour.address = member.address;
  coordinator_.set_routes(neighbour.worker, {*address});
}

void Neighbours::hang_up(Neighbour& neighbour) {
  coordinator_.hang_up(neighbour.worker);
  neighbour.address.clear();
  neighbour.kept_until_ns = 0;
  neighbour.contact->is_member_agent = false;
  neighbour.contact->announcer = Announcer::for_dialler();
}

Neighbours::Neighbour* Neighbours::keep(const Key& key) {
  const Member* const member = is_member_agent_ && key != members_.own_key() ? members_.peer(key) : nullptr;
  if (!member || !member->works() || member->address.empty()) return nullptr;
  Neighbour& kept = neighbour(*member);
  kept.kept_until_ns = options_.now_ns() + kept_after_work_ns;
  dial(kept, *member);
  return &kept;
}

void Neighbours::choose_links() {
  using State = WorkerStatus::State;
  const std::uint64_t now_ns = options_.now_ns();
  const auto state_of = [this](const Neighbour& each) { return coordinator_.status(each.worker).state; };
  for (Neighbour& each : neighbours_ | std::views::values) {
    if (state_of(each) != State::connecting) each.is_lost = state_of(each) != State::ready;
    gossip_.mute(*each.contact, each.is_lost);
  }
  const auto reach_of = [&](const Key& key) {
    const auto found = neighbours_.find(key);
    if (found == neighbours_.end()) return Rings::Reach::unknown;
    if (found->second.is_lost) return Rings::Reach::lost;
    return state_of(found->second) == State::ready ? Rings::Reach::answers : Rings::Reach::unknown;
  };
  const std::set<Key> chosen = rings_.choose(reach_of, now_ns / round_ns, gossip_.has_unconfirmed_login());
  for (const Key& key : chosen)
    if (const Member* const member = members_.peer(key)) dial(neighbour(*member), *member);
  for (auto& [key, each] : neighbours_) {
    if (each.address.empty()) continue;
    const bool is_chosen = chosen.contains(key);
    if (!each.tunnels->empty()) each.kept_until_ns = now_ns + kept_after_work_ns;
    if (is_chosen && !each.is_lost) each.kept_until_ns = std::max(each.kept_until_ns, now_ns + kept_after_choice_ns);
    const Member* const member = is_member_agent_ ? members_.peer(key) : nullptr;
    if (member && member->works() && !member->address.empty() && (is_chosen || now_ns < each.kept_until_ns))
      dial(each, *member);
    else
      hang_up(each);
  }
}

// The link that the other side has dialled comes first, and of those the latest.
std::shared_ptr<Tunnels> Neighbours::link_with(const Key& member) const {
  for (const Gossip::Contact& contact : gossip_.contacts() | std::views::reverse) {
    if (contact.key != member || !contact.describe_self || !contact.is_member_agent) continue;
    const std::shared_ptr<Tunnels> tunnels = contact.tunnels.lock();
    if (tunnels && options_.is_connected(*tunnels)) return tunnels;
    if (tunnels) break;
  }
  const auto found = neighbours_.find(member);
  if (found == neighbours_.end()) return nullptr;
  const WorkerStatus::State state = coordinator_.status(found->second.worker).state;
  return state == WorkerStatus::State::ready || state == WorkerStatus::State::silent ? found->second.tunnels : nullptr;
}

Fd Neighbours::open(const Key& member, Service service, std::string_view argument, std::uint64_t patience_ns) {
  const auto known = neighbours_.find(member);
  const bool is_failing = known != neighbours_.end() && !known->second.address.empty() && known->second.is_lost;
  SocketPair sockets = make_socket_pair();
  if (!sockets.ours.is_open()) return {};
  const std::uint64_t now_ns = options_.now_ns();
  Request request{member,
                  service,
                  std::string(argument),
                  std::move(sockets.ours),
                  !link_with(member) && keep(member) && !is_failing,
                  now_ns + patience_ns / 2,
                  now_ns + patience_ns};
  if (advance(request))
    requests_.push_back(std::move(request));
  else if (request.socket.is_open())
    return {};
  return std::move(sockets.theirs);
}

bool Neighbours::advance(Request& request) {
  const Member* const member = members_.peer(request.member);
  if (!member) return false;
  if (const std::shared_ptr<Tunnels> link = link_with(request.member)) {
    link->open(request.service, request.argument, std::move(request.socket));
    if (const auto dialled = neighbours_.find(request.member);
        dialled != neighbours_.end() && dialled->second.tunnels == link)
      keep(request.member);
    return false;
  }
  const std::uint64_t now_ns = options_.now_ns();
  request.awaits_dial = request.awaits_dial && coordinator_.may_be_linked(neighbours_.at(request.member).worker);
  const bool awaits_call = (!request.awaits_dial || now_ns >= request.summons_at_ns) && summon(*member);
  return (request.awaits_dial || awaits_call) && now_ns < request.ends_ns;
}

// Returns whether the member may still dial back.
bool Neighbours::summon(const Member& member) {
  const Member* const self = members_.self();
  if (!is_member_agent_ || &member == self || !self->works() || self->address.empty() ||
      rings_.is_always_dialled_by(member))
    return false;
  const std::uint64_t now_ns = options_.now_ns();
  const auto [last, is_first] = summoned_ns_.try_emplace(member.key);
  if (is_first || now_ns >= last->second + summons_again_after_ns) {
    last->second = std::max(now_ns, next_summons_ns_);
    unsent_marks_.push_back(Summons::mark_of(member.key));
  }
  return now_ns < last->second + summons_answered_within_ns;
}

void Neighbours::send_summons() {
  if (unsent_marks_.empty() || options_.now_ns() < next_summons_ns_) return;
  next_summons_ns_ = options_.now_ns() + between_summonses_ns;
  gossip_.pass_on({random_(), key_text(members_.own_key()), std::exchange(unsent_marks_, {})});
}

void Neighbours::tick() {
  coordinator_.tick();
  choose_links();
  settle();
}

void Neighbours::settle() {
  if (coordinator_.take_change()) choose_links();
  requests_.remove_if([this](Request& request) { return !advance(request); });
  send_summons();
}

std::uint64_t Neighbours::next_tick_ns() const {
  return requests_.empty() && unsent_marks_.empty() ? coordinator_.next_tick_ns() : options_.now_ns() + tick_ns;
}

std::size_t Neighbours::dialled_count() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(neighbours_, [](const auto& each) { return !each.second.address.empty(); }));
}

std::size_t Neighbours::held_bytes() const {
  std::size_t bytes = 0;
  for (const Neighbour& each : neighbours_ | std::views::values)
    bytes += each.tunnels->held_bytes() + coordinator_.held_bytes(each.worker);
  return bytes;
}

}  // namespace m31::runtime
