// BlockShelf: the blocks that this member has on its disk, and the reads and writes of them, which run on other
// threads. It knows nothing of the rows.
#pragma once

#include <functional>
#include <map>

#include "runtime/shared_store/replica/disk/block_folder.h"
#include "runtime/shared_store/replica/host/host.h"

namespace m31::runtime::replication {

class BlockShelf {
 public:
  BlockShelf(Host& host, const std::string& directory);

  enum class Health : std::uint8_t { unchecked, sound, damaged };
  struct Shelved {
    BlockFile file;
    Health health = Health::unchecked;
    std::uint64_t version = 0;  // of the shelf, when the block was last written or vouched for
  };
  const std::map<store::BlockId, Shelved>& all() const { return blocks_; }
  const Shelved* find(const store::BlockId& block) const;
  const Shelved* find_with(const store::UploadId& upload, std::uint32_t chunk) const;  // It skips damaged ones.
  std::uint64_t version() const { return version_; }
  bool take_damage() { return std::exchange(has_new_damage_, false); }  // It returns whether any was found meanwhile.

  BlockFolder& folder() const { return *folder_; }
  std::uint64_t lineage_in(GenerationId generation) const { return generation ^ folder_->id(); }
  std::uint64_t used_bytes() const { return used_bytes_; }
  // `free_bytes` is how much of the file system blocks may take, and `bytes_max` how much they may have in all.
  void set_limits(std::uint64_t free_bytes, std::uint64_t bytes_max);
  std::uint64_t capacity_bytes() const;

  // It fails as `conflict` while another job works on the block, and is then worth repeating.
  using Written = std::function<void(store::Result<void>)>;
  void write(const BlockFile& file, std::uint64_t at, std::string chunks, const Written& done);
  void read(const store::BlockId& block, std::uint32_t chunk, std::uint32_t count,
            const std::function<void(store::Result<std::string>)>& done);
  void verify(const store::BlockId& block, const std::function<void(bool is_sound)>& done);
  // It keeps a block that was written after the shelf had this version, as the reason for removing it may be outdated.
  void remove(const store::BlockId& block, std::uint64_t version);
  void move(const store::BlockId& block, std::uint64_t lineage);
  void tick();

 private:
  struct Incoming {
    BlockFile file;
    std::uint64_t received_bytes = 0, touched_ns = 0;
    bool is_busy = false;
  };
  store::Result<void> admit(const BlockFile& file, std::uint64_t at, std::size_t bytes);
  void shelve(const BlockFile& file, Health health);
  void note_health(const Shelved& read, Health health);
  template <class Remove>
  void remove_file(const BlockFile& file, Remove remove);

  Host& host_;
  const std::shared_ptr<BlockFolder> folder_;
  Jobs jobs_;
  std::map<store::BlockId, Shelved> blocks_;
  std::map<store::BlockId, Incoming> incoming_;  // A block that is being removed is here too, and busy.
  std::uint64_t version_ = 0, used_bytes_ = 0, capacity_bytes_ = 0, failed_until_ns_ = 0;
  bool has_new_damage_ = false;
};

}  // namespace m31::runtime::replication
