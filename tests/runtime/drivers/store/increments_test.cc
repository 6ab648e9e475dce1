#include "runtime/drivers/store/increments.h"

#include <catch2/catch.hpp>
#include <map>
#include <random>

#include "runtime/drivers/store/increment_sums.h"
#include "tests/support/seed.h"

using namespace m31;
using namespace m31::runtime;

namespace {

const types::Type* counter_type() { return types::basic(types::TypeKind::int_); }
const types::Type* word_type() { return types::basic(types::TypeKind::string); }
std::string numbered_word(std::size_t number) { return "w" + std::to_string(number); }

void count_words(WriteBuffer& buffer, std::size_t first, std::size_t end, std::int64_t by) {
  const std::uint32_t space = buffer.space("word", word_type());
  const std::uint32_t freq = buffer.attribute(space, "freq", counter_type());
  for (std::size_t i = first; i < end; ++i) buffer.add(space, numbered_word(i), freq, by);
}

WriteBuffer counted_words(std::size_t first, std::size_t end, std::int64_t by = 1) {
  WriteBuffer buffer;
  count_words(buffer, first, end, by);
  return buffer;
}

std::map<std::string, std::int64_t> operands_of(const Flush& flush) {
  std::map<std::string, std::int64_t> operands;
  for (const store::Command& command : flush.commands)
    operands.emplace(command.key.text.view(), command.changes.at(0).operand.integer);
  return operands;
}

}  // namespace

TEST_CASE("only a large buffer of additions becomes increments") {
  CHECK(counted_words(0, Increments::entries_min - 1).incremented_spaces().empty());
  WriteBuffer buffer = counted_words(0, Increments::entries_min);
  CHECK(buffer.incremented_spaces().size() == 1);
  CHECK(Increments::read(buffer.encode(), "n") != nullptr);
  SECTION("an assignment") { buffer.assign(0, "w1", 0, data::Datum::of_int(3)); }
  SECTION("a deletion") { buffer.remove(0, "w1"); }
  CHECK(buffer.incremented_spaces().empty());
  CHECK(Increments::read(buffer.encode(), "n") == nullptr);
}

TEST_CASE("a flush has the same changes and hash wherever its writes were made") {
  WriteBuffer here = counted_words(0, 3000, 2), returned;
  REQUIRE(returned.merge(here.encode(), "n"));
  CHECK(returned.entry_count() == 3000);
  CHECK(returned.bytes() == here.bytes());
  CHECK(returned.encode() == here.encode());
  SECTION("as increments") { CHECK(returned.take_increments().hash == here.take().hash); }
  SECTION("after a further turn") {
    count_words(here, 2000, 4000, 5);
    REQUIRE(returned.merge(counted_words(2000, 4000, 5).encode(), "n"));
    CHECK(returned.take_increments().hash == here.take_increments().hash);
  }
  SECTION("after an assignment") {
    CHECK(returned.has_record("word", "w7"));
    for (WriteBuffer* each : {&here, &returned}) each->assign(0, "w7", 0, data::Datum::of_int(9));
    const Flush expected = here.take(), flush = returned.take();
    CHECK(flush.hash == expected.hash);
    CHECK(operands_of(flush) == operands_of(expected));
  }
  CHECK(returned.empty());
}

TEST_CASE("damaged increments are refused, or hold what a buffer would take from them") {
  const std::string intact = counted_words(0, 1100).encode();
  std::mt19937_64 random(tests::seed());
  for (int round = 0; round < 2000; ++round) {
    std::string bytes = intact;
    bytes[random() % (round % 2 ? 60 : bytes.size())] = static_cast<char>(random());
    if (round % 5 == 0) bytes.resize(random() % bytes.size());
    WriteBuffer adopting, merging;
    merging.touch(merging.space("other", word_type()), "first");
    const bool is_taken = adopting.merge(bytes, "n");
    REQUIRE(is_taken == merging.merge(bytes, "n"));
    if (is_taken) REQUIRE(adopting.take().commands.size() + 1 == merging.take().commands.size());
  }
}

TEST_CASE("the sum of flushes counts the writes of each record") {
  const unsigned threads = GENERATE(1U, 8U);
  store::Space space{.name = "word", .key = {"word", word_type()}, .attributes = {{"freq", counter_type()}}};
  std::vector<StoreWrite> writes(40);
  std::vector<const StoreWrite*> all;
  for (std::size_t i = 0; i < writes.size(); ++i) {
    writes[i].token.fibril = i;
    writes[i].flush = counted_words(0, 2000 + 100 * i, 3).take_increments();
    all.push_back(&writes[i]);
  }
  const store::Batch sum = sum_of_increments({space}, all, threads).value_or(store::Batch());
  CHECK(sum.other_tokens.size() == 39);
  REQUIRE(sum.commands.size() == 5900);
  for (const store::Command& command : sum.commands) {
    const int number = std::stoi(std::string(command.key.text.view().substr(1)));
    const int flushes = number < 2000 ? 40 : 39 - (number - 2000) / 100;
    REQUIRE(command.writes == flushes);
    REQUIRE(command.changes.at(0).operand.integer == std::int64_t{3} * flushes);
  }
  space.attributes[0].name = "count";
  CHECK_FALSE(sum_of_increments({space}, all, threads).has_value());
}
