#include "kernel/dataflow/partitions/findings.h"

#include <algorithm>

#include "kernel/dataflow/splits/effectless_host.h"
#include "kernel/words/streams/bytes_result.h"

namespace m31::dataflow {

void Findings::add_items(std::string part, std::uint64_t count) {
  if (const std::size_t size = part.size(); size > 0) {
    const std::lock_guard lock(mutex_);
    parts_.push_back(words::adopted_text(std::move(part)));
    waiting_bytes_ += size;
  }
  item_count_ += count;
}

// The choice must not depend on which partition ends first.
void Findings::add_columns(const types::Type* row) {
  const std::lock_guard lock(mutex_);
  if (row && row != columns_ && (!columns_ || types::show(row) < types::show(columns_))) columns_ = row;
}

void Findings::add_warning(std::string_view message, const StagePlace& place) {
  const std::lock_guard lock(mutex_);
  const auto known = std::ranges::find_if(warnings_, [&](const auto& each) { return each.second == message; });
  if (known != warnings_.end() && known->first <= place) return;
  warnings_.emplace(place, message);
  if (known != warnings_.end()) warnings_.erase(known);
  if (warnings_.size() > kept_warnings_max) warnings_.erase(std::prev(warnings_.end()));
}

void Findings::agree(std::uint64_t stage, std::uint64_t fact) {
  const std::lock_guard lock(mutex_);
  if (facts_.try_emplace(stage, fact).first->second != fact) ask_for_one_table();
}

void Findings::add(SentFindings more) {
  if (more.needs_one_table) ask_for_one_table();
  for (std::string& part : more.parts) add_items(std::move(part), 0);
  item_count_ += more.item_count;
  add_columns(more.columns);
  for (const auto& [place, message] : more.warnings) add_warning(message, place);
  for (const auto& [stage, value] : more.facts) agree(stage, value);
}

SentFindings Findings::sent(std::optional<StagePlace> failure) {
  const std::lock_guard lock(mutex_);
  SentFindings all{.failure = std::move(failure), .needs_one_table = needs_one_table_, .columns = columns_};
  for (const auto& [place, message] : warnings_) all.warnings.push_back({place, message});
  for (const auto& [stage, value] : facts_) all.facts.push_back({stage, value});
  if (all.failure || all.needs_one_table) return all;
  for (; !parts_.empty(); parts_.pop_front()) all.parts.emplace_back(parts_.front().view());
  all.item_count = item_count_;
  return all;
}

NativeStatus Findings::pass_items_to(StreamSorter& sorter, NativeCall& call) {
  for (const std::lock_guard lock(mutex_); !parts_.empty(); parts_.pop_front()) {
    if (const NativeStatus status = sorter.add_part(call, parts_.front()); status != NativeStatus::done) return status;
    waiting_bytes_ -= parts_.front().view().size();
  }
  return NativeStatus::done;
}

void Findings::report_warnings(vm::Fibril& owner, const StagePlace& last) {
  const std::lock_guard lock(mutex_);
  for (; !warnings_.empty() && warnings_.begin()->first <= last; warnings_.erase(warnings_.begin()))
    vm::warn(owner, warnings_.begin()->second);
}

}  // namespace m31::dataflow
