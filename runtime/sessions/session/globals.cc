#include "runtime/sessions/session/globals.h"

#include <algorithm>
#include <unordered_set>

#include "kernel/checker/numbered_results.h"
#include "kernel/vm/environment.h"
#include "kernel/vm/look.h"
#include "runtime/execution/channels/message_copy.h"

namespace m31::runtime {

void Globals::set(const std::string& name, const Value& value) {
  results_.forget(name);
  if (value.holder)
    values_[name] = {value.type, value.holder, ++last_version_};
  else
    values_.erase(name);
  if (is_interactive_) completion_.note_value(name, value.type, value.holder ? vm::get_global(*value.holder, name) : 0);
}

void Globals::begin_cell(const types::Checked& checked, const std::string& name) {
  constexpr std::size_t kept_bytes_max = 64'000'000;
  if (!checked.changed.empty()) steps_.push_back({name});
  for (const std::string& changed : checked.changed) {
    Value& before = steps_.back().before[changed];
    const auto known = values_.find(changed);
    if (known == values_.end()) continue;
    before = known->second;
    // An end that is kept would hold its channel open.
    steps_.back().bytes += vm::holds_handles(*before.holder) ? kept_bytes_max + 1 : vm::used_bytes(*before.holder);
  }
  std::size_t bytes = 0;
  for (const Step& step : steps_) bytes += step.bytes;
  for (; bytes > kept_bytes_max || steps_.size() > types::undo_steps_max; steps_.pop_front())
    bytes -= steps_.front().bytes;
  for (const std::string_view forgotten : checked.forgotten) set(std::string(forgotten), {});
}

Globals::Undone Globals::undo() {
  Undone undone{steps_.back().cell};
  for (const auto& [name, value] : steps_.back().before) {
    set(name, value);
    undone.names += (undone.names.empty() ? "" : ", ") + name;
  }
  steps_.pop_back();
  return undone;
}

void Globals::copy_into(vm::Fibril& root, const types::Checked& checked, std::uint32_t cell) {
  vm::mark_as_main(root, cell);
  const auto copy = [&](std::string_view symbol) {
    const auto known = values_.find(symbol);
    if (known == values_.end()) return results_.copy_into(root, symbol);
    const types::Type* const type = known->second.type;
    const Holder& holder = known->second.holder;
    vm::set_global(root, symbol, type, copy_across(vm::heap_of(root), vm::get_global(*holder, symbol), type->is_ref));
  };
  std::ranges::for_each(checked.cell->globals, copy);
  vm::supply_held_functions(root, [&](std::string_view symbol, vm::HeldAs) { copy(symbol); });
}

void Globals::keep(const types::Checked& checked, const Holder& root) {
  for (const std::string& name : checked.changed) results_.forget(name);
  for (const auto& [symbol, type] : checked.defined) {
    if (is_interactive_ && types::result_number(symbol) > 0 && !std::ranges::count(checked.changed, symbol)) {
      results_.add(symbol, *root, checked.cell->source->text());
      continue;
    }
    // A cell that failed may not have come to it. An older value stays if it has the type that the name has now.
    const auto known = values_.find(symbol);
    if (vm::global_type(*root, symbol) == type)
      set(std::string(symbol), {type, root});
    else if (known != values_.end() && known->second.type != type)
      set(std::string(symbol), {});
  }
  for (const auto& [symbol, type] : vm::global_types(*root)) {
    const auto known = values_.find(symbol);
    if (known == values_.end() || known->second.type != type) continue;
    known->second.holder = root;
    ++known->second.read_version;
  }
  if (!is_interactive_) return;
  if (vm::holds_handles(*root)) vm::collect(vm::heap_of(*root));  // ends that the cell does not hold any more
  forget_old_values();
}

void Globals::each_value(const std::function<void(const NamedValue&)>& visit) const {
  for (const auto& [name, value] : values_)
    visit({name, value.type, vm::get_global(*value.holder, name), value.version, value.read_version});
  results_.each(visit);
}

void Globals::restore(const NamedValue& value, const Holder& holder) {
  vm::set_global(*holder, value.code.empty() ? value.name : "_", value.type, value.value);
  if (value.code.empty())
    set(std::string(value.name), {value.type, holder});
  else
    results_.add(value.name, *holder, value.code);
}

void Globals::each_holder(const std::function<void(vm::Fibril&)>& visit) const {
  std::unordered_set<const vm::Fibril*> seen;
  for (const auto& [symbol, value] : values_)
    if (seen.insert(value.holder.get()).second) visit(*value.holder);
}

// What a root has left behind and nobody can name any more must not keep channels open: a result, the old value of a
// name.
void Globals::forget_old_values() {
  each_holder([this](vm::Fibril& holder) {
    if (!vm::holds_handles(holder)) return;
    auto keeps = [&](std::string_view symbol) {
      const auto known = values_.find(symbol);
      return known != values_.end() && known->second.holder.get() == &holder;
    };
    vm::forget_all_but(
        holder, [](void* test, std::string_view symbol) { return (*static_cast<decltype(keeps)*>(test))(symbol); },
        &keeps);
  });
}

void Globals::clear() {
  values_.clear();
  steps_.clear();
  results_ = {};
}

}  // namespace m31::runtime
