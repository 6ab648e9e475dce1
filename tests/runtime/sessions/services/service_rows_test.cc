#include <catch2/catch.hpp>
#include <fstream>
#include <list>

#include "kernel/data/codec.h"
#include "runtime/execution/services/messages.h"
#include "runtime/sessions/durable/checkpoint_store.h"
#include "runtime/sessions/services/lanes.h"
#include "runtime/sessions/services/service_states.h"
#include "runtime/sessions/services/summary.h"
#include "runtime/sessions/services/terms.h"
#include "tests/store/temporary_directory.h"
#include "tests/store/words_space.h"

namespace m31::runtime::services {
namespace {

using namespace std::string_literals;
using store::ErrorCode;

constexpr std::uint64_t minute_ns = 60'000'000'000;

struct NamingStage {
  CheckpointStore& owner_of(const std::string& session, char secret) {
    CheckpointStore& process = processes.emplace_back(tests::opened(directory.path()), session,
                                                      std::string(SessionKey::secret_bytes, secret), "");
    REQUIRE(process.adopt(process.head()->value_or(store::SessionHead()), 1, "agent"));
    return process;
  }
  store::NamedService named(const std::string& name) const { return reader->services(name).value().at(0); }

  const tests::TemporaryDirectory directory;
  const std::unique_ptr<store::Store> reader = tests::opened(directory.path());
  std::list<CheckpointStore> processes;
};

}  // namespace

TEST_CASE("A name belongs to one session until that gives it up or ends") {
  NamingStage stage;
  CheckpointStore &first = stage.owner_of("first", '1'), &second = stage.owner_of("second", '2');
  REQUIRE(first.name_services({{"ab"}, {"b"}}));
  CHECK(stage.reader->services("a")->empty());
  CHECK(second.name_services({{"c"}, {"b"}}).error().code == ErrorCode::conflict);
  CHECK(stage.reader->services("")->size() == 2);
  REQUIRE(first.name_services({{"ab"}}));
  CHECK(stage.named("b").lease == 0);
  REQUIRE(second.name_services({{"b"}}));
  CHECK(stage.named("b").lease == second.lease());
  REQUIRE(first.end(first.head()->value_or(store::SessionHead())));
  stage.owner_of("first", '3');
  CHECK(stage.named("ab").lease == 0);
}

TEST_CASE("Only the present owner of a session can name its services") {
  NamingStage stage;
  CheckpointStore& earlier = stage.owner_of("work", 'k');
  REQUIRE(earlier.name_services({{"a"}}));
  const CheckpointStore& present = stage.owner_of("work", 'k');
  CHECK(earlier.name_services({}).error().code == ErrorCode::conflict);
  const store::NameServices forged{"work", present.lease(), {}, std::string(64, 'x')};
  CHECK(stage.reader->change(forged).error().code == ErrorCode::denied);
  CHECK(stage.named("a").lease == present.lease());
}

TEST_CASE("The names of ended services make room for running ones") {
  NamingStage stage;
  CheckpointStore& owner = stage.owner_of("work", 'k');
  std::vector<store::ServiceOffer> offers;
  while (offers.size() <= store::service_names_max) offers.push_back({std::to_string(offers.size())});
  CHECK(owner.name_services(offers).error().code == ErrorCode::too_large);
  offers.pop_back();
  REQUIRE(owner.name_services(offers));
  REQUIRE(owner.name_services({{"new"}}));
  CHECK(stage.reader->services("")->size() == store::service_names_max);
}

TEST_CASE("Idle lanes and old large responses are forgotten") {
  Lanes lanes;
  Rows rows;
  lanes.set(1, {.number = 1, .taker = 7}, 0);
  lanes.set(2, {.number = 1, .response = Response()}, 0);
  for (std::uint64_t id = 3; id < 9; ++id)
    lanes.set(id, {.number = 1, .response = Response{.body = std::string(body_bytes_max, 'x')}}, 2 * minute_ns);
  lanes.write_changes(rows, 21 * minute_ns);
  CHECK(std::erase_if(rows, [](const auto& row) { return row.second.empty(); }) == 1);
  Lanes restored;
  CHECK(restored.restore(rows, 0) == std::vector<std::uint64_t>{1});
  CHECK(restored.find(2) == nullptr);
  CHECK(restored.find(3)->response.value_or(Response()).error_type == "Unknown");
  CHECK(restored.find(8)->response.value_or(Response()).body.size() == body_bytes_max);
}

TEST_CASE("The rows and the messages of services have their first bytes") {
  NamingStage stage;
  REQUIRE(stage.owner_of("work", 'k').name_services({{"n", "Q", "A"}}));
  std::ifstream file(stage.directory.path() + "/data.mdb");
  const std::string key = "\0n"s, row = "\1\1n\1Q\1A\4work\40" + stage.named("n").public_key;
  CHECK(std::string(std::istreambuf_iterator<char>(file), {}).contains(key + row));
  CHECK(codec::encode(Terms{{"n", "Q", "A"}, std::vector{"k"s}, "f", 2}) == "\1n\1Q\1A\1\1\1k\1f\2");
  CHECK(codec::encode(Lane{2, 3, Response{4, 5, Response::Kind::error, "m", "T", 6}}) == "\2\3\1\4\5\1\1m\1T\6");
  CHECK(codec::encode(ServiceState{"n", 2, 3, 4, ServiceState::Form::lost, nullptr, "w"}) == "\1n\2\3\4\2\0\1w"s);
  CHECK(codec::decode<Summaries>("\1\1n\1Q\1A\2\3\4").value_or(Summaries()).all.size() == 1);
  CHECK(codec::encode(Question{2, 3, "n", 4, "v"}) == "\2\3\1n\4\1v");
  CHECK(codec::encode(Destination{"s", "m", 2}) == "\1s\1m\2");
  CHECK(codec::encode(Visitor{{{"k", "n", true}}}) == "\1\1k\1n\1");
  CHECK(hash_of_types({"n", "Int", "Int"}) == 0xea4c6881b418facd);
}

TEST_CASE("A body that does not fit its type is refused") {
  const types::Type* const list = types::list_of(types::basic(types::TypeKind::string));
  CHECK(decode_body("question", list, "\1\1x")->items.size() == 1);
  for (const char* const body : {"", "\1\2x", "\1\1xy", "\xff\xff\xff\xff\x7f"})
    CHECK(decode_body("question", list, body).error().kind == ErrorKind::bad_data);
}

}  // namespace m31::runtime::services
