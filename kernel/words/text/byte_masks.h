// Turns comparisons of bytes into masks in which bit i stands for byte i, with the vector instructions that every
// processor of the architecture has: SSE2 on x86-64, and NEON on arm64.
#pragma once

#include <cstdint>
#include <string_view>

#if defined(__SSE2__)
#include <emmintrin.h>
#elif defined(__aarch64__)
#include <arm_neon.h>
#endif

namespace m31::words {

#if defined(__aarch64__)
// NEON has no instruction for this. Each byte of a comparison keeps one bit, and neighbours are added until eight
// bytes have become one. REQUIRES: each byte is 0 or 255.
inline std::uint64_t mask_of(uint8x16_t first, uint8x16_t second, uint8x16_t third, uint8x16_t fourth) {
  const uint8x16_t bits = vreinterpretq_u8_u64(vdupq_n_u64(0x8040201008040201));
  const uint8x16_t fours = vpaddq_u8(vpaddq_u8(vandq_u8(first, bits), vandq_u8(second, bits)),
                                     vpaddq_u8(vandq_u8(third, bits), vandq_u8(fourth, bits)));
  return vgetq_lane_u64(vreinterpretq_u64_u8(vpaddq_u8(fours, fours)), 0);
}

inline std::uint32_t mask_of(uint8x16_t first, uint8x16_t second) {
  return static_cast<std::uint32_t>(mask_of(first, second, first, second));
}

inline uint8x16_t load_16_bytes(const char* bytes) { return vld1q_u8(reinterpret_cast<const std::uint8_t*>(bytes)); }
#endif

// Returns which of 16 bytes are equal to `wanted`.
[[gnu::always_inline]] inline unsigned mask_of_equal_bytes(const char* bytes, char wanted) {
#if defined(__SSE2__)
  const __m128i loaded = _mm_loadu_si128(reinterpret_cast<const __m128i*>(bytes));
  return static_cast<unsigned>(_mm_movemask_epi8(_mm_cmpeq_epi8(loaded, _mm_set1_epi8(wanted))));
#elif defined(__aarch64__)
  const uint8x16_t equal = vceqq_u8(load_16_bytes(bytes), vdupq_n_u8(static_cast<std::uint8_t>(wanted)));
  return mask_of(equal, equal) & 0xFFFF;
#else
  unsigned mask = 0;
  for (unsigned i = 0; i < 16; ++i) mask |= unsigned{bytes[i] == wanted} << i;
  return mask;
#endif
}

inline std::size_t count_newlines(std::string_view text) {
  constexpr std::size_t step = 128;  // The count of one step fits in a byte, so the compiler vectorises it well.
  std::size_t count = 0;
  for (; text.size() >= step; text.remove_prefix(step)) {
    std::uint8_t some = 0;
    for (std::size_t i = 0; i < step; ++i) some += text[i] == '\n' ? 1 : 0;
    count += some;
  }
  for (const char byte : text) count += byte == '\n' ? 1 : 0;
  return count;
}

}  // namespace m31::words
