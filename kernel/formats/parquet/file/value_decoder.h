// ValueDecoder: reads the values of a leaf's pages, in any encoding. Nulls have no value.
#pragma once

#include <cstdint>
#include <string_view>

#include "kernel/formats/parquet/file/array.h"
#include "kernel/formats/parquet/file/field.h"
#include "kernel/formats/parquet/file/integer_encodings.h"

namespace m31::parquet {

inline constexpr std::size_t page_bytes_max = std::size_t{1} << 30;
[[noreturn]] void refuse_large_page();

enum class Encoding : std::uint8_t {
  plain = 0,
  plain_dictionary = 2,
  runs = 3,
  bit_packed = 4,
  differences = 5,
  lengths_and_bytes = 6,
  prefixes_and_suffixes = 7,
  dictionary = 8,
  byte_streams = 9,
};

// Only one of the two is used, as Field::has_numbers says. The strings point into pages.
struct Values {
  explicit Values(Budget& budget) : numbers(budget), strings(budget) {}
  std::size_t size() const { return numbers.size() + strings.size(); }

  Array<std::int64_t> numbers;
  Array<std::string_view> strings;
};

class ValueDecoder {
 public:
  ValueDecoder(const Field& leaf, Budget& budget);

  void forget_dictionary() { has_dictionary_ = false; }
  void set_dictionary(Array<char>& page, std::size_t count);  // It takes the page, and leaves another array.

  // The values begin at this offset. It may replace the page by another form of them.
  void begin_page(Encoding encoding, Array<char>& page, std::size_t offset, std::size_t entries);
  void read(std::size_t count, Values& to);

 private:
  void read_plain(std::size_t count, Values& to);
  void read_plain_strings(std::span<std::string_view> to);
  void read_from_dictionary(std::size_t count, Values& to);
  void read_differences(std::span<std::int64_t> to);
  std::span<const std::uint32_t> read_indices(std::size_t count);
  void join_byte_streams(std::string_view streams);
  void join_strings(bool has_prefixes, std::size_t entries);

  const Field& leaf_;
  Encoding encoding_ = Encoding::plain;
  Cursor in_;
  RunDecoder runs_;
  DeltaDecoder differences_;
  bool has_dictionary_ = false;
  Array<char> dictionary_page_, plain_page_;
  Values dictionary_;
  Array<std::uint32_t> indices_;
};

}  // namespace m31::parquet
