#include "runtime/execution/mappers/coordinator/mapper_connections.h"

#include <algorithm>
#include <set>

#include "kernel/data/codec.h"
#include "kernel/dataflow/splits/split_codec.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/io/descriptor_limit.h"
#include "runtime/execution/mappers/map_request.h"
#include "runtime/isolation/recording/flow_log.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::milliseconds mapper_tick{20}, mapper_idle_time_max{2'000}, mapper_start_time_max{10'000};
constexpr std::chrono::milliseconds first_retry_after{250};
constexpr std::size_t descriptors_per_mapper = 8, unanswered_fetches_max = 64;

}  // namespace

void MapperConnections::begin(std::string job, std::weak_ptr<vm::MapperProxies::Events> events) {
  job_ = std::move(job);
  events_ = std::move(events);
  shipping::SentPieces none;
  code_ = constellation_.code_for(session_, dataflow::identities_in_job(job_), none);
  ++pending_;
  sharing_->take_sample([self = shared_from_this()] {
    self->has_sample_ = true;
    self->want(self->wanted_, self->sends_blocks_);
  });
}

void MapperConnections::want(std::size_t mappers, bool sends_blocks) {
  wanted_ = mappers;
  sends_blocks_ = sends_blocks;
  if (has_sample_) recruit();
  --pending_;
  tell_tick();
}

void MapperConnections::close() {
  wanted_ = 0;
  events_.reset();
  while (!processes_.empty()) remove(processes_.begin()->first);
  if (const std::string traffic = sharing_->flow().traffic.text(SIZE_MAX); !job_.empty())
    constellation_.log("nodes", "in a flow, " + (traffic.empty() ? "no agent did any work" : traffic));
}

void MapperConnections::recruit() {
  if (wanted_ == 0) return;
  std::vector<Constellation::Working> candidates = constellation_.working(sharing_->slice());
  std::set<WorkerId> working;
  for (const Constellation::Working& agent : candidates) working.insert(agent.worker);
  for (auto& [id, process] : processes_) process.is_leaving = !working.contains(process.agent.worker);
  std::ranges::stable_partition(candidates, &Constellation::Working::gives_login);
  // A holder that has joined late gets a process even if there are enough, since nobody else can read its blocks.
  if (sharing_->holders())
    for (const Constellation::Working& agent : candidates)
      if (agents_[agent.worker].processes == 0) start_process(agent);
  // Each agent gets one process before any gets a second, since each has a disk cache and a network link of its own.
  while (!candidates.empty())
    std::erase_if(candidates, [&](const auto& agent) { return processes_.size() >= wanted_ || !start_process(agent); });
  keep_ticking();
}

// Returns false if this agent is not to get another process now.
bool MapperConnections::start_process(const Constellation::Working& agent) {
  if (sharing_->needs_logins() && !agent.gives_login) return false;
  if (!std::ranges::all_of(tables_, [&](const auto& table) { return table->admits(agent); })) return false;
  Agent& known = agents_[agent.worker];
  const SteadyTime now = std::chrono::steady_clock::now();
  if (known.processes >= agent.cores || now < known.retry_at || (agent.is_on_this_machine && !uses_this_machine_))
    return false;
  if (const FlowHolders* const holders = sharing_->holders()) {
    const std::optional<vm::HolderId> holder = holders->id_of(agent.name);
    return holder && launch(agent, {}, holder);
  }
  StartMapper request = known.shares_files.value_or(true) ? sharing_->request_for(agent) : StartMapper();
  // If only shared files are of use, the first process finds out whether the agent has them.
  if (!sends_blocks_ && (!request.sample || (!known.shares_files && known.processes > 0))) return false;
  return launch(agent, std::move(request), std::nullopt);
}

bool MapperConnections::launch(const Constellation::Working& agent, StartMapper request,
                               std::optional<vm::HolderId> holder) {
  const MapperId id = ++last_id_;
  const auto slot =
      constellation_.hold(session_, agent.worker, [&io = io_, connections = weak_from_this(), id](const TurnResult&) {
        io.post([connections, id] {
          if (const auto self = connections.lock()) self->replace(id);
        });
      });
  if (!slot) return false;
  raise_descriptor_limit(descriptors_per_mapper * (processes_.size() + 1));
  Process& process =
      processes_[id] = {.agent = agent, .holder = holder, .slot = *slot, .since = std::chrono::steady_clock::now()};
  ++agents_[agent.worker].processes;
  ++pending_;
  request.reads_parquet = sharing_->reads_parquet();
  MapRequest asked{.reads_stored_files = holder && !sharing_->is_in_depots(),
                   .runs_programs = sharing_->needs_logins(),
                   .flows = {depots_->flow()}};
  for (const auto& table : tables_) asked.flows.push_back(table->flow());
  TunnelEnd end = constellation_.open(agent.worker, Service::map, codec::encode(asked));
  if (!end.socket.is_open()) return remove(id), false;
  FrameStream::Handlers handlers{[this, id](std::string_view frame) { on_frame(id, frame); },
                                 [this, id](const std::string&) { replace(id); }};
  process.stream = std::make_unique<FrameStream>(io_.loop(), std::move(end.socket), Fd(), split_message_bytes_max,
                                                 std::move(handlers));
  request.code = code_;
  request.job = job_;
  process.stream->send(codec::encode(request));
  provide_tables(id, agent);
  return processes_.contains(id);
}

// The mapper's first lookup waits until the depot has started.
void MapperConnections::provide_tables(MapperId id, const Constellation::Working& agent) {
  for (const auto& table : tables_)
    table->provide(agent, [weak = weak_from_this(), id](bool has_depot) {
      if (const auto self = weak.lock(); self && !has_depot) self->remove(id);
    });
}

void MapperConnections::remove(MapperId id) {
  const auto removed = processes_.extract(id);
  if (!removed) return;
  const Process& process = removed.mapped();
  constellation_.withdraw(process.slot);
  Agent& known = agents_[process.agent.worker];
  --known.processes;
  if (process.holder) has_lost_holder_ = true;
  if (process.state == Process::State::starting) --pending_;
  if (process.state != Process::State::idle) known.note_failure();
  if (const auto events = events_.lock()) events->lost(id);
}

// The processes of an agent mostly fail together, which counts once.
void MapperConnections::Agent::note_failure() {
  if (retry_at <= std::chrono::steady_clock::now())
    retry_at = deadline_after(first_retry_after * (1U << std::min(failures++, 8U)));
}

// If it was the only mapper, its splits wait for the one that starts on another agent. A holder has no such substitute.
void MapperConnections::replace(MapperId id) {
  const auto found = processes_.find(id);
  if (found == processes_.end() || found->second.holder) return remove(id);
  agents_[found->second.agent.worker].note_failure();
  announce_wish();
  remove(id);
  io_.post([self = shared_from_this()] { self->want(self->wanted_, self->sends_blocks_); });
}

void MapperConnections::on_frame(MapperId id, std::string_view frame) {
  Process& process = processes_.at(id);
  auto message = codec::decode<FromMapper>(frame);
  if (message && process.state == Process::State::starting) {
    if (const auto* const ready = std::get_if<MapperReady>(&*message)) return on_ready(id, process, *ready);
  } else if (message && process.state == Process::State::busy) {
    if (auto* const answer = std::get_if<SplitAnswer>(&*message))
      return answer->outcome ? on_answer(id, std::move(answer->outcome)) : on_unread(id, process);
    if (const auto* const fetch = std::get_if<FetchBytes>(&*message)) return on_fetch(id, process, *fetch);
  }
  remove(id);
}

void MapperConnections::on_fetch(MapperId id, Process& process, FetchBytes fetch) {
  if (!sharing_->reads_parquet() || fetch.wanted.text >= process.texts.end - process.texts.first ||
      ++process.fetches + process.stream->unsent_bytes() / WantedBytes::size_max > unanswered_fetches_max)
    return remove(id);
  fetch.wanted.text += process.texts.first;
  sharing_->fetch(fetch.wanted, [self = shared_from_this(), id, number = fetch.number](std::string bytes) {
    if (!self->processes_.contains(id)) return;
    Process& asker = self->processes_[id];
    --asker.fetches;
    self->sharing_->flow().traffic.add(asker.agent.name, FlowTraffic::Way::sent, bytes.size());
    asker.stream->send(codec::encode(ToMapper(FetchedBytes{number, std::move(bytes)})));
  });
}

void MapperConnections::on_ready(MapperId id, Process& process, const MapperReady& ready) {
  const bool is_news = !std::exchange(agents_[process.agent.worker].shares_files, ready.shares_files).has_value();
  process.shares_files = ready.shares_files || process.holder;
  process.state = Process::State::idle;
  process.since = std::chrono::steady_clock::now();
  if (!process.shares_files && !sends_blocks_)
    remove(id);
  else if (const auto events = events_.lock())
    process.holder ? events->joined_at(id, *process.holder) : events->joined(id, ready.shares_files);
  if (is_news && !sends_blocks_) recruit();
  --pending_;
  tell_tick();
}

void MapperConnections::on_answer(MapperId id, std::optional<std::string> outcome) {
  Process& process = processes_.at(id);
  process.state = Process::State::idle;
  process.since = std::chrono::steady_clock::now();
  const auto events = events_.lock();
  if (events && events->answered(id, std::move(outcome))) {
    agents_[process.agent.worker].failures = 0;
    Flow& flow = sharing_->flow();
    if (process.is_range) flow.done.fetch_add(process.bytes, std::memory_order_relaxed);
    if (const auto log = flow.splits.get()) log->was_read(process.agent.name, process.sent_ns, process.bytes);
    flow.traffic.add(process.agent.name,
                     process.is_range && process.shares_files ? FlowTraffic::Way::read_there
                     : sharing_->reads_parquet()              ? FlowTraffic::Way::decoded
                                                              : FlowTraffic::Way::sent,
                     process.bytes);
  }
  if (process.is_leaving) remove(id);
}

void MapperConnections::on_unread(MapperId id, Process& process) {
  constexpr unsigned expiries_max = 4;
  if (!process.signed_order || ++process.expiries > expiries_max) return on_answer(id, std::nullopt);
  process.state = Process::State::renewing;
  sharing_->check_keys([self = shared_from_this(), id] {
    if (!self->processes_.contains(id)) return;
    Process& reader = self->processes_[id];
    auto order = std::exchange(reader.signed_order, std::nullopt);
    if (!order || reader.key_generation == self->sharing_->key_generation()) return self->on_answer(id, std::nullopt);
    reader.state = Process::State::busy;
    self->send_split(id, reader, std::move(*order));
  });
}

void MapperConnections::send(MapperId id, vm::MapperProxies::Order order) {
  const auto found = processes_.find(id);
  if (found == processes_.end()) return;
  Process& process = found->second;
  process.state = Process::State::busy;
  process.signed_order.reset();
  process.expiries = 0;
  if (order.is_resumption) return order_reading(process, {std::move(order.split)});
  process.has_depot = false;
  if (!order.leaves_parcel) return send_split(id, process, std::move(order));
  depots_->provide(process.agent, [weak = weak_from_this(), id, order = std::move(order)](bool has_depot) {
    const auto self = weak.lock();
    if (!self || !self->processes_.contains(id)) return;
    self->processes_[id].has_depot = has_depot;
    self->send_split(id, self->processes_[id], order);
  });
}

void MapperConnections::order_reading(const Process& process, ReadSplit split) {
  split.has_depot = process.has_depot;
  process.stream->send(codec::encode(ToMapper(std::move(split))));
}

void MapperConnections::send_split(MapperId id, Process& process, vm::MapperProxies::Order order) {
  process.bytes = order.bytes;
  process.sent_ns = monotonic_ns();
  process.is_range = order.texts.first < order.texts.end;
  process.key_generation = process.is_range && process.shares_files && !process.holder ? sharing_->key_generation() : 0;
  if (process.key_generation > 0) process.signed_order = order;
  if (!order.row_request.empty()) return send_rows(process, std::move(order));
  if (process.holder)
    return order_reading(process, {.split = std::move(order.split), .stored = sharing_->holders()->texts(order.texts)});
  if (!process.is_range || process.shares_files) {
    auto addresses = sharing_->addresses(order.texts, process.agent.is_on_this_machine);
    if (!addresses) return on_answer(id, std::nullopt);
    return order_reading(process, {std::move(order.split), std::move(*addresses)});
  }
  sharing_->read(order.texts,
                 [self = shared_from_this(), id, split = std::move(order.split)](std::optional<SentRange> sent) {
                   if (!self->processes_.contains(id)) return;
                   if (!sent) return self->on_answer(id, std::nullopt);
                   order_reading(self->processes_[id], {split, {}, std::move(sent)});
                 });
}

void MapperConnections::send_rows(Process& process, vm::MapperProxies::Order order) {
  process.texts = order.texts;
  ReadSplit split{.split = std::move(order.split), .row_request = std::move(order.row_request)};
  for (std::size_t text = order.texts.first; text < order.texts.end; ++text)
    split.sizes.push_back(sharing_->flow().sizes[text]);
  if (process.holder)
    split.stored = sharing_->holders()->texts(order.texts);
  else if (process.shares_files)
    split.addresses = sharing_->addresses(order.texts, process.agent.is_on_this_machine).value_or(split.addresses);
  order_reading(process, std::move(split));
}

void MapperConnections::stop(MapperId id) {
  const auto found = processes_.find(id);
  if (found == processes_.end()) return;
  found->second.signed_order.reset();
  found->second.stream->send(codec::encode(ToMapper(StopSplit())));
}

void MapperConnections::keep_ticking() {
  if (processes_.empty() || std::exchange(is_ticking_, true)) return;
  io_.loop().add_timer(deadline_after(mapper_tick), [self = shared_from_this()] {
    const SteadyTime now = std::chrono::steady_clock::now();
    std::vector<MapperId> overdue;
    for (const auto& [id, process] : self->processes_) {
      const auto allowed = process.state == Process::State::idle ? mapper_idle_time_max : mapper_start_time_max;
      const bool has_split = process.state == Process::State::busy || process.state == Process::State::renewing;
      if (!has_split && (process.is_leaving || now > process.since + allowed)) overdue.push_back(id);
    }
    for (const MapperId id : overdue) self->remove(id);
    self->tell_tick();
    self->is_ticking_ = false;
    self->keep_ticking();
  });
}

void MapperConnections::tell_tick() {
  if (const auto events = events_.lock()) events->tick();
}

}  // namespace m31::runtime
