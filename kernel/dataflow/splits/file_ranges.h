// FileRanges: divides files that nobody has read yet into ranges, by their sizes. A range of held texts also ends
// where the holders change, so that one agent can read all of it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <tuple>

#include "kernel/vm/column_source.h"
#include "kernel/vm/text_holders.h"

namespace m31::dataflow {

// The whole texts [first, end), or the part of a single text between two offsets. Whoever reads it moves each offset
// to the next place where a record probably begins (range_cutter.h).
struct FileRange {
  std::size_t first = 0, end = 0;
  std::uint64_t from = 0, to = 0;  // A `to` of 0 is the end of the text, even if that has grown.
  bool is_from_exact = false;      // `from` is not to be moved.
  bool is_packed = false;
  std::uint64_t bytes = 0;
  std::uint64_t block_bytes = 0;  // Unless it is 0, the text is cut into the blocks of `sh.map`.
  bool has_rows = false;          // The files are Parquet, and the offsets are those of a vm::RowRange.
  std::uint64_t earlier_from = 0;

  bool empty() const { return first == end; }
  vm::RowRange rows() const { return {first, end, earlier_from, from, to}; }
  // Returns a source with one count. `wake` is as for vm::InputSet::open.
  vm::ChunkSource* open(const vm::ChunkSource& origin, const std::function<void()>& wake) const;
  vm::TextRange with_margin() const;  // Returns what has to be read for it.
  auto fields() { return std::tie(first, end, from, to, is_from_exact, block_bytes, has_rows); }
};

// This is only a guess by the name, since files are unpacked by their contents.
bool seems_packed(const vm::InputSet& inputs, std::size_t text);

class FileRanges {
 public:
  // `first_bytes_min` is the least size of a range that begins a text without ending it.
  FileRanges(const vm::InputSet& inputs, std::uint64_t first_bytes_min)
      : inputs_(inputs), first_bytes_min_(first_bytes_min) {}

  void follow(std::shared_ptr<const vm::TextHolders> holders) { holders_ = std::move(holders); }
  void keep_blocks_whole(std::uint64_t block_bytes) { block_bytes_ = block_bytes; }
  // The ranges are of rows. A change of holders does not end one that is shorter than a row group.
  void keep_groups_whole(std::uint64_t group_bytes) { group_bytes_ = group_bytes; }
  // From now on it has the texts [first, end), of which the first is only wanted from `offset` on.
  void assign(std::size_t first, std::size_t end, std::uint64_t offset);
  void keep_texts_whole() { keeps_texts_whole_ = true; }  // It holds until the texts are assigned or extended.
  void extend_to_all();
  // The reader has come to this offset, and no range is waiting. 0 means that it has finished the text.
  void go_on_from(std::size_t text, std::uint64_t offset);
  FileRange take(std::uint64_t bytes);  // REQUIRES: it is not empty.

  bool empty() const { return next_ == end_; }
  std::size_t end() const { return end_; }
  bool is_next_packed() const { return !group_bytes_ && seems_packed(inputs_, next_); }
  std::uint64_t bytes_left() const { return bytes_of_texts_ - std::min(bytes_of_texts_, offset_); }

 private:
  void extend_to(std::size_t end);
  std::uint64_t finish_text();
  std::uint64_t end_of_run() const;
  std::uint64_t next_border(std::uint64_t offset) const;
  bool is_next_held_by(const vm::HolderSet& holders) const;

  const vm::InputSet& inputs_;
  const std::uint64_t first_bytes_min_;
  std::shared_ptr<const vm::TextHolders> holders_;  // It is null unless the texts are held.
  std::size_t next_ = 0, end_ = 0;
  std::uint64_t offset_ = 0, bytes_of_texts_ = 0, block_bytes_ = 0;
  std::optional<std::uint64_t> group_bytes_;
  std::uint64_t last_from_ = 0;
  bool is_offset_exact_ = false, keeps_texts_whole_ = false;
};

}  // namespace m31::dataflow
