#include "runtime/sessions/session/globals.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <unordered_set>

#include "kernel/base/cancel.h"
#include "kernel/checker/cell_marks.h"
#include "kernel/checker/numbered_results.h"
#include "kernel/code/aliased_globals.h"
#include "kernel/data/shape.h"
#include "kernel/data/size_text.h"
#include "kernel/dataflow/splits/stream_parts.h"
#include "kernel/vm/environment.h"
#include "kernel/vm/look.h"
#include "kernel/vm/saved_parts.h"
#include "kernel/words/outline/outline.h"
#include "runtime/isolation/sandbox/sandbox_facts.h"

namespace m31::runtime {
namespace {

constexpr std::size_t undo_bytes_max = 64'000'000;
// A smaller variable is simply saved again with the cell that reads it.
constexpr std::size_t referred_bytes_min = std::size_t{16} << 10;

std::vector<const vm::HostObject*> handles_of(const vm::KeptValue& value) {
  std::vector<const vm::HostObject*> all;
  if (value.holder()) vm::visit_handles(*value.holder(), [&](const vm::HostObject* each) { all.push_back(each); });
  return all;
}

bool has_stream(const vm::KeptValue& value) {
  return std::ranges::count(handles_of(value), static_cast<std::uint8_t>(vm::HandleRole::stream),
                            &vm::HostObject::role) > 0;
}

const Sandbox* sandbox_in(const vm::KeptValue& value) {
  if (value.type()->kind != types::TypeKind::sandbox) return nullptr;
  return dynamic_cast<const Sandbox*>(vm::as<vm::Handle>(value.slot())->object);
}

// Finding the source allocates a little, so it is skipped after an error, which may have been a lack of memory.
std::string source_of_variable(vm::Fibril& root, std::string_view name) try {
  const bool is_wanted = vm::status_of(root) == vm::RunStatus::done &&
                         vm::global_type(root, name)->kind == types::TypeKind::stream && vm::get_global(root, name);
  return is_wanted ? dataflow::source_text_of(vm::heap_of(root), vm::get_global(root, name)) : "";
} catch (const std::exception&) {
  return "";
}

// A cell that ends has to wait for a tooltip.
class TooltipDeadline final : public Canceller {
 public:
  bool is_cancelled(std::size_t) override { return std::chrono::steady_clock::now() > end_; }

 private:
  const std::chrono::steady_clock::time_point end_ = std::chrono::steady_clock::now() + std::chrono::seconds(1);
};

}  // namespace

void Globals::hide(std::vector<std::string> names) {
  const std::lock_guard lock(mutex_);
  hidden_ = std::move(names);
}

bool Globals::is_hidden(std::string_view name) const { return std::ranges::count(hidden_, name) > 0; }

std::string Globals::size_of(std::string_view name) const {
  constexpr std::size_t reported_bytes_min = 1000;
  const std::lock_guard lock(mutex_);
  const auto known = values_.find(name);
  if (known == values_.end()) return "";
  if (is_hidden(name)) return "hidden";
  const std::string& length = known->second.length;
  const std::size_t bytes = known->second.kept->estimated_bytes();
  return bytes < reported_bytes_min ? length : length + (length.empty() ? "" : ", ") + data::size_text(bytes);
}

std::string Globals::contents_of(std::string_view name) const {
  const std::lock_guard lock(mutex_);
  const auto known = values_.find(name);
  if (known == values_.end() || is_hidden(name)) return "";
  const Value& value = known->second;
  std::string brief = value.length.empty() ? "" : "  " + value.length + "\n";
  if (!value.source.empty()) brief += words::detail_line("source", value.source);
  if (value.sandbox)
    for (const auto& [key, fact] : facts_of(*value.sandbox, true)) brief += words::detail_line(key, fact);
  if (value.kept->holder()) return brief;
  TooltipDeadline deadline;
  const CancelScope scope(&deadline);
  try {
    return words::Outline::of(value.kept->type(), value.kept->slot()).text();
  } catch (const Cancelled&) {
    return brief;
  }
}

bool Globals::is_set_after(std::string_view name, std::uint64_t version) const {
  const auto known = values_.find(name);
  return known != values_.end() && known->second.version > version;
}

Globals::Kept Globals::find(std::string_view name) const {
  const auto known = values_.find(name);
  return known == values_.end() ? nullptr : known->second.kept;
}

void Globals::set(const std::string& name, const Kept& value) {
  results_.forget(name);
  if (value)
    values_[name] = {.kept = value,
                     .version = ++last_version_,
                     .length = words::length_text(value->type(), value->slot()),
                     .sandbox = sandbox_in(*value)};
  else
    values_.erase(name);
  if (is_interactive_) completion_.note_value(name, value ? value->type() : nullptr, value ? value->slot() : 0);
}

void Globals::begin_cell(const types::Checked& checked, const std::string& name) {
  const std::lock_guard lock(mutex_);
  lent_.clear();
  if (!checked.changed.empty()) steps_.push_back({name});
  for (const std::string& changed : checked.changed) steps_.back().before[changed] = find(changed);
  for (const std::string_view forgotten : checked.forgotten) set(std::string(forgotten), nullptr);
  limit_steps();
}

// Returns whether it has dropped any.
bool Globals::limit_steps() {
  std::size_t bytes = 0, count = 0;
  for (auto step = steps_.rbegin(); step != steps_.rend() && count < types::undo_steps_max; ++step, ++count) {
    for (const auto& [name, value] : step->before) {
      // An end that is kept would hold its channel open.
      if (value && value->holds_handles()) bytes += undo_bytes_max + 1;
      if (value && value != find(name)) bytes += value->owned_bytes();
    }
    if (bytes > undo_bytes_max) break;
  }
  const bool drops = count < steps_.size();
  while (count < steps_.size()) steps_.pop_front();
  return drops;
}

Globals::Undone Globals::undo() {
  const std::lock_guard lock(mutex_);
  Undone undone{steps_.back().cell};
  for (const auto& [name, value] : steps_.back().before) {
    if (const Kept later = find(name); value && later && value != later) value->inherit_from(*later);
    set(name, value);
    undone.names += (undone.names.empty() ? "" : ", ") + name;
  }
  steps_.pop_back();
  return undone;
}

void Globals::lend_to(vm::Fibril& root, const types::Checked& checked, std::uint32_t cell) {
  vm::mark_as_main(root, cell);
  const std::set<std::string_view> aliased = code::aliased_globals(*checked.cell);
  const auto lend = [&](std::string_view symbol) {
    const Kept value = values_.contains(symbol) ? find(symbol) : results_.find(symbol);
    if (!value && lend_outer) lend_outer(root, symbol);
    if (!value || is_hidden(symbol)) return;
    if (const types::Type* const type = value->type(); aliased.contains(symbol))
      return vm::set_global(root, symbol, type, vm::copy_to(vm::heap_of(root), value->slot(), type->is_ref));
    lent_.emplace(symbol, value);
    value->lend(root, symbol);
  };
  std::ranges::for_each(checked.cell->globals, lend);
  vm::supply_held_functions(root, [&](std::string_view symbol, vm::HeldAs) { lend(symbol); });
}

std::vector<std::string> Globals::unassigned(const types::Checked& checked, vm::Fibril* root) const {
  const auto is_assigned = [&](const types::GlobalBinding& variable) {
    const auto& [symbol, type, has_mark] = variable;
    if (!root || vm::global_type(*root, symbol) != type) return false;
    // A cell that ends normally widens its variables in any case, so that their types do not depend on the data.
    const bool is_done = vm::status_of(*root) == vm::RunStatus::done;
    const vm::Slot value = vm::get_global(*root, symbol);
    if (const std::string widened = types::mark_of_widened(symbol); vm::global_type(*root, widened))
      return is_done || vm::get_global(*root, widened) != value;
    if (has_mark) return vm::global_type(*root, types::mark_of_assigned(symbol)) != nullptr;
    const Kept before = find(symbol);
    return is_done || !before || before->type() != type || before->slot() != value;
  };
  std::vector<std::string> names;
  for (const types::GlobalBinding& each : checked.defined)
    if (!is_result_of(checked, each.symbol) && !is_assigned(each)) names.emplace_back(each.symbol);
  return names;
}

bool Globals::is_result_of(const types::Checked& checked, std::string_view symbol) const {
  return is_interactive_ && types::result_number(symbol) > 0 && !std::ranges::count(checked.changed, symbol);
}

void Globals::leave_out_of_undo(std::span<const std::string> names) {
  const std::lock_guard lock(mutex_);
  if (steps_.empty() || names.empty()) return;
  for (const std::string& name : names) steps_.back().before.erase(name);
  if (steps_.back().before.empty()) steps_.pop_back();
}

void Globals::keep(const types::Checked& checked, Holder root, std::span<const std::string> unassigned,
                   std::span<const std::string> failed) {
  const std::lock_guard lock(mutex_);
  for (const std::string& name : checked.changed) results_.forget(name);
  take_changes(checked, root, unassigned, failed);
  lent_.clear();
  if (checked.cell->is_last_cell && !checked.defined.empty()) last_root_ = root;
  root.reset();
  free_old_values();
}

void Globals::take_changes(const types::Checked& checked, const Holder& root, std::span<const std::string> unassigned,
                           std::span<const std::string> failed) {
  std::vector<std::string_view> names;
  std::string_view result;
  const bool has_result = vm::status_of(*root) == vm::RunStatus::done && vm::global_type(*root, "_");
  for (const auto& [symbol, type, has_mark] : checked.defined) {
    if (is_result_of(checked, symbol)) {
      result = symbol;
    } else if (!std::ranges::count(unassigned, symbol)) {
      const Kept known = find(symbol);
      if (!known || known->type() != type || known->slot() != vm::get_global(*root, symbol)) names.push_back(symbol);
    }
  }
  const std::size_t assigned_count = names.size();
  // Without assigning a variable, a cell can close an end or advance a stream in it.
  for (const auto& [symbol, type] : vm::global_types(*root)) {
    const Kept known = find(symbol);
    if (known && known->type() == type && known->holds_handles() && !std::ranges::count(names, symbol))
      names.push_back(symbol);
  }

  std::vector<std::string> sources(assigned_count);
  for (std::size_t i = 0; is_interactive_ && i < assigned_count; ++i) sources[i] = source_of_variable(*root, names[i]);

  const std::size_t own_count = names.size();
  names.append_range(failed);
  const auto lent = std::views::values(lent_);
  const std::vector<Kept> taken =
      vm::KeptValue::take(root, names, std::vector<Kept>(lent.begin(), lent.end()), checked.cell->is_last_cell);
  for (std::size_t i = own_count; i < names.size(); ++i)
    if (!taken[i]->holder()) failed_[std::string(names[i])] = taken[i];
  for (std::size_t i = 0; i < own_count; ++i) {
    if (const Kept known = find(names[i])) taken[i]->inherit_from(*known);
    if (i < assigned_count) {
      set(std::string(names[i]), taken[i]);
      values_.find(names[i])->second.source = sources[i];
      continue;
    }
    Value& read = values_.find(names[i])->second;
    if (has_stream(*read.kept) || handles_of(*read.kept) != handles_of(*taken[i])) ++read.read_version;
    read.kept = taken[i];
  }
  if (!result.empty()) results_.add(result, has_result ? find("_") : nullptr, checked.cell->source->text());
}

// When a value is dropped, an old one that shared its parts becomes their owner, and may then exceed its limit.
void Globals::free_old_values() {
  limit_steps();
  for (bool has_dropped = true; has_dropped;) {
    std::vector<vm::KeptValue*> all;
    for (const auto& [name, value] : values_)
      if (name != "_") all.push_back(value.kept.get());
    if (const Kept last = find("_")) all.push_back(last.get());
    for (const Step& step : std::views::reverse(steps_))
      for (const auto& [name, value] : step.before)
        if (value) all.push_back(value.get());
    results_.append_values(all);
    for (const auto& [symbol, value] : failed_) all.push_back(value.get());
    vm::free_unreachable(all);
    has_dropped = limit_steps();
    has_dropped |= results_.limit();
  }
}

std::uint64_t Globals::refresh(vm::Fibril& fibril, std::uint64_t version) const {
  const std::lock_guard lock(mutex_);
  for (const auto& [symbol, old_type] : vm::global_types(fibril)) {
    const auto known = values_.find(symbol);
    if (known == values_.end() || known->second.version <= version || known->second.kept->holder()) continue;
    const vm::KeptValue& value = *known->second.kept;
    vm::set_global(fibril, symbol, value.type(), vm::copy_to(vm::heap_of(fibril), value.slot(), value.type()->is_ref));
  }
  return last_version_;
}

std::optional<vm::Slot> Globals::lend_failed_value(vm::Fibril& root, const std::string& symbol,
                                                   const types::Type* type) {
  const auto found = failed_.find(symbol);
  if (found == failed_.end() || found->second->type() != type) return std::nullopt;
  lent_.insert(*found);
  vm::note_borrowed(root, *found->second);
  return found->second->slot();
}

void Globals::forget_failed_values(std::size_t bytes_min) {
  std::erase_if(failed_, [&](const auto& each) { return each.second->owned_bytes() >= bytes_min; });
}

void Globals::copy_variable(vm::Fibril& to, std::string_view symbol, const types::Checked& cell,
                            vm::Fibril* root) const {
  const Kept kept = values_.contains(symbol) ? find(symbol) : results_.find(symbol);
  const types::Type* const changed = root ? vm::global_type(*root, symbol) : nullptr;
  const types::Type* const type = changed ? changed : kept ? kept->type() : nullptr;
  // The checker already has the types that the variables will have at the end of the cell.
  const auto defined = std::ranges::find(cell.defined, symbol, &types::GlobalBinding::symbol);
  if (!type || (defined != cell.defined.end() && (!root || defined->type != type))) return;
  if (!data::is_storable(type) && type->kind != types::TypeKind::fn) return;
  const vm::Slot value = changed ? vm::get_global(*root, symbol) : kept->slot();
  vm::set_global(to, symbol, type, vm::copy_to(vm::heap_of(to), value, type->is_ref));
}

void Globals::each_value(const std::function<void(const NamedValue&)>& visit) const {
  for (const auto& [name, value] : values_)
    visit({name, value.kept->type(), value.kept->slot(), value.version, value.read_version});
  results_.each(visit);
}

void Globals::restore(const NamedValue& value, const Holder& holder) {
  const std::lock_guard lock(mutex_);
  vm::set_global(*holder, value.name, value.type, value.value);
  const Kept kept = vm::KeptValue::take(holder, {&value.name, 1}, {})[0];
  if (value.code.empty())
    set(std::string(value.name), kept);
  else
    results_.add(value.name, kept, value.code);
}

// A checkpoint leaves out large results, and variables with a stream.
void Globals::note_saved_variables(vm::Fibril& root) const {
  for (const auto& [name, value] : lent_)
    if (value->estimated_bytes() >= referred_bytes_min && name != "_" && values_.contains(name) && !has_stream(*value))
      vm::note_saved_variable(root, name, value->slot());
}

vm::Slot Globals::lend_to_restored(std::string_view name) {
  const Kept value = find(name);
  if (!value || !value->type()->is_ref) return 0;
  lent_.emplace(name, value);
  return value->slot();
}

void Globals::resume(vm::Fibril& root) const {
  for (const auto& [name, value] : lent_) vm::note_borrowed(root, *value);
  note_saved_variables(root);
}

void Globals::each_holder(const std::function<void(vm::Fibril&)>& visit) const {
  std::unordered_set<const vm::Fibril*> seen{nullptr};
  for (const auto& [symbol, value] : values_)
    if (seen.insert(value.kept->holder()).second) visit(*value.kept->holder());
}

std::size_t Globals::bytes() const {
  std::size_t all = 0;
  for (const auto& [name, value] : values_) all += value.kept->owned_bytes();
  return all;
}

void Globals::clear() {
  const std::lock_guard lock(mutex_);
  last_root_.reset();
  lent_.clear();
  values_.clear();
  failed_.clear();
  steps_.clear();
  results_ = {};
}

}  // namespace m31::runtime
