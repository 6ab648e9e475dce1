// Mutated requests and messages. The sanitizer builds run this too, and M31_TEST_ROUNDS makes it longer.
#include <catch2/catch.hpp>

#include "runtime/shared_store/replica/host/messages.h"
#include "tests/replica/counters.h"
#include "tests/replica/stored_files.h"
#include "tests/support/seed.h"

namespace m31::tests {
namespace {

using data::Datum;

constexpr std::uint64_t usual_fuzz_rounds = 3000;

std::string mutated(std::string bytes, World& world) {
  for (std::uint64_t count = world.below(4); count > 0 && !bytes.empty(); --count) {
    const std::size_t at = world.below(bytes.size());
    switch (world.below(12)) {
      case 0:
        bytes.erase(at, world.below(4));
        break;
      case 1:
        bytes.insert(at, bytes.substr(world.below(bytes.size()), world.below(16)));
        break;
      case 2:
        bytes.insert(at, world.below(10), '\xff');
        break;
      default:
        bytes[at] = static_cast<char>(world.below(world.one_in(2) ? 256 : 8));
    }
  }
  return bytes;
}

struct Samples {
  Samples() {
    const types::Type* const text = types::basic(types::TypeKind::string);
    const types::Type* const any = types::basic(types::TypeKind::any);
    const Datum key = Datum::of_int(1), word = Datum::of_text("word"), boxed = Datum::of_box(text, word);
    const store::Command command{1, word, {{0, store::Operation::assign, boxed}}};
    const std::vector<store::Batch> batches{{.token = {1, 2, 3}, .commands = {command}, .wants_last = true},
                                            {.commands = {command}, .branch = "b"}};
    const std::vector<store::Label> labels{{"topic", boxed}};
    const store::FileRecord file{.size_bytes = 0, .labels = {{"path", "/a"}}};
    const std::vector<store::Chunk> chunks{{store::chunk_key(store::file_part("/a"), {}, 0), "12345678abc"}};
    const std::vector<std::string> paths{"/a"};
    const store::AddSpace other{{.name = "w", .key = {"w", text}, .attributes = {{"v", any, true, boxed}}},
                                {.versioning = true}};
    const store::AlterSpace alteration{"w",      {{"more", text}},  {{"v", "u"}},
                                       {"gone"}, {{"more", boxed}}, std::vector<std::string>()};
    for (const store::Change& change :
         std::vector<store::Change>{other,
                                    store::AddBranch{"b"},
                                    store::Writes{batches},
                                    alteration,
                                    store::SetDefaults{{.partitions = 2}},
                                    store::AddTag{"t"},
                                    store::RemoveTag{"t"},
                                    store::MergeBranch{"b"},
                                    store::DropBranch{"b"},
                                    store::Watch{1},
                                    store::Sweep{},
                                    store::SetLabels{{"", 0, key}, labels},
                                    store::RemoveLabel{{"/a"}, "topic"},
                                    store::PutChunks{chunks},
                                    store::BeginUpload{},
                                    store::PutFile{file, labels},
                                    store::RemoveFiles{paths},
                                    store::DropUploads{paths},
                                    store::RetireSessions{{{1, 2}}},
                                    store::Place{{"/**", {{"topic", boxed}}, 2, "a"}},
                                    store::Unplace{{"/**"}},
                                    store::AddBlock{{}, 1, 11, {1, 2}},
                                    store::ChangeCopies{{{{}, 1, 0, store::CopyState::arriving}}},
                                    store::DropChunks{"/a"},
                                    store::AbandonUploads{{{}}},
                                    store::KeepDeadUploads{},
                                    store::Upgrade{}})
      changes.push_back(write_of({change}).changes);
    const std::vector<store::Condition> conditions{{"n", key, store::Comparison::greater_equal}};
    for (const queries::Query& query :
         std::vector<queries::Query>{queries::Get{1, word, {.branch = "b"}},
                                     queries::Search{0, conditions, 10},
                                     queries::Count{0, conditions},
                                     queries::Page{0, conditions, std::string(17, '\1')},
                                     queries::Explain{1, {{"v", boxed}}},
                                     queries::History{0, key, std::string(8, '\1')},
                                     queries::ExistingSpace{other.space},
                                     queries::Repeated{alteration},
                                     queries::Preview{1, word, {command}},
                                     queries::WatchFrom{1, 5},
                                     queries::Changes{1, {}, std::string(8, '\x7f')},
                                     queries::Labels{{"", 0, key}},
                                     queries::Labeled{{{"topic", boxed}}},
                                     queries::FindFile{"/a"},
                                     queries::ListFiles{"/"},
                                     queries::ReadFile{{.size_bytes = 3, .labels = file.labels}, 1, 2},
                                     queries::ReadChunks{{}, 0, 2},
                                     queries::ChooseHolders{"/a", labels, 11},
                                     queries::IsConfined{"/a", labels},
                                     queries::Locate{{{}}},
                                     queries::CopiesOn{1},
                                     queries::FactsOf{{{}}},
                                     queries::PlanBlocks{},
                                     queries::Placements{},
                                     queries::DroppedValues{{{1, word, {.branch = "b", .at = 5}}}},
                                     queries::StampAt{-1},
                                     queries::Spaces{}})
      this->queries.push_back(encode_query(query));
  }
  std::vector<std::string> changes, queries;
};

}  // namespace

TEST_CASE("No request stops a replica, or makes the replicas differ") {
  World world(seed(), 3, {});
  User user(world);
  world.create_store();
  REQUIRE(user.await(write_of({counters_space()})));
  REQUIRE(incremented(user.await(increment_of({1}))) == 1);
  const Samples samples;
  for (const std::string& change : std::span(samples.changes).first(3)) REQUIRE(user.await(Write{.changes = change}));
  std::uint64_t refused = 0;
  for (std::uint64_t round = rounds(usual_fuzz_rounds); round > 0 && world.violation.empty(); --round) {
    const auto pick = [&](const std::vector<std::string>& all) { return mutated(all[world.below(all.size())], world); };
    const Question question = world.one_in(2) ? Question(Write{.level = known_level, .changes = pick(samples.changes)})
                                              : Read{.queries = {pick(samples.queries)}};
    REQUIRE(user.await(question));
    Replica& replica = *world.machines[world.below(3)].replica;
    const ConnectionNumber connection = ++world.last_connection;
    refused += !replica.came(connection, {{"guest"}}, mutated(codec::encode(Request{.question = question}), world));
    replica.closed(connection);
  }
  world.run_until([&] { return world.is_calm(); });
  CHECK(world.violation == "");
  CHECK(refused > 0);
  CHECK(world.trace.contains("refused a request that is malformed"));
}

TEST_CASE("No request to a holder crashes it") {
  World world(seed(), 2, {});
  world.create_store();
  world.run_for(2 * second_ns);
  const auto holder_at = [&](const char* name) {
    return Holder{world.named(name).replica->report().disk.id, name, name};
  };
  const NewBlock block = SimulatedFile(world, "/a", 5).blocks.front();
  const std::vector<Question> questions{PutBlock{holder_at("a"), 1, block.id, block.bytes.size(), 0, block.bytes},
                                        PullBlock{holder_at("b"), 1, block.id, block.bytes.size(), holder_at("a")},
                                        ReadBlock{holder_at("b"), block.id, 0, 1}, CheckBlocks{holder_at("a"), 1}};
  for (std::uint64_t round = rounds(usual_fuzz_rounds); round > 0; --round) {
    const std::string frame = codec::encode(Request{.question = questions[world.below(questions.size())]});
    world.machines[world.below(2)].replica->came(++world.last_connection, {}, mutated(frame, world));
    world.run_for(5 * millisecond_ns);
  }
  const SimulatedFile file(world, "/b", 5);
  User user(world);
  Uploader uploader(world);
  CHECK(uploader.await(file));
  CHECK(read_back(user, file.blocks.front()) == file.blocks.front().bytes);
}

// Replicas trust each other, so such messages may well stop one. They must not crash it.
TEST_CASE("No message of another replica crashes one") {
  for (std::uint64_t round = 0; round <= rounds(usual_fuzz_rounds) / 1000; ++round) {
    World world(seed() + round, 3, {.log_bytes_max = 1, .snapshot_piece_bytes = 1 << 20});
    world.may_replicas_stop = true;
    world.overhear = [&](const Machine& from, const Machine& to, std::string_view frame) {
      // LMDB trusts its pages, so the pieces of snapshots are left alone.
      if (frame.size() > 4096) return;
      Machine& target = world.named(to.name);
      target.after(world.network_delay_ns(), [&target, &from, bytes = mutated(std::string(frame), world)] {
        target.replica->came_from(from.name, bytes);
      });
    };
    User user(world);
    world.create_store();
    std::ignore = user.await(write_of({counters_space()}));
    for (int write = 0; write < 5; ++write) std::ignore = user.await(increment_of({1}));
    world.run_for(3 * second_ns);
    CHECK(world.trace.contains("refused a malformed message"));
  }
}

}  // namespace m31::tests
