// Readers: runs queries on a replica's state, on any number of threads at once. Its functions block.
#pragma once

#include <atomic>
#include <mutex>

#include "runtime/shared_store/placement/placement.h"
#include "store/lmdb_store.h"

namespace m31::runtime::replication {

class Readers {
 public:
  explicit Readers(std::shared_ptr<store::lmdb::Environment> environment) : environment_(std::move(environment)) {}

  // Returns the answer to a Read, or nothing if it would be too large. `known` may have results for some queries.
  std::optional<std::string> run(const Read& read, const store::Redundancy& redundancy, const Disks& disks,
                                 std::span<const std::optional<std::string>> known);
  // Does a bounded amount of work on the index, which is each replica's own. Returns whether there are more
  // entries of dropped attributes to remove.
  bool tend_index(bool removes_dropped);
  bool is_index_behind();
  // Returns whether a reader has seen an index in the state. It does not block.
  bool has_index() const { return has_index_; }
  // See the functions of LmdbStore. The last one does not block.
  std::vector<std::uint32_t> indexed_spaces();
  void want_indexes(const std::vector<std::uint32_t>& spaces);
  void limit_index(std::uint64_t store_bytes_max) { store_bytes_max_ = store_bytes_max; }

 private:
  std::unique_ptr<store::LmdbStore> take();
  void give_back(std::unique_ptr<store::LmdbStore> reader);

  const std::shared_ptr<store::lmdb::Environment> environment_;
  std::atomic<std::uint64_t> store_bytes_max_ = UINT64_MAX;
  std::atomic<bool> has_index_ = false;
  std::mutex mutex_;  // guards:
  std::vector<std::unique_ptr<store::LmdbStore>> idle_;
};

}  // namespace m31::runtime::replication
