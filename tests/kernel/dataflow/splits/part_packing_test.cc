#include "kernel/dataflow/splits/part_packing.h"
#include "kernel/data/compression.h"

#include <catch2/catch.hpp>
#include <map>
#include <random>

#include "kernel/data/varint.h"
#include "tests/support/seed.h"

namespace {

using namespace m31::dataflow;

template <class Counts>
std::string table_bytes(const Counts& counts) {
  std::string bytes;
  for (const auto& [word, count] : counts) {
    m31::data::write_sized(word, bytes);
    m31::data::write_varint(count, bytes);
  }
  return bytes;
}

// The words have long common beginnings, and include the empty one and NUL bytes.
std::map<std::string, std::uint64_t> awkward_counts() {
  std::mt19937_64 random(m31::tests::seed());
  std::map<std::string, std::uint64_t> counts;
  for (int i = 0; i < 2000; ++i) {
    std::string word(random() % 20, '\0');
    for (char& byte : word) byte = "\0\0a\xff"[random() % 4];
    counts[word] = random() >> random() % 64;
  }
  return counts;
}

}  // namespace

TEST_CASE("a packed table of counts comes back sorted, with every word and count") {
  const auto counts = awkward_counts();
  const std::vector<std::pair<std::string, std::uint64_t>> reversed(counts.rbegin(), counts.rend());
  const std::string packed = m31::data::compress(sort_counts(table_bytes(reversed)));
  CHECK(restore_counts(decompress_part(packed).value_or("")) == table_bytes(counts));
  CHECK(restore_counts(sort_counts("")) == "");
}

TEST_CASE("a packed part that is cut off or claims a huge size is refused") {
  const std::string sorted = sort_counts(table_bytes(awkward_counts())), packed = m31::data::compress(sorted);
  for (std::size_t size = 0; size < packed.size(); size += 97) CHECK_FALSE(decompress_part(packed.substr(0, size)));
  for (std::size_t size = 0; size < sorted.size(); size += 97) CHECK_FALSE(restore_counts(sorted.substr(0, size)));
  CHECK_FALSE(decompress_part(std::string_view("\x28\xb5\x2f\xfd\xe0\0\0\0\0\0\1\0\0\1\0\0", 16)));
  // Its first word would keep five bytes of a word before it.
  CHECK_FALSE(restore_counts("\1\5\1\1\1\1x"));
}
