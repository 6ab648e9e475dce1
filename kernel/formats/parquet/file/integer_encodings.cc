#include "kernel/formats/parquet/file/integer_encodings.h"

#include <algorithm>
#include <array>
#include <utility>

#include "kernel/data/varint.h"

namespace m31::parquet {
namespace {

std::uint64_t unpack_one(const char* packed, std::uint64_t index, unsigned bit_width) {
  const std::uint64_t bit = index * bit_width;
  const auto bits = static_cast<std::uint64_t>(load<__uint128_t>(packed + bit / 8) >> bit % 8);
  return bit_width == 64 ? bits : bits & ((std::uint64_t{1} << bit_width) - 1);
}

// With a constant width, all shifts and offsets are constants too.
template <class Number, unsigned bit_width>
void unpack_groups_of_eight(const char* __restrict packed, Number* __restrict to, std::size_t groups) {
  for (; groups > 0; --groups, packed += bit_width, to += 8) {
#pragma GCC unroll 8
    for (unsigned i = 0; i < 8; ++i)
      to[i] = static_cast<Number>(load<std::uint64_t>(packed + i * bit_width / 8) >> i * bit_width % 8 &
                                  ((std::uint64_t{1} << bit_width) - 1));
  }
}

template <class Number>
void unpack(const char* packed, std::uint64_t first, unsigned bit_width, std::span<Number> to) {
  static constexpr auto by_width = []<unsigned... widths>(std::integer_sequence<unsigned, widths...>) {
    return std::array{unpack_groups_of_eight<Number, widths>...};
  }
  (std::make_integer_sequence<unsigned, std::min<unsigned>(8 * sizeof(Number), 32) + 1>());
  std::size_t done = 0;
  const auto unpack_singly = [&](std::size_t end) {
    for (; done < end; ++done) to[done] = static_cast<Number>(unpack_one(packed, first + done, bit_width));
  };
  if (bit_width < by_width.size()) {
    unpack_singly(std::min<std::size_t>(to.size(), -first % 8));
    const std::size_t groups = (to.size() - done) / 8;
    by_width[bit_width](packed + (first + done) / 8 * bit_width, to.data() + done, groups);
    done += 8 * groups;
  }
  unpack_singly(to.size());
}

}  // namespace

RunDecoder::RunDecoder(std::string_view bytes, unsigned bit_width) : in_(bytes), bit_width_(bit_width) {
  if (bit_width > 32) fail_damaged("the indices into a dictionary are too wide");
}

RunDecoder RunDecoder::of_packed(std::string_view bytes, unsigned bit_width) {
  RunDecoder decoder({}, bit_width);
  decoder.packed_ = bytes.data();
  decoder.run_size_ = 8 * bytes.size() / bit_width;
  return decoder;
}

void RunDecoder::begin_run() {
  next_ = 0;
  packed_ = nullptr;
  if (bit_width_ == 0) {  // Only zeros are possible, and some writers leave out their runs.
    run_size_ = UINT64_MAX;
    return;
  }
  const std::uint64_t header = in_.varint(), count = std::min<std::uint64_t>(header >> 1, UINT32_MAX);
  if (header % 2 == 0) {
    repeated_ = 0;
    const std::string_view value = in_.take((bit_width_ + 7) / 8);
    std::memcpy(&repeated_, value.data(), value.size());
    run_size_ = count;
    return;
  }
  // Some writers end the last run after its last number.
  const std::string_view packed = in_.take(std::min(count * bit_width_, in_.size()));
  packed_ = packed.data();
  run_size_ = 8 * packed.size() / bit_width_;
}

template <class Number>
void RunDecoder::read(std::span<Number> to) {
  while (!to.empty()) {
    while (next_ == run_size_) begin_run();
    const std::span<Number> part = to.first(std::min(to.size(), run_size_ - next_));
    if (packed_)
      unpack(packed_, next_, bit_width_, part);
    else
      std::ranges::fill(part, static_cast<Number>(repeated_));
    next_ += part.size();
    to = to.subspan(part.size());
  }
}

template void RunDecoder::read(std::span<std::uint8_t>);
template void RunDecoder::read(std::span<std::uint32_t>);

DeltaDecoder::DeltaDecoder(Cursor in) : in_(in) {
  const std::uint64_t block_size = in_.varint();
  miniblocks_ = in_.varint();
  count_left_ = in_.varint();
  last_ = data::unzigzag(in_.varint());
  if (miniblocks_ > 0) next_ = miniblock_size_ = block_size / miniblocks_;
  if (miniblock_size_ == 0 || miniblock_size_ % 8 != 0 || block_size > UINT32_MAX || count_left_ > INT32_MAX)
    fail_damaged("the header of a page of differences is malformed");
}

// The last miniblock should be padded to its full size, but that is not required here.
void DeltaDecoder::begin_miniblock() {
  if (widths_.size() == 0) {
    least_difference_ = data::unzigzag(in_.varint());
    widths_ = Cursor(in_.take(miniblocks_));
  }
  bit_width_ = widths_.fixed<std::uint8_t>();
  if (bit_width_ > 64) fail_damaged("a difference has more than 64 bits");
  const std::uint64_t needed_bytes = (std::min(miniblock_size_, count_left_) * bit_width_ + 7) / 8;
  packed_ = in_.take(std::max(needed_bytes, std::min(miniblock_size_ / 8 * bit_width_, in_.size()))).data();
  next_ = 0;
}

void DeltaDecoder::read(std::span<std::int64_t> to) {
  if (to.size() > count_left_) fail_damaged("a page has too few values");
  if (!to.empty() && std::exchange(is_at_first_, false)) {
    to.front() = static_cast<std::int64_t>(last_);
    to = to.subspan(1);
    --count_left_;
  }
  while (!to.empty()) {
    if (next_ == miniblock_size_) begin_miniblock();
    const std::span<std::int64_t> part = to.first(std::min(to.size(), miniblock_size_ - next_));
    unpack(packed_, next_, bit_width_, part);
    std::uint64_t sum = last_;
    for (const std::uint64_t least = least_difference_; std::int64_t & number : part) {
      sum += least + static_cast<std::uint64_t>(number);
      number = static_cast<std::int64_t>(sum);
    }
    last_ = sum;
    next_ += part.size();
    count_left_ -= part.size();
    to = to.subspan(part.size());
  }
}

// REQUIRES: nothing was read.
Cursor DeltaDecoder::after_end() const {
  DeltaDecoder rest = *this;
  for (rest.count_left_ -= std::min<std::uint64_t>(count_left_, 1); rest.count_left_ > 0;
       rest.count_left_ -= std::min(rest.count_left_, miniblock_size_))
    rest.begin_miniblock();
  return rest.in_;
}

}  // namespace m31::parquet
