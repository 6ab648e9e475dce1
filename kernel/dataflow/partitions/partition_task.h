// PartitionTask: the `_Partition` that a function of the library reduces (share/m31/partitions.m31). It supplies the
// records, and takes the resulting items. It is used by one fibril, which is a reducer's or the owner.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>

#include "kernel/dataflow/partitions/findings.h"
#include "kernel/dataflow/partitions/partition_set.h"

namespace m31::dataflow {

class PartitionTask final : public words::NativeObject {
 public:
  struct Progress {
    std::uint64_t delivered_count = 0;
    std::string heavy_key;  // This is one of its records.
  };

  PartitionTask(std::shared_ptr<const PartitionSet> set, std::span<const Partition* const> partitions,
                std::shared_ptr<Findings> findings);
  // This is for a reducer in another process. `next_block` is as for a PartitionReader.
  PartitionTask(std::function<std::string_view()> next_block, FlatTypes types, std::shared_ptr<Findings> findings)
      : next_block_(std::move(next_block)), findings_(std::move(findings)), types_(std::move(types)) {}
  // The owner must not wait for the disk, and passes the items to `sorter` itself. A reducer that has failed on the
  // same partition may have delivered the first ones.
  void give_to_owner(words::Counted<StreamSorter> sorter, Progress before);

  // Its result has the positions, the keys and the columns of the next records before the position `end`.
  NativeStatus next_records(NativeCall& call, std::uint64_t end);
  // Its result is a list of the key that makes this partition large, if there is one and a reducer has read it.
  NativeStatus heavy_key(NativeCall& call);
  // A stage that takes its items backwards is passed as a negative number.
  void reach(std::int64_t stage, vm::Held mark);
  void reach(std::int64_t stage, std::uint64_t position) {
    stage_ = stage;
    position_ = position;
    mark_.clear();
  }
  // These are lists. Without marks, the items are only counted.
  NativeStatus deliver(NativeCall& call, vm::Held items, vm::Held marks);

  Findings& findings() const { return *findings_; }
  StagePlace place() const;
  Progress progress() const { return {delivered_count_, heavy_key_}; }

 private:
  struct Fetcher;
  NativeStatus fetch(NativeCall& call);

  const std::shared_ptr<Fetcher> fetcher_;
  const std::function<std::string_view()> next_block_;
  const std::shared_ptr<Findings> findings_;
  words::Counted<StreamSorter> owners_sorter_;
  FlatTypes types_;
  std::string_view unread_;
  std::optional<std::uint32_t> heavy_hash_;
  std::string heavy_key_;
  std::int64_t stage_ = 0;
  std::uint64_t position_ = 0, delivered_count_ = 0, repeated_count_ = 0;
  KeyBytes key_bytes_;
  RecordBytes mark_;
};

}  // namespace m31::dataflow
