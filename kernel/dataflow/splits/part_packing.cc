#include "kernel/dataflow/splits/part_packing.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "kernel/data/compression.h"
#include "kernel/data/varint.h"

namespace m31::dataflow {
namespace {

constexpr std::size_t unpacked_part_bytes_max = std::size_t{512} << 20;

struct CountedWord {
  std::uint64_t beginning = 0;  // These are its first bytes, which decide nearly every comparison.
  std::string_view word;
  std::uint64_t count = 0;
  bool operator<(const CountedWord& other) const {
    return beginning != other.beginning ? beginning < other.beginning : word < other.word;
  }
};

std::vector<CountedWord> counted_words(std::string_view counts) {
  std::vector<CountedWord> all;
  for (CountedWord each; data::read_sized(counts, each.word) && data::read_varint(counts, each.count);) {
    for (std::size_t i = 0; i < sizeof each.beginning; ++i)
      each.beginning = each.beginning << 8 | (i < each.word.size() ? static_cast<unsigned char>(each.word[i]) : 0U);
    all.push_back(each);
  }
  return all;
}

}  // namespace

std::optional<std::string> decompress_part(std::string_view bytes) {
  return data::decompress(bytes, unpacked_part_bytes_max);
}

// The columns are: how much of the word before each word keeps, the size of its rest, its count, and the rests.
std::string sort_counts(std::string_view counts) {
  std::vector<CountedWord> all = counted_words(counts);
  std::sort(all.begin(), all.end());
  std::string kept, sizes, numbers, rests;
  std::string_view before;
  for (const CountedWord& each : all) {
    const auto shared = static_cast<std::size_t>(std::ranges::mismatch(before, each.word).in1 - before.begin());
    data::write_varint(shared, kept);
    data::write_varint(each.word.size() - shared, sizes);
    data::write_varint(each.count, numbers);
    rests += each.word.substr(shared);
    before = each.word;
  }
  std::string sorted;
  for (const std::string* const column : {&kept, &sizes, &numbers}) data::write_sized(*column, sorted);
  return sorted += rests;
}

std::optional<std::string> restore_counts(std::string_view sorted) {
  std::string_view kept, sizes, numbers;
  if (!data::read_sized(sorted, kept) || !data::read_sized(sorted, sizes) || !data::read_sized(sorted, numbers))
    return std::nullopt;
  std::string counts, word;
  for (std::uint64_t shared = 0, size = 0, count = 0; !kept.empty();) {
    if (!data::read_varint(kept, shared) || !data::read_varint(sizes, size) || !data::read_varint(numbers, count) ||
        shared > word.size() || size > sorted.size() || counts.size() + shared + size > unpacked_part_bytes_max)
      return std::nullopt;
    word.resize(shared);
    word += sorted.substr(0, size);
    sorted.remove_prefix(size);
    data::write_sized(word, counts);
    data::write_varint(count, counts);
  }
  return counts;
}

std::string pack_counts(std::string_view counts) { return data::compress(sort_counts(counts)); }

std::optional<std::string> unpack_counts(std::string_view packed) {
  return decompress_part(packed).and_then(restore_counts);
}

}  // namespace m31::dataflow
