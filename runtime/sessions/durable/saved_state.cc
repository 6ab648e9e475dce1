#include "runtime/sessions/durable/saved_state.h"

#include "kernel/data/codec.h"
#include "kernel/dataflow/partitions/partitioner.h"
#include "kernel/formats/saving/saver.h"
#include "kernel/vm/saved_state.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/drivers/environment_variables.h"
#include "runtime/execution/channels/closed_end.h"
#include "runtime/execution/fibrils/resident.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/secrets/secret.h"
#include "runtime/sessions/durable/rows.h"

namespace m31::runtime {
namespace {

using HandleKind = SavedHandle::Kind;

constexpr const char* holds_too_much = "more than 256 MiB";
constexpr const char* holds_native_work = "the unfinished work of a built-in function";

// This is an error of a fibril that has not been received yet.
struct SavedError {
  struct Place {
    std::string code;
    std::uint32_t pc = 0;
    bool is_outermost = false;
    auto fields() { return std::tie(code, pc, is_outermost); }
  };
  std::uint32_t generation = 0;
  std::string headline;
  bool is_muted = false;
  std::vector<Place> raised_at;
  auto fields() { return std::tie(generation, headline, is_muted, raised_at); }
};

// This is all that is saved of a secret.
struct SavedLabel {
  std::string label, origin;
  auto fields() { return std::tie(label, origin); }
};

std::string encode_labels(const Secret& secret) {
  std::vector<SavedLabel> saved;
  saved.reserve(secret.labels()->size());
  for (const auto& [label, origin] : *secret.labels()) saved.push_back({label, origin});
  return codec::encode(saved);
}

std::string encode_lost_error(const LostError& error) {
  SavedError saved{error.cell->generation, error.headline, error.is_muted};
  for (const vm::FrameInfo& frame : error.raised_at)
    saved.raised_at.push_back({frame.code->identity, frame.pc, frame.is_outermost});
  return codec::encode(saved);
}

}  // namespace

std::vector<std::string> SavedState::save_logs() const {
  std::vector<std::string> names;
  for (const SavedHandle& handle : handles)
    if (handle.kind == HandleKind::save_log && !handle.bytes.empty()) names.push_back(handle.bytes);
  return names;
}

bool SavedState::holds_stream() const {
  return std::ranges::any_of(handles, [](const SavedHandle& handle) {
    return handle.kind == HandleKind::stream || handle.kind == HandleKind::records;
  });
}

// ------------------------------------------------------------------------------------------ writing

std::uint64_t StateWriter::refer_to(Channel* channel) const {
  if (channel) referrals_.channel(*channel);
  return channel ? channel->id() : 0;
}

std::uint64_t StateWriter::refer_to(Sandbox* sandbox) const {
  if (sandbox) referrals_.sandbox(*sandbox);
  return sandbox ? sandbox->identity() : 0;
}

std::optional<SavedHandle> StateWriter::write_handle(vm::HostObject& object, bool& is_exact) {
  if (&object == &closed_end) return SavedHandle{HandleKind::closed};
  if (auto* const end = dynamic_cast<SenderEnd*>(&object))
    return SavedHandle{HandleKind::sender, refer_to(&end->channel())};
  if (auto* const end = dynamic_cast<ReceiverEnd*>(&object))
    return SavedHandle{HandleKind::receiver, refer_to(&end->channel())};
  if (auto* const box = dynamic_cast<Sandbox*>(&object)) return SavedHandle{HandleKind::sandbox, refer_to(box)};
  if (const auto* const secret = dynamic_cast<Secret*>(&object))
    return SavedHandle{HandleKind::secret, secret->identity(), encode_labels(*secret)};
  if (const auto* const origin = dynamic_cast<ErrorOrigin*>(&object))
    return SavedHandle{HandleKind::error, 0, encode_lost_error(origin->error())};
  if (auto records = HostStreams::save_records(object)) return SavedHandle{HandleKind::records, 0, std::move(*records)};
  if (auto* const resident = dynamic_cast<Resident*>(&object))
    return SavedHandle{HandleKind::resident, resident->identity(), resident->node()};
  if (auto call = save_remote_call(object))
    return SavedHandle{HandleKind::remote_call, call->is_of_resident, std::move(call->node)};
  if (const auto* const saver = dynamic_cast<formats::Saver*>(&object); saver && !saver->exchanged)
    return SavedHandle{HandleKind::saver, 0, saver->encode()};
  if (const auto* const parts = dynamic_cast<LoggedParts*>(&object); parts && (parts->log || parts->is_over))
    return SavedHandle{HandleKind::save_log, parts->logged_bytes, parts->log ? parts->log->path().filename() : ""};
  if (const auto* const partitioner = dynamic_cast<dataflow::Partitioner*>(&object))
    return partitioner->encode().transform([](const auto& bytes) {
      return SavedHandle{HandleKind::partitioner, 0, bytes};
    });
  auto stream = dataflow::save_stream(object, streams_);
  if (!stream) return std::nullopt;
  is_exact = is_exact && stream->is_exact;
  return SavedHandle{HandleKind::stream, 0, std::move(stream->bytes)};
}

template <class Save>
SavingResult StateWriter::write_with(Save save) try {
  std::vector<vm::HostObject*> objects;
  auto bytes = save(objects);
  if (!bytes) return std::unexpected(bytes.error() == vm::Immobile::too_large ? holds_too_much : holds_native_work);
  SavedState state{std::move(*bytes)};
  std::size_t size = state.bytes.size();
  for (vm::HostObject* const object : objects) {
    auto handle = write_handle(*object, state.is_exact);
    if (!handle) return std::unexpected(dynamic_cast<ProgramHandle*>(object) ? holds_program : holds_native_work);
    size += handle->bytes.size();
    if (size > saved_bytes_max || objects.size() > codec::items_max) return std::unexpected(holds_too_much);
    state.handles.push_back(std::move(*handle));
  }
  return state;
} catch (const std::bad_alloc&) {
  return std::unexpected("more than there is memory to copy");
}

SavingResult StateWriter::write(vm::Fibril& fibril) {
  return write_with([&](auto& objects) { return vm::save_state(fibril, objects, saved_bytes_max); });
}

SavingResult StateWriter::write(std::span<const vm::Slot> references) {
  return write_with([&](auto& objects) { return vm::save_values(references, objects, saved_bytes_max); });
}

// ------------------------------------------------------------------------------------------ reading

const Cell* StateReader::cell(std::uint32_t generation) const {
  const auto found =
      std::ranges::lower_bound(session_.cells, generation, {}, [](const auto& each) { return each->generation; });
  return found != session_.cells.end() && (*found)->generation == generation ? found->get() : nullptr;
}

Channel& StateReader::add_channel(std::uint64_t id, std::uint32_t capacity, bool carries_references) {
  Channel& made = *(channels_[id] = session_.home->restore_channel(id, capacity, carries_references));
  made.sender_end.retain();
  made.receiver_end.retain();
  return made;
}

Channel* StateReader::channel(std::uint64_t id) {
  if (id != 0 && !channels_.contains(id)) add_channel(id, 0, true).end();
  return id == 0 ? nullptr : channels_[id];
}

void StateReader::add_sandbox(Sandbox* adopted) { sandboxes_[adopted->identity()].reset(adopted); }

Sandbox* StateReader::sandbox(std::uint64_t id) {
  if (id != 0 && !sandboxes_.contains(id)) {
    std::array<std::int64_t, resource_count> limits{};
    limits.fill(no_limit);
    add_sandbox(new Sandbox(nullptr, std::vector<Grant>(), limits, monotonic_ns(), id));
    sandboxes_[id]->end(ErrorKind::unknown, "the session was restarted, and this sandbox had not been saved");
  }
  return id == 0 ? nullptr : sandboxes_[id].get();
}

Resident* StateReader::resident(std::uint64_t id) {
  RemoteCalls* const calls = session_.node->remote_calls();
  if (id == 0 || !calls) return nullptr;
  if (!residents_.contains(id)) residents_[id].reset(new Resident(*calls, id));
  return static_cast<Resident*>(residents_[id].get());
}

vm::HostObject* StateReader::lifetime_of_resident(std::uint64_t id) {
  if (!lifetimes_[id] && resident(id)) lifetimes_[id].reset(new ProgramLifetime(*resident(id)));
  return lifetimes_[id].get();
}

words::Counted<vm::HostObject> StateReader::read_resident(const SavedHandle& handle) {
  RemoteCalls* const calls = session_.node->remote_calls();
  if (!calls) return nullptr;
  if (handle.kind == HandleKind::remote_call)
    return words::Counted<vm::HostObject>(make_lost_call(*calls, {handle.bytes, handle.id != 0}));
  Resident* const restored = resident(handle.id);
  if (!restored) return nullptr;
  restored->follow(0, handle.bytes);
  return words::retained(*restored);
}

void StateReader::release() {
  for (const auto& [id, held] : std::exchange(channels_, {})) {
    held->sender_end.drop();
    held->receiver_end.drop();
  }
  sandboxes_.clear();
  secrets_.clear();
  lifetimes_.clear();
  residents_.clear();
}

words::Counted<vm::HostObject> StateReader::read_secret(const SavedHandle& handle) {
  words::Counted<vm::HostObject>& known = secrets_[{handle.id, handle.bytes}];
  if (known) return words::retained(*known);
  const auto saved = codec::decode<std::vector<SavedLabel>>(handle.bytes);
  if (!saved) return nullptr;
  Secret::Labels labels;
  for (const auto& [label, origin] : *saved) {
    labels.emplace_back(label, origin);
    if (origin.starts_with(variable_origin)) hide_variable(origin.substr(variable_origin.size()));
  }
  known.reset(Secret::stale(handle.id, std::move(labels)).release());
  return words::retained(*known);
}

words::Counted<vm::HostObject> StateReader::read_error(std::string_view bytes, const Channel* on) {
  const auto saved = codec::decode<SavedError>(bytes);
  if (!saved || !cell(saved->generation)) return nullptr;
  LostError error{cell(saved->generation), saved->headline, {}, saved->is_muted};
  for (const SavedError::Place& place : saved->raised_at)
    if (const code::FnCode* const code = session_.code->find(place.code))
      error.raised_at.push_back({.code = code, .pc = place.pc, .is_outermost = place.is_outermost});
  words::Counted<ErrorOrigin> origin(new ErrorOrigin(session_.errors, std::move(error)));
  // An error that somebody has heard of has no headline.
  if (!saved->headline.empty()) session_.errors->expect(*origin, on);
  return origin;
}

words::Counted<vm::HostObject> StateReader::read_handle(const SavedHandle& handle, const Channel* on) {
  switch (handle.kind) {
    case HandleKind::sender:
      return words::retained(channel(handle.id)->sender_end);
    case HandleKind::receiver:
      return words::retained(channel(handle.id)->receiver_end);
    case HandleKind::closed:
      return words::retained(closed_end);
    case HandleKind::sandbox:
      return words::retained(*sandbox(handle.id));
    case HandleKind::error:
      return read_error(handle.bytes, on);
    case HandleKind::stream:
      return dataflow::restore_stream(handle.bytes, streams_);
    case HandleKind::secret:
      return read_secret(handle);
    case HandleKind::resident:
    case HandleKind::remote_call:
      return read_resident(handle);
    case HandleKind::saver:
      return formats::Saver::decode(handle.bytes);
    case HandleKind::save_log: {
      const bool is_over = handle.bytes.empty();
      return words::Counted<vm::HostObject>(
          new InterruptedSave({is_over ? nullptr : logs_.named(handle.bytes), handle.id, is_over}));
    }
    case HandleKind::partitioner:
      return dataflow::Partitioner::decode(handle.bytes);
    case HandleKind::records:
      break;
  }
  return streams_.restore_records(handle.bytes);
}

OwnedState StateReader::read_in_sandbox(const SavedState& state, std::uint64_t id) {
  streams_.set_sandbox(sandbox(id));
  OwnedState restored = read(state);
  streams_.set_sandbox(nullptr);
  return restored;
}

OwnedState StateReader::read(const SavedState& state, const Channel* on) {
  std::vector<words::Counted<vm::HostObject>> held;
  std::vector<vm::HostObject*> objects;
  for (const SavedHandle& handle : state.handles) {
    objects.push_back(held.emplace_back(read_handle(handle, on)).get());
    if (!objects.back()) return nullptr;
  }
  return OwnedState(
      vm::restore_saved(state.bytes, CodeSource::find_in, session_.code, objects, find_variable_).value_or(nullptr));
}

}  // namespace m31::runtime
