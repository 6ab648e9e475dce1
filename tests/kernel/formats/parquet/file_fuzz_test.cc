// The reader of Parquet files against damaged ones. M31_TEST_ROUNDS sets the length of the run.
#include <algorithm>
#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <random>
#include <sstream>
#include <string>
#include <vector>

#include "kernel/data/varint.h"
#include "kernel/formats/parquet/batch_column.h"
#include "kernel/formats/parquet/file/row_scan.h"
#include "kernel/formats/parquet/file/table_types.h"
#include "tests/support/places.h"
#include "tests/support/seed.h"

namespace {

namespace parquet = m31::parquet;
using m31::data::RowCondition;

std::vector<std::string> parquet_samples() {
  std::vector<std::string> samples;
  for (const auto& entry :
       std::filesystem::directory_iterator(m31::tests::source_path("tests/kernel/formats/parquet/samples")))
    if (entry.path().extension() == ".parquet")
      samples.push_back((std::ostringstream() << std::ifstream(entry.path()).rdbuf()).str());
  std::ranges::sort(samples);
  return samples;
}

// Each other read finds no bytes, and the rest only find a few.
class TricklingBytes final : public parquet::FileBytes {
 public:
  explicit TricklingBytes(std::string_view bytes) : bytes_(bytes) {}
  std::uint64_t size() const override { return bytes_.size(); }
  std::size_t read(std::uint64_t offset, std::span<char> to) override {
    return ++reads_ % 2 == 0 ? bytes_.copy(to.data(), std::min(to.size(), 1 + reads_ % 97), offset) : 0;
  }

 private:
  const std::string_view bytes_;
  std::size_t reads_ = 0;
};

std::vector<RowCondition> conditions_for_samples() {
  using Test = RowCondition::Test;
  using Kind = RowCondition::Kind;
  return {{"n", Test::greater, Kind::integer, {"-3"}},
          {.test = Test::any_of,
           .alternatives = {{{"s", Test::among, Kind::text, {"ab", ""}}, {"x", Test::less, Kind::real, {"7.5"}}},
                            {{"m", Test::equal, Kind::integer, {"4"}}},
                            {{"t", Test::equal, Kind::integer, {"3"}, RowCondition::Part::hour}},
                            {{"d", Test::less, Kind::integer, {"1970"}, RowCondition::Part::year}}}}};
}

// Returns the batches of the first rows. The bits of `way` choose filters, a range of rows, and a table's schema.
std::string batches_of(parquet::FileBytes& file, std::uint64_t way) {
  constexpr unsigned steps_max = 2000;  // A few bytes may rightly stand for billions of rows.
  parquet::Budget budget;
  parquet::ByteWindow window(file, budget);
  std::shared_ptr<const parquet::Footer> footer;
  while (!footer) footer = parquet::read_footer(window);
  const std::vector<RowCondition> conditions = (way & 1) != 0 ? conditions_for_samples() : std::vector<RowCondition>();
  parquet::RowScan::Order order{.conditions = conditions};
  if ((way & 2) != 0) order.rows = {13, 21};
  for (const parquet::Field& field : footer->root.parts) order.columns.push_back({field});
  if ((way & 4) != 0)
    order.columns.push_back({parquet::find_table_column(
        parquet::parse_table_column("z", R"(as "r" struct("m" map(varchar, bigint), "new" date[]))"), footer->root)});
  parquet::RowScan scan(footer, file, budget, std::move(order));
  std::string batches;
  parquet::RowScan::Step step{};
  for (unsigned steps = 0; steps < steps_max && batches.size() < 100'000 && step != parquet::RowScan::Step::end;
       ++steps) {
    step = scan.next();
    if (step != parquet::RowScan::Step::rows) continue;
    const std::string batch = scan.batch("");
    std::string_view rest = std::string_view(batch).substr(2);
    std::uint64_t first = 0, count = 0;
    if (!m31::data::read_varint(rest, first) || !m31::data::read_varint(rest, count) ||
        !m31::formats::BatchColumn().read(rest, count))
      FAIL("a batch is malformed");
    batches += batch;
  }
  return batches;
}

// Returns whether the file could be read.
bool try_to_read(std::string_view bytes, std::uint64_t way) try {
  parquet::BytesInMemory file(bytes);
  batches_of(file, way);
  return true;
} catch (const parquet::Unreadable&) {
  return false;
}

// Most changes keep the offsets, because a file with shifted ones is refused early.
void damage(std::string& bytes, std::mt19937_64& random) {
  do {
    const std::size_t at = random() % bytes.size(), from = random() % bytes.size(), size = 1 + random() % 8;
    switch (random() % 8) {
      case 0:
        bytes[at] = static_cast<char>(random());
        break;
      case 1:
        bytes.replace(at, size, size, random() % 2 == 0 ? '\0' : '\xff');
        break;
      case 2:
        bytes.replace(at, size, bytes.substr(from, size));
        break;
      case 3:
      case 4:
        bytes[at] = static_cast<char>(bytes[at] ^ 1 << random() % 8);
        break;
      default:
        bytes[at] = static_cast<char>(bytes[at] + random() % 9 - 4);
    }
  } while (random() % 2 == 0);
}

}  // namespace

TEST_CASE("a Parquet file gives the same batches however its bytes arrive") {
  for (const std::string& sample : parquet_samples())
    for (std::uint64_t way = 0; way < 8; ++way) {
      parquet::BytesInMemory at_once(sample);
      TricklingBytes slowly(sample);
      CHECK(batches_of(at_once, way) == batches_of(slowly, way));
    }
}

TEST_CASE("a damaged Parquet file is refused, or gives well-formed batches") {
  const std::vector<std::string> samples = parquet_samples();
  REQUIRE(!samples.empty());
  std::mt19937_64 random(m31::tests::seed());
  const std::uint64_t rounds = m31::tests::rounds(20'000);
  std::uint64_t read = 0;
  for (std::uint64_t round = 0; round < rounds; ++round) {
    std::string bytes = samples[round % samples.size()];
    damage(bytes, random);
    read += try_to_read(bytes, random()) ? 1 : 0;
  }
  CHECK(read > rounds / 10);
  CHECK(read < rounds - rounds / 10);
}
