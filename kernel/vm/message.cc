// Messages: detached copies of values. One block: a header, then the objects, with references as absolute addresses within it.
// Attaching copies the block into a heap and shifts the references.
#include <cstdlib>

#include "kernel/base/memory.h"
#include "kernel/vm/brought_variables.h"
#include "kernel/vm/frozen.h"
#include "kernel/vm/hand_over.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/look.h"
#include "kernel/vm/message.h"
#include "kernel/vm/object_copy.h"
#include "kernel/vm/saved_state.h"
#include "kernel/vm/work.h"

namespace m31::vm {

namespace {
constexpr std::size_t large_message_bytes = 512 * 1024;
constexpr std::size_t few_objects = 256;
}  // namespace

struct Message {
  std::size_t bytes, outside;
  std::size_t handed_over = 0;         // bytes of arrays (hand_over.h)
  char* objects() { return reinterpret_cast<char*>(this + 1); }
};

namespace {

std::size_t outside_of(const External* e) {
  return e->kind() == ObjectKind::str_ext ? static_cast<const StrExt*>(e)->length_bytes : 64;
}

// Strings alone are the most usual message.
bool is_leaf(const Object* o) {
  return o->kind() == ObjectKind::str || o->kind() == ObjectKind::str_ext ||
         (o->kind() == ObjectKind::handle && !(o->header & flag_ref_items));
}

void copy_leaf(const Object* from, Object* to) {
  std::memcpy(static_cast<void*>(to), from, size_bytes(from));
  to->header &= ~(flag_shared | flag_large | flag_static);
  if (to->kind() == ObjectKind::str_ext) {
    static_cast<StrExt*>(to)->buffer->retain();
    static_cast<StrExt*>(to)->offsets = 0;
  }
  if (to->kind() == ObjectKind::handle) static_cast<Handle*>(to)->object->retain();
}

// Where the objects go: the bump space, or for a lone long one the large objects.
char* take(Heap& to, std::size_t bytes) {
  make_room(to, bytes);
  char* at = to.bump;
  to.bump += bytes;
  return at;
}

Message* detach_lending(Slot value, VariableLender* lender) {
  Object* root = object(value);
  if (is_leaf(root)) {
    std::size_t bytes = size_bytes(root);
    auto* message = static_cast<Message*>(take_memory(sizeof(Message) + bytes));
    message->bytes = bytes;
    message->handed_over = 0;
    message->outside = root->kind() == ObjectKind::str ? 0 : outside_of(static_cast<const External*>(root));
    copy_leaf(root, reinterpret_cast<Object*>(message->objects()));
    return message;
  }
  ObjectCopy copy(root, lender);
  auto* message = static_cast<Message*>(take_memory(sizeof(Message) + copy.bytes()));
  message->bytes = copy.bytes();
  message->outside = message->handed_over = 0;
  copy.write_to(message->objects(), [message](External* external) { message->outside += outside_of(external); });
  return message;
}

}  // namespace

Message* detach(Heap&, Slot value, bool is_ref) {
  ENSURE(is_ref && value != 0, value);
  return detach_lending(value, nullptr);
}

Message* detach_to_send(Heap& from, Slot value) {
  VariableLender lender(fibril_of(from));
  return detach_lending(value, &lender);
}

void note_arrays(Message& message) {
  for (char* at = message.objects(); at < message.objects() + message.bytes; at += size_bytes(reinterpret_cast<Object*>(at)))
    if (stands_for_array(reinterpret_cast<Object*>(at))) message.handed_over += bytes_of_array(reinterpret_cast<Object*>(at));
}

Slot value_in(Message& message) {
  ENSURE(message.handed_over == 0, message.handed_over);
  return reinterpret_cast<Slot>(message.objects());
}

bool has_handed_over_arrays(const Message& message) { return message.handed_over > 0; }

bool is_large(const Message* message) { return message->bytes > large_message_bytes; }

bool is_large(Heap& heap, Slot value) {
  const std::size_t borrowed_bytes = fibril_of(heap).rare ? fibril_of(heap).rare->borrowed_bytes : 0;
  if (static_cast<std::size_t>(heap.bump - heap.begin) + heap.outside_bytes + borrowed_bytes < large_message_bytes) [[likely]] return false;
  Slot found[few_objects] = {value};
  std::size_t count = 1, bytes = 0;
  for (std::size_t at = 0; at < count && bytes <= large_message_bytes && count < few_objects; ++at) {
    Object* o = object(found[at]);
    bytes += size_bytes(o);
    if (bytes > large_message_bytes) break;
    visit_slots(o, [&](Slot& slot) {
      if (slot && count < few_objects) found[count++] = slot;
    });
  }
  return bytes > large_message_bytes || count == few_objects;
}

bool add_size(Slot value, std::size_t copied_max, ValueSize& size) {
  for (std::vector<Slot> pending{value}; !pending.empty();) {
    Object* const o = object(pending.back());
    pending.pop_back();
    size.copied_bytes += size_bytes(o);
    if (size.copied_bytes > copied_max) return false;
    if (o->kind() == ObjectKind::str_ext) size.shared_bytes += static_cast<StrExt*>(o)->length_bytes;
    visit_slots(o, [&](Slot& slot) {
      if (slot) pending.push_back(slot);
    });
  }
  return true;
}

std::size_t held_bytes(const Message* message) { return sizeof(Message) + message->bytes + message->outside + message->handed_over; }

Slot attach(Heap& to, Message* message) {
  char* memory = nullptr;
  try {
    memory = take(to, message->bytes);
  } catch (...) {
    discard(message);
    throw;
  }
  note_work(2 * message->bytes);
  std::memcpy(memory, message->objects(), message->bytes);
  std::uint64_t shift = reinterpret_cast<std::uint64_t>(memory) - reinterpret_cast<std::uint64_t>(message->objects());
  for (char* at = memory; at < memory + message->bytes;) {
    auto* o = reinterpret_cast<Object*>(at);
    // Entries of a map are visited through its Raw: redirected once, by the visitor, before they are.
    visit_slots(o, [shift](Slot& slot) {
      if (slot) slot += shift;
    });
    if (is_external(o)) note_outside(to, static_cast<External*>(o), outside_of(static_cast<External*>(o)));
    if (o->kind() == ObjectKind::closure) receive_closure(fibril_of(to), *static_cast<Closure*>(o));
    if (message->handed_over > 0 && o->kind() == ObjectKind::list) [[unlikely]]
      if (Slot& items = static_cast<List*>(o)->items; items && stands_for_array(object(items))) items = adopt_array(to, object(items));
    at += size_bytes(o);
  }
  std::free(message);
  return reinterpret_cast<Slot>(memory);
}

void discard(Message* message) {
  note_work(message->bytes);
  for (char* at = message->objects(); at < message->objects() + message->bytes;) {
    auto* o = reinterpret_cast<Object*>(at);
    std::size_t bytes = size_bytes(o);
    if (o->kind() == ObjectKind::str_ext) static_cast<StrExt*>(o)->buffer->drop();
    if (o->kind() == ObjectKind::handle) static_cast<Handle*>(o)->object->drop();
    if (stands_for_array(o)) free_array(o);
    at += bytes;
  }
  std::free(message);
}

void visit_handles(const Message& message, const std::function<void(HostObject*)>& visit) {
  const char* begin = reinterpret_cast<const char*>(&message + 1);
  for (const char* at = begin; at < begin + message.bytes;) {
    const auto* o = reinterpret_cast<const Object*>(at);
    if (o->kind() == ObjectKind::handle) visit(static_cast<const Handle*>(o)->object);
    at += size_bytes(o);
  }
}

static Slot copy_lending(Heap& to, Slot value, VariableLender* lender, ObjectCopy::Frozen frozen = ObjectCopy::Frozen::copied) {
  Object* root = object(value);
  if (is_leaf(root)) {
    char* memory = take(to, size_bytes(root));
    auto* copy = reinterpret_cast<Object*>(memory);
    copy_leaf(root, copy);
    if (is_external(copy)) note_outside(to, static_cast<External*>(copy), outside_of(static_cast<External*>(copy)));
    return slot_of(copy);
  }
  ObjectCopy copy(root, lender, frozen);
  char* memory = take(to, copy.bytes());
  copy.write_to(memory, [&to](External* e) { note_outside(to, e, outside_of(e)); });
  for (char* at = memory; copy.has_closures() && at < memory + copy.bytes(); at += size_bytes(reinterpret_cast<Object*>(at)))
    if (reinterpret_cast<Object*>(at)->kind() == ObjectKind::closure) receive_closure(fibril_of(to), *reinterpret_cast<Closure*>(at));
  return reinterpret_cast<Slot>(memory);
}

Slot copy_to(Heap& to, Slot value, bool is_ref) { return is_ref && value ? copy_lending(to, value, nullptr) : value; }

Slot copy_unfrozen(Heap& to, Slot reference) {
  ENSURE(!is_frozen(object(reference)->header), object(reference)->header);
  return copy_lending(to, reference, nullptr, ObjectCopy::Frozen::shared);
}

Slot send_to(Heap& to, Heap& from, Slot value) {
  VariableLender lender(fibril_of(from));
  return copy_lending(to, value, &lender);
}

}  // namespace m31::vm
