// PartitionTask: the `_Partition` that a function of the library reduces (share/m31/partitions.m31). It supplies the
// records, and takes the resulting items. It is used by one fibril, which is a reducer's or the owner.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>

#include "kernel/words/partitions/findings.h"
#include "kernel/words/partitions/partition_set.h"

namespace m31::words {

class PartitionTask final : public NativeObject {
 public:
  PartitionTask(std::shared_ptr<const PartitionSet> set, std::span<const Partition* const> partitions,
                std::shared_ptr<Findings> findings);
  // The owner must not wait for the disk, and passes the items to `sorter` itself. A reducer that has failed on the
  // same partition may have delivered the first ones.
  void give_to_owner(Counted<StreamSorter> sorter, std::uint64_t delivered_count);

  // Its result is a list of the next (position, key, value) before the position `end`, which is empty if none is left.
  NativeStatus next_records(NativeCall& call, std::uint64_t end);
  // Its result is a list of the key that makes this partition large, if there is one and it has been read.
  NativeStatus heavy_key(NativeCall& call);
  void reach(std::uint64_t stage, vm::Held mark, bool is_backwards);
  // These are lists. Without marks, the items are only counted.
  NativeStatus deliver(NativeCall& call, vm::Held items, vm::Held marks);

  Findings& findings() const { return *findings_; }
  StagePlace place() const;
  std::uint64_t delivered_count() const { return delivered_count_; }

 private:
  struct Fetcher;
  NativeStatus fetch(NativeCall& call);
  Slot unpack(NativeCall& call, const KeyedRecord& record);

  const std::shared_ptr<Fetcher> fetcher_;
  const std::shared_ptr<Findings> findings_;
  Counted<StreamSorter> owners_sorter_;
  FlatTypes types_;
  std::string_view unread_;
  std::optional<std::uint32_t> heavy_hash_;
  std::string heavy_key_;
  std::uint64_t stage_ = 0, delivered_count_ = 0, repeated_count_ = 0;
  KeyBytes key_bytes_;
  RecordBytes mark_;
  bool is_backwards_ = false;
};

}  // namespace m31::words
