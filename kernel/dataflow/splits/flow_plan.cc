#include "kernel/dataflow/splits/flow_plan.h"

#include <algorithm>

namespace m31::dataflow {
namespace {

constexpr std::uint64_t alone_ns = 5'000'000;
constexpr double usual_split_ns = 20e6, agent_split_ns_min = 10e6, agent_split_ns_max = 250e6;
// A split that is late is tried again, and the window must not run dry meanwhile (split_schedule.h).
constexpr std::size_t splits_per_thread = 3, splits_per_mapper_with_agents = 6;
// Sending a byte costs the shell this much processor time. A mapper's process takes this long to start.
constexpr double sending_ns_per_byte = 4, mapper_start_ns = 25e6;
constexpr double usual_packing_ratio = 5, crowding_max = 64;
constexpr double handovers_per_split = 20;  // A split should take so many times as long as taking over its result.
constexpr std::uint64_t range_bytes_max = std::uint64_t{256} << 20;
// One thread reads all the text. A flow that gets its text and is done with it at this rate cannot gain.
constexpr double reading_ns_per_byte = 0.4;
constexpr std::size_t split_bytes_min = 64, split_bytes_max = std::size_t{4} << 20;
// The items of so much text still fit in the cache of a core.
constexpr std::size_t held_items_text_bytes = std::size_t{128} << 10;
constexpr std::size_t usual_window_bytes = std::size_t{24} << 20, window_bytes_per_thread = std::size_t{768} << 10;
constexpr std::size_t first_window = 12;
constexpr std::size_t first_portion_bytes = 4096, plenty_bytes = std::size_t{256} << 10;
constexpr unsigned commits_before_judging = 6, failures_max = 4;
// Fixed splits double in size after so many, so that tests with large inputs still end.
constexpr std::uint64_t fixed_steps_per_size = 256;
// The owner reads so much of a held text to learn its form and its cost. That still lies in the first stored chunk.
constexpr std::uint64_t held_sample_bytes = std::uint64_t{96} << 10;
// Each range of a held text costs a result on the network, so these are longer than other ranges.
constexpr double held_range_bytes_min = 2 << 20, first_held_range_bytes = 16 << 20;
constexpr double held_split_ns_max = 1e9, held_bytes_per_result_byte = 120;
// A holder's time includes waiting for its disk, which the owner's first measurement does not.
constexpr double disk_ns_per_byte = 2, slow_disk_ns_per_byte = 10;
constexpr std::uint64_t negligible_answer_bytes = std::uint64_t{1} << 20;
// The jail allows a program an hour. Its time for a block also varies more than that of a function does.
constexpr std::uint64_t unmeasured_program_ns = 3'600'000'000'000, program_ns_min = 2'000'000'000;
constexpr std::uint64_t opening_parquet_ns = 100'000'000, slow_decoding_ns_per_byte = 10;
// A parcel has to stay well below Mapper::items_bytes_max, even if the first ranges are highly compressed.
constexpr double wanted_parcel_bytes = 8 << 20, first_parcel_bytes_per_byte = 8;
constexpr double kept_parcel_bytes = 4 << 20;
constexpr std::uint64_t kept_range_bytes_max = 16 << 20;
constexpr std::uint64_t packed_split_rows_max = 1 << 19, saved_ns_per_packed_row = 20;

double moving_mean(double mean, double value) { return mean == 0 ? value : (3 * mean + value) / 4; }

}  // namespace

void FlowPlan::owner_read(std::size_t bytes, std::uint64_t ns) {
  if (runs_programs()) return;
  bytes_ += bytes;
  work_ns_ += ns;
  own_bytes_ += bytes;
  own_ns_ += ns;
  ++steps_;
  if (commits_ == 0 && own_bytes_ > 0) ns_per_byte_ = static_cast<double>(own_ns_) / static_cast<double>(own_bytes_);
}

void FlowPlan::owner_read_rows(const Work& work, std::uint64_t group_bytes) {
  owner_read(work.bytes, work.read_ns);
  if (row_ranges_) row_ranges_->owner_read(work, group_bytes);
}

void FlowPlan::owner_unpacked(std::uint64_t packed_bytes, std::uint64_t bytes) {
  if (packed_bytes == 0) return;  // The size of the file is not known.
  packed_bytes_ += packed_bytes;
  unpacked_bytes_ += bytes;
}

// Splits of a fixed duration would shrink on a busy machine, and their results would seem to cost more than they gain.
// A mapper that fetches ranges of rows, or runs a program, may wait without being stalled.
FlowPlan::Work FlowPlan::without_stalls(Work work) {
  if (row_ranges_ || runs_programs()) return work;
  const auto passed_ns = static_cast<double>(work.read_ns + work.copy_ns + 1);
  const double busy_share = std::max(1 - static_cast<double>(work.stalled_ns) / passed_ns, 1 / crowding_max);
  crowding_ = moving_mean(crowding_, 1 / busy_share);
  const auto shorten = [&](std::uint64_t& ns) {
    ns = static_cast<std::uint64_t>(static_cast<double>(ns) * busy_share);
  };
  shorten(work.read_ns);
  shorten(work.copy_ns);
  if (on_agents_ > 0) shorten(work.elapsed_ns);
  return work;
}

void FlowPlan::committed(const Work& measured) {
  const Work work = without_stalls(measured);
  const auto read_ns = static_cast<double>(work.read_ns);
  if (row_ranges_) row_ranges_->committed(work);
  bytes_ += work.bytes;
  work_ns_ += work.read_ns;
  ++steps_;
  pause_bytes_ = 0;
  failures_ -= std::min(failures_, 1U);
  const std::uint64_t file_bytes = work.packed_bytes > 0 ? work.packed_bytes : work.bytes;
  if (parcel_bytes_per_byte_ > 0)
    parcel_bytes_per_byte_ =
        moving_mean(parcel_bytes_per_byte_, static_cast<double>(work.parcel_bytes + work.result_bytes + 1) /
                                                static_cast<double>(file_bytes + 1));
  answered_bytes_ += file_bytes;
  answer_bytes_ += work.result_bytes;
  if (work.result_bytes > 0) {
    result_bytes_ = moving_mean(result_bytes_, static_cast<double>(work.result_bytes));
    const double sent_bytes = result_bytes_ + static_cast<double>(work.parcel_bytes);
    handover_ns_ = moving_mean(handover_ns_, static_cast<double>(work.merge_ns) + sending_ns_per_byte * sent_bytes);
  }
  if (on_agents_ > 0 && work.elapsed_ns < work.read_ns)
    saved_bytes_ += static_cast<std::uint64_t>(static_cast<double>(work.bytes) *
                                               (1 - static_cast<double>(work.elapsed_ns) / read_ns));
  if (work.packed_bytes > 0)
    ns_per_packed_byte_ = moving_mean(ns_per_packed_byte_, read_ns / static_cast<double>(work.packed_bytes));
  else if (work.bytes > 0)
    ns_per_byte_ = moving_mean(ns_per_byte_, read_ns / static_cast<double>(work.bytes));
  if (saves_traffic() || runs_programs() || packed_rows_ > 0) {
    ++commits_;
    return;
  }
  note_repeated_keys(work);
  if (awaits_longer_splits(work)) return;
  // One such result is proof enough, since the splits in the window would cost seconds.
  is_merging_too_slow_ = work.result_bytes > 0 && work.merge_ns > std::max(alone_ns, work.read_ns * 3 / 4);
  if (is_merging_too_slow_ && wants_splits()) return go_alone(8);
  if (!wants_splits()) return;  // The split was under way when the owner went alone.
  split_ns_ = std::min(usual_split_ns, split_ns_ * (commits_ < commits_before_judging ? 1 : 1.5));
  split_work_.is_typed = work.is_typed;
  split_work_.bytes += work.bytes;
  split_work_.read_ns += work.read_ns;
  split_work_.copy_ns += work.copy_ns;
  split_work_.merge_ns += work.merge_ns;
  split_work_.elapsed_ns += work.elapsed_ns;
  if (++commits_ < commits_before_judging) return;
  if (work.is_typed && is_cheaper_with_splits()) return;
  if (are_parts_too_large() || (threads_ == 1 && on_agents_ == 0)) return go_alone(2);
  if (is_quicker_with_splits()) return;
  if (holds_items_) return go_alone(3);
  if (gives_items_ || on_agents_ > 0 || split_ns_ == usual_split_ns) return go_alone(gives_items_ ? 2 : 1);
  // A table of counts is hardly larger for a long split than for a short one, so long splits may still pay.
  split_ns_ = usual_split_ns;
  split_work_ = {};
  commits_ = 0;
}

bool FlowPlan::saves_traffic() const {
  return (is_held_ || stays_on_agents_) && answer_bytes_ < answered_bytes_ + negligible_answer_bytes;
}

// Entering a key and merging it again is wasted work if earlier splits had it too, and a longer split has hardly more
// of those. New keys are taken to arrive no faster than they have so far.
void FlowPlan::note_repeated_keys(const Work& work) {
  if (work.keys == 0 || !wants_splits()) return;
  const double new_keys = static_cast<double>(work.earlier_keys) * static_cast<double>(work.bytes) /
                          static_cast<double>(bytes_ - work.bytes + 1);
  const double repeated_share = 1 - new_keys / static_cast<double>(work.keys);
  if (repeated_share < 0.5) return;  // A table that grows with its split only gets slower.
  const double wasted_ns = 2 * repeated_share * static_cast<double>(work.copy_ns + work.merge_ns);
  keyed_split_ns_ = std::clamp(handovers_per_split * wasted_ns, keyed_split_ns_, agent_split_ns_max);
}

// A large result of a short split says little, since that of a long split may be no larger. If both sides spend more
// time on it than on reading, though, its keys are nearly all different.
bool FlowPlan::awaits_longer_splits(const Work& work) const {
  if (on_agents_ == 0) return keyed_split_ns_ > usual_split_ns && !fixed_size() && 2 * work.bytes < split_bytes();
  const bool is_hopeless = work.copy_ns > work.read_ns / 2 && work.merge_ns > work.read_ns * 3 / 2;
  return !gives_items_ && work.result_bytes > 0 && !is_hopeless &&
         3 * static_cast<double>(work.read_ns) < std::min(handovers_per_split * handover_ns_, agent_split_ns_max);
}

bool FlowPlan::is_cheaper_with_splits() const {
  const auto all_ns = static_cast<double>(split_work_.read_ns + split_work_.copy_ns + split_work_.merge_ns);
  return all_ns * static_cast<double>(own_bytes_) <
         static_cast<double>(own_ns_) * static_cast<double>(split_work_.bytes);
}

// Merging a part and collecting its garbage take the owner about three times as long as copying it took the mapper.
// Unlike the owner's own times, this estimate does not jump with each collection of a large result.
bool FlowPlan::are_parts_too_large() const {
  return gives_items_ ? split_work_.copy_ns + split_work_.merge_ns > split_work_.read_ns / 2
                      : split_work_.copy_ns > split_work_.read_ns / 3;
}

// It judges by totals, so that a short stall late in a long flow changes nothing.
bool FlowPlan::is_quicker_with_splits() const {
  // So little overhead cannot cost much, even if no other core is free. That of holding items is not measured.
  if (!holds_items_ && split_work_.copy_ns + split_work_.merge_ns < split_work_.read_ns / 8) return true;
  // Collections of a large result take long, so the trial has to be long beside them. Its cost is bounded all the same.
  if (!gives_items_ && split_work_.elapsed_ns < own_ns_ / 2) return true;
  const auto rate = [](std::uint64_t ns, std::uint64_t bytes) {
    return static_cast<double>(ns) / static_cast<double>(bytes + 1);
  };
  // The owner would get slower by itself too while it gathers keys.
  return rate(split_work_.elapsed_ns, split_work_.bytes) <
         (gives_items_ || holds_items_ ? 0.9 : 1.1) * rate(own_ns_, own_bytes_);
}

// An attempt at a holder costs the owner next to nothing, and each one that succeeds keeps a split off the network.
void FlowPlan::guess_failed() {
  if (is_held_ || runs_programs()) return;
  ++failures_;
  if (failures_ >= failures_max) go_alone();
}

void FlowPlan::cut_was_in_vain() {
  // A reader of tables passes a cut at each line of its first 64 KiB. Fixed splits must still be small after that.
  steps_ -= std::min<std::uint64_t>(steps_, 1);
  pause_bytes_ = is_in_first_held_chunk()
                     ? 0
                     : sizes_.cost_factor * std::clamp(2 * pause_bytes_, split_bytes_min, split_bytes_max);
  alone_until_bytes_ = std::max(alone_until_bytes_, bytes_ + pause_bytes_);
}

void FlowPlan::set_mappers(std::size_t here, std::size_t on_agents) {
  mappers_ = here + on_agents;
  on_agents_ = on_agents;
}

// What a hundred agents have read in a second would keep the owner busy for minutes, so it goes by the time instead.
void FlowPlan::go_alone(unsigned times) {
  alone_until_bytes_ = std::max(alone_until_bytes_, bytes_ + (bytes_ - saved_bytes_) * times * sizes_.cost_factor);
  commits_ = failures_ = 0;
  split_ns_ = first_split_ns;
  split_work_ = {};
  handover_ns_ = keyed_split_ns_ = 0;
  own_bytes_ = own_ns_ = waited_ns_ = 0;
}

void FlowPlan::parts_get_cheaper() {
  go_alone(0);
  alone_until_bytes_ = 0;
}

bool FlowPlan::is_bound_by_reading() const {
  return static_cast<double>(own_ns_ + waited_ns_) <
         sizes_.cost_factor * reading_ns_per_byte * static_cast<double>(own_bytes_);
}

bool FlowPlan::wants_splits() const {
  if (runs_programs()) return true;
  if (bytes_ < alone_until_bytes_) return false;
  if (row_ranges_ || packed_rows_ > 0) return true;
  const bool has_lasted = work_ns_ >= sizes_.cost_factor * (is_long_table_ ? alone_ns / 4 : alone_ns);
  return is_held_ ? has_lasted || bytes_ >= held_sample_bytes : has_lasted && !is_bound_by_reading();
}

bool FlowPlan::is_worth_splitting(std::size_t bytes) const {
  return is_held_ || packed_rows_ > 0 || bytes >= sizes_.cost_factor * plenty_bytes ||
         static_cast<double>(bytes) * ns_per_byte_ >= static_cast<double>(alone_ns);
}

// A range has a margin, and buffers of its own. That does not suit small splits, or a sandbox with a limit.
bool FlowPlan::gains_from_own_copies() const {
  constexpr double ns_per_byte_max = 12;
  return !holds_items_ && text_bytes_max_ == SIZE_MAX && sizes_.cost_factor * ns_per_byte_ < ns_per_byte_max;
}

bool FlowPlan::wants_long_ranges() const {
  return !holds_items_ && text_bytes_max_ == SIZE_MAX && !fixed_size() &&
         keyed_split_ns_ > 2 * ns_per_byte_ * static_cast<double>(split_bytes());
}

// All copies together stay below a tenth of the work so far, in case the input ends soon after. Over a long
// table, a typed loop soon wins back as much as that whole work.
bool FlowPlan::affords_mapper(std::uint64_t ns) const {
  return runs_programs() || sizes_.cost_factor * (mappers_ns_ + ns) <=
                                work_ns_ / (is_long_table_ ? 1 : 10) + packed_rows_ * saved_ns_per_packed_row;
}

std::optional<std::size_t> FlowPlan::fixed_size() const {
  if (sizes_.fixed_bytes == 0) return std::nullopt;
  return sizes_.fixed_bytes << std::min<std::uint64_t>(steps_ / fixed_steps_per_size, 20);
}

// A cut may fall inside of a quoted cell. With held texts the next one has to follow soon, or more chunks are fetched.
bool FlowPlan::is_in_first_held_chunk() const { return is_held_ && bytes_ < plenty_bytes; }

std::size_t FlowPlan::portion_bytes() const {
  if (const auto fixed = fixed_size()) return *fixed;
  if (is_in_first_held_chunk()) return first_portion_bytes;
  return std::max<std::size_t>(first_portion_bytes, (bytes_ - saved_bytes_) / 2);
}

std::uint64_t FlowPlan::owners_range_bytes(Input left) const {
  return row_ranges_ && !fixed_size() ? row_ranges_->for_owner(left.bytes) : portion_bytes();
}

FlowPlan::Patience FlowPlan::patience() const {
  if (runs_programs() || packed_rows_ > 0) return {static_cast<double>(unmeasured_program_ns)};
  const double measured = row_ranges_ ? row_ranges_->owners_ns_per_decoded_byte() : ns_per_byte_;
  const double rate = std::min(measured, sizes_.patience_ns_per_byte_max);
  return {rate + (is_held_ ? slow_disk_ns_per_byte : 0)};
}

std::size_t FlowPlan::window() const {
  const std::size_t most = splits_per_thread * std::min(mappers_max_, SIZE_MAX / splits_per_thread);
  const std::size_t least = std::min(splits_per_thread * threads_, most);
  // The first splits are short, so many cores would get hundreds of them before it is known what their results cost.
  const bool has_trial = !row_ranges_ && !runs_programs() && packed_rows_ == 0;
  if (on_agents_ == 0) return has_trial ? std::min(least, first_window + splits_per_thread * commits_) : least;
  const auto fitting = static_cast<std::size_t>(static_cast<double>(waiting_bytes_max_) / (result_bytes_ + 1));
  // The first splits are cut before anything is known about their results.
  // A holder can only take some of the splits, so it needs more of them to choose from.
  const std::size_t growing =
      std::min((is_held_ ? 4 : 2) * mappers_ + commits_, splits_per_mapper_with_agents * mappers_);
  return std::clamp(std::min(fitting, growing), least, most);
}

double FlowPlan::ns_per_byte(bool is_packed) const {
  if (row_ranges_) return row_ranges_->ns_per_byte();
  if (!is_packed) return ns_per_byte_;
  if (ns_per_packed_byte_ > 0) return ns_per_packed_byte_;
  if (packed_bytes_ == 0) return usual_packing_ratio * ns_per_byte_;
  return ns_per_byte_ * static_cast<double>(unpacked_bytes_) / static_cast<double>(packed_bytes_);
}

std::uint64_t FlowPlan::expected_ns(Input input) const {
  const double rate = std::max(ns_per_byte(input.is_packed), is_held_ ? disk_ns_per_byte : 0);
  return static_cast<std::uint64_t>(static_cast<double>(input.bytes) * rate);
}

// The first and the last splits are short.
std::uint64_t FlowPlan::expected_splits(Input left) const {
  constexpr double short_splits_max = 128;
  const auto ns = static_cast<double>(expected_ns(left));
  return static_cast<std::uint64_t>(std::min(ns / agent_split_ns_min, short_splits_max) + ns / agent_split_ns_max);
}

std::uint64_t FlowPlan::allowed_ns(Input split) const {
  if (is_unmeasured_program()) return unmeasured_program_ns;
  // A range may have to open its file, and the statistics may have ruled out all earlier groups.
  if (row_ranges_) return opening_parquet_ns + std::max(expected_ns(split), split.bytes * slow_decoding_ns_per_byte);
  return std::max(crowded(expected_ns(split)), runs_programs() ? program_ns_min : 0);
}

// With agents, splits start short, so that a trial costs little. They get shorter again towards the end, so that even
// one that has to be tried again does not hold it up.
double FlowPlan::wanted_split_ns(Input left) const {
  if (on_agents_ == 0) {
    const double share_ns = left.bytes > 0 ? static_cast<double>(expected_ns(left)) / (2 * threads_) : keyed_split_ns_;
    return std::max(split_ns_, std::min(keyed_split_ns_, share_ns));
  }
  if (mappers_max_ < 2 * splits_per_mapper_with_agents * mappers_) return usual_split_ns;  // Little may be under way.
  const auto left_ns = static_cast<double>(left.bytes > 0 ? expected_ns(left) : work_ns_);
  const auto mappers = static_cast<double>(mappers_);
  const auto done_ns = static_cast<double>(saves_traffic() ? work_ns_ : split_work_.read_ns);
  const double grown_ns = std::max(usual_split_ns, done_ns / mappers / 2);
  const double least_ns = std::max(
      agent_split_ns_min,
      std::clamp(left_ns / mappers, handovers_per_split / 4 * handover_ns_, handovers_per_split * handover_ns_));
  return std::min(std::max(std::min(grown_ns, left_ns / mappers / 4), least_ns), agent_split_ns_max);
}

std::size_t FlowPlan::split_bytes() const {
  const std::size_t window_bytes = std::max(usual_window_bytes, window_bytes_per_thread * threads_);
  const std::size_t most =
      std::min({holds_items_ && on_agents_ == 0 ? held_items_text_bytes : split_bytes_max,
                text_bytes_max_ / splits_per_thread, (on_agents_ > 0 ? 4 : 1) * window_bytes / window()});
  if (const auto fixed = fixed_size()) return std::min(*fixed, most);
  if (packed_rows_ > 0)
    return std::max<std::size_t>(
        packed_rows_bytes_ / (threads_ * (1 + packed_rows_ / threads_ / packed_split_rows_max)), 1);
  // Nobody knows when a pipe will end, so its splits stay short.
  const double split_ns =
      std::min(wanted_split_ns({}), is_long_table_ && on_agents_ == 0 ? agent_split_ns_max : 2 * usual_split_ns);
  const double wanted = ns_per_byte_ > 0 ? split_ns / ns_per_byte_ : static_cast<double>(most);
  return static_cast<std::size_t>(std::clamp<double>(wanted, split_bytes_min, static_cast<double>(most)));
}

// Ranges shrink towards the end, so that the holders finish together, but only once their results are known to be
// small.
double FlowPlan::held_range_bytes(Input left) const {
  const double least = answered_bytes_ == 0
                           ? first_held_range_bytes
                           : std::max(held_range_bytes_min, held_bytes_per_result_byte * result_bytes_);
  const double share = static_cast<double>(left.bytes) / static_cast<double>(mappers_);
  return std::min(std::max(least, share / 2),
                  held_split_ns_max / std::max(crowding_ * ns_per_byte(left.is_packed), disk_ns_per_byte));
}

void FlowPlan::parcels_stay_on_agents() {
  keep_on_agents();
  parcel_bytes_per_byte_ = first_parcel_bytes_per_byte;
}

std::uint64_t FlowPlan::range_bytes(Input left) const {
  std::uint64_t bytes = range_bytes_by_time(left);
  // Each later question pays a round trip for each segment of a persisted table.
  if (keeps_parcels_ && !fixed_size() && !is_unmeasured_program()) {
    const auto in_time = static_cast<std::uint64_t>(held_split_ns_max / std::max(ns_per_byte(left.is_packed), 1.0));
    bytes = std::max(bytes, std::min({left.bytes / (2 * mappers_ + 1), in_time, kept_range_bytes_max}));
  }
  const double parcel_bytes = keeps_parcels_ ? kept_parcel_bytes : wanted_parcel_bytes;
  const bool fits = static_cast<double>(bytes) * parcel_bytes_per_byte_ <= parcel_bytes;
  return fits ? bytes : static_cast<std::uint64_t>(parcel_bytes / parcel_bytes_per_byte_) + 1;
}

std::uint64_t FlowPlan::range_bytes_by_time(Input left) const {
  if (is_unmeasured_program()) return 1;
  if (const auto fixed = fixed_size()) return *fixed * (1 + steps_ % 2 * (left.is_packed ? first_portion_bytes : 0));
  using enum RowRangeSizes::Items;
  if (row_ranges_)
    return row_ranges_->for_mapper(left.bytes, mappers_, holds_items_ ? held : gives_items_ ? given : reduced);
  // A mapper with a limit would give up on a long range whose result is as large as its text.
  const std::uint64_t allowed = std::max(text_bytes_max_ / splits_per_thread, split_bytes_min);
  const auto most =
      static_cast<double>(std::min(gives_items_ || holds_items_ ? split_bytes_max : range_bytes_max, allowed));
  const double rate = ns_per_byte(left.is_packed);
  if (is_held_ && on_agents_ > 0)
    return static_cast<std::uint64_t>(std::clamp<double>(held_range_bytes(left), split_bytes_min, most));
  return static_cast<std::uint64_t>(
      std::clamp<double>(rate > 0 ? wanted_split_ns(left) / rate : 0, split_bytes_min, most));
}

// A flow that has lasted is taken to last as long again, even if the size of its input says otherwise or is unknown.
std::size_t FlowPlan::mappers_worth_starting(Input left, std::size_t job_bytes) const {
  const double cost_ns = sizes_.cost_factor * (mapper_start_ns + sending_ns_per_byte * static_cast<double>(job_bytes));
  if (cost_ns == 0) return SIZE_MAX;
  if (runs_programs()) return program_blocks_;
  return static_cast<std::size_t>(static_cast<double>(crowded(std::max(expected_ns(left), work_ns_))) / (4 * cost_ns));
}

bool FlowPlan::is_worth_sending(bool is_packed) const {
  return is_unmeasured_program() || row_ranges_ ||
         ns_per_byte(is_packed) >= 4 * sizes_.cost_factor * sending_ns_per_byte;
}

}  // namespace m31::dataflow
