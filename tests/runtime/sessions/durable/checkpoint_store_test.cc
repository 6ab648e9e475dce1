#include "runtime/sessions/durable/checkpoint_store.h"

#include <catch2/catch.hpp>

#include "tests/store/temporary_directory.h"
#include "tests/store/words_space.h"

namespace m31::runtime {
namespace {

using store::ErrorCode;

constexpr RowKey first_name{RowKind::name, 1}, second_name{RowKind::name, 2}, only_fibril{RowKind::fibril, 1};

class SessionStage {
 public:
  SessionStage() : space_(store_->add_space(tests::words_space())->id) {}

  CheckpointStore process(char secret = 'k') const {
    return {tests::opened(directory_.path()), "work", std::string(SessionKey::secret_bytes, secret), "build"};
  }
  static store::SessionHead head(CheckpointStore& process) { return process.head()->value_or(store::SessionHead()); }
  static Checkpoint adopt(CheckpointStore& process) {
    REQUIRE(process.adopt(head(process), 1, "agent"));
    return process.read().value();
  }
  // Returns the error, or nothing. The checkpoint's batch increments the count.
  std::optional<ErrorCode> commit(CheckpointStore& process, Rows rows) const {
    process.seal(rows);
    const auto verdicts = process.commit(batches());
    return verdicts ? std::nullopt : std::optional(verdicts.error().code);
  }
  std::vector<store::Batch> batches() const {
    std::vector<store::Batch> all(1);
    all[0].commands.push_back(tests::increment(space_, "pi"));
    return all;
  }
  std::int64_t count() const { return tests::count_of(*store_, space_, "pi"); }
  store::SessionPage page() const { return store_->session("work", "").value(); }
  // Commits pieces as the owner would, and so replaces them behind its back.
  bool forge(const std::vector<store::SessionPiece>& pieces, std::uint64_t ahead = 1) const {
    const store::SessionHead now = page().head.value_or(store::SessionHead());
    const std::vector<store::Batch> writes = batches();
    return store_
        ->change(store::CommitCheckpoint{
            {"work", now.owner.lease, now.number + ahead}, "build", std::span(pieces), {std::span(writes)}})
        .has_value();
  }

 private:
  const tests::TemporaryDirectory directory_;
  const std::unique_ptr<store::Store> store_ = tests::opened(directory_.path());
  const std::uint32_t space_;
};

}  // namespace

TEST_CASE("The next owner reads the rows and the verdicts of the last checkpoint") {
  const SessionStage stage;
  CheckpointStore first = stage.process(), second = stage.process();
  CHECK(SessionStage::adopt(first).rows.empty());
  const std::string large(std::size_t{10} << 20, 'x');  // Some of its pieces have to be staged.
  CHECK_FALSE(stage.commit(first, {{first_name, large}, {second_name, large}, {only_fibril, "gone"}}));
  CHECK_FALSE(stage.commit(first, {{second_name, "small"}, {only_fibril, ""}}));

  const Checkpoint read = SessionStage::adopt(second);
  CHECK((read.rows == Rows{{first_name, large}, {second_name, "small"}}));
  CHECK(read.damaged.empty());
  CHECK(read.epoch == 2);
  CHECK(read.verdicts.size() == 1);
  CHECK(stage.count() == 2);
}

TEST_CASE("An owner that has been replaced can neither write nor show that it lives") {
  const SessionStage stage;
  CheckpointStore first = stage.process(), second = stage.process();
  SessionStage::adopt(first);
  SessionStage::adopt(second);
  CHECK(stage.commit(first, {{first_name, "late"}}) == ErrorCode::conflict);
  CHECK_FALSE(first.show_life());
  CHECK(stage.count() == 0);

  REQUIRE(first.end(SessionStage::head(first)));
  CHECK(stage.commit(second, {}) == ErrorCode::not_found);
  CHECK_FALSE(stage.page().head);
}

TEST_CASE("An adoption fails without the key, or if the owner has been heard meanwhile") {
  const SessionStage stage;
  CheckpointStore owner = stage.process(), rival = stage.process(), stranger = stage.process('s');
  SessionStage::adopt(owner);
  const store::SessionHead seen = SessionStage::head(rival);
  CHECK(stranger.adopt(seen, 2, "other").error().code == ErrorCode::denied);
  REQUIRE(owner.show_life());
  CHECK(rival.adopt(seen, 2, "other").error().code == ErrorCode::conflict);
  CHECK_FALSE(stage.commit(owner, {}));
}

TEST_CASE("A checkpoint that is sent again is not applied again, and none can be skipped") {
  const SessionStage stage;
  CheckpointStore owner = stage.process();
  SessionStage::adopt(owner);
  REQUIRE_FALSE(stage.commit(owner, {}));
  CHECK(stage.forge({}, 0));
  CHECK_FALSE(stage.forge({}, 2));
  CHECK(stage.count() == 1);
}

TEST_CASE("A row that is altered or moved counts as damage") {
  const SessionStage stage;
  CheckpointStore owner = stage.process(), next = stage.process();
  SessionStage::adopt(owner);
  REQUIRE_FALSE(stage.commit(owner, {{first_name, "secret one"}, {second_name, "secret two"}}));
  std::vector<store::SessionPiece> pieces = stage.page().pieces;
  REQUIRE(pieces.size() == 3);  // The first is the manifest.
  CHECK(pieces[1].bytes.find("secret") == std::string::npos);
  SECTION("altered") { pieces[1].bytes.back() ^= 1; }
  SECTION("moved") { pieces[1].bytes = pieces[2].bytes; }
  SECTION("removed") { pieces[1].bytes.clear(); }
  REQUIRE(stage.forge(pieces));

  const Checkpoint read = SessionStage::adopt(next);
  CHECK((read.rows == Rows{{second_name, "secret two"}}));
  CHECK_FALSE(read.damaged.empty());
}

}  // namespace m31::runtime
