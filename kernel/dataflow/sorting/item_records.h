// ItemRecords: turns the items of a stream and their keys into the records of an external sort, and back. An item that
// cannot leave the heap stays in a list, and its record has its index there.
//
// The place of a cell depends on all keys together, and a sort on disk has written most of them before it has seen the
// last. So each key is placed by a guess. If that proves wrong, which is rare, the items are sorted once more.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/dataflow/keyed/order_check.h"
#include "kernel/dataflow/sorting/cell_order.h"
#include "kernel/dataflow/sorting/flat_values.h"
#include "kernel/dataflow/sorting/key_bytes.h"
#include "kernel/dataflow/sorting/leading_keys.h"
#include "kernel/dataflow/sorting/sort_record.h"

namespace m31::dataflow {

class ItemRecords {
 public:
  // `key` is null if the items are their own keys.
  ItemRecords(const types::Type* item, const types::Type* key, bool is_descending,
              CellOrder::Of keys = CellOrder::Of::keys);

  // With these, another process can turn the records back into items.
  std::string encode() const;
  static std::optional<ItemRecords> decode(std::string_view bytes);

  const types::Type* item_type() const { return item_type_; }
  vm::Held sorted_by(vm::Slot item, vm::Slot key) const { return {key_type_, has_keys_ ? key : item}; }
  SortOrder order() const;
  bool has_text_keys() const { return key_type_->kind == types::TypeKind::string; }  // They are not encoded.
  // Only then may the records have to be sorted again, which needs their positions.
  bool guesses_places() const { return key_type_->kind == types::TypeKind::any; }
  bool needs_new_keys() const { return guesses_places() && !places_.was_guess_right(); }
  bool keeps_equals_together() const;  // Equal keys are neighbours. REQUIRES: all have been seen.

  // Returns false if the item with this key cannot be among the first `count`, whatever keys follow. It must be asked
  // once for each item, with the same count. REQUIRES: the items have keys.
  bool may_lead(vm::Slot key, std::size_t count);

  // Appends a record. Returns false if the item has to be appended to `kept`, which has `kept_count` items so far.
  bool append(vm::Slot item, vm::Slot key, std::size_t kept_count, std::string& block,
              std::size_t bytes_max = usual_flat_bytes_max);
  // These two may collect.
  vm::Slot item_of(const SortRecord& record, vm::Heap& heap, const vm::Root& kept);
  void append_with_new_key(SortRecord numbered, vm::Heap& heap, const vm::Root& kept, std::string& block);

  // A mapper hands over a part: a summary of what it has learnt about its records, their number, and the records.
  std::string part_of(std::string_view block, std::size_t count, std::string order_check = {}) const;
  // Returns false if they are malformed. The encoded OrderCheck of a part is merged into `check`.
  bool add_summary(std::string_view bytes, OrderCheck* check = nullptr);

 private:
  bool is_text_its_key() const { return !has_keys_ && item_type_->kind == types::TypeKind::string; }
  std::string_view key_of(vm::Slot key);
  void append_placed(vm::Slot key, CellOrder::Place place);
  void append_key_cell(vm::Slot key);
  vm::Slot take_item(std::string_view& value, vm::Heap& heap, const vm::Root& kept);

  const bool has_keys_, is_descending_;
  const types::Type *const item_type_, *const key_type_;
  CellOrder places_;
  KeyBytes key_bytes_;
  FlatTypes types_;
  RecordBytes key_, value_;
  std::vector<LeadingKeys> leaders_;
};

}  // namespace m31::dataflow
