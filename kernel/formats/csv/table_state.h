// TableState: the ReaderState of a TableStream.
#pragma once

#include "kernel/formats/csv/row_scanner.h"
#include "kernel/words/streams/reader_state.h"

namespace m31::formats {

struct TableState final : words::ReaderState {
  TableState(TableOptions its_options, TableHeader its_header)
      : options(std::move(its_options)), header(std::move(its_header)) {}

  bool equals(const words::ReaderState& other, bool before_text) const override;
  words::RowStream* open(words::ChunkReader input) const override;
  words::RowStream* open_at_start(words::ChunkReader input) const override;
  std::size_t guess_begin(std::string_view text) const override;
  // A state with the second tag lacks TableOptions::more_fields, and is only found in checkpoints.
  static constexpr char tag = 'T', short_tag = 't';
  std::string encode() const override;
  static words::SharedState decode(std::string_view bytes);  // Returns null if they are malformed.

  TableOptions options;
  TableHeader header;
  RowScanner::Memory scanner;
  std::uint8_t reported = 0;  // These are the oddities that have been reported for the text.
  bool is_in_text = false;
  auto fields() { return std::tie(options, header, scanner, reported, is_in_text); }
};

}  // namespace m31::formats
