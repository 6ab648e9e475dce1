// ParquetStream: the rows of Parquet files or of a query, made from the batches of columns that the host supplies
// (kernel/data/column_batch.h). The keys in the folders of a file are further columns, and those that only other files
// have are None.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "kernel/formats/parquet/batch_column.h"
#include "kernel/formats/parquet/file_columns.h"
#include "kernel/formats/parquet/query_pipes.h"
#include "kernel/vm/column_source.h"
#include "kernel/words/streams/folder_keys.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::formats {

class ParquetStream final : public words::RowStream, private words::ColumnBlock {
 public:
  // `columns` is the source of `reader`, or null if the batches have been asked for already.
  ParquetStream(words::ChunkReader reader, vm::ColumnSource* columns, MomentTypes moments);

  void read_query_with(UsedColumns& input) { query_input_ = words::retained(input); }

  NativeStatus next(NativeCall& call) override;
  NativeStatus read_type(NativeCall& call, const types::Type*& row, bool& may_grow) override;
  const types::Type* declared_type() const override { return row_type_ ? rows_.declared_type(moments_) : nullptr; }
  void read_only(std::vector<std::string> names) override;
  void read_sparse(std::vector<std::string> names) override;
  const std::vector<std::string>* sparse_fields() const override { return sparse_ ? &*sparse_ : nullptr; }
  std::string_view file_name() const override { return file_; }
  std::int64_t line() const override { return line_of(next_row_ - 1); }  // It is the row.
  NativeStatus set_conditions(NativeCall& call, std::vector<data::RowCondition> conditions);
  bool has_several_files() const { return columns_ && columns_->files().is_of_several(); }
  words::EachText& texts() override { return *texts_; }
  words::SharedState state() const override;
  words::ReadCounts counts() const override { return {}; }
  void take_over(const words::ReaderState& state, const words::ReadCounts& counts) override;
  bool has_blocks() const override { return true; }
  NativeStatus next_block(NativeCall& call, words::ColumnBlock*& block) override;
  static constexpr char state_tag = 'p';
  static words::SharedState decode_state(std::string_view bytes);  // Returns null if they are malformed.

  // ---- for checkpoints
  std::optional<std::string> position() const;  // Returns nothing if no other reader could go on from here.
  const vm::ChunkSource& files() const { return columns_->files(); }  // REQUIRES: it has a position.
  // Returns a reader of these unread files that goes on at the position, or null if that is malformed.
  static ParquetStream* resume(words::Counted<vm::ColumnSource> columns, std::string_view position);

 private:
  struct State;
  struct Position;
  struct Place {
    std::string file;  // It is empty before the first row.
    std::uint64_t row = 0;
    auto fields() { return std::tie(file, row); }
  };
  Place last_taken() const;
  void skip_to_resumed_row();
  bool can_read_all_later() const override {
    return is_unread_ && !has_selected_ && columns_->files().inputs().count() > 0;
  }
  void read_all() override;
  NativeStatus survey_files(NativeCall& call);
  void begin_survey();
  void select_changing_columns(const SurveyedFile& file);
  NativeStatus find_row(NativeCall& call, bool& found);
  NativeStatus answer_to(NativeCall& call, vm::ChunkSource::State state);
  NativeStatus read_batch(NativeCall& call);
  bool read_rows(std::string_view bytes);
  bool read_notice(NativeCall& call, data::BatchTag tag, std::string_view bytes);
  void note_found(std::string_view column);
  void find_columns();
  std::string path_with_keys() const { return has_folder_keys_ ? file_ : ""; }

  // The batch at hand is a block.
  const types::Type* row_type() const override { return row_type_; }
  std::size_t row_count() const override { return row_count_; }
  std::int64_t line_of(std::size_t row) const override;
  words::ColumnGuess guess(std::size_t field) const override;
  void write_words(std::size_t field, words::ColumnGuess wanted, Slot* to) const override;
  Slot make_row(vm::Heap& heap, std::size_t row) const override;
  Slot make_cell(vm::Heap& heap, std::size_t field, std::size_t row) const override;
  const words::Cell* find_cell(std::size_t field, std::size_t row, words::Cell& room) const override {
    return key_at(field) ? key_at(field) : rows_.field(field).read_cell(row, room) ? &room : nullptr;
  }
  std::optional<data::CellFormat> format_of_reals(std::size_t field) const override {
    return key_at(field) ? std::nullopt : std::optional(rows_.field(field).format_of_reals());
  }
  bool is_blank(std::size_t field) const override { return !key_at(field) && rows_.field(field).is_blank(); }
  bool is_small(std::size_t field, std::size_t row) const override;
  // Returns null unless the field is a key in the file's folders, or a column of other files.
  const words::Cell* key_at(std::size_t field) const {
    return field < rows_.names().size() ? nullptr : &key_cells_[field - rows_.names().size()];
  }

  words::Counted<words::EachText> texts_;
  words::Counted<vm::ColumnSource> columns_;  // It is null in a mapper, and for a query.
  words::Counted<UsedColumns> query_input_;
  std::uint64_t repeated_rows_ = 0;  // After read_all, so many rows come that have been read already.
  std::optional<std::vector<std::string>> sparse_, named_;
  Place taken_;               // This is the last row that was taken from an earlier batch.
  bool is_resuming_ = false;  // The batches have not reached that row yet.
  const MomentTypes moments_;
  words::Counted<vm::ColumnSource> survey_;
  std::map<std::string, std::string_view> surveyed_kinds_;
  FileColumns all_columns_;
  bool is_unread_, is_in_text_ = false, has_selected_ = false;
  // The source of a range does not know what those of the earlier ranges have said.
  std::vector<std::string> warnings_, found_columns_;

  data::Text batch_;
  std::string file_;
  BatchColumn rows_, numbers_;
  bool has_numbers_ = false, has_folder_keys_ = true;
  std::vector<std::uint32_t> filled_;  // These fields of `rows_` have cells.
  std::uint64_t earlier_rows_ = 0, row_count_ = 0, next_row_ = 0;
  std::vector<data::FolderKey> keys_;
  std::vector<words::Cell> key_cells_;
  const types::Type* row_type_ = nullptr;  // It has the fields of `rows_`, and then the keys.
};

}  // namespace m31::formats
