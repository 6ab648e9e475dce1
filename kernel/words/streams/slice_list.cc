#include "kernel/words/streams/slice_list.h"

#include <cstring>

#include "kernel/vm/layout.h"

namespace m31::words {

vm::Slot make_slice_list(vm::Heap& heap, vm::Slot string, const char* copy, std::span<const std::uint16_t> edges) {
  constexpr std::size_t step = 16;
  const std::size_t count = edges.size() / 2;
  const bool is_ascii = vm::object(string)->header & vm::flag_ascii;
  const vm::Root list(heap, vm::make_list(heap, true, count));
  list.as<vm::List>()->count = count;
  if (count == 0) return list.get();
  if (!is_ascii) {
    for (std::size_t i = 0; i < count; ++i) {
      const vm::Slot piece = vm::make_string(heap, std::string_view(copy + edges[2 * i], copy + edges[2 * i + 1]));
      vm::items_of(list.get())[i] = piece;
    }
    return list.get();
  }
  vm::make_room(heap, edges.back() + count * (sizeof(vm::Str) + 8) + step);
  vm::Slot* const items = vm::items_of(list.get());
  char* to = heap.bump;
  for (std::size_t i = 0; i < count; ++i) {
    const char* const from = copy + edges[2 * i];
    const std::size_t size = edges[2 * i + 1] - edges[2 * i];
    auto* const piece = reinterpret_cast<vm::Str*>(to);
    piece->header = vm::header_of(vm::ObjectKind::str, vm::flag_ascii, 0, size);
    to += sizeof(vm::Str);
    std::memcpy(to, from, step);
    for (std::size_t done = step; done < size; done += step) std::memcpy(to + done, from + done, step);
    to += vm::round8(size);
    items[i] = vm::slot_of(piece);
  }
  heap.bump = to;
  return list.get();
}

}  // namespace m31::words
