#include "runtime/execution/mappers/coordinator/constellation_proxies.h"

#include <algorithm>
#include <thread>

#include "runtime/execution/mappers/coordinator/agent_report.h"
#include "runtime/execution/mappers/coordinator/agent_survey.h"

namespace m31::runtime {
namespace {

// Agents that come or return while a flow runs are noticed within this time.
constexpr std::chrono::milliseconds repeat_wish_every{250};

}  // namespace

ConstellationProxies::ConstellationProxies(IoThread& io, Constellation& constellation, const FlowSource& source,
                                           const Options& options)
    : io_(io),
      constellation_(constellation),
      options_(options),
      sharing_(
          std::make_shared<FlowSharing>(io, source.flow(), source.producer(),
                                        source.flow()->layout && !options.is_decoded_here
                                            ? FlowHolders::find(source, constellation.working(options.bounds.slice))
                                            : nullptr,
                                        options.bounds)),
      depots_(std::make_shared<DepotConnections>(io, constellation, options.session, options.bounds.slice)) {}

ConstellationProxies::ConstellationProxies(const ConstellationProxies& other, const Options& options)
    : MapperProxies(other),
      io_(other.io_),
      constellation_(other.constellation_),
      options_(options),
      sharing_(other.sharing_->renewed(constellation_)),
      depots_(other.depots_) {}

ConstellationProxies::~ConstellationProxies() {
  io_.post([connections = connections_] { connections->close(); });
}

std::shared_ptr<vm::MapperProxies> ConstellationProxies::exclusive() const {
  Options options = options_;
  options.is_exclusive = true;
  return std::make_shared<ConstellationProxies>(*this, options);
}

// Parcels are read by lookups, so their source only lists them.
vm::ChunkSource* ConstellationProxies::source_for(std::span<const KeptParcel> parcels) const {
  const auto flow = std::make_shared<Flow>();
  const auto layout = std::make_shared<StoredLayout>(std::vector<StoredText>(parcels.size()));
  for (const auto& [agent, bytes] : parcels) {
    flow->total += flow->sizes.emplace_back(bytes);
    layout->extents.push_back({{0, bytes, std::vector(agent.empty() ? 0 : 1, agent)}});
  }
  flow->from = Flow::From::depots;
  flow->paths.assign(parcels.size(), "a persisted table");
  flow->layout = layout;
  flow->places = sharing_->flow().places;
  return make_source(std::make_shared<NoBytes>(), flow, nullptr);
}

// If the shell uses all cores anyway, agents on its machine would only compete with it, unless they hold the text.
bool ConstellationProxies::uses_this_machine() const {
  return sharing_->holders() || options_.is_exclusive || options_.cores_here < std::thread::hardware_concurrency();
}

bool ConstellationProxies::adds_cores() const {
  return uses_this_machine() ||
         !std::ranges::all_of(constellation_.working(sharing_->slice()), &Constellation::Working::is_on_this_machine);
}

auto ConstellationProxies::holding() const -> const Holding& {
  static const Holding nothing;
  return sharing_->holders() ? sharing_->holders()->holding() : nothing;
}

void ConstellationProxies::begin(std::string job, std::weak_ptr<Events> events) {
  io_.post([connections = connections_, job = std::move(job), events = std::move(events)]() mutable {
    connections->begin(std::move(job), std::move(events));
  });
}

void ConstellationProxies::want(std::size_t mappers, bool sends_blocks) {
  const bool is_same = mappers / 2 < wanted_ && (sends_blocks_ || !sends_blocks);
  if (!connections_->has_lost_holder() && is_same && std::chrono::steady_clock::now() < repeat_at_) return;
  wanted_ = mappers;
  sends_blocks_ = sends_blocks;
  repeat_at_ = deadline_after(repeat_wish_every);
  connections_->announce_wish();
  io_.post([connections = connections_, mappers, sends_blocks] { connections->want(mappers, sends_blocks); });
}

void ConstellationProxies::send(MapperId mapper, Order order) {
  io_.post([connections = connections_, mapper, order = std::move(order)]() mutable {
    connections->send(mapper, std::move(order));
  });
}

void ConstellationProxies::stop(MapperId mapper) {
  io_.post([connections = connections_, mapper] { connections->stop(mapper); });
}

void ConstellationProxies::dismiss(MapperId mapper) {
  io_.post([connections = connections_, mapper] { connections->remove(mapper); });
}

bool ConstellationProxies::favours_exchange() const {
  unsigned cores = 0;
  for (const Constellation::Working& agent : constellation_.working(sharing_->slice()))
    if (sharing_->may_keep_data(agent) && (uses_this_machine() || !agent.is_on_this_machine)) cores += agent.cores;
  return cores > (works_here() ? options_.cores_here : 0);
}

void ConstellationProxies::confine(std::shared_ptr<DepotConnections> depots) const {
  io_.post([depots = std::move(depots), sharing = sharing_] {
    depots->confine(std::bind_front(&FlowSharing::may_keep_data, sharing));
  });
}

void ConstellationProxies::join_with(vm::DepotProxies& table) {
  // The first table of a flow over depots is the one that it reads, which is confined already.
  if (std::exchange(has_joined_, true) || !sharing_->is_in_depots()) confine(DepotConnections::behind(table));
  io_.post([connections = connections_, depots = DepotConnections::behind(table)] { connections->join_with(depots); });
}

std::shared_ptr<vm::DepotProxies> ConstellationProxies::open_depots() {
  confine(depots_);
  return depots_->open(
      {options_.cores_here, options_.free_bytes() / 2, UINT64_MAX, "", depot::may_log_in | depot::may_use_store},
      works_here());
}

void ConstellationProxies::describe(std::function<void(std::string)> done) {
  if (const FlowHolders* const holders = sharing_->holders()) {
    std::vector<AgentReport> unused;
    for (const Constellation::Working& agent : constellation_.working(sharing_->slice()))
      if (sharing_->needs_logins() && !agent.gives_login)
        unused.push_back({agent.name, AgentReport::Kind::runs_no_program});
    return done(holders->describe(sharing_->reads_parquet()) +
                (unused.empty() ? "" : "; but " + describe_agents(unused, {})));
  }
  const SurveyOptions survey{uses_this_machine(), options_.is_exclusive ? 0 : options_.cores_here};
  io_.post([&io = io_, &constellation = constellation_, sharing = sharing_, survey, done = std::move(done)] {
    survey_agents(io, constellation, sharing, survey, done);
  });
}

}  // namespace m31::runtime
