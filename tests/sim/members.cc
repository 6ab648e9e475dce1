#include "tests/sim/members.h"

#include <algorithm>
#include <cstdio>

#include "tests/sim/member_agent.h"

namespace m31::sim {

using namespace runtime;

namespace {

constexpr Roles usual_roles = run_role | work_role;

// Only the founder has the role login. Every tenth member has no port, and every tenth may only work.
class MemberSimulation {
 public:
  MemberSimulation(std::size_t count, std::uint64_t seed) : world_(seed, {}) {
    world_.fair_byes.insert(world_.fair_byes.end(), {"not used any more", "admit"});
    world_.add_machine();  // Port 0 is no address.
    keys_.emplace_back();
    Membership list;
    for (std::size_t i = 0; i + 1 < count; ++i)
      require(list.join(add_node(i == 0        ? all_roles
                                 : i % 10 == 3 ? work_role
                                               : usual_roles,
                                 i % 10 != 7))
                  .has_value(),
              "a member could not join");
    for (Node& node : nodes_) {
      change(node, [&](Membership& own) { own = list; });
      world_.after(world_.below(second), [this, &node] { start(node); });
    }
    run_for(15 * second);
  }

  void idle() {
    constexpr std::uint64_t seconds = 5;
    const std::uint64_t frames = world_.frames, ticks = total_ticks();
    run_for(seconds * second);
    std::size_t links_max = 0, links = 0;
    for (const Node& node : nodes_) {
      links_max = std::max(links_max, node.agent->link_count());
      links += node.agent->link_count();
    }
    const auto each = [&](std::uint64_t total) {
      return static_cast<double>(total) / static_cast<double>(nodes_.size());
    };
    std::printf("idle: each has %.1f links (at most %zu), and %.1f frames and %.1f ticks a second\n", each(links),
                links_max, each(world_.frames - frames) / seconds, each(total_ticks() - ticks) / seconds);
    require(each(links) < 10 && each(total_ticks() - ticks) / seconds < 3, "idle members cost too much");
  }

  // The founder invites it, so that the role login has to pass members that cannot grant it.
  void join() {
    const Member member = add_node(all_roles, true);
    change(nodes_.front(),
           [&](Membership& list) { require(list.join(member).has_value(), "a member could not join"); });
    change(nodes_.back(), [&](Membership& list) { list = nodes_.front().members.list(); });
    start(nodes_.back());
    await_agreement("a join", 5 * second);
    require(nodes_[nodes_.size() / 2].members.peer(member.key)->roles == all_roles, "a role was lost on its way");
  }

  void remove_one() {
    Node& removed = some_speaker();
    remove(nodes_.front(), removed);
    await_agreement("a removal", second);
    require(nodes_[nodes_.size() / 2].members.list().is_removed(removed.member.key), "a removal was undone");
    require(!removed.members.self(), "a removed member was not told");
    stop(removed);
  }

  // A paused machine closes no connection, so its watchers have to notice the silence.
  void freeze_one() {
    Node& frozen = some_speaker();
    const std::uint64_t began_ns = world_.now_ns();
    awaited_line_ = frozen.member.name + " is silent";
    frozen.machine.pause(10 * second);
    await([&] { return awaited_line_.empty(); }, 2 * second + tick_ns, "nobody has noticed a silent member");
    std::printf("a silent member is noticed after %lu ms\n", (world_.now_ns() - began_ns) / ms);
    run_for(12 * second);
  }

  // Members without a port wait at the relays with the lowest keys, so the one with the highest has to summon them.
  void open_tunnels() {
    for (const std::size_t to : {std::size_t{5}, std::size_t{7}}) {
      Node& from = *std::ranges::max_element(nodes_, {}, [](const Node& node) {
        return node.agent && node.member.roles == usual_roles && !node.member.address.empty() ? node.member.key : Key{};
      });
      if (&from == &nodes_[to] || !nodes_[to].agent) continue;
      const std::uint64_t before = nodes_[to].agent->tunnels_served, began_ns = world_.now_ns();
      const Fd socket = from.agent->neighbours().open(nodes_[to].member.key, Service::relayed, "", 2 * second);
      from.agent->settle();
      await([&] { return nodes_[to].agent->tunnels_served > before; }, second, "a tunnel has not arrived");
      std::printf("a tunnel to a member %s a port opens in %lu ms\n", to == 7 ? "without" : "with",
                  (world_.now_ns() - began_ns) / ms);
    }
  }

  void kill_many() {
    std::vector<Node*> killed;
    for (std::size_t i = 1; i < nodes_.size(); ++i)
      if (nodes_[i].agent && world_.below(3) == 0) killed.push_back(&nodes_[i]);
    if (killed.empty()) return;
    for (Node* const node : killed) stop(*node);
    remove(nodes_.front(), *killed.back());
    killed.pop_back();
    await_agreement("a removal while a third die", 30 * second);
    for (Node* const node : killed) start(*node);
    await_agreement("their return", 10 * second);
  }

  // Each side changes the list, and has to agree on that by itself.
  void partition() {
    std::vector<bool> sides(nodes_.size() + 1);
    for (std::size_t i = 2; i < sides.size(); ++i) sides[i] = world_.below(2) == 0;
    Node &far = some_speaker(), &near = some_speaker();
    if (&far == &near) return;
    sides[far.index] = true;
    sides[near.index] = false;
    constexpr std::uint64_t lasts_ns = 60 * second;
    const std::uint64_t ends_ns = world_.now_ns() + lasts_ns;
    world_.partition(sides, lasts_ns);
    set_state(far, far, Member::State::draining);
    remove(nodes_.front(), near);
    stop(near);
    await(
        [&] {
          return agree([&](const Node& node) { return sides[node.index]; }) &&
                 agree([&](const Node& node) { return !sides[node.index]; });
        },
        lasts_ns - second, "the members on one side of a partition do not agree");
    std::printf("both sides of a partition agree after %lu ms\n", (world_.now_ns() + lasts_ns - ends_ns) / ms);
    run_for(ends_ns - world_.now_ns());
    await_agreement("the end of a partition", 15 * second);
    require(far.members.list().is_removed(near.member.key), "a removal was undone");
  }

 private:
  struct Node {
    std::size_t index;
    Member member;
    Machine& machine;
    KnownMembers members;
    std::unique_ptr<MemberAgent> agent;
  };

  Member add_node(Roles roles, bool has_port) {
    Key& key = keys_.emplace_back();
    for (std::uint8_t& byte : key) byte = static_cast<std::uint8_t>(world_.below(256));
    const std::size_t index = keys_.size() - 1;
    const Member member{.key = key,
                        .name = "m" + std::to_string(index),
                        .roles = roles,
                        .address = has_port ? "m:" + std::to_string(index) : "",
                        .has_agent = true};
    return nodes_.emplace_back(index, member, world_.add_machine(), KnownMembers(key)).member;
  }

  void start(Node& node) {
    const auto log = [this](std::string_view, const std::string& line) {
      if (line == awaited_line_) awaited_line_.clear();
    };
    node.agent =
        std::make_unique<MemberAgent>(MemberAgent::Surroundings{world_, loop_, keys_, log}, node.machine, node.members);
  }

  static void stop(Node& node) {
    node.machine.kill();
    node.agent.reset();
  }

  static void change(Node& node, const std::function<void(Membership&)>& how) {
    require(node.members.update(how).has_value(), "a list could not be changed");
    if (node.agent) node.agent->settle();
  }

  static void set_state(Node& by, const Node& subject, Member::State state) {
    change(by, [&](Membership& list) {
      Member member = list.all().at(subject.member.key);
      member.state = state;
      list.change(member);
    });
  }
  static void remove(Node& by, const Node& subject) { set_state(by, subject, Member::State::removed); }

  Node& some_speaker() {
    for (;;)
      if (Node& node = nodes_[1 + world_.below(nodes_.size() - 1)];
          node.agent && node.member.speaks_for_all() && !node.member.address.empty())
        return node;
  }

  std::uint64_t total_ticks() const {
    std::uint64_t total = 0;
    for (const Node& node : nodes_) total += node.agent->ticks;
    return total;
  }

  bool agree(const std::function<bool(const Node&)>& counts) const {
    const Membership* first = nullptr;
    return std::ranges::all_of(nodes_, [&](const Node& node) {
      if (!node.agent || !counts(node)) return true;
      if (!first) first = &node.members.list();
      return node.members.list() == *first;
    });
  }

  void await_agreement(const char* after, std::uint64_t within_ns) {
    const std::uint64_t began_ns = world_.now_ns(), bytes = world_.bytes;
    const std::string failure = std::string("the members do not agree after ") + after;
    await([this] { return agree([](const Node&) { return true; }); }, within_ns, failure.c_str());
    std::printf("all agree %lu ms and %lu kB after %s\n", (world_.now_ns() - began_ns) / ms,
                (world_.bytes - bytes) / 1000, after);
    run_for(3 * second);
  }

  void await(const std::function<bool()>& holds, std::uint64_t within_ns, const char* otherwise) {
    for (const std::uint64_t end_ns = world_.now_ns() + within_ns; !holds(); run_for(5 * ms))
      require(world_.now_ns() < end_ns, otherwise);
  }

  void run_for(std::uint64_t ns) {
    bool is_over = false;
    world_.after(ns, [&] { is_over = true; });
    while (!is_over) world_.step();
  }

  World world_;
  EventLoop loop_;
  std::deque<Key> keys_;
  std::deque<Node> nodes_;
  std::string awaited_line_;
};

}  // namespace

int simulate_members(std::size_t count, std::uint64_t seed) try {
  MemberSimulation simulation(count, seed);
  simulation.idle();
  simulation.join();
  simulation.open_tunnels();
  simulation.remove_one();
  simulation.freeze_one();
  simulation.kill_many();
  simulation.partition();
  return 0;
} catch (const Violation& violation) {
  std::printf("%s: m31_sim --members %zu %lu\n", violation.what(), count, seed);
  return 1;
}

}  // namespace m31::sim
