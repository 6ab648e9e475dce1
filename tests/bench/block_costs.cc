// What the rows of many blocks on many members cost the leader. It runs the real state machine and the real planner,
// and simulates the members, which have no files. Usage: block_costs DIRECTORY MEMBERS FILES; each file has 64 blocks,
// which is about 1 GiB.
#include <fmt/format.h>

#include <chrono>
#include <cstdlib>
#include <random>

#include "runtime/shared_store/queries/block_queries.h"
#include "store/files/block_rows.h"
#include "store/files/files.h"

namespace {

using namespace m31::runtime::replication;
namespace codec = m31::codec;
namespace store = m31::store;

constexpr std::uint32_t blocks_of_file = 64;
constexpr std::uint64_t file_bytes = std::uint64_t{blocks_of_file} * store::block_chunks * store::chunk_bytes_max;
constexpr std::size_t files_at_once = 256;

template <class Work>
double seconds_of(Work work) {
  const auto began = std::chrono::steady_clock::now();
  work();
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
}

class SimulatedLeader {
 public:
  SimulatedLeader(const std::string& directory, std::size_t members) : files_(store::Files::open(directory).value()) {
    disks_.is_complete = true;
    disks_.all.reserve(members);
    for (store::DiskId id = 1; id <= members; ++id)
      disks_.all.push_back({.holder = {id, std::string(40, 'k'), fmt::format("node{}", id)},
                            .report = {.id = id, .capacity_bytes = std::uint64_t{1} << 40},
                            .answers = true});
  }

  void store_files(std::size_t count) {
    double choosing_s = 0, applying_s = 0;
    for (std::size_t first = 0; first < count; first += files_at_once) {
      std::vector<store::Change> changes;
      choosing_s += seconds_of([&] {
        for (std::size_t i = first; i < std::min(count, first + files_at_once); ++i) add_file(i, changes);
      });
      applying_s += seconds_of([&] { files_->commit(std::move(changes)).value(); });
    }
    blocks_ = static_cast<double>(count) * blocks_of_file;
    fmt::print("{} members with {:.1f} TB in {} blocks, and two copies of each\n", disks_.all.size(),
               static_cast<double>(count * file_bytes) / 1e12, blocks_);
    fmt::print("for each block: {:.0f} bytes of state, {:.1f} us to choose its holders, {:.1f} us to record it\n",
               static_cast<double>(files_->environment()->used_bytes()) / blocks_, choosing_s / blocks_ * 1e6,
               applying_s / blocks_ * 1e6);
  }

  void locate_all() {
    Layouts layouts;
    const double seconds = seconds_of([&] {
      look([&](store::Tables& tables) {
        for (const store::UploadId& upload : uploads_)
          store::each_block_of(tables, upload, [&, &blocks = layouts.blocks.emplace_back()](auto& id, auto& row) {
            blocks.push_back({id.first_chunk, row});
            return true;
          });
      });
    });
    fmt::print("for each block: {:.2f} us to locate it, in an answer of {:.0f} bytes\n", seconds / blocks_ * 1e6,
               static_cast<double>(codec::encode(layouts).size()) / blocks_);
  }

  // The holders carry out all orders of one plan before the next is made.
  void lose_member() {
    disks_.all.front().answers = false;
    disks_.all.front().is_lost = true;
    std::size_t plans = 0, copies = 0;
    double planning_s = 0;
    for (bool is_done = false; !is_done; ++plans) {
      BlockPlan plan;
      planning_s +=
          seconds_of([&] { look([&](store::Tables& tables) { plan = plan_blocks(tables, disks_, random_()); }); });
      is_done = plan.changes.empty();
      if (is_done) continue;
      files_->commit(std::move(plan.changes)).value();
      copies += hold_ordered_copies();
    }
    fmt::print("after the loss of a member: {} copies in {} plans, the last of which finds nothing to do\n", copies,
               plans);
    fmt::print("for each block: {:.2f} us in a plan\n", planning_s / static_cast<double>(plans) / blocks_ * 1e6);
  }

  void print_report_size() const {
    const KnownDisk& disk = disks_.all.back();
    const Seat seat{.member = disk.holder.member, .name = disk.holder.name};
    const Report report{.member = seat.member, .name = seat.name, .seats = std::vector(4, seat), .disk = disk.report};
    fmt::print("a member's report, with three voters and a learner: {} bytes\n", codec::encode(report).size());
  }

 private:
  template <class Look>
  void look(Look at) {
    auto txn = files_->environment()->read().value();
    store::Tables tables(txn);
    at(tables);
  }

  void add_file(std::size_t number, std::vector<store::Change>& changes) {
    store::FileRecord file{.size_bytes = file_bytes, .labels = {{"path", fmt::format("/corpus/{}.txt", number)}}};
    for (char& byte : file.upload) byte = static_cast<char>(random_());
    uploads_.push_back(file.upload);
    changes.emplace_back(store::BeginUpload{file.upload, store::file_part(file.path())});
    for (std::uint32_t first = 0; first < file.chunk_count(); first += store::block_chunks) {
      const std::uint64_t size_bytes = store::size_of_block(file_bytes, first, store::block_chunks);
      const auto holders = choose_holders(disks_, {}, file.path(), size_bytes, {}, random_()).value().holders;
      changes.emplace_back(
          store::AddBlock{{file.upload, first}, store::block_chunks, size_bytes, {holders[0].disk, holders[1].disk}});
    }
    changes.emplace_back(store::PutFile{file});
  }

  std::size_t hold_ordered_copies() {
    store::ChangeCopies held;
    look([&](store::Tables& tables) {
      store::each_block(tables, [&](const store::BlockId& id, const store::BlockRow& row) {
        for (const store::BlockCopy& copy : row.copies)
          if (copy.state == store::CopyState::arriving)
            held.changes.push_back({id, copy.disk, copy.stamp, store::CopyState::held});
        return true;
      });
    });
    files_->commit({held}).value();
    return held.changes.size();
  }

  std::unique_ptr<store::Files> files_;
  Disks disks_;
  std::vector<store::UploadId> uploads_;
  std::mt19937_64 random_{1};
  double blocks_ = 0;
};

}  // namespace

int main(int argc, char** argv) try {
  const std::size_t members = argc == 4 ? std::strtoull(argv[2], nullptr, 10) : 0;
  if (members < 3) return 2;
  SimulatedLeader leader(argv[1], members);
  leader.store_files(std::strtoull(argv[3], nullptr, 10));
  leader.locate_all();
  leader.lose_member();
  leader.print_report_size();
} catch (const std::exception& error) {
  std::fprintf(stderr, "%s\n", error.what());
  return 1;
}
