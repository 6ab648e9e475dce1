// ColumnPacker: builds one column of a ColumnTable. It shares the cells of another column for as long as it is given
// those in their order. Otherwise it stores each distinct cell once, until there are too many for codes of 16 bits.
#pragma once

#include "kernel/vm/column_table.h"

namespace m31::dataflow {

void add_to_store(vm::CellStore& store, const vm::FlatCell& cell);
// Adds so many cells without strings, and returns the place for their words.
vm::Slot* extend_store(vm::CellStore& store, vm::CellForm form, std::size_t count);

class ColumnPacker {
 public:
  // A part of a column stops looking for repetitions much earlier, since the whole column still can.
  explicit ColumnPacker(bool is_part = false) : is_part_(is_part) {}

  std::size_t count() const { return count_; }
  std::size_t bytes() const { return store_.bytes() + codes_.bytes(); }
  void add(const vm::FlatCell& cell) { cell.form == vm::CellForm() ? add_nones(1) : add_batch({&cell, 1}); }
  // The columns that a reader skips have nothing but Nones, so those are only counted until another cell comes.
  void add_nones(std::size_t count) {
    count_ += count;
    waiting_nones_ += count;
  }
  // Cells are much cheaper in batches of up to this size, since their lookups wait for memory at the same time.
  static constexpr std::size_t batch_cells = 128;
  void add_batch(std::span<const vm::FlatCell> cells);
  void add_words(vm::CellForm form, std::span<const vm::Slot> words);  // REQUIRES: such cells have no strings.
  void append(const vm::TableColumn& column, std::size_t count);       // It adds so many rows from the column's start.
  void append_copy(const vm::TableColumn& column, std::size_t count);
  vm::TableColumn finish() &&;

 private:
  // This is the cell itself if that is a number or a short string, and otherwise its hash.
  struct Key {
    std::uint64_t form, low, high;
    static Key of(const vm::FlatCell& cell);
    bool operator==(const Key&) const = default;
    std::size_t hash() const;
  };
  bool continues_with(const vm::TableColumn& column) const;
  // These return `no_row`, or stop early, if the column should not have codes.
  std::uint32_t code_of(const Key& key, std::size_t hash, const vm::FlatCell& cell);
  std::uint32_t new_code(const Key& key, const vm::FlatCell& cell);
  std::size_t add_codes(std::span<const vm::FlatCell> cells, vm::ValueCodes& to);
  std::size_t add_codes_of_words(vm::CellForm form, std::span<const vm::Slot> words);
  bool append_codes(const vm::TableColumn& column);
  void store_nones();
  void drop_codes();
  void copy_shared();
  void append_store(const vm::CellStore& more);

  bool is_part_, has_codes_ = true;
  std::size_t count_ = 0, waiting_nones_ = 0;  // The count includes those.
  vm::TableColumn shared_;                     // While it has values, it is all of this column.
  vm::CellStore store_;
  vm::ValueCodes codes_;
  std::vector<Key> keys_;
  std::vector<std::uint16_t> slots_ = std::vector<std::uint16_t>(16);  // Each has a code plus one, or 0.
};

}  // namespace m31::dataflow
