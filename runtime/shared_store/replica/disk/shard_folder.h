// ShardFolder: the directory in which a member keeps its copies of shards.
//
//   id                              the disk's id, as in a BlockFolder, which is written with the first copy
//   GENERATION/SPACE-NUMBER-NAME/   a copy, which is a store
//   GENERATION/former               says since when another generation has been the present one
//   *.tmp                           a copy that is arriving, or one that is being deleted
//
// Its functions block.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "runtime/shared_store/protocol/shard_messages.h"
#include "store/store.h"

namespace m31::runtime::replication {

class ShardFolder {
 public:
  ShardFolder(std::string path, store::DiskId disk) : path_(std::move(path)), disk_(disk) {}

  struct Place {
    GenerationId generation = 0;
    ShardId shard;
    std::uint64_t name = 0;
  };
  std::string path_of(const Place& place) const;
  std::string temporary_path(std::uint64_t random) const;
  // Returns the copies in the order of their names. What is temporary is deleted.
  std::vector<Place> list() const;

  // Makes the directory `from` the copy at this place, durably.
  store::Result<void> install(const std::string& from, const Place& place) const;
  // It only renames the copy, which is quick. The caller deletes what the result names.
  std::string set_aside(const Place& place, std::uint64_t random) const;
  static void remove_all(const std::string& path);

  // Returns when it was first called for the generation, unless that has been noted as present since.
  std::uint64_t former_since_ns(GenerationId generation, std::uint64_t wall_ns) const;
  void note_present(GenerationId generation) const;
  void remove_if_empty(GenerationId generation) const;

 private:
  std::string folder_of(GenerationId generation) const;

  const std::string path_;
  const store::DiskId disk_;
};

}  // namespace m31::runtime::replication
