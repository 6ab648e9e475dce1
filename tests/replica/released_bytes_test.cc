// The bytes that release 551ca8e writes for its messages and rows. Its replicas, logs and shells depend on them, so if
// a case fails, add a new message or row instead of changing the expected bytes.
#include <catch2/catch.hpp>
#include <fstream>
#include <map>

#include "runtime/shared_store/queries/queries.h"
#include "runtime/shared_store/replica/disk/state.h"
#include "runtime/shared_store/replica/host/messages.h"
#include "tests/replica/released_samples.h"
#include "tests/support/places.h"

namespace m31::runtime::replication {
namespace {

std::string hex_of(std::string_view bytes) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string hex;
  for (const unsigned char byte : bytes) hex += {digits[byte / 16], digits[byte % 16]};
  return hex;
}

template <class T>
void check_bytes(const T& value, const std::string& expected_hex) {
  const std::string bytes = codec::encode(value);
  CHECK(hex_of(bytes) == expected_hex);
  CHECK(codec::decode<T>(bytes).has_value());
}

Report sample_report() {
  return {.member = "m",
          .name = "n",
          .id = 2,
          .generation = {3, {4}},
          .level = 1,
          .leads = true,
          .term = 5,
          .last_term = 6,
          .last_index = 7,
          .applied = 8,
          .digest = 9,
          .applied_clock_ns = 10,
          .seats = {{2, "m", "n", true}},
          .failures_wanted = 11,
          .clock_ns = 12,
          .used_bytes = 13,
          .free_bytes = 14,
          .failure = "f"};
}

}  // namespace

TEST_CASE("Every released change, query and result has its released bytes, and is read back from them") {
  std::map<std::string, std::string> released;
  std::ifstream file(tests::source_path("tests/store/golden/551ca8e/bytes.txt"));
  for (std::string name, hex; file >> name >> hex;) released[name] = hex;
  const std::vector<tests::ReleasedSample> samples = tests::released_samples();
  REQUIRE(samples.size() == released.size());
  for (const tests::ReleasedSample& sample : samples) {
    INFO(sample.name);
    CHECK(hex_of(sample.bytes) == released[sample.name]);
    CHECK(hex_of(sample.recode(sample.bytes).value_or("")) == released[sample.name]);
  }
}

TEST_CASE("The applied row and the entries of the log have their released bytes") {
  check_bytes(
      Applied{
          .generation = {2, {3}}, .index = 4, .term = 5, .digest = 6, .clock_ns = 7, .seats = {{8, "m", "n", true}}},
      "020103040506070108016d016e0101");
  check_bytes(Proposals{.clock_ns = 2,
                        .failures_max = 3,
                        .proposals = {OpenClient{}, Write{.client = 4, .number = 5, .changes = "c"},
                                      Grant{.key = "k", .name = "n", .rights = Rights::read}, Expire{}}},
              "010203040001040501016302016b016e0103");
}

TEST_CASE("Reports and descriptions have their released bytes") {
  check_bytes(PeerMessage{.body = sample_report()},
              "0100016d016e020301040101000005060708090a0102016d016e010b0c0d0e0166");
  check_bytes(Description{.own = sample_report(), .grants = {{"k", "n", Rights::write}}},
              "016d016e020301040101000005060708090a0102016d016e010b0c0d0e01660001016b016e02010000");
}

// BeginGeneration, PassedResponse and ReadFile were the last alternatives of their variants.
TEST_CASE("Requests and responses have their released bytes") {
  check_bytes(Request{.attempt = 2, .generation = 3, .question = Evict{"m"}}, "01020305016d");
  check_bytes(Request{.question = BeginGeneration{.generation = {2, {3}}}}, "0100000a00020103");
  check_bytes(
      PeerMessage{
          .body =
              PassedResponse{2, {.attempt = 3, .generation = 4, .catalogue_version = 5, .leader = "l", .body = "b"}}},
      "0105020103000405016c0162");
  check_bytes(queries::Query(
                  queries::ReadFile{.file = {.size_bytes = 3, .labels = {{"path", "/a"}}}, .at = 1, .size_bytes = 2}),
              "160000030000000000000000000000000000000000000000000000000000000000000000010470617468022f61000000000102");
}

TEST_CASE("The changes and the query of durable sessions have their first bytes") {
  const store::CheckpointId checkpoint{"s", 2, 3};
  const std::vector<store::SessionPiece> pieces{{"k", 4, "b"}};
  const store::AdoptSession adoption{"s", "p", 2, 3, {4, 5, "a"}, "x"};
  check_bytes(store::Change(adoption), "1b017301700203040501610178");
  CHECK(store::signed_bytes(adoption) == "m31 adoption\1s\2\3\4\5\1a");
  check_bytes(store::Change(store::StagePieces{checkpoint, std::span(pieces)}), "1c0173020301016b040162");
  check_bytes(store::Change(store::CommitCheckpoint{checkpoint, "v", std::span(pieces)}),
              "1d01730203017601016b04016200");
  check_bytes(store::Change(store::EndSession{"s", "p"}), "1e01730170");
  check_bytes(queries::Query(queries::Session{"s", "f"}), "200173010166");
  check_bytes(store::SessionPage{store::SessionHead{"p", {2, 3, "a"}, "v", 4, 5, 6}, {}, pieces, "n"},
              "0101700203016101760405060001016b040162016e");
}

TEST_CASE("The change and the query of services have their first bytes") {
  const store::NameServices change{"s", 2, {{"n", "q", "a"}}, "x"};
  check_bytes(store::Change(change), "2001730201016e017101610178");
  CHECK(store::signed_bytes(change) == "m31 services\1s\2\1\1n\1q\1a");
  check_bytes(queries::Query(queries::Services{"n"}), "22016e");
  check_bytes(store::NamedService{{"n", "q", "a"}, "s", "p", "m", 2}, "016e0171016101730170016d02");
}

TEST_CASE("The change that drops a space has its first bytes") {
  check_bytes(store::Change(store::DropSpace{"s"}), "210173");
}

}  // namespace m31::runtime::replication
