// Streams of values that are no text: csv rows and lines of JSON, made one by one as a loop asks for them, in memory that is bounded by
// the longest record.
//
// RecordSource cuts chunks of text into records (lines; csv rows, in which a quoted line end is none). A record that lies in one chunk is looked
// at where it is; one that does not is put together first.
//
// Counted by the handles that name it; used by the processor on which its fibril runs.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/words/streams/each_text.h"
#include "kernel/words/streams/item_places.h"
#include "kernel/words/streams/native_state.h"
#include "kernel/words/streams/reader_state.h"
#include "kernel/words/streams/row_shape.h"

namespace m31::words {

class ColumnBlock;

inline constexpr std::size_t record_bytes_max = std::size_t{64} << 20;

class ItemStream : public NativeObject, public vm::ItemSource {
 public:
  vm::ItemSource* items() final { return this; }
};

// A stream of rows from a reader, which can skip the fields that the program does not use.
class RowStream : public ItemStream {
 public:
  // Done: `row` is the type of the rows that follow, or null: they may differ. May_grow: later ones may have more columns. If no row has been read,
  // it reads the names of the columns.
  virtual NativeStatus read_type(NativeCall&, const types::Type*& row, bool& may_grow) {
    row = nullptr;
    may_grow = true;
    return NativeStatus::done;
  }
  // Returns a record with the types that the file declares for its columns, or null.
  virtual const types::Type* declared_type() const { return nullptr; }
  // Stages that change columns, such as a join, leave the type of their rows here when they end. An empty result then has a header.
  const types::Type* extended_type = nullptr;
  bool is_cut_off = false;   // Its next reader gets the end at once, so that those stages end without a row.
  // The program looks at these fields only, so `next` may give records that have no others. The other fields are still checked. REQUIRES: the
  // items are Anys, and nothing has been read.
  virtual void read_only(std::vector<std::string> names) = 0;
  // This is like read_only, but the rows keep all their columns, and the unused cells may be None.
  virtual void read_sparse(std::vector<std::string>) {}
  virtual const std::vector<std::string>* sparse_fields() const { return nullptr; }   // Returns what that was given.
  // The consumer names exactly these fields. A CSV table that lacks one is BadData, and other JSON numbers may have any size.
  virtual void require_fields(std::vector<std::string>) {}
  // Returns whether read_only or read_sparse may be called now. It returns true once at most.
  bool begin_narrowing(const vm::Fibril& fibril);
  // Others may read on after the next consumer, and they need all fields. The loan also ends with the fibril's cell, as after Ctrl-C.
  void lend(vm::Fibril& fibril);
  bool is_lent() const { return lent_in_cell_.has_value(); }
  bool is_narrowed_for_loan() const { return is_lent() && is_narrowed_; }
  void end_loan() { is_loan_over_ = true; }
  void restore_fields(vm::Fibril& fibril);   // Each reader calls this first.
  virtual std::string_view file_name() const = 0;   // Returns the file of the row that was read last, or an empty string.
  virtual std::int64_t line() const = 0;            // That row begins in this line.
  // In a durable session, it also starts to note where a restored reader can resume. No flow can split the stream afterwards.
  void begin_reading(vm::Fibril& fibril) final;

  // ---- for flows that are split. The last three require that the stream has ended at a cut (cut_source.h).
  virtual EachText& texts() = 0;
  virtual SharedState state() const = 0;
  virtual ReadCounts counts() const = 0;
  // Goes on where another reader of the same stream has stopped.
  virtual void take_over(const ReaderState& state, const ReadCounts& counts) = 0;
  // A mapper with a typed loop reads blocks instead of rows. After `done`, `block` is null at the end.
  virtual bool has_blocks() const { return false; }
  virtual NativeStatus next_block(NativeCall&, ColumnBlock*& block) { return block = nullptr, NativeStatus::done; }
  // While the program takes the items of a mapper, these are their places, and the number of those that it has taken.
  ItemPlaces mapped_places;
  std::uint64_t mapped_taken = 0;
  ItemPlaces::Place replayed_place;   // Unless its line is 0, a stage has read ahead, and the program works on this row.

  // ---- for checkpoints (kernel/dataflow/splits/saved_streams.h)
  void mark_positions_in(MarkedSource& source);   // It takes the place of the source of texts().
  void skip(std::uint64_t rows) { to_skip_ = rows; }   // `use` has counted them already.
  bool was_read_as_columns = false;   // `typed` or its like has read it without making rows, which skipping would not repeat.

 protected:
  virtual bool can_read_all_later() const { return true; }
  virtual void read_all() = 0;   // It undoes read_only and read_sparse for the rows that follow.
  bool has_rows_to_skip() const { return to_skip_ > 0 && !is_skipping_; }
  NativeStatus skip_rows(NativeCall& call);

 private:
  std::uint64_t to_skip_ = 0;
  bool is_skipping_ = false;
  std::optional<std::uint32_t> lent_in_cell_;
  bool is_narrowed_ = false, is_loan_over_ = false;
};

// Finds the end of a record: how many bytes of `text` it takes with its line end, or npos when more is needed. Begins where the last call
// for the same record stopped: `from` bytes were seen before.
class RecordEnds {
 public:
  virtual std::size_t find(std::string_view text, std::size_t from) = 0;
  virtual void begin() {}                  // of another record

 protected:
  ~RecordEnds() = default;
};

class LineEnds final : public RecordEnds {
 public:
  std::size_t find(std::string_view text, std::size_t from) override;
};

class RecordSource {
 public:
  explicit RecordSource(ChunkReader reader, bool is_at_start = true) : reader_(std::move(reader)), first_(is_at_start) {}

  enum class Step : std::uint8_t { some, wait, again, end, failed, too_long };
  // Some: record() is the next one, without its LF or CR LF, until the next call.
  Step next(vm::Fibril& fibril, RecordEnds& ends);
  // After `some`, this does the same if the next record lies in the same chunk. Earlier records then stay valid.
  template <class Ends>
  bool next_in_chunk(Ends& ends) {
    const std::string_view left = behind();
    ends.begin();
    const std::size_t size = left.empty() ? std::string_view::npos : ends.find(left, 0);
    if (size == std::string_view::npos) return false;
    taken_ += size;
    record_ = {left.data(), size - (size > 1 && left[size - 2] == '\r' ? 2 : 1)};
    return true;
  }
  std::string_view record() const { return record_; }
  std::string_view behind() const { return ended_ ? std::string_view() : reader_.left().substr(taken_); }   // what has come already
  bool is_between_records() const { return carried_.empty(); }   // after `again`
  bool lacks_line_end() const { return ended_ && carried_given_; }   // It is about record().
  vm::SourceFailure failure() const { return reader_.failure(); }

 private:
  Step give(std::string_view record, std::size_t taken);

  ChunkReader reader_;
  std::string carried_;                    // the beginning of a record whose chunk is gone
  std::size_t taken_ = 0;                  // of the chunk, by the record that was given last
  bool carried_given_ = false;
  bool ended_ = false;
  bool first_;                             // a byte order mark may come
  std::string_view record_;
};

// The text of a stream whose lines nobody has touched; raises otherwise. Null: raised.
TextStream* untouched_stream(NativeCall& call, std::string_view word);
// Returns the text of such a stream or of a String, which is the first argument, decoded from the encoding that another one names.
// Returns nothing if it has raised.
std::optional<ChunkReader> decoded_text(NativeCall& call, std::string_view word, std::string encoding);
// One text as a stream's source.
ChunkReader reader_of(data::Text text);
// A String of the heap, kept alive outside it.
data::Text counted_text(vm::Slot string);

}  // namespace m31::words
