#include "runtime/sidecars/plugins/db/spooled_rows.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>

#include "kernel/data/rounded_numbers.h"
#include "runtime/base/io/fd.h"

namespace m31::db {
namespace {

std::string scratch_folder() {
  const char* const folder = std::getenv("TMPDIR");
  return folder && *folder ? folder : "/tmp";
}

[[noreturn]] void refuse_scratch_file() {
  throw Error{ErrorKind::io_error, "cannot use a scratch file in " + scratch_folder() + ": " +
                                       runtime::system_message(errno) +
                                       "; set TMPDIR to a folder with enough free space"};
}

Kind kind_for_both(Kind a, Kind b) {
  const auto [low, high] = std::minmax(a, b);
  const auto are_within = [&](Kind first, Kind last) { return low >= first && high <= last; };
  if (low == high || low <= Kind::missing || are_within(Kind::integer, Kind::real) ||
      are_within(Kind::date, Kind::time) || are_within(Kind::time_of_day, Kind::duration))
    return high;
  return high <= Kind::text ? Kind::text : Kind::json;
}

void add_digits(Cell number, ColumnValues& values) {
  constexpr std::size_t exact_digits = 15;
  const std::string_view digits = number.text.substr(number.text.starts_with('-') ? 1 : 0);
  const bool is_long = digits.size() > exact_digits && data::digits_that_count(digits).size() > exact_digits;
  if (number.kind == Kind::real)
    values.has_binary |= is_long || digits.find_first_of("eEn") != std::string_view::npos || digits == "NaN";
  else
    values.has_long |= is_long && data::is_rounded_as_float(digits);
  const std::size_t point = std::min(digits.find('.'), digits.size());
  values.whole_digits = std::max(values.whole_digits, point);
  values.scale = std::max(values.scale, digits.size() - std::min(point + 1, digits.size()));
}

}  // namespace

void ColumnValues::add(Cell cell) {
  if (cell.kind != kind) kind = kind_for_both(kind, cell.kind);
  if (cell.kind >= Kind::integer && cell.kind <= Kind::real) add_digits(cell, *this);
  for (std::string_view items = cell.kind == Kind::list ? cell.text : ""; !items.empty();) {
    const Cell each = Cell::take(items);
    // An array cannot hold items of different types, or lists of different lengths.
    const Kind both = kind_for_both(item, each.kind);
    const bool is_mixed = both == Kind::text && std::min(item, each.kind) > Kind::missing && item != each.kind;
    item = is_mixed ? Kind::json : both;
    if (each.kind >= Kind::integer && each.kind <= Kind::real) add_digits(each, *this);
  }
}

SpooledRows::SpooledRows() {
  std::string path = scratch_folder() + "/m31-db-XXXXXX";
  const int fd = ::mkstemp(path.data());
  if (fd < 0) refuse_scratch_file();
  ::unlink(path.c_str());
  file_.reset(::fdopen(fd, "w+"));
}

void SpooledRows::add(const formats::SavedPart& part) {
  names_ = part.columns;
  values_.resize(names_.size());
  for (const formats::SavedPart::Section& section : part.sections) {
    std::string_view rows = section.text;
    for (std::string_view row; data::read_sized(rows, row); ++row_count_)
      for (ColumnValues& column : values_) column.add(Cell::take(row));
    if (std::fwrite(section.text.data(), 1, section.text.size(), file_.get()) != section.text.size())
      refuse_scratch_file();
    section_bytes_.push_back(section.text.size());
  }
  for (std::size_t i = 0; i < std::min(part.header.size(), values_.size()); ++i)
    if (values_[i].kind <= Kind::missing) values_[i].kind = static_cast<Kind>(part.header[i]);
}

std::span<const Cell> SpooledRows::next_row() {
  std::string_view row;
  while (!data::read_sized(unread_, row)) {
    if (sections_read_ == section_bytes_.size()) return {};
    if (sections_read_ == 0 && std::fseek(file_.get(), 0, SEEK_SET) != 0) refuse_scratch_file();
    section_.resize(section_bytes_[sections_read_++]);
    if (std::fread(section_.data(), 1, section_.size(), file_.get()) != section_.size()) refuse_scratch_file();
    unread_ = section_;
  }
  row_.resize(names_.size());
  for (Cell& cell : row_) cell = Cell::take(row);
  return row_;
}

}  // namespace m31::db
