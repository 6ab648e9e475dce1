// StreamSorter: sorts the items of a stream for share/m31/sorting_words.m31, in the same order as the sorts of lists.
// In a mapper it only makes records, which it hands to the owner's sorter.
//
// `kept` is the list of the items that cannot leave the heap.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "kernel/words/sorting/external_sort.h"
#include "kernel/words/sorting/item_records.h"
#include "kernel/words/streams/native_state.h"

namespace m31::words {

class StreamSorter final : public NativeObject {
 public:
  StreamSorter(ItemRecords records, bool is_in_mapper) : records_(std::move(records)), is_in_mapper_(is_in_mapper) {}

  // `kept` is a register of the call.
  NativeStatus add(NativeCall& call, Slot& kept, Slot item, Slot key);
  bool keeps_equals_together() const { return records_.keeps_equals_together(); }
  std::string take_part();
  NativeStatus add_part(NativeCall& call, const data::Text& part);
  void clear() { sort_.reset(); }  // REQUIRES: only parts were added.
  // Its result is a list of the next items, which is empty at the end.
  NativeStatus next(NativeCall& call, Slot kept);

 private:
  NativeStatus make_room(NativeCall& call);
  NativeStatus pass_block_on(NativeCall& call);
  NativeStatus end_input(NativeCall& call);
  NativeStatus fetch(NativeCall& call, ExternalSort& sort);
  NativeStatus sort_again(NativeCall& call, const vm::Root& kept);
  bool is_block_full() const;

  ItemRecords records_;
  const bool is_in_mapper_;
  std::string block_;  // These records have not been passed on yet.
  std::size_t block_count_ = 0;
  std::unique_ptr<ExternalSort> sort_;        // It is null as long as there are few records.
  std::unique_ptr<ExternalSort> first_sort_;  // If the places were guessed wrongly, it is read into `sort_`.
  enum class Phase : std::uint8_t { adding, sorting_again, reading } phase_ = Phase::adding;
  std::string sorted_;
  std::string_view unread_;  // This is the rest of `sorted_`.
};

}  // namespace m31::words
