#include "runtime/replica/disk/raft_log.h"

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <random>

#include "tests/store/temporary_directory.h"
#include "tests/support/seed.h"

namespace m31::tests {
namespace {

using namespace runtime::replication;
namespace fs = std::filesystem;

std::string contents_of(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

void append_entry(const RaftLog& log, const std::string& data) {
  LogHead head = log.head();
  head.id = head.last_term = 1;
  ++head.last_index;
  REQUIRE(log.write(head, {{head.last_index, 1, false, data}}));
}

}  // namespace

TEST_CASE("The log keeps what a model keeps, through replaced tails, shortening, resets and reopening") {
  const TemporaryDirectory directory;
  std::mt19937_64 random(seed());
  RaftLog log = RaftLog::open(directory.path(), 2000).value();
  LogHead head{.id = 1};
  std::map<std::uint64_t, LogEntry> model;
  for (std::uint64_t term = 1; term <= 300; ++term) {
    if (random() % 4 == 0) head.base_index = std::max(head.base_index, log.base_for(3000));
    if (random() % 50 == 0) head.base_index = head.last_index += random() % 3;
    std::vector<LogEntry> entries(random() % 4);
    if (!entries.empty()) head.last_index -= std::min(random() % 2, head.last_index - head.base_index);
    for (LogEntry& entry : entries) {
      entry = {++head.last_index, term, random() % 2 == 0, std::string(random() % 300, static_cast<char>(random()))};
      model[entry.index] = entry;
    }
    REQUIRE(log.write(head, entries));
    if (random() % 5 == 0) log = RaftLog::open(directory.path(), 2000).value();
    REQUIRE(log.head().last_index == head.last_index);
    REQUIRE(!log.read(head.base_index));
    REQUIRE(!log.read(head.last_index + 1));
    for (std::uint64_t index = head.base_index + 1; index <= head.last_index; ++index) {
      const LogEntry entry = log.read(index).value();
      REQUIRE(std::tie(entry.term, entry.is_change, entry.data) ==
              std::tie(model[index].term, model[index].is_change, model[index].data));
    }
  }
  CHECK(std::distance(fs::directory_iterator(directory.path()), {}) < 10);
}

TEST_CASE("A write that was torn at any byte is gone, and the log goes on") {
  const TemporaryDirectory directory;
  const std::string path = directory.path() + "/1";
  append_entry(RaftLog::open(directory.path()).value(), "first");
  const std::size_t first_end = contents_of(path).find("first") + 5;
  append_entry(RaftLog::open(directory.path()).value(), "second");
  const std::string whole = contents_of(path);
  const std::size_t second_end = whole.find("second") + 6;
  for (std::size_t cut = first_end; cut < second_end; ++cut) {
    std::ofstream(path, std::ios::binary) << whole.substr(0, cut) << std::string(cut % 2 * 100, '\0');
    const RaftLog log = RaftLog::open(directory.path()).value();
    REQUIRE(log.head().last_index == 1);
    append_entry(log, "3");
    REQUIRE(RaftLog::open(directory.path()).value().read(2).value().data == "3");
  }
}

TEST_CASE("Damage before the end of the log is reported") {
  const TemporaryDirectory directory;
  const RaftLog log = RaftLog::open(directory.path(), 100).value();
  for (int i = 0; i < 8; ++i) append_entry(log, "entry " + std::to_string(i + 1));
  const auto spoil = [&](const std::string& text) {
    for (const auto& segment : fs::directory_iterator(directory.path()))
      if (std::string bytes = contents_of(segment.path()); bytes.contains(text))
        std::ofstream(segment.path(), std::ios::binary) << bytes.replace(bytes.find(text), 1, "E");
  };
  SECTION("in an earlier segment") { spoil("entry 3"); }
  SECTION("in the last segment") {
    spoil("entry 7");
    CHECK(!log.read(7));
  }
  SECTION("a segment is missing") { fs::remove(directory.path() + "/2"); }
  const auto again = RaftLog::open(directory.path());
  REQUIRE(!again);
  CHECK(again.error().code == store::ErrorCode::damaged);
}

}  // namespace m31::tests
