// BatchBuilder: collects the cells of some rows by their columns, and writes them as a batch for m31-duck
// (kernel/data/batch_table.h). A cell that is not added is null.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/base/growing_bytes.h"
#include "kernel/data/cell_format.h"
#include "kernel/data/column_batch.h"
#include "kernel/data/moment.h"

namespace m31::formats {

class BatchBuilder {
  // These are the cells of one kind in one column.
  struct Cells {
    data::ColumnKind kind{};
    std::size_t rows = 0;  // The later rows are null.
    std::vector<std::pair<std::size_t, std::size_t>> null_ranges;
    words::GrowingBytes numbers;  // A string has the offset of its end here.
    words::GrowingBytes more;     // These are the formats of reals, or the bytes of strings.
  };

 public:
  // A place takes one cell, or the cells of consecutive rows. Within a column, places have to be used in the order of
  // their rows.
  class Place {
   public:
    Place(BatchBuilder& batch, std::size_t column, std::size_t row) : batch_(batch), column_(column), row_(row) {}

    void add_integer(data::ColumnKind kind, std::int64_t value) const { append(value, cells(kind).numbers); }
    void add_real(double value, data::CellFormat format) const {
      Cells& to = cells(format == 0 ? data::ColumnKind::real : data::ColumnKind::spelt_real);
      append(value, to.numbers);
      if (format != 0) append(format, to.more);
    }
    // Throws UnsavableRow if the row is too large.
    void add_text(data::ColumnKind kind, std::string_view text) const {
      batch_.size_bytes_ += text.size();
      if (batch_.size_bytes_ > size_bytes_max) refuse_row();
      Cells& to = cells(kind);
      to.more.append(text);
      append(static_cast<std::uint32_t>(to.more.size()), to.numbers);
    }
    void add_integers(data::ColumnKind kind, std::span<const std::uint64_t> values) const;
    void add_reals(std::span<const std::uint64_t> bits, data::CellFormat format) const;
    // `ends` has the offset at which each string ends in `bytes`. It is changed.
    void add_strings(std::string_view bytes, std::span<std::uint32_t> ends) const;

   private:
    template <class Number>
    static void append(Number number, words::GrowingBytes& to) {
      to.append(reinterpret_cast<const char*>(&number), sizeof number);
    }
    [[gnu::always_inline]] Cells& cells(data::ColumnKind kind, std::size_t count = 1) const {
      std::vector<Cells>& all = batch_.columns_[column_];
      const bool is_next = !all.empty() && all[0].kind == kind && all[0].rows == row_;
      Cells& found = is_next ? all[0] : batch_.cells_up_to(all, kind, row_);
      found.rows += count;
      batch_.size_bytes_ += count * sizeof(std::int64_t);
      return found;
    }

    BatchBuilder& batch_;
    const std::size_t column_, row_;
  };

  static bool can_hold(data::CivilDay day) { return day.year >= 1 && day.year <= 9999 && day.exists(); }

  // `row` counts from the first row that has not been ended.
  Place place(std::size_t column, std::size_t row = 0) {
    if (column >= columns_.size()) columns_.resize(column + 1);
    return {*this, column, rows_ + row};
  }
  void end_rows(std::size_t count) {
    rows_ += count;
    size_bytes_ += count * (1 + columns_.size() / 8);  // A null takes a bit.
  }

  std::size_t rows() const { return rows_; }
  std::size_t size_bytes() const { return size_bytes_; }
  bool is_full() const { return rows_ >= usual_rows || size_bytes_ >= usual_bytes; }
  void write(std::span<const std::string> names, std::string& to) const;
  void clear();

 private:
  static constexpr std::size_t usual_rows = 8192, usual_bytes = std::size_t{1} << 20,
                               size_bytes_max = std::size_t{1} << 30;
  [[noreturn]] static void refuse_row();
  Cells& cells_up_to(std::vector<Cells>& all, data::ColumnKind kind, std::size_t row);
  void write_cells(const Cells& cells, std::string& to) const;

  std::vector<std::vector<Cells>> columns_;
  std::size_t rows_ = 0, size_bytes_ = 0;
};

// Returns the SQL that converts a column of the form `json` to a type.
std::string sql_from_json(std::string_view column, std::string_view type);

}  // namespace m31::formats
