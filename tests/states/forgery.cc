#include "tests/states/forgery.h"

#include <algorithm>
#include <array>
#include <vector>

#include "kernel/data/varint.h"

namespace m31::test {
namespace {

// The head ends with the tables of types and code. The rest is split into varints, which also cuts its strings apart.
struct SplitState {
  std::string head;
  std::vector<std::string> numbers;

  explicit SplitState(std::string_view state) {
    std::string_view rest = state, text;
    std::uint64_t number = 0, count = 0;
    for (int i = 0; i < 4; ++i) data::read_varint(rest, number);
    for (data::read_varint(rest, count); count > 0; --count) data::read_sized(rest, text);
    for (data::read_varint(rest, count); count > 0; --count)
      if (data::read_sized(rest, text)) data::read_varint(rest, number);
    head = state.substr(0, state.size() - rest.size());
    bool continues = false;
    for (const char byte : rest) {
      if (!continues) numbers.emplace_back();
      numbers.back() += byte;
      continues = (byte & 0x80) != 0;
    }
  }

  std::string joined() const {
    std::string state = head;
    for (const std::string& number : numbers) state += number;
    return state;
  }
};

std::string changed_number(std::string_view old, std::mt19937_64& random) {
  constexpr std::array<std::uint64_t, 6> extremes{UINT64_MAX, INT64_MAX, std::uint64_t{1} << 63,
                                                  UINT32_MAX, 65536,     255};
  std::uint64_t number = 0;
  data::read_varint(old, number);
  const std::array<std::uint64_t, 7> choices{number + 1,
                                             number - 1,
                                             0,
                                             random() % 8,
                                             random() % 64,
                                             number ^ std::uint64_t{1} << random() % 16,
                                             extremes.at(random() % extremes.size())};
  std::string bytes;
  data::write_varint(choices.at(random() % choices.size()), bytes);
  return bytes;
}

}  // namespace

std::string forge(const std::string& state, const std::string& other, std::mt19937_64& random) {
  SplitState forged(state);
  const SplitState donor(other);
  std::vector<std::string>& numbers = forged.numbers;
  // The roots and frames come last, and the first objects are those that they refer to.
  const auto pick = [&random](std::size_t count) {
    const std::size_t near = random() % std::min<std::size_t>(count, 60);
    const std::array<std::size_t, 4> places{count - 1 - near, count - 1 - near / 3, near, random() % count};
    return places.at(random() % places.size());
  };
  for (std::uint64_t changes = 1 + random() % 2 * (random() % 4); changes > 0; --changes) {
    const std::size_t at = pick(numbers.size()), from = pick(numbers.size());
    const std::size_t tail = std::min(numbers.size() - at, donor.numbers.size());
    switch (random() % 16) {
      case 0:
        forged.head[random() % forged.head.size()] = static_cast<char>(random() % 128);
        break;
      case 1:
        forged.head[1] = static_cast<char>(random() % 4);  // This is whether it runs, waits or has ended.
        break;
      case 2:
        forged.head = donor.head;
        break;
      case 3:
      case 4:
        std::copy_backward(donor.numbers.end() - static_cast<std::ptrdiff_t>(tail), donor.numbers.end(), numbers.end());
        break;
      case 5:
      case 6:
      case 7:
        std::swap(numbers[at], numbers[from]);
        break;
      case 8:
      case 9:
        numbers[at] = numbers[from];
        break;
      default:
        numbers[at] = changed_number(numbers[at], random);
    }
  }
  return forged.joined();
}

}  // namespace m31::test
