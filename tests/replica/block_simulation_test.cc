// Random faults while files are stored, replaced and removed. tests/README.md says how to run more seeds.
#include <catch2/catch.hpp>
#include <cstdio>

#include "store/backup/snapshot.h"
#include "store/files/block_rows.h"
#include "tests/replica/faults.h"
#include "tests/replica/stored_files.h"
#include "tests/support/seed.h"

namespace m31::tests {
namespace {

constexpr std::uint64_t faulty_for_files_ns = 12 * second_ns, usual_block_seeds = 100;
constexpr std::size_t labelled_machines = 2;

class FileWorkload {
 public:
  explicit FileWorkload(World& world) : world_(world) {
    for (const char* path : {"/a", "/b", "/ssd/a", "/safe/a"}) go_on(writers_.emplace_back(world, path));
    watch();
  }

  void stop() { is_stopping_ = true; }
  bool has_stopped() const { return busy_ == 0; }

  // Returns whether each block that a row names could lose any one disk.
  bool has_spare_copies() {
    auto snapshot = store::Snapshot::open(world_.leader()->directory + "/replica");
    if (!snapshot) return false;
    store::Tables tables(snapshot->txn);
    return std::ranges::all_of(files_, [&](const SimulatedFile& file) {
      return std::ranges::all_of(file.blocks, [&](const NewBlock& block) {
        const auto row = store::find_block(tables, block.id);
        return !row || (held_and_sound(block, *row) >= 2 && held_and_sound(block, *row) == row->copies.size());
      });
    });
  }

  void damage_a_copy() {
    const SimulatedFile* const file = writers_[world_.below(writers_.size())].stored;
    if (!file || !world_.is_calm() || !has_spare_copies()) return;
    const auto copies = copies_on_disks(world_, file->blocks.front());
    if (copies.empty()) return;
    const CopyOnDisk& copy = copies[world_.below(copies.size())];
    world_.note("damage a block of " + std::string(file->record.path()) + " at " + copy.machine->name);
    world_.one_in(2) ? flip_byte(copy.path) : void(std::filesystem::remove(copy.path));
  }

  // What was in doubt is decided by now.
  void learn_outcomes(User& user) {
    for (Writer& writer : writers_) {
      const auto found =
          result_in<queries::FindFile>(user.await(Read{.queries = {encode_query(queries::FindFile{writer.path})}}));
      const store::UploadId upload = found.value_or(std::nullopt).value_or(store::FileRecord{}).upload;
      const auto file = std::ranges::find(files_, upload, [](const SimulatedFile& each) { return each.record.upload; });
      if (!found || (writer.stored && writer.stored->record.upload != upload))
        world_.violate(writer.path + " was lost");
      writer.stored = file == files_.end() ? nullptr : &*file;
    }
  }

  // Returns whether each block has the copies that its rule asks for, and there is no other file.
  bool is_tidy() {
    std::size_t expected = 0;
    for (const Writer& writer : writers_) {
      for (const NewBlock& block : blocks_of(writer)) {
        const auto allowed = static_cast<std::size_t>(std::ranges::count_if(world_.machines, [&](const Machine& each) {
          return !each.is_gone && (!writer.path.starts_with("/ssd") || !each.labels.empty());
        }));
        const std::size_t copies = std::min<std::size_t>(writer.path.starts_with("/safe") ? 3 : 2, allowed);
        if (sound_copies(world_, block) != copies) return false;
        expected += copies;
      }
    }
    return count_block_files(world_) == expected;
  }

  void read_all(User& user) {
    for (const Writer& writer : writers_)
      for (const NewBlock& block : blocks_of(writer))
        if (read_back(user, block) != block.bytes) world_.violate(writer.path + " cannot be read back");
  }
  std::size_t acknowledged = 0;

 private:
  struct Writer {
    Writer(World& world, std::string given) : path(std::move(given)), uploader(world), remover(world) {
      uploader.pause_ns_max = second_ns;
    }
    const std::string path;
    Uploader uploader;
    User remover;
    const SimulatedFile* stored = nullptr;  // It is null while the path may have any file, or none.
  };

  static std::span<const NewBlock> blocks_of(const Writer& writer) {
    return writer.stored ? std::span(writer.stored->blocks) : std::span<const NewBlock>();
  }

  std::size_t held_and_sound(const NewBlock& block, const store::BlockRow& row) {
    return static_cast<std::size_t>(std::ranges::count_if(copies_on_disks(world_, block), [&](const CopyOnDisk& copy) {
      const store::DiskId disk = copy.machine->is_up() ? copy.machine->replica->report().disk.id : 0;
      const auto named = std::ranges::find(row.copies, disk, &store::BlockCopy::disk);
      return copy.is_sound && named != row.copies.end() && named->state == store::CopyState::held;
    }));
  }

  void go_on(Writer& writer) {
    if (is_stopping_) return;
    ++busy_;
    world_.at(world_.now_ns() + world_.below(3 * second_ns),
              [this, &writer] { world_.one_in(6) ? remove(writer) : replace(writer); });
  }

  void remove(Writer& writer) {
    writer.stored = nullptr;
    writer.remover.ask(write_of({store::RemoveFiles{{&writer.path, 1}}}), [this, &writer](const auto& answer) {
      --busy_;
      if (answer) go_on(writer);  // Otherwise it might still remove the next file.
    });
  }

  // A file may have had a single copy while members were silent, so it is given up if a disk was lost meanwhile.
  void replace(Writer& writer) {
    const bool is_large = world_.one_in(12);
    const SimulatedFile& file =
        files_.emplace_back(world_, writer.path, is_large ? 5 * store::chunk_bytes_max + 9 : 1 + world_.below(2000),
                            world_.one_in(2) ? 2 : 6);
    const auto may_finish = [this, &writer, lost = world_.disks_lost] {
      if (world_.disks_lost != lost || world_.one_in(6)) return false;
      writer.stored = nullptr;
      return true;
    };
    writer.uploader.store(file, may_finish, [this, &writer, &file](const store::Result<void>& done) {
      world_.note(writer.path + (done ? " was stored" : ": " + done.error().message));
      if (done) writer.stored = &file;
      acknowledged += done.has_value();
      --busy_;
      go_on(writer);
    });
  }

  void watch() {
    for (const Writer& writer : writers_)
      for (const NewBlock& block : blocks_of(writer))
        if (sound_copies(world_, block) == 0) world_.violate("the last copy of a block of " + writer.path + " is gone");
    for (const SimulatedFile& file : files_)
      if (file.record.path().starts_with("/ssd"))
        for (const CopyOnDisk& copy : copies_on_disks(world_, file.blocks.front()))
          if (copy.machine->labels.empty()) world_.violate("a block lies outside its rule");
    world_.at(world_.now_ns() + 250 * millisecond_ns, [this] { watch(); });
  }

  World& world_;
  std::deque<Writer> writers_;
  std::deque<SimulatedFile> files_;
  int busy_ = 0;
  bool is_stopping_ = false;
};

struct SimulatedFiles {
  std::string violation, trace;
  std::size_t acknowledged = 0;
};

SimulatedFiles simulate_files(std::uint64_t seed) {
  const Tuning tuning{.log_bytes_max = seed % 4 == 0 ? UINT64_MAX : 1,
                      .snapshot_piece_bytes = 32 << 10,
                      .replace_after_ns = 2 * second_ns,
                      .expire_every_ns = second_ns,
                      .grace_ns = (seed % 3 == 0 ? 1 : 3) * second_ns,
                      .scrub_every_ns = 4 * second_ns};
  World world(seed, 3 + seed % 4, tuning);
  for (Machine& machine : world.machines) {
    machine.kill();
    machine.disk_bytes_max = 12 << 20;
    if (machine.name[0] < static_cast<char>('a' + labelled_machines)) machine.labels = {"ssd"};
    machine.start();
  }
  User user(world);
  world.create_store();
  if (!user.await(write_of(
          {store::Place{{.pattern = "/ssd/**", .on = "ssd"}}, store::Place{{.pattern = "/safe/**", .failures = 2}}})))
    world.violate("the rules were not added");
  FileWorkload workload(world);
  Faults faults(world);
  faults.may_wipe = [&] { return workload.has_spare_copies(); };
  for (const std::uint64_t end_ns = world.now_ns() + faulty_for_files_ns;
       world.now_ns() < end_ns && world.violation.empty();) {
    world.run_for(world.below(3 * second_ns));
    faults.wipes() && world.one_in(3) ? workload.damage_a_copy() : faults.cause_one();
  }
  faults.end();
  workload.stop();
  if (!world.run_until([&] { return workload.has_stopped() && faults.has_ended() && world.is_calm(); },
                       120 * second_ns))
    world.violate("the replicas do not recover");
  workload.learn_outcomes(user);
  // A clock that was set forward has stamped uploads with a time that the others only reach much later.
  for (Machine& machine : world.machines) machine.clock_offset_ns = 600 * second_ns;
  for (int seconds = 0; world.violation.empty() && !workload.is_tidy(); ++seconds) {
    world.run_for(second_ns);
    if (seconds == 60) world.violate("the blocks do not get their copies, or garbage stays");
  }
  workload.read_all(user);
  return {world.violation, world.trace, workload.acknowledged};
}

}  // namespace

TEST_CASE("Under faults, no last copy of a block is deleted, copies return, and garbage goes") {
  const std::uint64_t first = seed(), count = rounds(usual_block_seeds);
  std::size_t acknowledged = 0;
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    const SimulatedFiles simulated = simulate_files(seed);
    if (count == 1) std::fputs(simulated.trace.c_str(), stdout);
    INFO("seed " << seed);
    CHECK(simulated.violation == "");
    if (!simulated.violation.empty() && count <= usual_block_seeds) return;
    acknowledged += simulated.acknowledged;
  }
  CHECK(acknowledged >= 4 * (count - 1));
}

}  // namespace m31::tests
