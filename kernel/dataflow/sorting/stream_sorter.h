// StreamSorter: sorts the items of a stream for share/m31/external_sorts.m31, in the same order as the sorts of lists.
// In a mapper it only makes records, which it hands to the owner's sorter.
//
// `kept` is the list of the items that cannot leave the heap.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "kernel/dataflow/exchange/early_parts.h"
#include "kernel/dataflow/keyed/order_check.h"
#include "kernel/dataflow/sorting/external_sort.h"
#include "kernel/dataflow/sorting/item_records.h"
#include "kernel/words/streams/native_state.h"

namespace m31::dataflow {

class StreamSorter final : public words::NativeObject {
 public:
  StreamSorter(ItemRecords records, bool is_in_mapper) : records_(std::move(records)), is_in_mapper_(is_in_mapper) {}

  // `kept` is a register of the call. The result says whether this was the first item.
  NativeStatus add(NativeCall& call, Slot& kept, Slot item, Slot key);
  NativeStatus may_lead(NativeCall& call, Slot key, std::size_t count);  // Otherwise the item is not added.
  bool keeps_equals_together() const { return records_.keeps_equals_together(); }
  std::string take_part();
  NativeStatus add_part(NativeCall& call, const data::Text& part);
  void clear() { sort_.reset(); }  // Frees the records that were passed on, as those of all parts are.
  // Its result is a list of the next items, which is empty at the end.
  NativeStatus next(NativeCall& call, Slot kept);

  // ---- for an exchange
  void consider_exchange(FlowRun& flow, vm::Fibril& fibril);  // It has to be called before records are passed on.
  // Returns a further stage, in which it sorts from now on, or null if it may not. REQUIRES: it has no records.
  std::shared_ptr<Shuffle> sort_in(std::shared_ptr<Exchange> exchange, std::shared_ptr<ParcelSupplier> supplier,
                                   vm::Fibril& fibril);
  // Returns null unless the records have not been read, and depots can put them into their final order.
  std::shared_ptr<Shuffle> unread_shuffle() const;
  NativeStatus pass_block_on(NativeCall& call);
  const ItemRecords& records() const { return records_; }

 private:
  Shuffle::Purpose purpose(std::shared_ptr<vm::Scratch> scratch, bool has_fixed_numbers) const;
  bool begin_exchange(const std::shared_ptr<vm::Scratch>& scratch, FlowRun& flow, vm::Fibril& fibril);
  void keep(data::Text block, std::size_t count);
  NativeStatus make_room(NativeCall& call);
  NativeStatus end_input(NativeCall& call);
  NativeStatus fetch(NativeCall& call, RecordSort& sort);
  NativeStatus sort_again(NativeCall& call, const vm::Root& kept);
  bool is_block_full() const;

  ItemRecords records_;
  OrderCheck check_;
  const bool is_in_mapper_;
  std::string block_;  // These records have not been passed on yet.
  std::size_t block_count_ = 0;
  std::unique_ptr<RecordSort> sort_;        // It is null as long as there are few records.
  std::unique_ptr<RecordSort> first_sort_;  // If the places were guessed wrongly, it is read into `sort_`.
  EarlyParts early_parts_;
  std::uint64_t passed_bytes_ = 0;
  enum class Phase : std::uint8_t { adding, sorting_again, reading } phase_ = Phase::adding;
  std::string sorted_;
  std::string_view unread_;  // This is the rest of `sorted_`.
};

}  // namespace m31::dataflow
