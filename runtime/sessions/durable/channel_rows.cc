#include "runtime/sessions/durable/channel_rows.h"

#include <bit>

#include "kernel/data/codec.h"
#include "kernel/vm/raise.h"
#include "kernel/vm/saved_state.h"
#include "runtime/execution/channels/channel.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/execution/fibrils/resident.h"

namespace m31::runtime {
namespace {

struct ChannelFacts {
  std::uint32_t capacity = 0;
  bool carries_references = false, was_ended = false, has_senders = false, has_closed_sender = false;
  bool is_excused = false, is_failed = false, is_counted = false;
  std::uint64_t sandbox = 0;
  std::uint64_t resident_of_senders = 0, resident_of_receivers = 0;  // It is kept while those ends are held.
  auto fields() {
    return std::tie(capacity, carries_references, was_ended, has_senders, has_closed_sender, is_excused, is_failed,
                    is_counted, sandbox, resident_of_senders, resident_of_receivers);
  }
};

// The references follow the scalars. A channel only has both if its last message is an error.
struct ChannelRow {
  ChannelFacts facts;
  std::string scalars;
  SavedState references;
  std::string lost;  // It says what the messages held, if they could not be saved.
  auto fields() { return std::tie(facts, scalars, references, lost); }
};

ChannelFacts facts_in(std::string_view row) {
  ChannelFacts facts;
  codec::read(row, facts);
  return facts;
}

std::uint64_t kept_resident(const Channel& channel, bool sender) {
  const auto* const lifetime = dynamic_cast<const ProgramLifetime*>(channel.kept_for(sender));
  return lifetime && dynamic_cast<Resident*>(&lifetime->program()) ? lifetime->identity() : 0;
}

std::string row_of_channel(Channel& channel, StateWriter& writer) {
  ChannelRow row{{channel.capacity(), channel.carries_references(), channel.was_ended(), channel.count_of(true) > 0,
                  channel.has_closed_sender(), channel.is_excused.load(), channel.is_failed(), channel.is_counted(),
                  writer.refer_to(channel.sandbox()), kept_resident(channel, true), kept_resident(channel, false)}};
  std::vector<vm::Slot> references;
  channel.each_queued([&](std::uint64_t value, bool is_reference) {
    if (!is_reference) return codec::write(value, row.scalars);
    references.push_back(value ? vm::value_in(*std::bit_cast<vm::Message*>(value)) : 0);
  });
  if (references.empty()) return codec::encode(row);
  if (auto saved = writer.write(references))
    row.references = std::move(*saved);
  else
    row.lost = saved.error();
  return codec::encode(row);
}

void fill_channel(Channel& channel, const ChannelRow& row, StateReader& reader) {
  std::string_view scalars = row.scalars;
  for (std::uint64_t value = 0; codec::read(scalars, value);) channel.store(value);
  if (row.references.bytes.empty() && row.lost.empty()) return;
  const OwnedState messages = reader.read(row.references, &channel);
  if (!messages) {
    const OwnedState holder(vm::make_holder());
    vm::Heap& heap = vm::heap_of(*holder);
    const std::string why = "the session was restarted, and the messages of this channel are lost: they held " +
                            (row.lost.empty() ? "values that cannot be read again" : row.lost);
    return channel.fail(pack(heap, vm::make_error(heap, ErrorKind::unknown, why), true));
  }
  const vm::Slot list = vm::result(*messages);
  for (std::size_t i = 0, count = vm::list_count(list); i < count; ++i) {
    const std::uint64_t packed = pack(vm::heap_of(*messages), vm::list_at(list, i), true);
    row.facts.is_failed&& i + 1 == count ? channel.fail(packed) : channel.store(packed);
  }
}

}  // namespace

void ChannelRows::refer_to(Channel& channel) {
  if (known_.insert(&channel).second) changed_.insert(&channel);
}

void ChannelRows::changed(Channel& channel) {
  if (known_.contains(&channel)) changed_.insert(&channel);
}

void ChannelRows::ended(Channel& channel, Rows& rows) {
  changed_.erase(&channel);
  if (known_.erase(&channel) > 0) rows[{RowKind::channel, channel.id()}].clear();
}

bool ChannelRows::write_changes(StateWriter& writer, Rows& rows) {
  const auto changed = std::exchange(changed_, {});
  // NOLINTNEXTLINE(bugprone-nondeterministic-pointer-iteration-order): each row has its own key
  for (Channel* const channel : changed) rows[{RowKind::channel, channel->id()}] = row_of_channel(*channel, writer);
  return !changed.empty();
}

void ChannelRows::make_all(const Rows& rows, StateReader& reader) {
  for (const auto& [key, row] : rows_of_kind(rows, RowKind::channel)) {
    const ChannelFacts facts = facts_in(row);
    Channel& channel = reader.add_channel(key.id, facts.capacity, facts.carries_references);
    known_.insert(&channel);
    channel.is_excused = facts.is_excused;
    if (facts.has_closed_sender) channel.note_closed_sender();
    if (auto* const lifetime = reader.lifetime_of_resident(facts.resident_of_senders | facts.resident_of_receivers))
      channel.keep_while_held(facts.resident_of_senders != 0, words::retained(*lifetime).release());
    if (Sandbox* const sandbox = reader.sandbox(facts.sandbox)) {
      if (facts.is_counted) sandbox->charge(Resource::channels, 1);
      channel.charge_to(*sandbox, facts.is_counted);
    }
  }
}

void ChannelRows::fill_all(const Rows& rows, StateReader& reader) {
  for (const auto& [key, bytes] : rows_of_kind(rows, RowKind::channel))
    if (const auto row = codec::decode<ChannelRow>(bytes)) fill_channel(*reader.channel(key.id), *row, reader);
}

void ChannelRows::end_those_that_had_ended(const Rows& rows, StateReader& reader) {
  for (const auto& [key, row] : rows_of_kind(rows, RowKind::channel)) {
    const ChannelFacts facts = facts_in(row);
    Channel& channel = *reader.channel(key.id);
    // The reader holds one sender itself.
    if (facts.was_ended || (!facts.has_senders && channel.count_of(true) > 1)) channel.end();
  }
}

}  // namespace m31::runtime
