// The two encodings of Parquet that pack integers into bits (Encodings.md of the format's specification).
// Both read whole words, so their bytes have to be in an Array.
#pragma once

#include <cstdint>
#include <span>

#include "kernel/formats/parquet/file/cursor.h"

namespace m31::parquet {

// RLE: runs of equal numbers alternate with runs of packed ones. It holds levels, Bools and indices into dictionaries.
class RunDecoder {
 public:
  RunDecoder() = default;
  RunDecoder(std::string_view bytes, unsigned bit_width);
  // Returns a decoder for numbers that are all packed, and have no header.
  static RunDecoder of_packed(std::string_view bytes, unsigned bit_width);

  template <class Number>  // It is uint8_t or uint32_t, and has to hold the bits.
  void read(std::span<Number> to);

 private:
  void begin_run();

  Cursor in_;
  unsigned bit_width_ = 0;
  std::uint64_t next_ = 0, run_size_ = 0;
  const char* packed_ = nullptr;  // It is null in a run of equal numbers.
  std::uint32_t repeated_ = 0;
};

// DELTA_BINARY_PACKED: blocks of differences, each of which is divided into miniblocks with their own widths.
class DeltaDecoder {
 public:
  DeltaDecoder() = default;
  explicit DeltaDecoder(Cursor in);

  std::uint64_t count_left() const { return count_left_; }
  void read(std::span<std::int64_t> to);
  Cursor after_end() const;  // Returns the bytes that follow the last number.

 private:
  void begin_miniblock();

  Cursor in_, widths_;
  std::uint64_t miniblocks_ = 0, miniblock_size_ = 0, count_left_ = 0, next_ = 0;
  std::uint64_t last_ = 0, least_difference_ = 0;
  bool is_at_first_ = true;
  unsigned bit_width_ = 0;
  const char* packed_ = nullptr;
};

}  // namespace m31::parquet
