// What the design promises about blocks for particular events, each played in the simulator.
#include <catch2/catch.hpp>

#include "tests/replica/stored_files.h"

namespace m31::tests {
namespace {

struct BlockStage {
  explicit BlockStage(std::size_t machines, const Tuning& tuning = {})
      : world(1, machines, tuning), user(world), uploader(world) {
    for (Machine& machine : world.machines) restart(machine, 4 << 20);
    world.create_store();
    world.run_for(4 * second_ns);
  }
  static void restart(Machine& machine, std::uint64_t disk_bytes_max) {
    machine.kill();
    machine.disk_bytes_max = disk_bytes_max;
    machine.start();
  }
  const NewBlock& store(const std::string& path, std::size_t size_bytes = 1000) {
    const auto stored = uploader.await(files.emplace_back(world, path, size_bytes));
    INFO((stored ? "" : stored.error().message));
    REQUIRE(stored);
    return files.back().blocks.front();
  }
  void change(const store::Change& change) {
    REQUIRE(decode_result<store::Result<store::Outcome>>(user.await(write_of({change}))));
  }
  void remove(const std::string& path) { change(store::RemoveFiles{{&path, 1}}); }
  bool comes_to(const std::function<bool()>& holds, int seconds = 20) {
    for (; seconds > 0 && !holds(); --seconds) world.run_for(second_ns);
    return holds() && world.violation.empty();
  }
  std::string holders_of(const NewBlock& block) {
    std::string names;
    for (const CopyOnDisk& copy : copies_on_disks(world, block)) names += copy.is_sound ? copy.machine->name : "?";
    return names;
  }
  BlockPlan plan() {
    return result_in<queries::PlanBlocks>(user.await(Read{.queries = {encode_query(queries::PlanBlocks{})}})).value();
  }
  // The machine goes on alone, from what its own log has.
  void recover(Machine& machine) {
    User administrator(world);
    administrator.only = &machine;
    REQUIRE(administrator.await(BeginGeneration{BeginGeneration::From::own_log,
                                                {world.random() | 1, {machine.replica->report().generation.id}}}));
  }

  World world;
  User user;
  Uploader uploader;
  std::deque<SimulatedFile> files;
};

}  // namespace

TEST_CASE("The blocks of a silent member are copied after the grace period, and those of a removed one at once") {
  BlockStage stage(5, {.grace_ns = 30 * second_ns});
  const NewBlock& block = stage.store("/a");
  Machine& silent = *copies_on_disks(stage.world, block).front().machine;
  silent.kill();
  stage.world.run_for(25 * second_ns);
  CHECK(sound_copies(stage.world, block) == 2);
  CHECK(stage.plan().tally.waiting == 1);
  CHECK(stage.comes_to([&] { return sound_copies(stage.world, block) == 3; }));
  silent.start();
  REQUIRE(stage.comes_to([&] { return sound_copies(stage.world, block) == 2; }));
  copies_on_disks(stage.world, block).front().machine->is_gone = true;
  CHECK(stage.comes_to([&] { return sound_copies(stage.world, block) == 2; }, 8));
}

TEST_CASE("A member that has been silent for long cannot leave with the only copy of a block") {
  BlockStage stage(4, {.grace_ns = 3 * second_ns});
  stage.change(store::Place{{.pattern = "/*", .failures = 0, .on = "d"}});
  stage.store("/a");
  stage.world.named("d").kill();
  stage.world.run_for(10 * second_ns);
  for (int attempt = 0; attempt < 10; ++attempt) {
    CHECK(stage.user.await(Drain{"d"}) != codec::encode(true));
    stage.world.run_for(second_ns);
  }
}

TEST_CASE("Scrubbing finds a flipped byte, and a last copy stays although it is damaged") {
  BlockStage stage(2, {.scrub_every_ns = 20 * second_ns});
  stage.change(store::Place{{.pattern = "/once", .failures = 0}});
  const NewBlock &twice = stage.store("/twice"), &once = stage.store("/once");
  stage.world.run_for(second_ns);
  const std::filesystem::path only = copies_on_disks(stage.world, once).at(0).path;
  flip_byte(copies_on_disks(stage.world, twice).at(0).path);
  flip_byte(only);
  stage.world.run_for(25 * second_ns);
  CHECK(stage.holders_of(twice) == "ab");
  CHECK(stage.holders_of(once) == "?");
  CHECK(stage.plan().unreadable_files == std::vector<std::string>{"/once"});
  flip_byte(only);
  CHECK(stage.comes_to([&] { return stage.plan().unreadable_files.empty(); }, 25));
}

TEST_CASE("No change drops the last copy, and one that was delayed undoes nothing") {
  BlockStage stage(1);
  const NewBlock& block = stage.store("/a");
  const auto copies = [&] {
    const auto facts =
        result_in<queries::FactsOf>(stage.user.await(Read{.queries = {encode_query(queries::FactsOf{{block.id}})}}));
    return facts.value().front().row.value_or(store::BlockRow{}).copies;
  };
  const store::BlockCopy copy = copies().at(0);
  stage.change(store::ChangeCopies{{{block.id, copy.disk, copy.stamp, store::CopyState::none},
                                    {block.id, copy.disk, copy.stamp, store::CopyState::arriving},
                                    {block.id, copy.disk, copy.stamp - 1, store::CopyState::damaged}}});
  CHECK(copies().at(0).stamp == copy.stamp);
}

TEST_CASE("Blocks move to the members that their rule allows, and stay if there is no such member") {
  BlockStage stage(4);
  stage.change(store::Place{{.pattern = "/*", .on = "a"}});
  const NewBlock& block = stage.store("/a");
  CHECK(stage.holders_of(block) == "a");
  stage.change(store::Place{{.pattern = "/a", .on = "ssd"}});
  stage.world.run_for(5 * second_ns);
  CHECK(stage.holders_of(block) == "a");
  CHECK(stage.plan().tally.without_members == 1);
  CHECK(stage.uploader.await(SimulatedFile(stage.world, "/a", 5)).error().message.contains("--label ssd"));
  for (const char* name : {"c", "d"}) {
    stage.world.named(name).labels = {"ssd"};
    BlockStage::restart(stage.world.named(name), 4 << 20);
  }
  CHECK(stage.comes_to([&] { return stage.holders_of(block) == "cd"; }));
}

TEST_CASE("A new disk is filled until it is within ten points of the others, and then nothing moves") {
  BlockStage stage(3);
  Machine& late = stage.world.named("c");
  BlockStage::restart(late, 0);
  stage.world.run_for(3 * second_ns);
  for (int i = 0; i < 100; ++i) stage.store("/" + std::to_string(i), 30'000);
  BlockStage::restart(late, 4 << 20);
  const auto is_even = [&] {
    std::vector<double> uses;
    for (const Machine& each : stage.world.machines) {
      const DiskReport disk = each.replica->report().disk;
      uses.push_back(static_cast<double>(disk.used_bytes) / static_cast<double>(disk.capacity_bytes));
    }
    return std::ranges::max(uses) - std::ranges::min(uses) <= 0.1 && count_block_files(stage.world) == 200;
  };
  REQUIRE(stage.comes_to(is_even));
  const std::uint64_t index = stage.world.leader()->replica->report().files_index;
  stage.world.run_for(10 * second_ns);
  CHECK(stage.world.leader()->replica->report().files_index == index);
}

TEST_CASE("Full disks refuse a file, and take it as soon as another one has been removed") {
  BlockStage stage(2);
  for (const char* path : {"/a", "/b", "/c"}) stage.store(path, 1'200'000);
  const auto refused = stage.uploader.await(SimulatedFile(stage.world, "/d", 1'200'000));
  REQUIRE(!refused);
  CHECK(refused.error().code == store::ErrorCode::full);
  stage.change(counters_space());
  stage.remove("/a");
  stage.store("/d", 1'200'000);
}

TEST_CASE("A copy that was never recorded is deleted as soon as its upload is abandoned") {
  BlockStage stage(2);
  stage.store("/kept");
  const SimulatedFile file(stage.world, "/refused", 1000);
  const NewBlock& block = file.blocks.front();
  const Report report = stage.world.named("a").replica->report();
  stage.change(store::BeginUpload{file.record.upload, store::file_part("/refused")});
  stage.world.run_for(2 * second_ns);
  REQUIRE(stage.user.await(PutBlock{{report.disk.id, report.member, report.name},
                                    report.generation.id,
                                    block.id,
                                    block.bytes.size(),
                                    0,
                                    block.bytes}));
  REQUIRE(stage.holders_of(block) == "a");
  stage.change(store::AbandonUploads{{file.record.upload}});
  CHECK(stage.comes_to([&] { return stage.holders_of(block).empty(); }, 3));
}

TEST_CASE("A member cannot leave with a block that has no other place") {
  BlockStage stage(3);
  stage.change(store::Place{{.pattern = "/a", .on = "c"}});
  const NewBlock& block = stage.store("/a");
  store::Result<std::string> answer;
  const auto is_decided = [&] { return (answer = stage.user.await(Drain{"c"})) != codec::encode(false); };
  REQUIRE(stage.comes_to(is_decided));
  CHECK(answer.error().message.contains("no other place"));
  stage.change(store::Unplace{{.pattern = "/a"}});
  CHECK(stage.comes_to([&] { return is_decided() && answer; }));
  stage.world.named("c").is_gone = true;
  CHECK(stage.holders_of(block) == "ab");
}

TEST_CASE("After a recovery, copies that the rows have forgotten are taken back, and unknown blocks stay for a while") {
  BlockStage stage(3, {.former_blocks_kept_ns = 60 * second_ns});
  stage.change(store::Place{{.pattern = "/*", .failures = 0, .on = "b"}});
  const NewBlock& moved = stage.store("/moved");
  REQUIRE(stage.world.run_until([&] { return stage.world.is_calm(); }));
  Machine& behind = stage.world.named("a");
  behind.kill();
  stage.change(store::Place{{.pattern = "/*", .failures = 0, .on = "c"}});
  const NewBlock& unknown = stage.store("/unknown");
  REQUIRE(stage.comes_to([&] { return stage.holders_of(moved) == "c"; }));
  for (Machine& machine : stage.world.machines) machine.kill();
  behind.start();
  stage.recover(behind);
  // The rows say that b holds the block, and c's copy must not be dropped before b has said that it does not.
  stage.world.named("c").start();
  stage.world.run_for(GENERATE(0, 300, 5000, 5100, 5200, 5300) * millisecond_ns);
  stage.world.named("b").start();
  CHECK(stage.comes_to([&] { return stage.holders_of(moved) == "b"; }));
  User reader(stage.world);
  CHECK(read_back(reader, moved) == moved.bytes);
  CHECK(stage.holders_of(unknown) == "c");
  CHECK(stage.comes_to([&] { return stage.holders_of(unknown).empty(); }, 70));
}

TEST_CASE("A holder without a replica gives a guest exactly the rights that it was granted") {
  BlockStage stage(6);
  Machine& spare =
      *std::ranges::find(stage.world.machines, 0, [](const Machine& each) { return each.replica->report().applied; });
  stage.change(store::Place{{.pattern = "/*", .on = spare.name}});
  const NewBlock& block = stage.store("/a");
  const Holder holder{spare.replica->report().disk.id, spare.name, spare.name};
  const ReadBlock read{holder, block.id, 0, 1};
  const PutBlock put{holder, 1, {{}, 7}, block.bytes.size(), 0, block.bytes};
  User guest(stage.world, {{"guest"}});
  const auto lends = [&] { return spare.replica->lend({{"guest"}}, {block.id.upload, 0}).second.is_open(); };
  CHECK(guest.await(read).error().message.contains("m31d store grant"));
  CHECK(!lends());
  REQUIRE(stage.user.await(Grant{"guest", "", Rights::read}));
  stage.world.run_for(second_ns);
  CHECK(guest.await(read) == block.bytes);
  CHECK(lends());
  CHECK(guest.await(put).error().message.contains("may only read"));
  REQUIRE(stage.user.await(Grant{"guest", "", Rights::none}));
  stage.world.run_for(3 * second_ns);
  CHECK(!guest.await(read));
  CHECK(!lends());
}

TEST_CASE("While a majority has hardly any room for records, only deletes are taken") {
  BlockStage stage(3);
  stage.change(counters_space());
  // The state has to be so large that its reserve is more than the few pages that LMDB always has free.
  for (Machine& machine : stage.world.machines) BlockStage::restart(machine, 1 << 30);
  const SimulatedFile file(stage.world, "/small", store::chunk_bytes_max);
  const std::uint32_t part = store::file_part("/small");
  stage.change(store::BeginUpload{file.record.upload, part});
  for (std::uint32_t i = 0; i < 192; ++i) {
    const store::Chunk chunk{store::chunk_key(part, file.record.upload, i), file.blocks.front().bytes};
    stage.change(store::PutChunks{{&chunk, 1}});
  }
  REQUIRE(stage.world.run_until([&] { return stage.world.is_calm(); }));
  const auto limit_all = [&](std::uint64_t more_bytes) {
    for (Machine& machine : stage.world.machines)
      BlockStage::restart(machine, machine.replica->report().used_bytes + more_bytes);
    stage.world.run_for(4 * second_ns);
  };
  limit_all(128 << 10);
  const auto refused = stage.user.await(increment_of({1}));
  REQUIRE(!refused);
  CHECK(refused.error().message.contains("only takes deletes"));
  stage.remove("/nothing");
  limit_all(2 << 20);
  CHECK(incremented(stage.user.await(increment_of({1}))) == 1);
}

}  // namespace m31::tests
