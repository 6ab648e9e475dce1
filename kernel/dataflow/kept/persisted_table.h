// PersistedTable: the owner's side of a table whose segments are the parcels of one stage of an exchange. Its depots
// end with it. Its functions block, and throw RowsLost.
//
// One fibril loads it. After that, any thread may use it.
#pragma once

#include <mutex>

#include "kernel/dataflow/exchange/split_repeater.h"
#include "kernel/vm/packed_list.h"

namespace m31::dataflow {

// Returns a summary and a parcel (parcels.h). Equal rows give equal bytes, so that a repetition can be checked.
std::string part_of_table(const vm::ColumnTable& table);

inline constexpr std::string_view rows_stay_in_shell =
    "sys.persist: this table stays in the shell, because its rows are not all records with the same columns and plain "
    "cells; choose the columns first, as in `json({id: Int})` or `map(r => {r.id})`";

class PersistedTable final : public DistantTable, public vm::DistantRows {
 public:
  explicit PersistedTable(const types::Type* item) : item_(item) {}

  // ---- while it is loaded
  bool begin_exchange(FlowRun& flow, vm::Fibril& owner);  // See FlowRun::offer_exchange.
  bool has_begun() const { return shuffle_ != nullptr; }
  // So many items that are in no segment come before these rows.
  void add(std::string_view part, std::size_t loose_items);
  // Returns all rows, with the items of the ordinary list in args[0] among them.
  vm::Slot finish(NativeCall& call);

  // ---- afterwards
  vm::ColumnTable fetch(std::size_t first, std::size_t count, std::span<const std::uint32_t> fields) override;
  words::RowStream* scan();                                                                  // It has one count.
  std::string lookup_for(std::size_t segment, std::span<const std::uint32_t> fields) const;  // It does not block.
  // The second makes no lost segment again. It is for the threads of mappers, which that would need.
  std::string bytes_of(std::size_t segment, std::span<const std::uint32_t> fields);
  std::string bytes_unless_lost(std::size_t segment, std::span<const std::uint32_t> fields);

  std::uint64_t loss_count() override;
  NativeStatus complete(NativeCall&) override { return make_whole(), NativeStatus::done; }
  SentTable sent() const override { return {identity()}; }
  vm::DepotProxies& depots() const override { return shuffle_->exchange()->depots(); }
  bool is_copied() const override { return false; }

 private:
  struct Segment {
    std::size_t first_row = 0, end_row = 0, loose_items = 0;
    std::shared_ptr<const vm::ColumnTable> shape;
    std::vector<std::uint64_t> column_ends;
  };
  struct Fetched {
    std::size_t segment = SIZE_MAX;
    std::vector<std::uint32_t> fields;
    vm::ColumnTable table;
  };
  std::unique_lock<std::timed_mutex> lock_exchange();
  std::uint64_t make_whole();  // Returns how often the places have changed.
  void note_places();
  std::string ask_for(std::size_t segment, std::span<const std::uint32_t> fields);  // It is empty after a loss.
  vm::ColumnTable read(std::size_t segment, std::span<const std::uint32_t> fields);
  vm::Slot with_loose_items(NativeCall& call);

  const types::Type* const item_;
  std::vector<Segment> segments_;
  std::vector<unsigned> key_kinds_;
  std::shared_ptr<vm::MapperProxies> agents_;
  words::Counted<vm::ChunkSource> origin_;

  std::timed_mutex exchange_mutex_;  // It guards the next two, and is held while lost segments are made again.
  std::shared_ptr<Shuffle> shuffle_;
  std::uint64_t version_ = 0;

  mutable std::mutex mutex_;  // It guards the rest.
  std::vector<depot::Source> sources_;
  std::vector<vm::MapperProxies::KeptParcel> parcels_;
  Fetched last_;  // A loop asks for a few rows at a time.
};

}  // namespace m31::dataflow
