// Files on the simulated store: a writer that uses the real BlockPlacing, and a look at the rows and at the disks.
#pragma once

#include <filesystem>

#include "runtime/shared_store/client/block_placing.h"
#include "tests/replica/counters.h"

namespace m31::tests {

// Its blocks may be much smaller than those of a shell, which the store does not mind.
struct SimulatedFile {
  SimulatedFile(World& world, std::string path, std::size_t size_bytes,
                std::uint32_t chunks_of_block = store::block_chunks);
  store::FileRecord record;
  std::vector<NewBlock> blocks;
};

class Uploader {
 public:
  explicit Uploader(World& world) : world_(world), user_(world) {}

  using Done = std::function<void(const store::Result<void>&)>;
  // It stops before the file's record is written if `may_finish` returns false, as a writer that is killed does.
  void store(const SimulatedFile& file, std::function<bool()> may_finish, Done done);
  store::Result<void> await(const SimulatedFile& file);  // It runs the world until the file is stored.
  std::uint64_t pause_ns_max = 0;                        // between two steps

 private:
  void write(const store::Change& change, const Done& done);
  void next_block();
  void step();

  World& world_;
  User user_;
  const SimulatedFile* file_ = nullptr;
  std::size_t next_ = 0;
  std::unique_ptr<BlockPlacing> placing_;
  std::function<bool()> may_finish_;
  Done done_;
};

struct CopyOnDisk {
  Machine* machine = nullptr;
  std::filesystem::path path;
  bool is_sound = false;
};
// It includes members that are down, but not those that are gone.
std::vector<CopyOnDisk> copies_on_disks(World& world, const NewBlock& block);
std::size_t sound_copies(World& world, const NewBlock& block);
std::size_t count_block_files(World& world);
void flip_byte(const std::filesystem::path& path);

// Returns the block's bytes as a client gets them from the holders that the leader names, or an error.
store::Result<std::string> read_back(User& user, const NewBlock& block);

}  // namespace m31::tests
