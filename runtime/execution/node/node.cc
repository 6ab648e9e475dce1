#include "runtime/execution/node/node.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "kernel/base/memory.h"
#include "runtime/base/addresses/command_words.h"
#include "runtime/base/io/descriptor_limit.h"
#include "runtime/base/io/local_sockets.h"
#include "runtime/base/machine/machine_reader.h"
#include "runtime/cluster/constellation/remote_calls.h"
#include "runtime/cluster/wire/address_list.h"
#include "runtime/drivers/drivers.h"
#include "runtime/execution/node/driver_table.h"
#include "runtime/execution/node/free_memory.h"
#include "runtime/execution/node/perf_map.h"
#include "runtime/execution/scheduler/processor_lock.h"
#include "runtime/isolation/sandbox/file_guard.h"
#include "runtime/shared_store/client/remote_store.h"

namespace m31::runtime {

namespace {
constexpr std::size_t failed_drivers_max = 64;  // one that fails on and on is kept as it is

std::unique_ptr<Constellation> connect_to(const NodeOptions& node, bool traces) {
  DirectoryOptions options;
  if (!node.connect.empty()) options.addresses = parse_addresses(node.connect).value_or(std::vector<Address>());
  options.log = [traces, tell = node.tell](std::string_view category, const std::string& line) {
    if (category == notice && tell) return tell(line);
    if (traces) std::fputs((std::string(category) + ": " + line + "\n").c_str(), stderr);
  };
  // Each launcher takes three descriptors here, and each call two more.
  raise_descriptor_limit(8 * options.addresses.size());
  return std::make_unique<Constellation>(options);
}

std::expected<void, std::string> check_member_name(const std::string& name) {
  const MemberFile members;
  if ((members.self() && members.list().named(name)) || std::ranges::count(local_agent_names(), name)) return {};
  if (!members.self() && members.list().named(name)) return std::unexpected(members.why_no_member());
  return std::unexpected("`" + name + "` is not an agent address or a member listed by `m31d status`: write ssh:" +
                         name + ", local, or m31://HOST:PORT/KEY as m31d prints it");
}

std::expected<void, std::string> add_slurm_options(std::vector<Address>& addresses, std::string_view options) {
  const auto words = split_words(options);
  if (!words) return std::unexpected(words.error());
  if (!words->empty() && !std::ranges::count(addresses, Address::Kind::slurm, &Address::kind))
    return std::unexpected("--slurm-args needs agents from Slurm: add `--connect slurm:N`");
  for (Address& address : addresses)
    if (address.kind == Address::Kind::slurm) address.words.insert(address.words.begin(), words->begin(), words->end());
  return {};
}
}  // namespace

// Registering for membarrier(2) waits for an RCU grace period, unless there is only one thread.
void prepare_process() { can_order_threads(); }

std::shared_ptr<Node> make_node(NodeOptions options) { return std::make_shared<Node>(std::move(options)); }

std::expected<void, std::string> choose_agents(std::string connect, std::string place, NodeOptions& options,
                                               std::string_view slurm_options) {
  if (const char* set = std::getenv("M31_CONSTELLATION"); set && is_blank_list(connect)) connect = set;
  if (is_blank_list(connect)) connect.clear();
  if (connect.empty() && !place.empty()) return std::unexpected("--place needs agents: name them with --connect");
  if (connect.empty() && slurm_options.empty()) return {};
  if (const char* set = std::getenv("M31_PLACE"); set && place.empty()) place = set;
  const auto is_known = [](const std::string& name) { return check_member_name(name).has_value(); };
  auto addresses = connect.empty() ? std::vector<Address>() : parse_addresses(connect, is_known);
  if (!addresses) return std::unexpected(addresses.error());
  if (auto added = add_slurm_options(*addresses, slurm_options); !added) return added;
  for (const Address& address : *addresses)
    if (address.kind == Address::Kind::member)
      if (auto known = check_member_name(address.host); !known) return known;
  options.connect = list_of(*addresses);
  options.place = place == "away" ? Place::away : place == "agents" ? Place::agents : Place::automatic;
  if (options.place == Place::automatic && !place.empty() && place != "auto")
    return std::unexpected("`" + printable(place) + "` is not a valid placement: write auto, agents or away");
  return {};
}

std::expected<void, std::string> choose_fetcher(std::string fetcher, NodeOptions& options) {
  if (const char* set = std::getenv("M31_FETCH"); set && fetcher.empty()) fetcher = set;
  options.fetches_on_agents = fetcher == "agents";
  if (options.fetches_on_agents || fetcher.empty() || fetcher == "shell") return {};
  return std::unexpected("`" + printable(fetcher) +
                         "` is not a valid value of --fetch or M31_FETCH: write shell or agents");
}

void choose_store(std::string store, NodeOptions& options) {
  if (const char* set = std::getenv("M31_STORE"); set && store.empty()) store = set;
  options.uses_shared_store = store == "shared";
  if (store != "shared" && store != "local") options.store_directory = std::move(store);
}

Connected await_agents(Node& node, bool is_needed) {
  Constellation* agents = node.constellation();
  return agents ? Connected{agents->await_agents(std::chrono::seconds(1), is_needed), agents->has_agents()}
                : Connected{};
}

SchedulerOptions Node::scheduler_options() {
  return {.processors = options_.processors,
          .has_no_workers = options_.is_durable,
          .traces_fibrils = traces("fibril"),
          .keeps_loop_stats = traces("turns"),
          .place = options_.place,
          .uses_shared_store = options_.uses_shared_store,
          .reads_stale = options_.reads_stale,
          .fetches_on_agents = options_.fetches_on_agents,
          .shares_store_with = [this](const std::string& agent) { return shares_store_with(agent); },
          .cancel_calls = [this](std::uint64_t fibril) { cancel_calls(fibril); },
          .run_after = [this](std::chrono::milliseconds delay,
                              std::function<void()> task) { io_.after(delay, std::move(task)); }};
}

Node::Node(NodeOptions options) : options_(std::move(options)), scheduler_(scheduler_options(), slabs_) {
  if (!options_.store_directory.empty()) keep_private(options_.store_directory + "/data.mdb");
  if (!options_.connect.empty()) need_constellation();
  keep_memory_reserve();
  write_perf_map_if_asked();
  if (options_.memory_bytes_max > 0) limit_memory(options_.memory_bytes_max, !options_.name.empty());
  ask_before_memory(has_free_memory);
}

Constellation& Node::need_constellation() {
  const std::lock_guard lock(mutex_);
  if (constellation_) return *constellation_;
  constellation_ = connect_to(options_, traces("nodes"));
  remote_calls_ = std::make_unique<RemoteCalls>(io_, *constellation_);
  scheduler_.use_agents(*constellation_);
  is_connected_ = true;
  return *constellation_;
}

std::string_view Node::author_name() const {
  static const std::string* const of_machine = new std::string(machine_name());
  return options_.name.empty() ? *of_machine : options_.name;
}

Node::~Node() {
  scheduler_.stop();
  io_.stop();
  if (constellation_) constellation_->log_counts();
  // The last writes to a shared store, and the search for a service, may go through a launched agent.
  if (!options_.uses_shared_store && !driver_if_made("service")) constellation_.reset();
  drivers_.clear();
  failed_drivers_.clear();
  store_source_.reset();
  constellation_.reset();
}

bool Node::traces(std::string_view category) const {
  for (const std::string& wanted : options_.trace)
    if (wanted == category) return true;
  return false;
}

Driver* Node::driver(std::string_view name) {
  std::lock_guard lock(mutex_);
  const auto found = std::ranges::find(drivers_, name, [](const auto& driver) { return driver->name(); });
  const bool starts_again =
      found != drivers_.end() && (*found)->has_failed() && failed_drivers_.size() < failed_drivers_max;
  if (found != drivers_.end() && !starts_again) return found->get();
  std::unique_ptr<Driver> made = options_.make_driver ? options_.make_driver(name, *this) : nullptr;
  if (!made) made = make_driver(name, *this);
  if (!made) return nullptr;
  if (starts_again) {
    failed_drivers_.push_back(std::exchange(*found, std::move(made)));
    return found->get();
  }
  drivers_.push_back(std::move(made));
  return drivers_.back().get();
}

MachineReader& Node::machine() {
  const std::lock_guard lock(mutex_);
  if (!machine_) machine_ = std::make_unique<MachineReader>(options_.store_directory);
  return *machine_;
}

Driver* Node::driver_if_made(std::string_view name) {
  std::lock_guard lock(mutex_);
  for (auto& driver : drivers_)
    if (driver->name() == name) return driver.get();
  return nullptr;
}

std::shared_ptr<ParseClient> Node::parsers() {
  if (!parsers_) parsers_ = make_parse_client(io_, options_);
  return parsers_;
}

std::shared_ptr<StoreSource> Node::store_source() {
  if (store_source_) return store_source_;
  if (!options_.uses_shared_store) return store_source_ = local_store_source(options_.store_directory);
  return store_source_ = replication::shared_store_source(
             std::make_unique<replication::Routes>(first_agent(), constellation_.get()), options_.reads_stale);
}

// The shell's shared store is that of its first agent. Another agent has the same one if both are members, or if both
// were started by `m31d --local`.
bool Node::shares_store_with(const std::string& agent) {
  if (!options_.uses_shared_store) return false;
  const std::vector<AgentInfo> all = constellation()->agents();
  const auto first = std::ranges::find_if(all, &AgentInfo::is_requested);
  const auto there = std::ranges::find(all, agent, [](const AgentInfo& each) { return each.status.name; });
  if (first == all.end() || there == all.end()) return false;
  const auto is_local = [](const AgentInfo& each) {
    return !each.member && each.status.address.kind == Address::Kind::local;
  };
  // Unless `--connect` has named an agent, a member uses the store of its constellation.
  if (first_agent().value_or(Address()) == Address())
    return MemberFile().self() ? there->member.has_value() : is_local(*there);
  return first == there || (first->member && there->member) || (is_local(*first) && is_local(*there));
}

std::optional<Address> Node::first_agent() const {
  const std::string& list = options_.connect.empty() ? options_.store_agent : options_.connect;
  const auto agents = parse_addresses(list);
  return !list.empty() && agents && !agents->empty() ? std::optional(agents->front()) : std::nullopt;
}

void Node::cancel_calls(std::uint64_t fibril) {
  std::lock_guard lock(mutex_);
  for (auto& driver : drivers_) driver->cancel(fibril);
  for (auto& driver : failed_drivers_) driver->cancel(fibril);
}

}  // namespace m31::runtime
