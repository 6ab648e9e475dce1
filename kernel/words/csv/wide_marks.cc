// The part of CsvMarks that looks at 64 bytes at a time, without a branch for each separator.
#include <algorithm>

#include "kernel/words/csv/csv_marks.h"

#if defined(__x86_64__)
#include <immintrin.h>
#endif

namespace m31::words {

#if defined(__x86_64__)
namespace {

#define M31_WIDE_MARKS __attribute__((target("avx2,bmi,bmi2,popcnt")))

M31_WIDE_MARKS std::uint64_t top_bits_of(__m256i first, __m256i second) {
  return static_cast<std::uint32_t>(_mm256_movemask_epi8(first)) |
         std::uint64_t{static_cast<std::uint32_t>(_mm256_movemask_epi8(second))} << 32;
}

M31_WIDE_MARKS std::uint64_t bytes_equal_to(char wanted, __m256i first, __m256i second) {
  const __m256i all = _mm256_set1_epi8(wanted);
  return top_bits_of(_mm256_cmpeq_epi8(first, all), _mm256_cmpeq_epi8(second, all));
}

// Sets the bits from each opening quote up to the byte before its closing quote.
std::uint64_t between_quotes(std::uint64_t quotes) {
  for (unsigned shift = 1; shift < 64; shift *= 2) quotes ^= quotes << shift;
  return quotes;
}

}  // namespace

bool CsvMarks::can_look_widely() { return __builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi2"); }

M31_WIDE_MARKS std::size_t CsvMarks::find_widely(std::string_view text) {
  // These three say whether the last byte of the previous block was such a one.
  std::uint64_t was_inside = 0, was_separator = 1, was_closing = 0;
  std::uint64_t all_quotes = 0, all_high = 0;
  std::size_t count = 0;
  for (std::size_t block = 0; block + 64 <= text.size(); block += 64) {
    const auto* const bytes = reinterpret_cast<const __m256i*>(text.data() + block);
    __builtin_prefetch(text.data() + std::min(block + 1024, text.size()));
    const __m256i first = _mm256_loadu_si256(bytes), second = _mm256_loadu_si256(bytes + 1);
    const std::uint64_t ends = bytes_equal_to('\n', first, second), in_row = ends ^ (ends - 1);
    std::uint64_t separators = bytes_equal_to(separator_, first, second) & in_row;
    if (const std::uint64_t quotes = bytes_equal_to('"', first, second) & in_row;
        (quotes | was_inside | was_closing) != 0) {
      const std::uint64_t inside = between_quotes(quotes) ^ -was_inside, closing = quotes & ~inside;
      const std::uint64_t after_closing = closing << 1 | was_closing;
      const std::uint64_t line_ends = ends | (bytes_equal_to('\r', first, second) & ends >> 1);
      separators &= ~inside;
      if ((quotes & inside & ~(separators << 1 | was_separator | after_closing)) != 0 ||
          (after_closing & ~(separators | quotes | line_ends)) != 0 || (ends & in_row & inside) != 0)
        return 0;
      was_inside = inside >> 63;
      was_closing = closing >> 63;
      all_quotes |= quotes;
    }
    was_separator = separators >> 63;
    all_high |= top_bits_of(first, second) & in_row;
    std::uint32_t* next = room_for_cuts(count, 64);
    count += static_cast<std::size_t>(__builtin_popcountll(separators));
    do {
#pragma GCC unroll 8
      for (int i = 0; i < 8; ++i, separators &= separators - 1)
        *next++ = static_cast<std::uint32_t>(block + _tzcnt_u64(separators));
    } while (separators != 0);
    if (ends == 0) continue;
    cut_count_ = count;
    high_ = all_high != 0 ? 1 : 0;
    has_quoted_cells_ = all_quotes != 0;
    return block + _tzcnt_u64(ends) + 1;
  }
  return 0;
}
#else
bool CsvMarks::can_look_widely() { return false; }
std::size_t CsvMarks::find_widely(std::string_view) { return 0; }
#endif

}  // namespace m31::words
