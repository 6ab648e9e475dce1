#include "kernel/data/cell_format.h"
#include "tests/support/seed.h"

#include <catch2/catch.hpp>
#include <charconv>
#include <random>
#include <string>

using namespace m31;
using data::CellNumber;

namespace {

std::string written(const CellNumber& number, std::string_view text) {
  if (number.format == data::kept_text) return std::string(text);
  if (!number.is_float) return std::to_string(number.integer);
  char bytes[data::number_bytes_max];
  return std::string(data::write_number(number.real, number.format, bytes));
}

class RandomTexts {
 public:
  explicit RandomTexts(std::uint32_t seed) : random_(seed) {}

  std::string number() {
    std::string text = one_of({"", "", "", "-", "+", " "});
    text += digits(below(8) ? below(6) : below(25));
    if (below(3)) text += '.' + digits(below(8) ? below(5) : below(40));
    if (below(4) == 0) text += one_of({"e", "E"}) + one_of({"", "+", "-"}) + digits(below(4));
    if (below(20) == 0) text += ' ';
    if (below(20) == 0) text.insert(below(text.size() + 1), 1, "0.,eE+- x"[below(9)]);
    return text;
  }

 private:
  std::size_t below(std::size_t end) { return random_() % end; }
  std::string one_of(std::initializer_list<const char*> texts) { return texts.begin()[below(texts.size())]; }
  std::string digits(std::size_t count) {
    std::string text;
    while (count--) text += static_cast<char>('0' + (below(3) ? below(10) : 0));
    return text;
  }

  std::mt19937 random_;
};

// What any program would say that the text is worth.
double value_of(std::string text) {
  text.erase(0, text.find_first_not_of(" +"));
  double value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

}  // namespace

TEST_CASE("every text that reads as a number is written back letter by letter") {
  const std::uint64_t seed = m31::tests::seed();
  INFO("seed " << seed);
  RandomTexts random(seed);
  std::size_t read = 0;
  for (int i = 0; i < 200'000; ++i) {
    const std::string text = random.number();
    CellNumber number;
    if (!data::read_number(text, number)) continue;
    ++read;
    if (written(number, text) != text) FAIL("\"" << text << "\" is written as \"" << written(number, text) << "\"");
    const double value = number.is_float ? number.real : static_cast<double>(number.integer);
    if (value != value_of(text)) FAIL("\"" << text << "\" is read as " << value);
  }
  CHECK(read > 50'000);
}

TEST_CASE("what is a number, and what a code") {
  CellNumber number;
  for (const char* text : {"0", "7", "-12", "+12", "9.50", "-0.5", ".5", "5.", "1.25E+02", "6e-7", " 8", "8  ",
                           "9223372036854775807", "-0"}) {
    INFO(text);
    CHECK(data::may_be_number(text));
    CHECK(data::read_number(text, number));
    CHECK_FALSE(data::is_code(text));
  }
  for (const char* text : {"", " ", "-", ".", "e5", "1e", "01", "-01.5", "1_000", "0x1F", "inf", "nan", "1,5", "1.2.3",
                           "1 2", "8\t", "12a", "1e999", "9223372036854775808"}) {
    INFO(text);
    CHECK_FALSE(data::read_number(text, number));
  }
  for (const char* text : {"00", "007", "-01", "9223372036854775808", "0000000000000000000000000000001"}) {
    INFO(text);
    CHECK(data::is_code(text));
  }
  for (const char* text : {"", "0", "01.5", "0x", "01a", "-"}) {
    INFO(text);
    CHECK_FALSE(data::is_code(text));
  }
}

TEST_CASE("numbers as other programs read them") {
  CHECK(data::portable_number(" +0.12345678901234567890") == "0.12345678901234567890");
  CHECK(data::portable_number("12.5e3") == "12.5e3");
  CHECK(data::portable_number(".5").empty());
  CHECK(data::portable_number("5.").empty());
}
