// TableScan: the items of a packed list as the reader of a flow. The chunks of its source only name ranges of rows, so
// splitting copies nothing. If the table is on agents, each chunk is a segment with the used columns instead.
#pragma once

#include "kernel/vm/column_table.h"
#include "kernel/words/streams/column_block.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::formats {

// The source of a table on agents is told which columns to fetch.
class SegmentFields {
 public:
  virtual void fetch_only(std::vector<std::uint32_t> fields) = 0;

 protected:
  ~SegmentFields() = default;
};

class TableScan final : public words::RowStream, public words::ColumnBlock {
 public:
  // It has one count. With `borders`, each item is the list of the rows between two of those.
  static TableScan* open(const vm::ColumnTable& table, bool can_be_split, vm::RowNumbers borders = {});
  static TableScan* open_names(const vm::ColumnTable& table,
                               bool can_be_split);  // Its items are the names of the columns.
  // It takes over a count of the source, which is also a SegmentFields. Each column has its KeyKinds in all segments.
  static TableScan* open(vm::ChunkSource* segments, const vm::ColumnTable& shape, std::vector<unsigned> key_kinds);
  static constexpr char state_tag = 'k';
  static words::SharedState decode_state(std::string_view bytes);

  NativeStatus next(NativeCall& call) override;
  NativeStatus read_type(NativeCall& call, const types::Type*& row, bool& may_grow) override;
  void read_only(std::vector<std::string> names) override;
  void read_sparse(std::vector<std::string> names) override { read_only(std::move(names)); }
  std::string_view file_name() const override { return {}; }
  std::int64_t line() const override { return line_of(row_count() - 1); }
  std::string plan() const override { return texts_->source().plan(); }
  words::EachText& texts() override { return *texts_; }
  words::SharedState state() const override;
  words::ReadCounts counts() const override;
  void take_over(const words::ReaderState&, const words::ReadCounts&) override {}
  bool has_blocks() const override;
  NativeStatus next_block(NativeCall& call, words::ColumnBlock*& block) override;

  // The rest is about the block at hand.
  vm::TableColumn column_of_block(std::size_t field) const { return table_.columns[field].from(first_); }
  const types::Type* row_type() const override;
  std::size_t row_count() const override { return next_ - first_; }
  std::int64_t line_of(std::size_t row) const override;
  words::ColumnGuess guess(std::size_t field) const override;
  void write_words(std::size_t field, words::ColumnGuess wanted, Slot* to) const override;
  Slot make_row(vm::Heap& heap, std::size_t row) const override;
  Slot make_cell(vm::Heap& heap, std::size_t field, std::size_t row) const override;
  const words::Cell* find_cell(std::size_t, std::size_t, words::Cell&) const override { return nullptr; }
  bool is_small(std::size_t field, std::size_t row) const override;

 private:
  struct Translation {
    std::shared_ptr<const vm::CellStore> values;
    words::ColumnGuess wanted;
    std::vector<Slot> words;
  };
  const Slot* words_of_values(const vm::TableColumn& column, words::ColumnGuess wanted) const;
  struct State;
  TableScan(words::ChunkReader reader, std::shared_ptr<State> state);
  bool has_single_rows() const;  // Its items are not groups or names.
  void read_all() override {}    // No program gets this stream, so it is never lent.
  bool take_chunk(std::string_view chunk);
  NativeStatus take_rows(NativeCall& call, std::size_t count_max);

  words::Counted<words::EachText> texts_;
  const std::shared_ptr<State> state_;
  vm::ColumnTable table_;                       // This is the segment at hand, if there are segments.
  std::size_t first_ = 0, next_ = 0, end_ = 0;  // The block ends before `next_`, and the chunk before `end_`.
  mutable std::vector<Translation> translations_;
};

}  // namespace m31::formats
