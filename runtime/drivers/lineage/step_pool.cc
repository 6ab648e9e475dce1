#include "runtime/drivers/lineage/step_pool.h"

#include <algorithm>
#include <set>

#include "kernel/data/codec.h"
#include "runtime/base/concurrency/random.h"

namespace m31::runtime::lineage {
namespace {

constexpr std::size_t own_inputs_bytes_max = std::size_t{32} << 10, earlier_steps_bytes_max = std::size_t{16} << 10;
constexpr std::size_t whole_records_bytes_max = std::size_t{256} << 10;

// Keeps the first inputs that fit into a record, each only once.
void limit(std::vector<Input>& inputs) {
  std::set<Input> seen;
  std::erase_if(inputs, [&](Input input) {
    input.is_possible = false;  // The certain inputs come first.
    return !seen.insert(std::move(input)).second;
  });
  std::size_t count = 0, bytes = 0;
  for (; count < std::min(inputs.size(), inputs_max) && bytes < own_inputs_bytes_max; ++count)
    bytes += codec::encode(inputs[count]).size();
  if (count == inputs.size()) return;
  inputs.resize(count);
  if (std::ranges::count(inputs, more_inputs()) == 0) inputs.push_back(more_inputs());
}

}  // namespace

void StepPool::add(std::string_view encoded_record) {
  std::optional<Record> record = decode(encoded_record);
  if (record && !record->holder.empty() && !steps_.contains(record->own)) {
    const std::optional<store::FileRecord> holder = files_.find(record->holder).value_or(std::nullopt);
    record = holder ? decode(holder->lineage()) : std::nullopt;
  }
  if (!record) return;
  for (Step& step : record->steps) steps_.try_emplace(step.id, std::move(step));
}

const Step* StepPool::find(StepId id) {
  const auto found = steps_.find(id);
  return found != steps_.end() ? &found->second : tasks_.find(id);
}

// The records of tasks are about the files as they are now, so they say nothing about one that has changed since it
// was read.
void StepPool::add_tasks(const Read& read, Input& input) {
  for (const std::string& path : input.is_pattern ? read.paths : std::vector{input.name}) {
    const std::optional<StepId> maker = tasks_.maker_of(path);
    if (maker && std::ranges::count(input.steps, *maker) == 0) input.steps.push_back(*maker);
  }
  if (input.is_pattern && input.steps.size() > 1) input.steps.push_back(unrecorded_step);
  if (!input.steps.empty() && has_local_input_changed(input) == true) input.steps.clear();
}

void StepPool::look_up(Input& input) {
  const std::optional<store::FileRecord> file = files_.find(input.name).value_or(std::nullopt);
  const Read present = file ? read_of_stored(input.name, {&*file, 1}) : Read();
  if (!file || present.inputs[0].contents != input.contents) {
    input.steps = {unrecorded_step};
    return;
  }
  input = present.inputs[0];
  add(file->lineage());
}

void StepPool::add_inputs(const Read& read, std::vector<Input>& inputs) {
  for (const std::string& record : read.records) add(record);
  for (Input input : read.inputs) {
    if (read.lacks_records && !input.is_pattern && input.steps.empty()) look_up(input);
    if (input.kind == Input::Kind::local && input.machine == this_machine()) add_tasks(read, input);
    inputs.push_back(std::move(input));
  }
}

Record StepPool::record_for(const Origin& origin) {
  Step own = origin.step;
  own.id = random_word();
  for (std::size_t i = 0; i < origin.reads.size(); ++i) {
    const std::size_t before = own.inputs.size();
    if (before <= 2 * inputs_max)
      add_inputs(*origin.reads[i], own.inputs);
    else
      own.inputs.push_back(more_inputs());
    if (i + origin.possible_count < origin.reads.size()) continue;
    for (Input& input : std::span(own.inputs).subspan(before)) input.is_possible = input.kind != Input::Kind::unknown;
  }
  limit(own.inputs);
  Record record{.own = own.id};
  record.steps.push_back(std::move(own));
  // The nearest steps come first, so that those which do not fit are the oldest.
  std::set<StepId> seen;
  std::size_t bytes = 0;
  for (std::size_t next = 0; next < record.steps.size(); ++next) {
    std::vector<StepId> makers;
    for (const Input& input : record.steps[next].inputs)
      makers.insert(makers.end(), input.steps.begin(), input.steps.end());
    for (const StepId id : makers) {
      const Step* const step = bytes < earlier_steps_bytes_max && seen.insert(id).second ? find(id) : nullptr;
      if (!step) continue;
      limit(record.steps.emplace_back(*step).inputs);
      bytes += codec::encode(record.steps.back()).size();
    }
  }
  return record;
}

std::string PartRecords::next(std::string_view path) {
  if (reference_.empty()) reference_ = encode({.own = own_, .holder = std::string(path)});
  if (bytes_ >= whole_records_bytes_max) return reference_;
  bytes_ += whole_.size();
  return whole_;
}

}  // namespace m31::runtime::lineage
