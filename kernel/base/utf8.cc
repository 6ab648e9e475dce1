#include "kernel/base/utf8.h"

#include <utf8proc.h>

#include <array>
#include <cstring>

#include "kernel/base/cancel.h"
#include "kernel/base/letter_case.h"

namespace m31::words {
namespace {

constexpr uint64_t high_bits = 0x8080808080808080u;

unsigned char byte_at(const char* p) { return static_cast<unsigned char>(*p); }

bool is_continuation(unsigned char byte) { return (byte & 0xC0) == 0x80; }

// The range of the second byte after `lead` (Unicode 3.9, table 3-7); empty where `lead` begins nothing.
struct Range {
  unsigned char low, high;
};
Range second_byte(unsigned char lead) {
  if (lead < 0xC2 || lead > 0xF4) return {1, 0};
  switch (lead) {
    case 0xE0: return {0xA0, 0xBF};
    case 0xED: return {0x80, 0x9F};
    case 0xF0: return {0x90, 0xBF};
    case 0xF4: return {0x80, 0x8F};
    default: return {0x80, 0xBF};
  }
}

unsigned sequence_size(unsigned char lead) { return lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4; }

// A cancellation point at every few hundred kilobytes of a text.
void look_around(const char* p, const char*& looked) {
  if (static_cast<size_t>(p - looked) < cancellable_bytes) return;
  looked = p;
  cancellation_point();
}

// ASCII runs are mapped in place, eight bytes at a time by the compiler's vectoriser; the rest goes code point by code point.
// `map` appends the code point at an offset in its other case, or returns false to have it copied.
template <class AsciiMap, class Map>
void append_case(std::string& out, std::string_view text, AsciiMap ascii_map, Map map) {
  for (size_t at = 0; at < text.size();) {
    const size_t ascii = ascii_prefix(text.substr(at));
    const size_t start = out.size();
    out.append(text.data() + at, ascii);
    char* p = out.data() + start;
    for (size_t i = 0; i < ascii; ++i) p[i] = ascii_map(p[i]);
    at += ascii;
    while (at < text.size() && byte_at(text.data() + at) >= 0x80) {
      const Decoded d = decode_multibyte(text.data() + at, text.data() + text.size());
      if (!d.well_formed || !map(d.cp, at)) out.append(text.data() + at, d.size);
      at += d.size;
    }
  }
}

}  // namespace

Decoded decode_multibyte(const char* p, const char* end) {
  const unsigned char lead = byte_at(p);
  const Range range = second_byte(lead);
  const auto left = static_cast<size_t>(end - p);
  if (left < 2 || byte_at(p + 1) < range.low || byte_at(p + 1) > range.high) return {replacement, 1, false};
  char32_t cp = byte_at(p + 1) & 0x3F;
  if (lead < 0xE0) return {((lead & 0x1Fu) << 6) | cp, 2, true};
  if (left < 3 || !is_continuation(byte_at(p + 2))) return {replacement, 2, false};
  cp = (cp << 6) | (byte_at(p + 2) & 0x3F);
  if (lead < 0xF0) return {((lead & 0x0Fu) << 12) | cp, 3, true};
  if (left < 4 || !is_continuation(byte_at(p + 3))) return {replacement, 3, false};
  cp = (cp << 6) | (byte_at(p + 3) & 0x3F);
  return {((lead & 0x07u) << 18) | cp, 4, true};
}

size_t encode(char32_t cp, char out[4]) {
  auto* const bytes = reinterpret_cast<utf8proc_uint8_t*>(out);
  return static_cast<size_t>(utf8proc_encode_char(static_cast<utf8proc_int32_t>(cp), bytes));
}

size_t boundary_before(std::string_view text, size_t at) {
  // A sequence has at most three bytes after its first: behind as many, a continuation byte is one of its own.
  for (size_t back = 0; back <= 3 && back <= at; ++back) {
    if ((static_cast<unsigned char>(text[at - back]) & 0xC0) == 0x80) continue;
    const Decoded first = decode(text.data() + (at - back), text.data() + text.size());
    return first.size > back ? at - back : at;
  }
  return at;
}

size_t incomplete_tail(std::string_view text) {
  const char* const end = text.data() + text.size();
  for (size_t n = 1; n <= 3 && n <= text.size(); ++n) {
    const unsigned char byte = byte_at(end - n);
    if (byte < 0x80) return 0;
    if (is_continuation(byte)) continue;
    const Range range = second_byte(byte);
    if (range.low > range.high || sequence_size(byte) <= n) return 0;
    if (n >= 2 && (byte_at(end - n + 1) < range.low || byte_at(end - n + 1) > range.high)) return 0;
    return n;
  }
  return 0;
}

size_t ascii_prefix(std::string_view text) {
  const char* p = text.data();
  size_t i = 0;
  for (; i + 32 <= text.size(); i += 32) {
    if ((load64(p + i) | load64(p + i + 8) | load64(p + i + 16) | load64(p + i + 24)) & high_bits) break;
  }
  while (i < text.size() && byte_at(p + i) < 0x80) ++i;
  return i;
}

namespace {

// The states of a validator are shifts: the entry of a byte has the next state of each state in the six bits at that
// place. That needs no branch, which text with many short words of other scripts would often mispredict.
enum Utf8State : std::uint8_t {
  invalid = 0,
  between_characters = 6,
  needs_one = 12,
  needs_two = 18,
  needs_three = 24,
  after_e0 = 30,
  after_ed = 36,
  after_f0 = 42,
  after_f4 = 48,
};

constexpr std::array<std::uint64_t, 256> utf8_steps = [] {
  std::array<std::uint64_t, 256> steps{};
  const auto allow = [&](Utf8State from, unsigned first, unsigned last, Utf8State to) {
    for (unsigned byte = first; byte <= last; ++byte) steps[byte] |= std::uint64_t{to} << from;
  };
  allow(between_characters, 0x00, 0x7f, between_characters);
  allow(between_characters, 0xc2, 0xdf, needs_one);
  allow(between_characters, 0xe0, 0xe0, after_e0);
  allow(between_characters, 0xe1, 0xec, needs_two);
  allow(between_characters, 0xed, 0xed, after_ed);
  allow(between_characters, 0xee, 0xef, needs_two);
  allow(between_characters, 0xf0, 0xf0, after_f0);
  allow(between_characters, 0xf1, 0xf3, needs_three);
  allow(between_characters, 0xf4, 0xf4, after_f4);
  allow(needs_one, 0x80, 0xbf, between_characters);
  allow(needs_two, 0x80, 0xbf, needs_one);
  allow(needs_three, 0x80, 0xbf, needs_two);
  allow(after_e0, 0xa0, 0xbf, needs_one);
  allow(after_ed, 0x80, 0x9f, needs_one);
  allow(after_f0, 0x90, 0xbf, needs_two);
  allow(after_f4, 0x80, 0x8f, needs_two);
  return steps;
}();

}  // namespace

bool is_valid(std::string_view text) {
  constexpr size_t run_bytes = 64;
  std::uint64_t state = between_characters;
  while (!text.empty() && state != invalid) {
    if (state == between_characters) text.remove_prefix(ascii_prefix(text));
    const std::string_view run = text.substr(0, run_bytes);
    for (const unsigned char byte : run) state = utf8_steps[byte] >> (state & 63);
    state &= 63;
    text.remove_prefix(run.size());
  }
  return state == between_characters;
}

size_t count_code_points(std::string_view text) {
  const char* p = text.data();
  const char* const end = p + text.size();
  const char* looked = p;
  size_t count = 0;
  while (p < end) {
    look_around(p, looked);
    if (byte_at(p) < 0x80) {
      const size_t ascii = ascii_prefix({p, static_cast<size_t>(end - p)});
      count += ascii;
      p += ascii;
    } else {
      p += decode_multibyte(p, end).size;
      ++count;
    }
  }
  return count;
}

std::optional<size_t> offset_of(std::string_view text, size_t index) {
  const char* p = text.data();
  const char* const end = p + text.size();
  const char* looked = p;
  while (index > 0) {
    if (p >= end) return std::nullopt;
    look_around(p, looked);
    if (byte_at(p) < 0x80) {
      const auto left = static_cast<size_t>(end - p);
      const size_t ascii = ascii_prefix({p, left < index ? left : index});
      p += ascii;
      index -= ascii;
    } else {
      p += decode_multibyte(p, end).size;
      --index;
    }
  }
  return static_cast<size_t>(p - text.data());
}

void append_lower(std::string& out, std::string_view text) {
  append_case(
      out, text, [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; },
      [&](char32_t cp, size_t at) {
        const bool differs = char_class(cp) & lower_differs_bit;
        if (differs) append_full_lower(out, cp, text, at);
        return differs;
      });
}

void append_upper(std::string& out, std::string_view text) {
  append_case(
      out, text, [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c; },
      [&](char32_t cp, size_t) {
        append_full_upper(out, cp);
        return true;
      });
}

std::string lower(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  append_lower(out, text);
  return out;
}

std::string upper(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  append_upper(out, text);
  return out;
}

std::string_view trim_start(std::string_view text) {
  const char* p = text.data();
  const char* const end = p + text.size();
  while (p < end) {
    const Decoded d = decode(p, end);
    if (!is_space(d.cp)) break;
    p += d.size;
  }
  return {p, static_cast<size_t>(end - p)};
}

std::string_view trim_end(std::string_view text) {
  while (!text.empty()) {
    // White space takes one to three bytes: step back to a lead byte, and see whether what begins there ends the text.
    size_t back = 1;
    while (back < 4 && back < text.size() && is_continuation(byte_at(text.data() + text.size() - back))) ++back;
    const char* const end = text.data() + text.size();
    const Decoded d = decode(end - back, end);
    if (d.size != back || !is_space(d.cp)) break;
    text.remove_suffix(back);
  }
  return text;
}

std::string_view trim(std::string_view text) { return trim_end(trim_start(text)); }

std::string escape_controls(std::string_view text) {
  std::string made;
  for (const char *at = text.data(), *const end = at + text.size(); at < end;) {
    const Decoded next = decode(at, end);
    // A terminal in an 8-bit mode also obeys a lone byte from 0x80 to 0x9f.
    const char32_t code = next.well_formed ? next.cp : static_cast<unsigned char>(*at);
    if ((code < ' ' && code != '\t' && code != '\n') || (code >= 0x7f && code < 0xa0)) {
      constexpr char hex[] = "0123456789abcdef";
      made += {'\\', 'u', '{', hex[code >> 4], hex[code & 15], '}'};
    } else {
      made.append(at, next.size);
    }
    at += next.size;
  }
  return made;
}

}  // namespace m31::words
