#include <catch2/catch.hpp>

#include "runtime/sessions/remote/saved_output.h"
#include "runtime/sessions/remote/session_claim.h"

namespace m31::runtime {
namespace {

constexpr std::uint64_t watch_second_ns = 1'000'000'000;

// Reads the head once in each of these seconds, and returns whether the owner then counts as silent.
bool watch_during(OwnerWatch& watch, std::uint64_t first, std::uint64_t last, std::uint64_t beats) {
  for (std::uint64_t second = first; second <= last; ++second)
    watch.saw({.epoch = 1, .beats = beats}, second * watch_second_ns);
  return watch.is_silent(last * watch_second_ns);
}

void save_output(SavedOutput& output, Rows& stored) {
  output.write_changes(stored);
  std::erase_if(stored, [](const auto& row) { return row.second.empty(); });
}

}  // namespace

TEST_CASE("An owner is silent after ten seconds without a beat") {
  OwnerWatch watch;
  CHECK_FALSE(watch_during(watch, 100, 109, 1));
  CHECK_FALSE(watch_during(watch, 110, 118, 2));
  CHECK(watch_during(watch, 119, 119, 2));
}

TEST_CASE("After the store was unreadable, the owner gets some seconds to be heard again") {
  OwnerWatch watch;
  CHECK_FALSE(watch_during(watch, 100, 101, 1));
  CHECK_FALSE(watch_during(watch, 200, 203, 1));
  CHECK(watch_during(watch, 204, 204, 1));
}

TEST_CASE("Only output that no front end has shown is restored") {
  SavedOutput output;
  Rows stored;
  for (std::uint64_t number = 10; number < 16; ++number) {
    output.add(number, std::to_string(number));
    if (number % 2) save_output(output, stored);
  }
  output.heard(13);
  save_output(output, stored);
  const SavedOutput::Restored restored = SavedOutput().restore(stored, 100);
  CHECK(restored.origins.origin_of(100) == 13);
  CHECK(restored.entries == std::vector<std::string>{"13", "14", "15"});
  CHECK_FALSE(restored.has_gap);
}

TEST_CASE("An entry keeps its origin through epochs that no front end has seen") {
  Rows stored;
  for (const std::uint64_t first : {100, 200}) {
    SavedOutput output;
    std::vector<std::string> entries = output.restore(stored, first).entries;
    entries.insert(entries.end(), {"a", "b"});
    for (std::size_t i = 0; i < entries.size(); ++i) output.add(first + i, entries[i]);
    save_output(output, stored);
  }
  const SavedOutput::Restored restored = SavedOutput().restore(stored, 300);
  CHECK(restored.entries.size() == 4);
  CHECK(restored.origins.number_from(101) == 301);
  CHECK(restored.origins.origin_of(302) == 202);
  CHECK(restored.origins.origin_of(304) == 304);
}

TEST_CASE("Only the last 16 MiB of output are saved, and the gap is noticed") {
  SavedOutput output;
  Rows stored;
  for (std::uint64_t number = 1; number <= 20; ++number) {
    output.add(number, std::string(std::size_t{1} << 20, 'x'));
    if (number % 2 == 0) save_output(output, stored);
  }
  const SavedOutput::Restored restored = SavedOutput().restore(stored, 100);
  CHECK(restored.origins.origin_of(100) == 5);
  CHECK(restored.entries.size() == 16);
  CHECK(restored.has_gap);
}

}  // namespace m31::runtime
