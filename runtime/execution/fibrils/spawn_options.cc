#include "runtime/execution/fibrils/spawn_options.h"

#include <algorithm>

#include "kernel/data/rows.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/execution/fibrils/offload_record.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

constexpr std::size_t fibril_name_bytes_max = 100;

// A name goes into tables and messages, so it has one line and a limited length.
std::string clean_name(std::string_view name) {
  std::size_t size = std::min(name.size(), fibril_name_bytes_max);
  while (size > 0 && size < name.size() && (name[size] & 0xc0) == 0x80) --size;
  std::string clean(name.substr(0, size));
  std::ranges::replace_if(
      clean, [](char c) { return c == '\n' || c == '\t'; }, ' ');
  return data::without_controls(clean);
}

}  // namespace

SpawnOptions SpawnOptions::read(const types::Type* type, vm::Slot value) {
  SpawnOptions options;
  if (type->kind == types::TypeKind::string) options.wishes.on = vm::text_of(value);
  for (std::uint32_t i = 0; i < type->names.size(); ++i) {
    const std::string_view option = type->names[i];
    const vm::Slot field = vm::field_slot(value, i);
    const auto amount = static_cast<std::uint64_t>(std::max<std::int64_t>(static_cast<std::int64_t>(field), 0));
    if (option == "name") options.name = clean_name(vm::text_of(field));
    if (option == "on") options.wishes.on = vm::text_of(field);
    if (option == "memory") options.wishes.memory_bytes = amount;
    if (option == "deadline") options.deadline_ns = monotonic_ns() + amount;
    for (std::size_t k = 0; option == "near" && k < vm::list_count(field); ++k)
      options.wishes.near.emplace_back(vm::text_of(vm::list_at(field, k)));
  }
  return options;
}

SpawnOptions SpawnOptions::of(const FibrilRecord& original) {
  const OffloadRecord* const record = offload_if_any(original);
  return {std::string(given_name_of(original)), record ? record->wishes : Steering(),
          record ? record->deadline_ns : UINT64_MAX};
}

bool SpawnOptions::find_node(const FibrilRecord& parent) {
  if (wishes.on.empty() || wishes.on == own_node_name) return true;
  Node& node = node_of(parent);
  // An agent only reports its name and its labels once it is connected.
  const auto may_match = [&](const AgentInfo& agent) {
    return agent.status.name == wishes.on || std::ranges::count(agent.labels, wishes.on) > 0 ||
           agent.status.state == WorkerStatus::State::connecting;
  };
  if (Constellation* const agents = node.constellation())
    if (!agents->choose({.anchor = wishes.on, .is_harmless = true}).among.empty() ||
        std::ranges::any_of(agents->agents(), may_match))
      return true;
  if (wishes.on != node.options().name) return false;
  wishes.on = own_node_name;
  return true;
}

void SpawnOptions::inherit_from(const FibrilRecord& parent, const Sandbox* sandbox) {
  const OffloadRecord* const record = offload_if_any(parent);
  if (!record || record->wishes.anchor.empty() || wishes.on == own_node_name) return;
  if (sandbox && sandbox->slice() && (!parent.sandbox || parent.sandbox->slice() != sandbox->slice())) {
    const Steering there{.anchor = record->wishes.anchor, .slice = sandbox->slice(), .is_harmless = true};
    if (!there.stays_here() && node_of(parent).constellation()->choose(there).among.empty()) return;
  }
  wishes.anchor = record->wishes.anchor;
}

void SpawnOptions::give_to(FibrilRecord& fibril) const {
  if (!name.empty()) fibril.extra().name = name;
  if ((!wishes.has_wishes() && deadline_ns == UINT64_MAX) || !node_of(fibril).constellation()) return;
  offload_of(fibril).wishes = wishes;
  offload_of(fibril).deadline_ns = deadline_ns;
}

}  // namespace m31::runtime
