// The rows of `db.save` in a SavedPart. Databases take values as text, and SQLite and JSON columns also need the kind
// of each single value.
//
//   row    sized cells, in the order of the part's columns; those at the end may be missing
//   cell   a DatabaseKind, and sized text
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "kernel/data/varint.h"
#include "kernel/vm/held.h"

namespace m31::formats {

// The numbers, the moments and the durations are each ordered so that a later kind can hold the earlier ones.
enum class DatabaseKind : std::uint8_t {
  null,
  missing,  // An empty cell or NA, which is null unless its column holds text
  boolean,  // "true" or "false"
  integer,
  decimal,  // A number that was read as a decimal, or that a Float would round
  real,
  date,   // "2024-02-29" or "infinity"
  clock,  // A time without a zone: "2024-02-29 12:30:00.5"
  time,   // The same, in UTC
  time_of_day,
  duration,  // "-100:30:00.5"
  bytes,
  text,
  json,
  list,  // Its text is the cells of its items.
};

struct DatabaseCell {
  DatabaseKind kind = DatabaseKind::null;
  std::string_view text;

  // Takes a cell off the front of the bytes. It is null if there is none.
  static DatabaseCell take(std::string_view& cells) {
    DatabaseCell cell;
    if (cells.empty()) return cell;
    cell.kind = static_cast<DatabaseKind>(cells[0]);
    cells.remove_prefix(1);
    data::read_sized(cells, cell.text);
    return cell;
  }
  void append_to(std::string& cells) const { data::write_sized(text, cells += static_cast<char>(kind)); }
};

// A cell whose type is null is missing from the row. Throws UnsavableRow.
void append_database_row(std::span<const vm::Held> cells, std::string& to);
// Appends the rows with each cell moved to its place.
void append_reordered_rows(std::string_view rows, std::span<const std::uint32_t> places, std::string& to);
DatabaseKind database_kind_of(const types::Type* declared);  // It is null if the type does not decide that.

}  // namespace m31::formats
