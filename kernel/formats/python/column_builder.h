// ColumnBuilder: collects values of any kinds, and writes them as one column (kernel/data/column_batch.h). Values of
// the same kind and shape share a part, so that the reader can convert them all at once.
//
// A part may have a note. The notes follow the outermost column, where a reader that does not know them ignores them:
//
//   note         the offset of its part's column from the start of the outermost one, the size, and the bytes
//   of a table   a byte that says whether it is whole and unchanged, and the sized schemas of its rows, unless
//                those are too large
//   of Floats    the digits of each as a decimal, followed by a space; or only a space, if some were decimals
//                outside a row with a schema
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/growing_bytes.h"
#include "kernel/data/column_batch.h"

namespace m31::formats {

class ColumnBuilder {
 public:
  static constexpr std::uint64_t wide_decimal = 256;  // The shape of a decimal is its scale, plus this for 16 bytes.

  struct Part {
    data::ColumnKind kind = data::ColumnKind::none;
    std::uint64_t shape = 0;  // This is the width of an integer, the units of a time, or the type of a record.
    std::string zone;
    std::size_t rows = 0;
    std::size_t gaps = 0;         // So many strings are empty cells or NA. If all are, they become nulls.
    words::GrowingBytes numbers;  // A Bool has a byte here, and text or a list has the offset of its end.
    words::GrowingBytes text;
    words::GrowingBytes note;
    std::vector<std::string> names;
    std::vector<ColumnBuilder> fields;  // A list has one for its items, and a map has two.

    template <class Number>
    void add(Number number) {
      numbers.append(reinterpret_cast<const char*>(&number), sizeof number);
    }
    void add_text(std::string_view more) {
      text.append(more);
      add(static_cast<std::uint32_t>(text.size()));
    }
    bool is_null() const { return kind == data::ColumnKind::none || gaps == rows; }
  };

  // Adds a row, and returns the part to which the caller has to add its data. Each table gets a part of its own.
  [[gnu::always_inline]] Part& add_row(data::ColumnKind kind, std::uint64_t shape = 0, std::string_view zone = {}) {
    if (parts_.empty() || !fits(parts_[last_], kind, shape, zone)) choose_part(kind, shape, zone);
    if (parts_.size() > 1) part_of_row_.push_back(last_);
    ++rows_;
    ++parts_[last_].rows;
    return parts_[last_];
  }
  std::size_t rows() const { return rows_; }
  bool has_values() const { return !std::ranges::all_of(parts_, &Part::is_null); }
  void write(words::GrowingBytes& to) const;  // Writes it as the outermost column.

 private:
  struct Notes {
    std::size_t start = 0;
    words::GrowingBytes bytes;
    void add(const Part& part, std::size_t position);
  };

  void write(words::GrowingBytes& to, Notes& notes) const;
  static void write_part(const Part& part, words::GrowingBytes& to, Notes& notes);
  static bool fits(const Part& part, data::ColumnKind kind, std::uint64_t shape, std::string_view zone) {
    return part.kind == kind && part.shape == shape && kind != data::ColumnKind::table &&
           (kind != data::ColumnKind::zoned_time || part.zone == zone);
  }
  void choose_part(data::ColumnKind kind, std::uint64_t shape, std::string_view zone);
  void write_with_nulls(const Part& part, words::GrowingBytes& to) const;

  std::vector<Part> parts_;
  std::vector<std::uint32_t> shared_parts_;  // These are all but the tables.
  std::vector<std::uint32_t> part_of_row_;   // It is empty while there is only one part.
  std::uint32_t last_ = 0;
  std::size_t rows_ = 0;
};

void append_count(std::uint64_t count, words::GrowingBytes& to);

}  // namespace m31::formats
