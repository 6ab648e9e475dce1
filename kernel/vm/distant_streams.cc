#include "kernel/vm/distant_streams.h"

#include <algorithm>
#include <array>

#include "kernel/vm/held.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/look.h"
#include "kernel/vm/reach.h"

namespace m31::vm {

thread_local constinit bool has_distant_streams = false;

namespace {

class StandIn final : public HostObject {
 public:
  void retain() override {}
  void drop() override {}
  std::uint64_t identity() const override { return 0; }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(HandleRole::fibril); }
};

// Any further streams keep the fibril where it is.
constinit std::array<StandIn, 256> stand_ins;

bool has_role_of_stream(const HostObject& object) {
  return object.role() == static_cast<std::uint8_t>(HandleRole::stream);
}

// A type that contains itself is only followed so far, which is enough to meet each of its parts.
bool may_contain_stream(const types::Type* type, unsigned named_depth = 0) {
  constexpr unsigned named_depth_max = 3;
  if (type->kind == types::TypeKind::stream) return true;
  const bool is_named = type->kind == types::TypeKind::named;
  if (!type->is_ref || type->kind == types::TypeKind::fn || (is_named && named_depth == named_depth_max)) return false;
  const auto contains = [&](const types::Type* part) { return may_contain_stream(part, named_depth + is_named); };
  if (!is_named) return std::ranges::any_of(type->args, contains);
  return std::ranges::any_of(type->constructors, [&](const types::Constructor& constructor) {
    return std::ranges::any_of(constructor.types, contains);
  });
}

bool is_boxed_stream(const types::Type* type, Slot value) {
  return type->kind == types::TypeKind::any && value && object(value)->kind() == ObjectKind::box &&
         may_contain_stream(held(value).type);
}

bool takes_stream(const code::FnCode::CallSite& site, const Slot* args) {
  for (std::size_t i = 0; i < site.arg_count; ++i)
    if (may_contain_stream(site.types[i]) || is_boxed_stream(site.types[i], args[i])) return true;
  return false;
}

template <class Visit>
void for_each_handle(Fibril& fibril, Visit visit) {
  for (External* each = fibril.heap.externals; each; each = each->next)
    if (each->kind() == ObjectKind::handle) visit(*static_cast<Handle*>(each));
}

// The order only depends on the fibril's values, so it is the same when the fibril comes back.
std::vector<const HostObject*> streams_held_by(Fibril& fibril, StreamsSetAside::IsStream is_stream) {
  std::vector<const HostObject*> streams;
  bool has_any = false;
  visit_handles(fibril, [&](const HostObject* each) { has_any |= has_role_of_stream(*each); });
  if (!has_any) return streams;
  Reach reach(fibril);
  for (std::size_t next = 0; const auto handle = reach.handle(next); ++next) {
    auto& held = const_cast<HostObject&>(*handle->first);
    if (handle->second->kind == types::TypeKind::stream && streams.size() < stand_ins.size() && is_stream(held) &&
        std::ranges::count(streams, &held) == 0)
      streams.push_back(&held);
  }
  return streams;
}

// The frame of a lazy stream has a further handle of it, which names no frame, and which the program never sees.
std::vector<Handle*> handles_of_stream(Fibril& fibril, const HostObject* stream) {
  std::vector<Handle*> handles;
  for_each_handle(fibril, [&](Handle& handle) {
    if (handle.object == stream) handles.push_back(&handle);
  });
  const auto lacks_frame = [](const Handle* handle) { return (handle->header & flag_ref_items) == 0; };
  if (!std::ranges::all_of(handles, lacks_frame)) std::erase_if(handles, lacks_frame);
  return handles;
}

// Two copies of one stream may have different frames, of which only one can still be read.
bool has_differing_copies(Fibril& fibril, const HostObject* stream) {
  const std::vector<Handle*> handles = handles_of_stream(fibril, stream);
  return std::ranges::adjacent_find(handles, std::ranges::not_equal_to(), &Handle::word) != handles.end();
}

}  // namespace

// A stream that the other process has made itself is read there.
bool takes_distant_stream(const code::FnCode::CallSite& site, const Slot* args) {
  for (std::size_t i = 0; i < site.arg_count; ++i) {
    const types::Type* const type = site.types[i];
    if (type->kind != types::TypeKind::stream) {
      if (may_contain_stream(type) || is_boxed_stream(type, args[i])) return true;
    } else if (args[i] && object(args[i])->kind() == ObjectKind::handle) {
      if (!has_role_of_stream(*as<Handle>(args[i])->object)) return true;
    }
  }
  return false;
}

bool is_reading_stream(const Fibril& fibril) {
  if (fibril.state == State::blocked && fibril.completed != Completion::none &&
      static_cast<code::Op>(fibril.pc->op) == code::Op::host && pending_type(fibril)->kind == types::TypeKind::stream)
    return true;
  bool is_reading = false;
  // The stages of a stream run above the native function that reads it.
  for_each_frame(fibril, [&](Slot* base, const code::FnCode* code, std::uint32_t pc, bool) {
    const code::Instruction& at = code->instructions[pc];
    is_reading |= static_cast<code::Op>(at.op) == code::Op::native &&
                  (base != fibril.base || takes_stream(code->call_sites[at.b], base + at.a));
  });
  return is_reading;
}

StreamsSetAside::StreamsSetAside(Fibril& fibril, IsStream is_stream, bool is_wanted)
    : fibril_(fibril), streams_(fibril.heap, 0) {
  if (!is_wanted || is_reading_stream(fibril)) return;
  std::vector<const HostObject*> streams = streams_held_by(fibril, is_stream);
  const auto is_ambiguous = [&](const HostObject* stream) { return has_differing_copies(fibril, stream); };
  if (std::ranges::any_of(streams, is_ambiguous)) collect(fibril.heap);
  std::erase_if(streams, is_ambiguous);
  if (streams.empty()) return;
  streams_.set(make_list(fibril.heap, true, streams.size()));
  // Nothing is allocated in the heap from here on.
  for (std::size_t i = 0; i < streams.size(); ++i) {
    for (Handle* const handle : handles_of_stream(fibril, streams[i])) swaps_.push_back({handle, &stand_ins.at(i)});
    list_append(fibril.heap, streams_, slot_of(swaps_.back().handle));
  }
  swap_all();
}

void StreamsSetAside::swap_all() {
  for (Swap& swap : swaps_) {
    std::swap(swap.handle->object, swap.object);
    std::swap(swap.handle->word, swap.word);
    const std::uint64_t flag = std::exchange(swap.flag, swap.handle->header & flag_ref_items);
    swap.handle->header = (swap.handle->header & ~std::uint64_t{flag_ref_items}) | flag;
  }
}

bool StreamsSetAside::leaves_stream() {
  std::vector<HostObject*> handles;
  const auto state = serialise_to_migrate(fibril_, handles, std::size_t{1} << 20);
  return !state && state.error() == Immobile::holds_stream;
}

// The frames of a stream's stages lie in the heap, so they are copied too.
void StreamsSetAside::give_back_to(Fibril& later) {
  if (empty()) return;
  swap_all();
  swaps_.clear();
  const Slot streams = copy_to(later.heap, streams_.get(), true);
  for_each_handle(later, [&](Handle& handle) {
    for (std::size_t i = 0; i < list_count(streams); ++i) {
      if (handle.object != &stand_ins.at(i)) continue;
      const Handle& stream = *as<Handle>(list_at(streams, i));
      stream.object->retain();
      handle.object = stream.object;
      handle.word = stream.word;
      handle.header |= stream.header & flag_ref_items;
    }
  });
}

}  // namespace m31::vm
