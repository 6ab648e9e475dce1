#include "kernel/dataflow/sorting/item_records.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "kernel/dataflow/sorting/sorted_run.h"
#include "kernel/vm/cell_box.h"

namespace m31::dataflow {
namespace {

struct RecordSummary {
  unsigned seen = 0;
  std::vector<const types::Type*> types;
  std::string order_check;
  auto fields() { return std::tie(seen, types, order_check); }
};

struct RecordForm {
  const types::Type *item = nullptr, *key = nullptr;
  std::string summary;
  auto fields() { return std::tie(item, key, summary); }
};

// Returns whether equal values of this type have equal keys.
bool has_one_form(const types::Type* type) {
  using enum types::TypeKind;
  if (type->kind == tuple || type->kind == record || type->kind == list)
    return std::ranges::all_of(type->args, has_one_form);
  return !type->is_ref || type->kind == string || type->kind == bytes;
}

}  // namespace

ItemRecords::ItemRecords(const types::Type* item, const types::Type* key, bool is_descending, CellOrder::Of keys)
    : has_keys_(key != nullptr),
      is_descending_(is_descending),
      item_type_(item),
      key_type_(key ? key : item),
      places_(key_type_, key ? keys : CellOrder::Of::items, is_descending) {}

std::string ItemRecords::encode() const {
  return codec::encode(
      RecordForm{item_type_, has_keys_ ? key_type_ : nullptr, codec::encode(RecordSummary{0, types_.all()})});
}

std::optional<ItemRecords> ItemRecords::decode(std::string_view bytes) {
  const std::optional<RecordForm> form = codec::decode<RecordForm>(bytes);
  if (!form || !form->item) return std::nullopt;
  ItemRecords records(form->item, form->key, false);
  return records.add_summary(form->summary) ? std::optional(std::move(records)) : std::nullopt;
}

bool ItemRecords::keeps_equals_together() const {
  return guesses_places() ? places_.keeps_equals_together() : has_one_form(key_type_);
}

// `sortBy` keeps equal items in their order both ways, whereas a descending `sort` reverses them.
SortOrder ItemRecords::order() const {
  return !is_descending_ ? SortOrder::ascending : has_keys_ ? SortOrder::descending : SortOrder::backwards;
}

std::string_view ItemRecords::key_of(vm::Slot key) {
  if (has_text_keys()) return vm::text_of(key);
  key_.clear();
  if (guesses_places()) places_.note(key);
  if (places_.has_places())
    append_placed(key, places_.guess_place(key));
  else
    key_bytes_.append({key_type_, key}, key_, places_.key_order());
  return key_.view();
}

void ItemRecords::append_placed(vm::Slot key, CellOrder::Place place) {
  constexpr int middle_place = 4;
  key_.add_byte(middle_place + place.number);
  if (place.within) key_bytes_.append({key_type_, key}, key_, *place.within);
}

// A cell is only compared with others that it keeps its order with if the guess of the places proves wrong.
bool ItemRecords::may_lead(vm::Slot key, std::size_t count) {
  enum Rivals : std::uint8_t { values, strings, rivals_count };
  if (count == 0 || count > LeadingKeys::count_max) return true;
  if (leaders_.empty()) leaders_.assign(rivals_count, {count, is_descending_});
  const std::string_view bytes = key_of(key);
  if (!guesses_places()) return leaders_[values].admit(bytes);
  const data::CellFormat format = vm::cell_format(key);
  if (vm::is_missing_number(key) || vm::is_unordered(key) || format == data::outlier_cell) return true;
  const bool is_text = vm::held(key).type->kind == types::TypeKind::string && !data::is_numeral(format);
  return leaders_[is_text ? strings : values].admit(bytes);
}

// A new key is made from the value. Only cells, strings and None can get another place, so other keys are not kept.
void ItemRecords::append_key_cell(vm::Slot key) {
  if (key == 0 || vm::cell_format(key) != 0 || vm::held(key).type->kind == types::TypeKind::string)
    write_flat({key_type_, key}, types_, value_);
}

// The value is 0 and the item, or 1 more than its index in `kept`. If places are guessed, the key may follow.
bool ItemRecords::append(vm::Slot item, vm::Slot key, std::size_t kept_count, std::string& block,
                         std::size_t bytes_max) {
  if (is_text_its_key()) {
    SortRecord{vm::text_of(item)}.append_to(block);
    return true;
  }
  value_.clear();
  value_.add_varint(0);
  const bool is_flat = write_flat({item_type_, item}, types_, value_, bytes_max);
  if (!is_flat) {
    value_.clear();
    value_.add_varint(kept_count + 1);
  }
  if (guesses_places()) append_key_cell(has_keys_ ? key : item);
  SortRecord{key_of(has_keys_ ? key : item), value_.view()}.append_to(block);
  return is_flat;
}

vm::Slot ItemRecords::take_item(std::string_view& value, vm::Heap& heap, const vm::Root& kept) {
  std::uint64_t number = 0;
  take_varint(value, number);
  if (number == 0 || number > vm::list_count(kept.get())) return read_flat(heap, item_type_, types_, value);
  const vm::Slot item = vm::list_at(kept.get(), number - 1);
  vm::share(item);
  return item;
}

vm::Slot ItemRecords::item_of(const SortRecord& record, vm::Heap& heap, const vm::Root& kept) {
  std::string_view value = record.value;
  return is_text_its_key() ? vm::make_string(heap, record.key) : take_item(value, heap, kept);
}

// The position becomes the end of the key, because the first sort has changed the order of items that are equal now.
void ItemRecords::append_with_new_key(SortRecord numbered, vm::Heap& heap, const vm::Root& kept, std::string& block) {
  const std::string_view value = numbered.value.substr(0, numbered.value.size() - position_bytes);
  std::string_view cell = value;
  take_item(cell, heap, kept);
  key_.clear();
  if (cell.empty()) {
    key_.add_text(numbered.key);
  } else {
    const vm::Slot key = read_flat(heap, key_type_, types_, cell);
    append_placed(key, places_.place(key));
  }
  for (const char byte : numbered.value.substr(value.size()))
    key_.add(order() == SortOrder::descending ? static_cast<char>(~byte) : byte);
  SortRecord{key_.view(), value}.append_to(block);
}

std::string ItemRecords::part_of(std::string_view block, std::size_t count, std::string order_check) const {
  std::string part;
  data::write_sized(codec::encode(RecordSummary{places_.seen(), types_.all(), std::move(order_check)}), part);
  data::write_varint(count, part);
  part += block;
  return part;
}

bool ItemRecords::add_summary(std::string_view bytes, OrderCheck* check) {
  const auto summary = codec::decode<RecordSummary>(bytes);
  if (!summary || (check && !summary->order_check.empty() && !check->merge(summary->order_check))) return false;
  places_.add_seen(summary->seen);
  for (const types::Type* const type : summary->types)
    if (type) types_.add(type);
  return true;
}

}  // namespace m31::dataflow
