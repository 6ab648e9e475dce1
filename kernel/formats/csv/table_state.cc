#include "kernel/formats/csv/table_state.h"

#include "kernel/data/codec.h"
#include "kernel/formats/csv/table_stream.h"
#include "kernel/words/csv/csv_marks.h"

namespace m31::formats {
namespace {

constexpr std::size_t sound_rows_wanted = 8, lines_tried_max = 256;

// Inside a quoted cell, the lines that follow hardly ever look like several rows of the right width.
bool starts_with_sound_rows(words::CsvMarks& marks, std::string_view text, std::size_t width) {
  for (std::size_t row = 0; row < sound_rows_wanted; ++row) {
    const std::size_t size = marks.find(text);
    if (size == 0) return row > 0 && !text.contains('\n');
    if (marks.cuts().size() + 1 != width) return false;
    text.remove_prefix(size);
  }
  return true;
}

}  // namespace

bool TableState::equals(const words::ReaderState& other, bool before_text) const {
  const auto& that = static_cast<const TableState&>(other);
  if (options.kinds != that.options.kinds) return false;
  if (!before_text)
    return is_in_text == that.is_in_text && reported == that.reported && scanner == that.scanner &&
           header == that.header;
  return scanner.form.has_names == that.scanner.form.has_names && header.between_texts() == that.header.between_texts();
}

std::string TableState::encode() const {
  std::string bytes(1, tag);
  TableOptions copy = options;
  std::apply([&](const auto&... field) { (codec::write(field, bytes), ...); }, copy.more_fields());
  bytes += codec::encode(*this);
  if (!options.said.long_separator.empty()) codec::write(options.said.long_separator, bytes);
  return bytes;
}

// A state with the second tag may end in lists of columns that could be skipped, which only saved time.
words::SharedState TableState::decode(std::string_view bytes) {
  auto state = std::make_shared<TableState>(TableOptions(), TableHeader(nullptr));
  const bool has_more = bytes.starts_with(tag);
  bytes.remove_prefix(1);
  const auto read_all = [&](auto&... field) { return (codec::read(bytes, field) && ...); };
  if (has_more && !std::apply(read_all, state->options.more_fields())) return nullptr;
  if (!codec::read(bytes, *state) || !state->options.row) return nullptr;
  if (has_more && !bytes.empty() && !codec::read(bytes, state->options.said.long_separator)) return nullptr;
  return bytes.empty() || !has_more ? state : nullptr;
}

words::RowStream* TableState::open(words::ChunkReader input) const {
  auto* const reader = new TableStream(std::move(input), options);
  reader->start_in(*this);
  return reader;
}

words::RowStream* TableState::open_at_start(words::ChunkReader input) const {
  return new TableStream(std::move(input), options);
}

std::size_t TableState::guess_begin(std::string_view text) const {
  words::CsvMarks marks(scanner.form.separator);
  std::size_t at = 0;
  for (std::size_t tried = 0; tried < lines_tried_max; ++tried) {
    if (starts_with_sound_rows(marks, text.substr(at), header.width())) return at;
    at = text.find('\n', at) + 1;
    if (at == 0) break;
  }
  return 0;  // The table is ragged, and mostly a line is a row all the same.
}

}  // namespace m31::formats
