#include "kernel/words/csv/csv_marks.h"

#include <bit>
#include <cstring>

#include "kernel/words/text/byte_masks.h"

namespace m31::words {
namespace {

constexpr std::size_t block_bytes = 32;
constexpr std::size_t row_bytes_max = std::size_t{1} << 20;

// Bit i: byte i is a separator, a quote or a line end. `high` is not 0 once a byte is no ASCII.
[[gnu::always_inline]] inline std::uint32_t marks_of(const char* p, char separator, std::uint32_t& high) {
#if defined(__SSE2__)
  const __m128i first = _mm_loadu_si128(reinterpret_cast<const __m128i*>(p)), second = _mm_loadu_si128(reinterpret_cast<const __m128i*>(p + 16));
  high |= static_cast<std::uint32_t>(_mm_movemask_epi8(_mm_or_si128(first, second)));
  const auto half = [&](__m128i bytes) {
    const __m128i found = _mm_or_si128(_mm_cmpeq_epi8(bytes, _mm_set1_epi8(separator)),
                                       _mm_or_si128(_mm_cmpeq_epi8(bytes, _mm_set1_epi8('"')), _mm_cmpeq_epi8(bytes, _mm_set1_epi8('\n'))));
    return static_cast<std::uint32_t>(_mm_movemask_epi8(found));
  };
  return half(first) | half(second) << 16;
#elif defined(__aarch64__)
  const uint8x16_t first = load_16_bytes(p), second = load_16_bytes(p + 16);
  high |= vmaxvq_u8(vorrq_u8(first, second)) & 0x80;
  const auto half = [&](uint8x16_t bytes) {
    return vorrq_u8(vceqq_u8(bytes, vdupq_n_u8(static_cast<std::uint8_t>(separator))),
                    vorrq_u8(vceqq_u8(bytes, vdupq_n_u8('"')), vceqq_u8(bytes, vdupq_n_u8('\n'))));
  };
  return mask_of(half(first), half(second));
#else
  std::uint32_t marks = 0;
  for (std::size_t i = 0; i < block_bytes; ++i) {
    marks |= std::uint32_t{p[i] == separator || p[i] == '"' || p[i] == '\n'} << i;
    high |= static_cast<unsigned char>(p[i]) & 0x80;
  }
  return marks;
#endif
}

}  // namespace

std::size_t CsvMarks::find(std::string_view text) {
  text = text.substr(0, row_bytes_max);
  inner_line_ends_ = 0;
  std::size_t size = looks_widely_ ? find_widely(text) : 0;
  if (size == 0) size = find_by_marks(text);
  borders_[1 + cut_count_] = UINT32_MAX;
  return size;
}

[[gnu::noinline]] std::size_t CsvMarks::find_by_marks(std::string_view text) {
  cut_count_ = 0;
  has_quoted_cells_ = false;
  std::uint32_t high = 0;
  std::size_t cell = 0;            // where the cell under way begins
  std::size_t closed = 0;          // behind the quote that closed it, or 0
  std::size_t passed = 0;          // the second quote of two stands before this
  bool quoted = false;
  for (std::size_t block = 0; block < text.size(); block += block_bytes) {
    const std::size_t left = text.size() - block;
    std::uint32_t marks;
    if (left >= block_bytes) {
      marks = marks_of(text.data() + block, separator_, high);
    } else {
      char padded[block_bytes] = {};
      std::memcpy(padded, text.data() + block, left);
      marks = marks_of(padded, separator_, high);
    }
    for (; marks; marks &= marks - 1) {
      const std::size_t at = block + static_cast<std::size_t>(std::countr_zero(marks));
      const char c = text[at];
      if (c == '"') {
        if (at < passed) continue;
        if (!quoted) {
          if (at == cell) quoted = has_quoted_cells_ = true;   // elsewhere it is a letter like others
          else if (closed) return 0;
          continue;
        }
        if (at + 1 == text.size()) return 0;
        if (text[at + 1] == '"') {
          passed = at + 2;
          continue;
        }
        quoted = false;
        closed = at + 1;
        continue;
      }
      if (quoted) {
        inner_line_ends_ += c == '\n';
        continue;
      }
      if (closed && closed != at && !(c == '\n' && closed + 1 == at && text[closed] == '\r')) return 0;
      if (c == '\n') {
        high_ = high;
        return at + 1;
      }
      *room_for_cuts(cut_count_++, 1) = static_cast<std::uint32_t>(at);
      cell = at + 1;
      closed = 0;
    }
  }
  return 0;
}

}  // namespace m31::words
