// Concatenation of texts. A long text that is appended to again and again lies in a buffer with room behind it, and
// the next text takes that room, as append does with a slice in Go: `out += line` is amortised constant per byte. No
// byte of an existing text changes, so it does not matter who else holds it.
#include <span>

#include "kernel/base/utf8.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/short_text.h"
#include "kernel/vm/work.h"

namespace m31::vm {
namespace {

void copy_texts(std::span<const Slot> parts, char* to) {
  for (const Slot part : parts) {
    const std::string_view text = text_of(part);
    if (!text.empty()) std::memcpy(to, text.data(), text.size());
    to += text.size();
  }
}

// Of `head` and `tail` together, where that of `head` is known and no code point can straddle them; else 0.
std::uint64_t joined_code_points(const StrExt& head, std::string_view tail) {
  if (head.code_points == 0 || (!tail.empty() && (tail[0] & 0xc0) == 0x80)) return 0;
  return head.code_points + words::count_code_points(tail);
}

data::Buffer* make_buffer(std::size_t bytes, std::size_t spare_bytes) {
  try {
    return data::Buffer::make(bytes + spare_bytes);
  } catch (const std::bad_alloc&) {
    return data::Buffer::make(bytes);
  }
}

bool concat_long(Fibril& f, std::span<const Slot> parts, std::size_t bytes, std::uint64_t flags, Slot* result) {
  bool grows = false;
  if (object(parts[0])->kind() == ObjectKind::str_ext) {
    const StrExt& head = *as<StrExt>(parts[0]);
    const char* const end = head.bytes + head.length_bytes;
    const std::size_t more = bytes - head.length_bytes;
    if (char* const tail = more <= room_bytes(f.heap) ? head.buffer->claim(end, more) : nullptr) {
      note_work(more);
      copy_texts(parts.subspan(1), tail);
      const std::uint64_t code_points = joined_code_points(head, {tail, more});
      head.buffer->retain();
      *result = make_outside_string(f.heap, head.buffer, {head.bytes, bytes}, flags, more);
      as<StrExt>(*result)->code_points = code_points;
      return true;
    }
    grows = head.buffer->ends_at(end);
  }
  if (bytes > room_bytes(f.heap)) collect(f.heap);
  if (bytes > room_bytes(f.heap)) {
    f.over_memory = true;
    return false;
  }
  note_work(bytes);
  data::Buffer* const buffer = make_buffer(bytes, grows ? bytes / 2 : 0);
  copy_texts(parts, buffer->bytes);
  buffer->claimed_bytes.store(bytes, std::memory_order_relaxed);
  *result = make_outside_string(f.heap, buffer, {buffer->bytes, bytes}, flags, bytes);
  return true;
}

}  // namespace

bool op_concat(Fibril& f, const Slot* window, std::uint32_t count, Slot* result) {
  const std::span parts(window, count);
  std::size_t bytes = 0;
  std::uint64_t ascii = flag_ascii;
  for (const Slot part : parts) {
    bytes += text_of(part).size();
    ascii &= object(part)->header;
  }
  if (bytes > outside_min_bytes) [[unlikely]]
    return concat_long(f, parts, bytes, ascii, result);
  if (count == 2 && bytes <= ShortText::bytes_max && ShortText::is_one(parts[0]) && ShortText::is_one(parts[1])) {
    const ShortText a = ShortText::of(parts[0]), b = ShortText::of(parts[1]);
    const unsigned __int128 behind = (static_cast<unsigned __int128>(b.high) << 64 | b.low) << 8 * a.size;
    *result =
        ShortText{a.low | static_cast<std::uint64_t>(behind), a.high | static_cast<std::uint64_t>(behind >> 64), bytes}
            .make(f.heap);
    return true;
  }
  // Short parts are copied as two words, for which there is room behind the end meanwhile.
  auto* str = static_cast<Str*>(allocate(f.heap, sizeof(Str) + round8(bytes) + ShortText::bytes_max));
  f.heap.bump -= ShortText::bytes_max;
  str->header = static_cast<std::uint64_t>(ObjectKind::str) | ascii | std::uint64_t{bytes} << 32;
  for (char* to = str->bytes; const Slot part : parts) {
    const std::string_view text = text_of(part);
    if (ShortText::is_one(part)) {
      std::memcpy(to, text.data(), 8);
      std::memcpy(to + 8, text.data() + (text.size() > 8 ? 8 : 0), 8);
    } else {
      text.copy(to, text.size());
    }
    to += text.size();
  }
  *result = slot_of(str);
  return true;
}

}  // namespace m31::vm
