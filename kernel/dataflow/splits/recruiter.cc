#include "kernel/dataflow/splits/recruiter.h"

#include <algorithm>
#include <chrono>
#include <new>

#include "kernel/data/codec.h"
#include "kernel/dataflow/splits/split_codec.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/message.h"

namespace m31::dataflow {
namespace {

// Copying a value to a mapper takes about this long for each byte of the heap.
constexpr std::uint64_t copy_ns_per_byte = 2;
// With so much free memory, splits and their results need no limits.
constexpr std::size_t spare_bytes_min = std::size_t{256} << 20;
// Values this small are copied without a thought.
constexpr std::size_t free_copy_bytes = std::size_t{64} << 10;
constexpr std::uint64_t persisted_bytes_per_mapper = std::uint64_t{2} << 20;
constexpr std::uint64_t block_bytes_max = std::uint64_t{64} << 20, job_bytes_max = std::uint64_t{256} << 20;

}  // namespace

bool wants_row_ranges(vm::Fibril& owner, vm::FlowThreads& threads, const vm::ChunkSource& files,
                      const vm::MapperProxies* agents) {
  constexpr std::uint64_t bytes_min = std::uint64_t{64} << 20, bytes_for_agents_min = std::uint64_t{256} << 10;
  // The owner can decode for about two mappers. Its splits are smaller than row groups, which suits large groupings.
  constexpr std::size_t cores_for_ranges_min = 4;
  const bool is_for_agents = agents && (agents->is_exclusive() || agents->holding().holders);
  const bool adds_cores =
      agents ? agents->adds_cores()
             : threads.count() >= cores_for_ranges_min && threads.has_free_memory(threads.count() * spare_bytes_min);
  if (!files.inputs().can_seek(0) || !adds_cores || (!is_for_agents && threads.budget_of(owner, files))) return false;
  return files.size_bytes() >= threads.sizes().cost_factor * (is_for_agents ? bytes_for_agents_min : bytes_min);
}

vm::FlowBudget::Limits within_free_memory(vm::FlowBudget::Limits limits, const vm::FlowThreads& threads) {
  if (!threads.has_free_memory(spare_bytes_min)) limits.fit_into(threads.free_bytes() / 4, threads.count());
  return limits;
}

std::uint64_t ns_for_tables(const FlowJob& job) {
  constexpr std::uint64_t lookups_ns = 250'000'000, ns_per_byte = 4;
  return job.tables.size() * lookups_ns + job.bytes_for_copies() * ns_per_byte;
}

Recruiter::Recruiter(vm::FlowThreads& threads, const FlowJob& job, SplitQueue& queue, vm::Fibril& owner,
                     std::span<const Slot> arguments, std::shared_ptr<vm::MapperProxies> agents)
    : threads_(threads),
      job_(job),
      queue_(queue),
      mappers_(std::make_shared<MapperPool>(threads, job)),
      values_(size_of_values(owner, *job.code->instance, arguments)),
      agents_(std::move(agents)) {}

void Recruiter::recruit(vm::Fibril& owner, std::span<const Slot> arguments) {
  if (queue_.flow_plan().wants_splits()) recruit_agents(owner, arguments);
  // A mapper joins before it stops counting as starting, so in this order none is missed.
  is_starting_ = sent_job_ && agents_->is_starting();
  counts_ = mappers_->counts();
  const bool are_agents_at_work = has_mappers_on_agents();
  // A single mapper only gains if it is not the only one, or if it runs a typed loop.
  const bool is_wanted_here = is_exclusive()
                                  ? !are_agents_at_work && !is_starting_ && threads_.count() > 1
                                  : are_agents_at_work || threads_.count() > 1 || job_.program || job_.is_typed;
  // With held texts, the mappers here take the splits that no holder can read.
  if ((is_wanted_here || (is_held() && are_agents_at_work)) && queue_.flow_plan().wants_splits())
    recruit_here(owner, arguments, std::min<std::size_t>(threads_.count(), job_.limits.mappers));
  // The ranges of held texts are long, so the first ones are already sized for the holders that are still starting.
  if (is_held() && are_agents_at_work)
    queue_.flow_plan().set_mappers(0, std::max(counts_.sharing, is_starting_ ? planned_at_holders_ : 0));
  else
    queue_.flow_plan().set_mappers(counts_.here, are_agents_at_work ? counts_.sharing + counts_.others : 0);
  if (is_exclusive() && are_agents_at_work && queue_.divided_rows()) queue_.flow_plan().keep_on_agents();
  if (counts_.sharing > 0) queue_.prefer_ranges();
}

bool Recruiter::has_mappers_on_agents() const {
  return counts_.sharing > 0 || (counts_.others > 0 && sends_blocks(has_packed_files_));
}

bool Recruiter::has_mappers() const { return counts_.here > 0 || has_mappers_on_agents(); }

// If waiting costs nothing, every agent gets its share even of a tiny input.
bool Recruiter::awaits_agents() const {
  // A table should be spread over all agents, however quick the first one is.
  if (job_.stays_on_agents && !has_submitted_) return is_starting_;
  if (is_held()) return is_starting_ && counts_.sharing == 0;
  return is_starting_ && ((is_exclusive() && counts_.all() == 0) || threads_.sizes().cost_factor == 0);
}

void Recruiter::submit(std::shared_ptr<Attempt> attempt) {
  has_submitted_ = true;
  const Split& split = attempt->split;
  const FileRange& range = split.range;
  const std::uint64_t expected_ns =
      queue_.flow_plan().allowed_ns({split.bytes(), range.is_packed}) + ns_for_tables(job_);
  if (is_held()) {
    vm::HolderSet holders = holders_of_range(*agents_->holding().holders, range, queue_.flow_plan().group_bytes());
    return mappers_->submit_held(std::move(attempt), std::move(holders), expected_ns);
  }
  const SplitSchedule::Reach farthest = farthest_reach(split);
  mappers_->submit(std::move(attempt), farthest, expected_ns);
}

// Row groups cross the borders of blocks, so a range of rows goes to the holders of its middle, who fetch the rest.
vm::HolderSet holders_of_range(const vm::TextHolders& holders, const FileRange& range, std::uint64_t group_bytes) {
  if (!range.has_rows || range.end > range.first + 1)
    return holders.holders_of(range.first, range.end, range.from, range.to);
  const std::uint64_t middle = range.from + (range.bytes - std::min(range.bytes, group_bytes)) / 2;
  return holders.holders_of(range.first, range.end, middle, middle + 1);
}

SplitSchedule::Reach Recruiter::farthest_reach(const Split& split) const {
  if (split.range.has_rows) return SplitSchedule::Reach::blocks;
  if (split.bytes() <= block_bytes_max && sends_blocks(split.range.is_packed)) return SplitSchedule::Reach::blocks;
  return split.range.empty() ? SplitSchedule::Reach::here : SplitSchedule::Reach::shared_files;
}

// Returns null if there is no mapper to be had at present.
std::unique_ptr<Mapper> Recruiter::make_mapper(vm::Fibril& owner, std::span<const Slot> arguments) {
  FlowPlan& plan = queue_.flow_plan();
  const bool is_only_sent = job_.needs_agents() && !sent_job_;
  if (!is_only_sent && !threads_.has_free_memory(std::min(spare_bytes_min, job_.limits.heap_bytes)))
    return plan.go_alone(), nullptr;
  if (values_.copied_bytes > job_.limits.heap_bytes) return queue_.stop_cutting(), nullptr;
  // The first mapper becomes the job of the holders, without which all of the text would cross the network.
  const bool is_affordable = is_only_sent || ((is_held() || (is_exclusive() && queue_.divided_rows())) && !sent_job_) ||
                             plan.affords_mapper(values_.copied_bytes * copy_ns_per_byte);
  // The copies may take a quarter of the free memory, and a heap needs twice what lives in it.
  if (values_.copied_bytes > free_copy_bytes &&
      (!is_affordable || !threads_.has_free_memory(8 * (counts_.here + 1) * values_.copied_bytes)))
    return nullptr;
  const auto began = std::chrono::steady_clock::now();
  std::unique_ptr<Mapper> mapper;
  try {
    mapper = Mapper::make(job_, owner, arguments);
  } catch (const std::bad_alloc&) {
    return plan.go_alone(), nullptr;
  }
  if (!mapper) return queue_.stop_cutting(), nullptr;
  const std::chrono::nanoseconds took = std::chrono::steady_clock::now() - began;
  plan.mapper_was_made(static_cast<std::uint64_t>(took.count()));
  values_.copied_bytes = mapper->copied_bytes() - std::min(mapper->copied_bytes(), values_.shared_bytes);
  return mapper;
}

void Recruiter::recruit_here(vm::Fibril& owner, std::span<const Slot> arguments, std::size_t wanted) {
  // The pages that they decode would not keep within the limits.
  if ((job_.budget || job_.limits.heap_bytes != SIZE_MAX) && queue_.divided_rows()) return;
  if (job_.stays_on_agents && !threads_.has_free_memory(spare_bytes_min)) return;
  if (!job_.tables.empty()) return;  // If the owner has much to read, it copies them, and its mappers share that copy.
  for (; counts_.here < wanted; ++counts_.here) {
    std::unique_ptr<Mapper> mapper = make_mapper(owner, arguments);
    if (!mapper) return;
    mappers_->add(std::move(mapper));
  }
}

std::size_t Recruiter::wanted_on_agents(FlowPlan::Input left) const {
  const std::size_t worthwhile = queue_.flow_plan().mappers_worth_starting(left, sent_bytes());
  if (job_.stays_on_agents) return std::max<std::size_t>(worthwhile, 1 + left.bytes / persisted_bytes_per_mapper);
  if (is_held()) return std::max(worthwhile, agents_->holding().agents);
  if (is_exclusive()) return std::max<std::size_t>(worthwhile, 1);
  return worthwhile - std::min<std::size_t>(worthwhile, threads_.count());
}

void Recruiter::recruit_agents(vm::Fibril& owner, std::span<const Slot> arguments) {
  if (job_.is_local || job_.tables.size() > vm::distant_tables_max) return;
  if (!agents_ && job_.tables.empty()) {
    agents_ = owner.host->mapper_proxies(owner, *job_.origin);
    if (agents_ && queue_.divided_rows() && !job_.reads_depots) agents_->require_parquet();
  }
  if (!agents_) return;
  const FlowPlan::Input left = queue_.input_left();
  const std::size_t wanted = std::min(wanted_on_agents(left), job_.limits.mappers);
  planned_at_holders_ = std::min(wanted, agents_->holding().cores);
  if (wanted == 0 || sent_bytes() > job_bytes_max) return;
  if (!sent_job_) {
    const std::unique_ptr<Mapper> mapper = make_mapper(owner, arguments);
    if (!mapper) return;
    try {
      auto job = std::make_shared<const std::string>(
          codec::encode(SentJob{job_.code->identity, mapper->encode(), job_.stages, job_.gives_items, is_held(),
                                job_.limits, job_.program ? job_.program->encoded() : "", job_.tables}));
      mappers_->add_agents(agents_, *job);
      sent_job_ = std::move(job);
    } catch (const std::bad_alloc&) {
      return queue_.flow_plan().go_alone();
    }
  }
  has_packed_files_ = has_packed_files_ || (left.is_packed && job_.origin->inputs().count() > 1);
  agents_->want(wanted, sends_blocks(has_packed_files_));
}

}  // namespace m31::dataflow
