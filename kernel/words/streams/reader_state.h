// ReaderState: what a reader of rows remembers between two records, apart from how far it has come. Two readers in
// equal states give the same rows and warnings for the same text, so one can read a split of it for the other.
//
// It is immutable, and may be shared by threads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>

namespace m31::words {

class ChunkReader;
class RowStream;

// How far a reader has come. One that started in the middle of a text counts from there until the next text begins.
struct ReadCounts {
  std::int64_t lines = 0;
  std::uint64_t rows = 0;
  bool are_absolute = false;
  bool were_reported = false;  // Counts that were not absolute have got into a warning or a cell.
  // A column is read in another way from some row on. Its cells before and after that are equal as keys in a way that
  // is not transitive (7, 7.0 and the label 7), so only the owner can group them as the sequential run does.
  bool kinds_have_changed = false;
  std::uint64_t taken = 0;  // A mapper has read so many rows in all texts of its split.
  auto fields() { return std::tie(lines, rows, are_absolute, were_reported, kinds_have_changed, taken); }
};

class ReaderState {
 public:
  virtual ~ReaderState() = default;
  // With `before_text` a new text is about to begin, so what only concerns the last one is ignored.
  // REQUIRES: both are states of one stream.
  virtual bool equals(const ReaderState& other, bool before_text) const = 0;
  // Returns a new reader in this state, with one count.
  virtual RowStream* open(ChunkReader input) const = 0;
  // Returns a reader that has the same options, and is at the start of its input.
  virtual RowStream* open_at_start(ChunkReader input) const = 0;
  // Returns where a record probably begins in `text`, which starts with a line, or npos.
  virtual std::size_t guess_begin(std::string_view text) const = 0;
  // Returns it as bytes for another process. The first byte is the `tag` of its class, which can decode them.
  virtual std::string encode() const = 0;
};

using SharedState = std::shared_ptr<const ReaderState>;

}  // namespace m31::words
