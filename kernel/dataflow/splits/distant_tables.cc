#include "kernel/dataflow/splits/distant_tables.h"

#include <algorithm>

namespace m31::dataflow {

bool DistantTables::add(DistantTable& table) {
  if (std::ranges::any_of(entries_, [&](const Entry& each) { return each.table.get() == &table; })) return false;
  entries_.push_back({words::retained(table)});
  return has_other_entries_ = true;
}

void DistantTables::remove_copied() {
  if (std::erase_if(entries_, [](const Entry& each) { return each.table->is_copied(); }) > 0) has_other_entries_ = true;
}

bool DistantTables::have_changed() const {
  return has_other_entries_ ||
         std::ranges::any_of(entries_, [](const Entry& each) { return each.table->loss_count() != each.loss_count; });
}

vm::NativeStatus DistantTables::complete(vm::NativeCall& call, std::vector<SentTable>& sent) {
  has_other_entries_ = true;
  sent.clear();
  for (Entry& each : entries_) {
    each.loss_count = each.table->loss_count();
    if (const vm::NativeStatus status = each.table->complete(call); status != vm::NativeStatus::done) return status;
    sent.push_back(each.table->sent());
  }
  has_other_entries_ = false;
  return vm::NativeStatus::done;
}

void DistantTables::introduce_to(vm::MapperProxies& agents) const {
  for (const Entry& each : entries_) agents.join_with(each.table->depots());
}

LookUp DistantTables::look_up_here() const {
  return [this](std::size_t table, std::string lookup, std::function<void(std::string)> answered) {
    entries_[table].table->depots().look_up(std::move(lookup), std::move(answered));
  };
}

}  // namespace m31::dataflow
