// Allocation and construction of objects.
#include "kernel/vm/heap.h"

#include <algorithm>
#include <cstdlib>
#include <memory>

#include "kernel/base/memory.h"
#include "kernel/vm/frozen.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/memos.h"
#include "kernel/vm/short_text.h"
#include "kernel/vm/work.h"

namespace m31::vm {
namespace {

bool all_ascii(std::string_view text) {
  const char* at = text.data();
  std::size_t left = text.size();
  std::uint64_t seen = 0;
  for (; left >= 8; left -= 8, at += 8) {
    std::uint64_t word;
    std::memcpy(&word, at, 8);
    seen |= word;
  }
  if (text.size() >= 8)
    seen |= words::load64(at + left - 8);
  else
    for (; left; --left, ++at) seen |= static_cast<unsigned char>(*at);
  return (seen & 0x8080808080808080u) == 0;
}

std::uint64_t text_flags(std::string_view text, bool bytes) {
  note_work(text.size());
  return (bytes ? flag_is_bytes : 0) | (all_ascii(text) ? flag_ascii : 0);
}

void note_over_memory(Heap& heap) {
  Fibril& fibril = fibril_of(heap);
  fibril.over_memory = true;
  fibril.interrupt.store(true, std::memory_order_relaxed);
}

Object* allocate_large(Heap& heap, std::size_t bytes, bool zeroed) {
  if (heap.outside_bytes + bytes > std::min(heap.collect_at_bytes, heap.bytes_max)) {
    heap.outside_bytes + bytes > heap.bytes_max ? collect(heap) : collect_keeping_memos(heap);
    heap.collect_at_bytes = std::max(heap.collect_at_bytes, heap.outside_bytes + bytes);
    if (heap.outside_bytes + bytes > heap.bytes_max) {
      note_over_memory(heap);
      cancellation_point();
    }
  }
  const std::size_t whole = sizeof(LargeObject) + bytes;
  auto* large = static_cast<LargeObject*>(zeroed ? take_zeroed_memory(whole) : take_memory(whole));
  large->next = heap.large;
  large->bytes = bytes;
  large->marked = false;
  large->object()->header = 0;  // Its maker may be cancelled, and garbage must not look frozen.
  heap.large = large;
  note_work(bytes);  // whoever asked for it will fill it
  heap.outside_bytes += bytes;
  return large->object();
}

Slot new_str(Heap& heap, std::string_view text, std::uint64_t flags) {
  std::size_t bytes = sizeof(Str) + round8(text.size());
  auto* str = static_cast<Str*>(allocate(heap, bytes));
  bool is_large = bytes > large_bytes;
  str->header = header_of(ObjectKind::str, flags | (is_large ? flag_large : 0), 0, text.size());
  if (!text.empty()) std::memcpy(str->bytes, text.data(), text.size());
  return slot_of(str);
}

// Gives back what a new object was to adopt, if its allocation is cancelled.
template <class Counted>
struct Drop {
  void operator()(Counted* adopted) const { adopted->drop(); }
};
template <class Counted>
using Adopted = std::unique_ptr<Counted, Drop<Counted>>;

Slot new_ext(Heap& heap, data::Buffer* buffer, std::string_view view, std::uint64_t flags) {
  return make_outside_string(heap, buffer, view, flags, view.size());
}

}  // namespace

Slot make_outside_string(Heap& heap, data::Buffer* buffer, std::string_view view, std::uint64_t flags,
                         std::size_t new_bytes) {
  Adopted<data::Buffer> adopted(buffer);
  auto* ext = static_cast<StrExt*>(allocate(heap, sizeof(StrExt)));
  ext->header = header_of(ObjectKind::str_ext, flags);
  ext->buffer = adopted.release();
  ext->bytes = view.data();
  ext->length_bytes = view.size();
  ext->code_points = ext->offsets = 0;
  note_outside(heap, ext, new_bytes);
  return slot_of(ext);
}

Slot view_string(Heap& heap, Slot string, std::size_t from, std::size_t length, std::uint64_t flags) {
  data::Buffer* const buffer = as<StrExt>(string)->buffer;
  buffer->retain();
  return make_outside_string(heap, buffer, text_of(string).substr(from, length), flags, 0);
}

Object* allocate_slow(Heap& heap, std::size_t bytes, bool zeroed) {
#ifdef M31_TORMENT
  // At each allocation while little lives, else at every 64th: a torment that ends.
  static thread_local unsigned tick = 0;
  if (!lives_little(heap) && ++tick % 64 == 0) collect_keeping_memos(heap);
  if (bytes <= large_bytes && lives_little(heap)) make_room(heap, bytes);
#endif
  if (bytes > large_bytes) return allocate_large(heap, bytes, zeroed);
  if (bytes > static_cast<std::size_t>(heap.limit - heap.bump)) {
    make_room(heap, bytes);
    if (fibril_of(heap).over_memory) [[unlikely]]
      cancellation_point();
    cancellable_work(static_cast<std::size_t>(heap.limit - heap.bump));  // that will be filled now
  }
  char* at = heap.bump;
  heap.bump = at + bytes;
  return reinterpret_cast<Object*>(at);
}

void note_outside(Heap& heap, External* external, std::size_t bytes) {
  external->next = heap.externals;
  heap.externals = external;
  heap.outside_bytes += bytes;
  // The new one is not rooted yet: the next allocation collects.
  if (heap.outside_bytes > std::min(heap.collect_at_bytes, heap.bytes_max)) heap.limit = heap.bump;
}

Slot make_string(Heap& heap, std::string_view copied, bool bytes) {
  if (ShortText::fits(copied.size())) return ShortText::of(copied).make(heap, bytes ? flag_is_bytes : 0);
  std::uint64_t flags = text_flags(copied, bytes);
  if (copied.size() <= outside_min_bytes) {  // the view must not point into this heap: it may move
    return new_str(heap, copied, flags);
  }
  data::Buffer* buffer = data::Buffer::copy(copied);
  return new_ext(heap, buffer, std::string_view(buffer->bytes, copied.size()), flags);
}

Slot make_string(Heap& heap, data::Text text, bool bytes) {
  std::string_view view = text.view();
  std::uint64_t flags = text_flags(view, bytes);
  data::Buffer* buffer = text.buffer();
  if (!buffer || view.size() <= outside_min_bytes) return new_str(heap, view, flags);
  buffer->retain();
  return new_ext(heap, buffer, view, flags);
}

Slot slice_string(Heap& heap, Slot string, std::size_t from, std::size_t length) {
  std::string_view view = text_of(string).substr(from, length);
  const Object* o = object(string);
  if (ShortText::fits(view.size()))
    return (from + ShortText::bytes_max <= text_of(string).size() ? ShortText::at(view.data(), view.size())
                                                                  : ShortText::of(view))
        .make(heap, o->header & flag_is_bytes);
  std::uint64_t flags = (o->header & flag_is_bytes) | (o->header & flag_ascii || all_ascii(view) ? flag_ascii : 0);
  if (o->kind() == ObjectKind::str_ext && view.size() > outside_min_bytes)
    return view_string(heap, string, from, length, flags);
  if (view.size() > outside_min_bytes) {
    data::Buffer* buffer = data::Buffer::copy(view);
    return new_ext(heap, buffer, std::string_view(buffer->bytes, view.size()), flags);
  }
  Root keep(heap, string);
  std::size_t bytes = sizeof(Str) + round8(view.size());
  auto* str = static_cast<Str*>(allocate(heap, bytes));
  str->header = header_of(ObjectKind::str, flags, 0, view.size());
  view = text_of(keep.get()).substr(from, length);  // it may have moved
  if (!view.empty()) std::memcpy(str->bytes, view.data(), view.size());
  return slot_of(str);
}

Slot make_fixed(Heap& heap, std::uint32_t slot_count, std::uint32_t pointer_map) {
  ENSURE(slot_count <= 32, slot_count);
  auto* fixed = static_cast<Fixed*>(allocate(heap, sizeof(Fixed) + 8 * std::size_t{slot_count}));
  fixed->header = header_of(ObjectKind::fixed, 0, slot_count, pointer_map);
  // Most records are so small that two stores, which may overlap, are quicker than a call.
  if (slot_count >= 2 && slot_count <= 4) {
    std::memset(fixed->slots, 0, 16);
    std::memset(fixed->slots + slot_count - 2, 0, 16);
  } else {
    std::memset(fixed->slots, 0, 8 * std::size_t{slot_count});
  }
  return slot_of(fixed);
}

Slot make_wide(Heap& heap, std::uint32_t field_count, const std::uint64_t* pointer_map) {
  std::uint32_t words = wide_words(field_count);
  ENSURE(field_count > 32 && field_count + words < 65536, field_count);
  std::size_t bytes = sizeof(Fixed) + 8 * std::size_t{field_count + words};
  auto* fixed = static_cast<Fixed*>(allocate(heap, bytes));
  fixed->header = header_of(ObjectKind::fixed, flag_wide | (bytes > large_bytes ? flag_large : 0), field_count + words);
  std::memcpy(fixed->slots, pointer_map, 8 * std::size_t{words});
  std::memset(fixed->slots + words, 0, 8 * std::size_t{field_count});
  return slot_of(fixed);
}

Slot make_box(Heap& heap, std::uint64_t type_id, Slot value, bool is_ref) {
  Box* box;
  if (is_ref) {
    Root keep(heap, value);
    box = static_cast<Box*>(allocate(heap, sizeof(Box)));
    value = keep.get();
  } else {
    box = static_cast<Box*>(allocate(heap, sizeof(Box)));
  }
  box->header = header_of(ObjectKind::box, is_ref ? flag_ref_items : 0);
  box->type_id = type_id;
  box->value = value;
  return slot_of(box);
}

Slot make_array(Heap& heap, bool ref_items, std::size_t capacity) {
  ENSURE(capacity < (std::size_t{1} << 32), capacity);
  std::size_t bytes = sizeof(Array) + 8 * capacity;
  const bool is_large = bytes > large_bytes;
  auto* array = static_cast<Array*>(is_large ? allocate_slow(heap, bytes, true) : allocate(heap, bytes));
  array->header =
      header_of(ObjectKind::array, (ref_items ? flag_ref_items : 0) | (is_large ? flag_large : 0), 0, capacity);
  if (!is_large) std::memset(array->slots, 0, 8 * capacity);
  return slot_of(array);
}

Slot make_raw(Heap& heap, std::size_t words) {
  ENSURE(words < (std::size_t{1} << 32), words);
  std::size_t bytes = sizeof(Raw) + 8 * words;
  auto* raw = static_cast<Raw*>(allocate(heap, bytes));
  raw->header = header_of(ObjectKind::raw, bytes > large_bytes ? flag_large : 0, 0, words);
  return slot_of(raw);
}

Slot make_list(Heap& heap, bool ref_items, std::size_t capacity) {
  Root items(heap, capacity ? make_array(heap, ref_items, capacity) : 0);
  auto* list = static_cast<List*>(allocate(heap, sizeof(List)));
  list->header = header_of(ObjectKind::list, ref_items ? flag_ref_items : 0);
  list->count = 0;
  list->items = items.get();
  return slot_of(list);
}

Slot make_larger_array(Heap& heap, bool ref_items, std::size_t capacity) {
  try {
    return make_array(heap, ref_items, std::max<std::size_t>(4, 2 * capacity));
  } catch (const std::bad_alloc&) {  // perhaps not all of it is needed
    return make_array(heap, ref_items, capacity + capacity / 8 + 4);
  }
}

void list_append(Heap& heap, Root& list, Slot item) {
  List* l = list.as<List>();
  if (l->room() == 0) {
    bool refs = l->header & flag_ref_items;
    Root keep(heap, refs ? item : 0);
    Slot grown = make_larger_array(heap, refs, l->count);
    l = list.as<List>();
    if (l->count) std::memcpy(as<Array>(grown)->slots, l->slots(), 8 * l->count);
    // The next collection may be far off, and only views of the list can have its array, which is marked then.
    if (l->count > large_bytes && !object(l->items)->shared() && object(l->items)->header & flag_large)
      discard_pages(l->slots(), 8 * l->count);
    l->items = grown;
    l->set_first(0);
    if (refs) item = keep.get();
  }
  l->slots()[l->count++] = item;
}

// What a view leaves out stays alive with it, and travels with it in messages: so it is a quarter of the array at most,
// and no end of a channel.
Slot view_list(Heap& heap, const types::Type* type, Slot list, std::size_t from, std::size_t count) {
  constexpr std::size_t viewed_min = 32;
  if (count < viewed_min) return 0;
  Object* const array = object(as<List>(list)->items);
  if (4 * count < 3 * std::size_t{array->high()}) return 0;
  if (!array->shared() && array->header & flag_ref_items) {
    if (types::may_hold_handles(type)) return 0;
    note_work(4 * sizeof(Slot) * array->high());
    visit_slots(array, [](Slot& item) { share(item); });
  }
  share(slot_of(array));
  share(list);
  const Root whole(heap, list);
  auto* view = static_cast<List*>(allocate(heap, sizeof(List)));
  *view = *whole.as<List>();
  view->header &= ~flags_frozen;
  view->set_first(view->high() + from);
  view->count = count;
  return slot_of(view);
}

Slot make_map(Heap& heap, bool ref_keys, bool ref_values, std::size_t capacity) {
  Root entries(heap, capacity ? make_raw(heap, capacity * 3) : 0);
  auto* map = static_cast<Map*>(allocate(heap, sizeof(Map)));
  map->header = header_of(ObjectKind::map, (ref_keys ? flag_ref_keys : 0) | (ref_values ? flag_ref_values : 0));
  map->live = map->used = 0;
  map->entries = entries.get();
  map->index = 0;
  return slot_of(map);
}

Slot make_handle(Heap& heap, HostObject* object, std::uint64_t word) {
  Adopted<HostObject> adopted(object);
  auto* handle = static_cast<Handle*>(allocate(heap, sizeof(Handle)));
  handle->header = header_of(ObjectKind::handle, 0);
  handle->object = adopted.release();
  handle->word = word;
  note_outside(heap, handle, 64);
  return slot_of(handle);
}

Slot make_closure(Heap& heap, const code::FnCode* code, std::uint32_t capture_count, const std::uint64_t* pointer_map) {
  std::uint32_t words = wide_words(capture_count), count = capture_count + words;
  ENSURE(count < 4000, count);
  auto* closure = static_cast<Closure*>(allocate(heap, sizeof(Closure) + 8 * std::size_t{count}));
  closure->header = header_of(ObjectKind::closure, words ? flag_wide : 0, count,
                              words || !capture_count ? 0 : static_cast<std::uint32_t>(pointer_map[0]));
  closure->code = code;
  if (words) std::memcpy(closure->captures, pointer_map, 8 * std::size_t{words});
  std::memset(closure->captures + words, 0, 8 * std::size_t{capture_count});
  return slot_of(closure);
}

void share_items(Slot container) {
  if (object(container)->kind() == ObjectKind::list && as<List>(container)->items)
    container = as<List>(container)->items;
  visit_slots(object(container), [](Slot& slot) {
    if (!slot) return;
    ObjectKind kind = object(slot)->kind();
    // Arrays, entries and index are the container's own parts.
    if (kind == ObjectKind::array || kind == ObjectKind::raw) return;
    share(slot);
  });
}

std::size_t room_bytes(const Heap& heap) {
  std::size_t used = static_cast<std::size_t>(heap.bump - heap.begin) + heap.outside_bytes;
  return used < heap.bytes_max ? heap.bytes_max - used : 0;
}

}  // namespace m31::vm
