#include "runtime/execution/groups/group_state.h"

#include <unordered_set>

#include "kernel/base/ensure.h"
#include "kernel/vm/group_verifier.h"
#include "runtime/execution/channels/closed_end.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/execution/turns/queued_messages.h"

namespace m31::runtime {
namespace {

constexpr std::uint32_t made_capacity_max = 1U << 30;

vm::GroupVerifier::Ends parent_ends(Channel* in, Channel* out) {
  return in && out ? vm::GroupVerifier::Ends{&out->sender_end, &in->receiver_end} : vm::GroupVerifier::Ends{};
}

// Returns nothing if the bytes are malformed.
std::optional<std::size_t> count_scalars(std::string_view scalars) {
  std::size_t count = 0;
  for (std::uint64_t value = 0; !scalars.empty(); ++count)
    if (!codec::read(scalars, value)) return std::nullopt;
  return count;
}

}  // namespace

std::expected<void, TurnEnd> write_group(const GroupDeparture& departure, std::vector<vm::HostObject*>& handles,
                                         TurnOrder& order) {
  ENSURE(order.group.has_value() && handles.empty());
  GroupOrder& group = *order.group;  // NOLINT(bugprone-unchecked-optional-access)
  std::size_t bytes_left = state_bytes_max;
  const auto keep = [&](std::expected<std::string, vm::Immobile> state, std::string& to) {
    if (!state) return end_of(state.error());
    bytes_left -= std::min(bytes_left, state->size());
    to = std::move(*state);
    return TurnEnd::ran;
  };
  for (std::size_t i = 0; i < departure.fibrils.size(); ++i) {
    const GroupDeparture::Fibril& fibril = departure.fibrils[i];
    CarriedFibril& row = group.fibrils[i];
    row.function = fibril.function->identity;
    row.has_parent = fibril.in && fibril.out;
    row.parent_sender = static_cast<std::uint32_t>(handles.size());
    if (row.has_parent) handles.insert(handles.end(), {&fibril.out->sender_end, &fibril.in->receiver_end});
    const TurnEnd end =
        keep(vm::serialise_to_migrate(*fibril.state, handles, bytes_left), i == 0 ? order.state : row.state);
    if (end != TurnEnd::ran) return std::unexpected(end);
  }
  std::vector<vm::Slot> references;
  for (std::size_t i = 0; i < departure.channels.size(); ++i) {
    Channel& channel = *departure.channels[i];
    LentChannel& row = group.channels[i];
    row.id = channel.id();
    row.capacity = channel.capacity();
    row.carries_references = channel.carries_references();
    row.queued = queued_in(channel, 0, references);
  }
  if (!references.empty()) {
    const TurnEnd end = keep(vm::serialise_values_to_migrate(references, handles, bytes_left), group.messages);
    if (end != TurnEnd::ran) return std::unexpected(end);
  }
  group.closed_sender = static_cast<std::uint32_t>(handles.size());
  handles.push_back(&closed_end);
  group.first_channel_id = departure.first_channel_id;
  group.may_spawn = departure.fibrils_max > 0;
  return describe_handles(handles, order);
}

ReturnedGroup::~ReturnedGroup() {
  for (const std::uint64_t message : messages_) discard_packed(message, true);
  fibrils_.clear();
  for (std::size_t i = departure_.channels.size(); i < channels_.size(); ++i) {
    channels_[i]->sender_end.drop();
    channels_[i]->receiver_end.drop();
  }
}

const code::FnCode::CallSite& ReturnedGroup::site_of(std::size_t channel) const {
  const std::uint32_t call = result_.channels[channel].call;
  return makers_[call]->call_sites[result_.calls[call].site];
}

std::string_view ReturnedGroup::make_channels(const MakeChannel& make) {
  const std::size_t lent = departure_.channels.size();
  if (result_.channels.size() < lent || result_.channels.size() > lent + group_channels_max)
    return "the wrong number of channels";
  for (const CreatingCall& call : result_.calls) {
    const code::FnCode* const maker = code_.find(call.function);
    const auto* const site = maker && call.site < maker->call_sites.size() ? &maker->call_sites[call.site] : nullptr;
    if (!site || !(vm::is_plain_spawn(*site) || (!site->native && site->name == "chan.make")))
      return "a channel from a call that makes none";
    makers_.push_back(maker);
  }
  channels_ = departure_.channels;
  channels_.reserve(result_.channels.size());
  for (std::size_t i = lent; i < result_.channels.size(); ++i) {
    const ReturnedChannel& row = result_.channels[i];
    if (row.call >= makers_.size() || row.capacity > made_capacity_max || row.number >= made_channels_max ||
        (i > lent && row.number <= result_.channels[i - 1].number))
      return "an invalid channel";
    const code::FnCode::CallSite& site = site_of(i);
    const types::Type* const item = !site.callee    ? site.result->args[0]->args[0]
                                    : row.is_output ? site.callee->instance->out
                                                    : site.callee->instance->in;
    Channel& made = *channels_.emplace_back(make(departure_.first_channel_id + row.number,
                                                 site.callee ? spawn_capacity : row.capacity, item && item->is_ref));
    made.sender_end.retain();
    made.receiver_end.retain();
  }
  return check_rows();
}

std::string_view ReturnedGroup::check_rows() {
  if (result_.fibrils.size() > std::max(departure_.fibrils_max, departure_.fibrils.size())) return "too many fibrils";
  has_returned_.resize(departure_.fibrils.size());
  fibrils_.resize(result_.fibrils.size());
  std::unordered_set<std::uint64_t> ids, used_channels;
  const auto is_unused_channel = [&](std::uint32_t channel, bool is_output) {
    return channel >= departure_.channels.size() && channel < channels_.size() && is_made_by_spawn(channel) &&
           result_.channels[channel].is_output == is_output && used_channels.insert(channel).second;
  };
  for (std::size_t i = 0; i < fibrils_.size(); ++i) {
    const ReturnedFibril& row = result_.fibrils[i];
    if (row.founder >= has_returned_.size() || (!row.is_new && has_returned_[row.founder]))
      return "a fibril that the turn did not have";
    if (!row.is_new) {
      has_returned_[row.founder] = true;
      continue;
    }
    if (departure_.fibrils_max == 0 || row.id == 0 || !ids.insert(row.id).second ||
        !is_unused_channel(row.input, false) || !is_unused_channel(row.output, true) ||
        result_.channels[row.input].call != result_.channels[row.output].call)
      return "a fibril that the turn cannot have spawned";
    fibrils_[i].spawn = &site_of(row.input);
    fibrils_[i].in = channels_[row.input];
    fibrils_[i].out = channels_[row.output];
  }
  const std::unordered_set<const Channel*> lent(departure_.channels.begin(), departure_.channels.end());
  for (std::size_t i = 0; i < has_returned_.size(); ++i)
    if (!has_returned_[i] && !lent.contains(departure_.fibrils[i].out)) return "no state for one of its fibrils";
  return {};
}

std::string_view ReturnedGroup::describe_reach(vm::GroupVerifier& verifier) const {
  for (const GroupDeparture::Fibril& fibril : departure_.fibrils)
    verifier.add_fibril(*fibril.state, *fibril.function, parent_ends(fibril.in, fibril.out));
  for (Channel* const channel : departure_.channels) {
    if (!channel->carries_references() || channel->queued() == 0) continue;
    std::vector<vm::Slot> references;
    queued_in(*channel, 0, references);
    verifier.add_messages(channel->receiver_end, std::move(references));
  }
  verifier.explore();
  for (std::size_t i = departure_.channels.size(); i < channels_.size(); ++i) {
    const ReturnedChannel& row = result_.channels[i];
    const std::string_view problem = verifier.add_channel(*makers_[row.call], result_.calls[row.call].site,
                                                          row.is_output, parent_ends(channels_[i], channels_[i]));
    if (!problem.empty()) return problem;
  }
  return {};
}

std::string ReturnedGroup::read(const std::vector<vm::HostObject*>& handles, const std::vector<std::uint32_t>& held,
                                std::string_view node) {
  std::vector<vm::HostObject*> objects;
  objects.reserve(held.size());
  for (const std::uint32_t index : held) {
    if (index >= handles.size() + 2 * channels_.size()) return "a channel that the fibrils did not have";
    Channel* const channel = index < handles.size() ? nullptr : channels_[(index - handles.size()) / 2];
    objects.push_back(!channel                            ? handles[index]
                      : (index - handles.size()) % 2 == 0 ? static_cast<vm::HostObject*>(&channel->sender_end)
                                                          : &channel->receiver_end);
  }
  vm::GroupVerifier verifier(closed_end);
  std::string problem(describe_reach(verifier));
  for (std::size_t i = 0; i < fibrils_.size() && problem.empty(); ++i)
    problem = read_fibril(i, verifier, objects, node);
  return problem.empty() ? read_messages(verifier, objects) : problem;
}

std::string ReturnedGroup::read_fibril(std::size_t row_index, vm::GroupVerifier& verifier,
                                       const std::vector<vm::HostObject*>& held, std::string_view node) {
  const ReturnedFibril& row = result_.fibrils[row_index];
  Fibril& fibril = fibrils_[row_index];
  const auto restored = vm::restore(row.state, CodeSource::find_in, &code_, held, {}, types::Writer::foreign);
  if (!restored) return restored.error();
  fibril.state.reset(*restored);
  const GroupDeparture::Fibril own =
      row.is_new ? GroupDeparture::Fibril{nullptr, fibril.spawn->callee->instance, fibril.in, fibril.out}
                 : departure_.fibrils[row.founder];
  const std::string_view problem =
      verifier.verify_fibril(*fibril.state, own.function->result, parent_ends(own.in, own.out));
  if (!problem.empty() || row.writes.empty()) return std::string(problem);
  if (!verifier.has_call_site(buffers_write)) return "writes to the store, which the fibrils' code does not make";
  fibril.writes = std::make_unique<WriteBuffer>();
  return fibril.writes->merge(row.writes, node) ? "" : "invalid writes to the store";
}

std::string ReturnedGroup::read_messages(vm::GroupVerifier& verifier, const std::vector<vm::HostObject*>& held) {
  OwnedState holder;
  if (!result_.messages.empty()) {
    const auto restored = vm::restore(result_.messages, CodeSource::find_in, &code_, held, {}, types::Writer::foreign);
    if (!restored) return restored.error();
    holder.reset(*restored);
    if (!vm::holds_list_of_references(*holder)) return "malformed messages";
  }
  std::optional<vm::ValueVerifier> values;
  if (holder) values.emplace(verifier.values_in(*holder));
  const std::size_t count = holder ? vm::list_count(vm::result(*holder)) : 0;
  // Honest messages share nothing, so their copies are about as large as all of them together.
  std::size_t bytes_left = holder ? 2 * vm::used_bytes(*holder) + 128 * count : 0;
  messages_.reserve(count);
  for (std::size_t i = 0; i < channels_.size(); ++i) {
    const ReturnedChannel& row = result_.channels[i];
    const Channel& channel = *channels_[i];
    const std::optional<std::size_t> scalars = count_scalars(row.queued.scalars);
    if (!scalars || row.kept > channel.queued() || row.queued.references > count - messages_.size() ||
        row.kept + *scalars + row.queued.references > std::size_t{channel.capacity()} + 1)
      return "the wrong number of messages";
    if (*scalars + row.queued.references == 0) continue;
    const types::Type* const type = verifier.sent_type(channel.sender_end);
    if (!type || type->kind == types::TypeKind::never || type->is_ref != channel.carries_references() ||
        (type->is_ref ? *scalars : row.queued.references) > 0)
      return "a message that no fibril can send";
    for (std::uint32_t k = 0; values && k < row.queued.references; ++k) {
      const vm::Slot value = vm::list_at(vm::result(*holder), messages_.size());
      if (const std::string_view problem = values->problem_of({type, value}); !problem.empty())
        return std::string(problem);
      vm::Message* const message = value ? vm::detach(vm::heap_of(*holder), value, true) : nullptr;
      messages_.push_back(std::bit_cast<std::uint64_t>(message));
      const std::size_t bytes = message ? vm::held_bytes(message) : 0;
      if (bytes > bytes_left) return "messages that share their parts";
      bytes_left -= bytes;
    }
  }
  return {};
}

void ReturnedGroup::update_channels() {
  const std::vector<std::uint64_t> sent = std::exchange(messages_, {});
  std::vector<std::uint64_t> received;
  auto next = sent.begin();
  for (std::size_t i = 0; i < channels_.size(); ++i) {
    const ReturnedChannel& row = result_.channels[i];
    Channel& channel = *channels_[i];
    std::uint64_t value = 0;
    for (bool is_reference = false; channel.queued() > row.kept && channel.take_queued(value, is_reference);)
      if (is_reference) received.push_back(value);
    for (std::string_view scalars = row.queued.scalars; codec::read(scalars, value);) channel.store(value);
    for (std::uint32_t k = 0; k < row.queued.references; ++k) channel.store(*next++);
    channel.count_taken(row.received);
    if (row.has_closed_sender) channel.note_closed_sender();
  }
  // This may drop the last end of a channel, whose queue has to be complete by then.
  for (const std::uint64_t message : received) discard_packed(message, true);
}

}  // namespace m31::runtime
