// TableReport: where the reader of a table is, and its warnings and errors, which name that place.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "kernel/formats/csv/table_options.h"
#include "kernel/words/streams/each_text.h"
#include "kernel/words/streams/reader_state.h"

namespace m31::formats {

class TableReport {
 public:
  TableReport(const words::EachText& texts, const TableOptions& options) : texts_(texts), options_(options) {}

  // The first row of a text comes after `lines_above` lines.
  void begin_text(std::size_t lines_above);
  // The text starts inside a row of the text before, of which `lines` have been read.
  void continue_row(std::int64_t lines) {
    next_line_ = 1 - lines;
    knows_lines_ = true;
  }
  void begin_record(std::size_t inner_line_ends) {
    line_ = next_line_;
    next_line_ += 1 + static_cast<std::int64_t>(inner_line_ends);
  }
  void point_at_next_line() { line_ = next_line_; }
  void count_row() { ++row_; }
  void uncount_row() { --row_; }
  // Errors name the present place until the row that begins here has ended, which is in a later text.
  void keep_place() { open_at_ = where(); }
  void forget_place() {
    if (line_ > 0) open_at_.clear();
  }
  bool keeps_place() const { return !open_at_.empty(); }
  std::int64_t line() const { return line_; }
  std::uint64_t row() const { return row_; }
  std::string_view file() const { return texts_.name(); }

  words::ReadCounts counts() const { return {next_line_ - 1, row_, knows_lines_, has_guessed_line_}; }
  std::uint8_t reported() const { return reported_; }
  // Goes on after what another reader has read.
  void take_over(const words::ReadCounts& counts, std::uint8_t reported);
  void lose_count() { knows_lines_ = false; }  // It starts in the middle of a text.

  // These are reported once for each text.
  enum class Oddity : std::uint8_t { long_rows = 1 };
  bool is_new(Oddity oddity) {
    const std::uint8_t before = std::exchange(reported_, reported_ | std::to_underlying(oddity));
    return before != reported_;
  }
  void mute() { is_muted_ = true; }  // It gives no warnings.
  void warn_of_text(vm::Fibril& fibril, std::string_view what) const;
  void warn_at_line(vm::Fibril& fibril, std::string_view what);
  // Returns "sales.csv, line 3".
  std::string line_name();

  // These keep a message for fault(), and return false. The first two put the line or the file before it.
  bool fail(std::string_view what) { return fail_anywhere(where() + std::string(what)); }
  bool fail_text(std::string_view what) { return fail_anywhere(name() + ": " + std::string(what)); }
  bool fail_anywhere(std::string message);
  const std::string& fault() const { return fault_; }

 private:
  std::string name() const;
  std::string where() const;

  const words::EachText& texts_;
  const TableOptions& options_;
  std::int64_t line_ = 0, next_line_ = 1;  // The row that was read last begins at line_.
  std::uint64_t row_ = 0;
  std::uint8_t reported_ = 0;
  bool knows_lines_ = true, has_guessed_line_ = false, is_muted_ = false;
  std::string open_at_, fault_;
};

}  // namespace m31::formats
