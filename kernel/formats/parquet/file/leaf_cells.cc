#include "kernel/formats/parquet/file/leaf_cells.h"

#include "kernel/formats/parquet/file/cursor.h"

namespace m31::parquet {
namespace {

template <class Item>
void keep_items(std::span<Item>& items, std::span<const std::uint16_t> rows) {
  if (items.empty()) return;
  for (Item* next = items.data(); const std::uint16_t row : rows) *next++ = items[row];
  items = items.first(rows.size());
}

template <class Item>
void move_item(std::span<Item> items, std::size_t from, std::size_t to) {
  if (!items.empty()) items[to] = items[from];
}

template <class Item>
void shorten(std::span<Item>& items, std::size_t count) {
  if (!items.empty()) items = items.first(count);
}

}  // namespace

void refuse_large_row() { throw Unreadable{"a row is larger than 64 MiB", Unreadable::Reason::over_limit}; }

void fail_uneven_leaves() { fail_damaged("the parts of a nested column do not match"); }

std::size_t LeafCells::batch_bytes() const {
  std::size_t bytes = entries * sizeof(std::int64_t);
  for (const std::string_view value : strings) bytes += value.size();
  return bytes;
}

void LeafCells::keep_only(std::span<const std::uint16_t> rows, const Field& leaf) {
  if (repetitions.empty() && !has_nulls()) {
    keep_items(numbers, rows);
    keep_items(strings, rows);
    entries = rows.size();
    return shorten(definitions, entries);
  }
  std::size_t kept_entries = 0, kept_values = 0;
  bool is_kept = false;
  for (std::size_t entry = 0, value = 0, row = 0; entry < entries; ++entry) {
    if (repetition(entry) == 0) {
      is_kept = !rows.empty() && rows.front() == row++;
      rows = rows.subspan(is_kept ? 1 : 0);
    }
    const bool has_value = definition(entry) == leaf.definition;
    if (is_kept && has_value) {
      move_item(numbers, value, kept_values);
      move_item(strings, value, kept_values++);
    }
    if (is_kept) {
      move_item(repetitions, entry, kept_entries);
      move_item(definitions, entry, kept_entries++);
    }
    value += has_value ? 1 : 0;
  }
  entries = kept_entries;
  shorten(repetitions, entries);
  shorten(definitions, entries);
  shorten(numbers, kept_values);
  shorten(strings, kept_values);
}

}  // namespace m31::parquet
