#include "runtime/shared_store/replica/disk/raft_log.h"

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <random>

#include "tests/replica/file_bytes.h"
#include "tests/store/temporary_directory.h"
#include "tests/support/seed.h"

namespace m31::tests {
namespace {

using namespace runtime::replication;
namespace fs = std::filesystem;

void append_entry(const RaftLog& log, const std::string& data) {
  LogHead head = log.head();
  head.id = head.last_term = 1;
  ++head.last_index;
  REQUIRE(log.write(head, {{head.last_index, 1, false, data}}));
}

// A log of some entries in a few sectors, all of which were acknowledged.
struct SmallLog {
  static constexpr std::uint64_t entries = 12;
  SmallLog() {
    const RaftLog log = open("first boot").value();
    for (std::uint64_t index = 1; index <= entries; ++index) append_entry(log, data_of(index));
    whole = contents_of(segment);
    watermark = contents_of(watermark_path);
  }
  static std::string data_of(std::uint64_t index) { return std::string(20 * index, static_cast<char>('a' + index)); }
  store::Result<RaftLog> open(const std::string& boot) const {
    return RaftLog::open(directory.path() + "/log", usual_segment_bytes, {watermark_path, boot});
  }
  store::Result<RaftLog> open_as(const std::string& bytes, const std::string& boot) const {
    overwrite(segment, bytes);
    overwrite(watermark_path, watermark);
    return open(boot);
  }

  // The log is refused, or is whole, or reports its cut and remembers what it has lost.
  void check_no_silent_loss(const std::string& bytes, const std::string& boot) const {
    const auto log = open_as(bytes, boot);
    if (!log) {
      REQUIRE(log.error().code == store::ErrorCode::damaged);
      REQUIRE(contents_of(segment) == bytes);
      return;
    }
    for (std::uint64_t index = 1; index <= log->head().last_index; ++index)
      REQUIRE(log->read(index).value().data == data_of(index));
    if (log->head().last_index == entries) return;
    REQUIRE(log->cut().contains("was cut after entry " + std::to_string(log->head().last_index)));
    for (const Doubt& doubt : {log->doubt(), open(boot).value().doubt()})
      REQUIRE((watermark.empty() ? doubt.is_unbounded : doubt.floor == LogPosition{1, entries}));
  }

  const TemporaryDirectory directory{"/dev/shm"};  // Thousands of syncs would take long on a disk.
  const std::string segment = directory.path() + "/log/1", watermark_path = directory.path() + "/watermark";
  std::string whole, watermark;
};

}  // namespace

TEST_CASE("No flipped byte, zeroed sector or shortened file loses an acknowledged entry silently") {
  const SmallLog small;
  const std::size_t end = written_bytes(small.whole);
  REQUIRE(end > 3 * disk_sector_bytes);
  for (std::size_t at = 0; at < end + 20; ++at) {
    INFO("byte " << at);
    const std::string boot = at % 2 == 0 ? "first boot" : "second boot";
    for (const int bits : {1, 0x80, 0xff}) {
      std::string flipped = small.whole;
      flipped[at] = static_cast<char>(flipped[at] ^ bits);
      small.check_no_silent_loss(flipped, boot);
    }
    small.check_no_silent_loss(small.whole.substr(0, at), boot);
    if (at % disk_sector_bytes > 1) continue;
    std::string zeroed = small.whole;
    zero_sector(zeroed, at);
    small.check_no_silent_loss(zeroed, boot);
  }
}

TEST_CASE("A log of an earlier release, which has no watermark, loses no entry silently to a flipped byte") {
  SmallLog small;
  small.watermark.clear();
  for (std::size_t at = 0; at < written_bytes(small.whole); ++at) {
    INFO("byte " << at);
    std::string flipped = small.whole;
    flipped[at] = static_cast<char>(flipped[at] ^ 1);
    small.check_no_silent_loss(flipped, "first boot");
  }
}

TEST_CASE("A torn write is reported, and only leaves a doubt if the machine has restarted") {
  const SmallLog small;
  append_entry(small.open("first boot").value(), std::string(2000, 'z'));
  std::string torn = contents_of(small.segment);
  zero_sector(torn, written_bytes(torn) - 1000);

  const RaftLog killed = small.open_as(torn, "first boot").value();
  CHECK(killed.cut().contains("a torn write, which was never acknowledged"));
  CHECK(!killed.doubt());
  CHECK(small.open("first boot").value().cut().empty());

  const RaftLog restarted = small.open_as(torn, "second boot").value();
  CHECK(restarted.head().last_index == SmallLog::entries);
  CHECK(restarted.doubt().is_unbounded);
  REQUIRE(restarted.bound_doubt({1, SmallLog::entries + 1}, 7));
  const RaftLog bounded = small.open("third boot").value();
  CHECK(!bounded.doubt().is_unbounded);
  CHECK(bounded.doubt().floor == LogPosition{1, SmallLog::entries + 1});
  CHECK((bounded.head().hard.term == 7 && bounded.head().hard.vote != 0));
  append_entry(bounded, "again");
  CHECK(!small.open("third boot").value().doubt());
}

TEST_CASE("A vote in a record that was lost is remembered") {
  SmallLog small;
  const RaftLog log = small.open("first boot").value();
  LogHead voted = log.head();
  voted.hard = {.term = 5, .vote = 9};
  REQUIRE(log.write(voted, {}));
  small.watermark = contents_of(small.watermark_path);
  REQUIRE(small.open_as(small.whole, "first boot"));
  const HardState hard = small.open("first boot").value().head().hard;
  CHECK((hard.term == 5 && hard.vote == 9));
}

TEST_CASE("A damaged watermark leaves a doubt, and a damaged log can be salvaged up to the damage") {
  SmallLog small;
  small.watermark[20] ^= 1;
  CHECK(small.open_as(small.whole, "first boot").value().doubt().is_unbounded);
  std::string damaged = small.whole;
  damaged[damaged.find(SmallLog::data_of(7))] ^= 1;
  CHECK(!small.open_as(damaged, "first boot"));
  CHECK(RaftLog::salvage(small.directory.path() + "/log").head().last_index == 6);
}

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
  SECTION("the last record of an earlier segment reads as zeros") {
    std::string bytes = contents_of(directory.path() + "/1");
    bytes.resize(bytes.find("entry 2") + 7);
    overwrite(directory.path() + "/1", bytes);
  }
  SECTION("a segment is missing") { fs::remove(directory.path() + "/2"); }
  const auto again = RaftLog::open(directory.path(), 100);
  REQUIRE(!again);
  CHECK(again.error().code == store::ErrorCode::damaged);
}

}  // namespace m31::tests
