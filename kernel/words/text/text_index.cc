#include "kernel/words/text/text_index.h"

#include "kernel/base/memory.h"
#include "kernel/base/utf8.h"
#include "kernel/vm/frozen.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/work.h"

namespace m31::words {
namespace {

constexpr std::size_t index_stride = 32;
constexpr std::size_t scanned_max = 256;  // code points from an end: not worth a table

bool is_ascii_string(vm::Slot string) { return vm::object(string)->header & vm::flag_ascii; }

vm::StrExt* long_string(vm::Slot string) {
  return vm::object(string)->kind() == vm::ObjectKind::str_ext ? vm::as<vm::StrExt>(string) : nullptr;
}

// The text, where it lies then.
vm::StrExt* with_offsets(vm::Heap& heap, vm::Slot string) {
  const vm::Root kept(heap, string);
  const std::size_t count = code_points(string) / index_stride + 1;
  // A frozen string outlives this heap. Its table is a constant, which its region frees.
  vm::Space constant;
  if (vm::is_frozen(vm::object(string)->header)) {
    constant.reset(static_cast<char*>(take_memory(sizeof(vm::Raw) + sizeof(vm::Slot) * count)));
    reinterpret_cast<vm::Raw*>(constant.get())->header = vm::header_of(vm::ObjectKind::raw, vm::flag_static, 0, count);
  }
  const vm::Slot table = constant ? reinterpret_cast<vm::Slot>(constant.get()) : vm::make_raw(heap, count);
  const std::string_view text = vm::text_of(kept.get());
  vm::expect_work(text.size());
  for (std::size_t i = 0, at = 0; i < count; ++i) {
    vm::note_cancellable_work(2 * index_stride);
    vm::as<vm::Raw>(table)->words[i] = at;
    at += offset_of(text.substr(at), index_stride).value_or(0);
  }
  kept.as<vm::StrExt>()->offsets = constant ? reinterpret_cast<vm::Slot>(constant.release()) : table;
  return kept.as<vm::StrExt>();
}

}  // namespace

std::size_t code_points(vm::Slot string) {
  const std::string_view text = vm::text_of(string);
  if (is_ascii_string(string)) return text.size();
  vm::StrExt* const cache = long_string(string);
  if (cache && cache->code_points) return cache->code_points;
  vm::note_work(text.size());
  const std::size_t count = count_code_points(text);
  if (cache) cache->code_points = count;
  return count;
}

std::optional<std::size_t> byte_of(vm::Heap& heap, vm::Slot string, std::size_t index) {
  const std::string_view text = vm::text_of(string);
  if (index > text.size()) return std::nullopt;
  if (is_ascii_string(string)) return index;
  const vm::StrExt* cache = long_string(string);
  if (!cache || (!cache->offsets && index <= scanned_max)) {
    vm::note_work(index);
    return offset_of(text, index);
  }
  const std::size_t count = code_points(string);
  if (index > count) return std::nullopt;
  if (!cache->offsets && count - index <= scanned_max) {
    std::size_t at = text.size();
    for (std::size_t left = count - index; left > 0; --left) at = boundary_before(text, at - 1);
    return at;
  }
  if (!cache->offsets) cache = with_offsets(heap, string);  // `text` lies outside the heap, and stays
  const std::size_t near = vm::as<vm::Raw>(cache->offsets)->words[index / index_stride];
  return near + offset_of(text.substr(near), index % index_stride).value_or(0);
}

vm::Slot slice_code_points(vm::Heap& heap, vm::Slot string, std::size_t begin, std::size_t end, std::size_t count) {
  const std::size_t bytes = end - begin;
  if (bytes <= vm::outside_min_bytes || bytes == count || !long_string(string))
    return vm::slice_string(heap, string, begin, bytes);
  const vm::Slot slice = vm::view_string(heap, string, begin, bytes, 0);
  vm::as<vm::StrExt>(slice)->code_points = count;
  return slice;
}

}  // namespace m31::words
