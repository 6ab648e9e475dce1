// LeafReader: decodes the pages of one leaf, a few rows at a time. It only holds the pages that those rows point into.
#pragma once

#include <deque>
#include <optional>

#include "kernel/formats/parquet/file/footer.h"
#include "kernel/formats/parquet/file/leaf_cells.h"
#include "kernel/formats/parquet/file/value_decoder.h"

namespace m31::parquet {

class LeafReader {
 public:
  enum class Progress : std::uint8_t { done, again, lacks_bytes };

  LeafReader(const Field& leaf, FileBytes& file, Budget& budget);

  void begin(const Chunk& chunk);
  // Decodes until it holds so many rows, or at least one and `usual_bytes`. It returns `again` in a long skip.
  Progress fill(std::size_t rows, std::size_t usual_bytes);
  std::size_t row_count() const;
  LeafCells first(std::size_t rows) const;  // REQUIRES: it holds so many.
  // Forgets the cells that `first` has returned. They may have been changed, but this is what they were like.
  void drop(const LeafCells& cells, std::size_t rows);
  void skip(std::uint64_t rows);  // Rows that it does not hold are only passed when later ones are needed.

 private:
  struct PageHeader {
    enum class Type : std::uint8_t { data, index, dictionary, data_v2 } type = Type::index;
    std::size_t stored_bytes = 0, bytes = 0, entries = 0, repetition_bytes = 0, definition_bytes = 0;
    Encoding encoding{}, repetition_encoding{}, definition_encoding{};
    std::uint32_t checksum = 0;
    bool is_compressed = true;
  };
  struct HeldPage {
    Array<char> bytes;
    std::uint64_t values_end;  // No value from this number on points into it.
  };

  static PageHeader parse_header(std::string_view bytes, std::size_t& size);
  bool read_header();
  bool read_page();
  std::uint64_t bytes_ahead(std::uint64_t needed, std::uint64_t wanted) const;
  void begin_data_page(const PageHeader& header, std::string_view stored);
  RunDecoder take_levels(Cursor& page, Encoding encoding, std::size_t entries, unsigned greatest) const;
  void decode(std::size_t entries);
  bool is_at_end() const { return entries_in_page_ == 0 && entries_read_ >= chunk_->entries; }

  const Field& leaf_;
  const Chunk* chunk_ = nullptr;
  ByteWindow window_;
  std::size_t header_bytes_wanted_ = 0;  // It is 0 until the next header has turned out to be long.
  std::optional<PageHeader> header_;     // The window is at the contents of this page.
  std::uint64_t entries_read_ = 0, entries_in_page_ = 0, rows_to_skip_ = 0;

  Array<char> page_;
  std::deque<HeldPage> held_pages_;
  std::size_t held_page_bytes_ = 0;
  RunDecoder repetition_runs_, definition_runs_;
  ValueDecoder decoder_;

  std::size_t entries_ = 0, row_starts_ = 0;
  std::uint64_t dropped_values_ = 0;
  Array<std::uint8_t> repetitions_, definitions_;
  Values values_;
};

}  // namespace m31::parquet
