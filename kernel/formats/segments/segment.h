// A segment is some rows of a table as bytes, in which form they are kept on agents. Its columns follow each other, and
// each is complete by itself, so a reader only fetches those that it uses. No file has this format.
#pragma once

#include <optional>
#include <string>

#include "kernel/vm/column_table.h"

namespace m31::formats {

// Keys that go by their text and keys that go by their value are equal in a way that is not transitive.
enum KeyKinds : std::uint8_t { keys_by_text = 1, keys_by_value = 2, loosely_equal_keys = keys_by_text | keys_by_value };
unsigned key_kinds_of(const vm::CellStore& store);

// REQUIRES: the column has no row numbers, and no more than these rows.
void write_segment_column(const vm::TableColumn& column, std::size_t field, std::string& to);

// `shape` has the type of the rows. Returns nothing unless the bytes are valid columns for exactly these fields, of
// which there is at least one. The other columns of the result are None, so they have to be Anys.
std::optional<vm::ColumnTable> read_segment(std::string_view bytes, const vm::ColumnTable& shape,
                                            std::span<const std::uint32_t> fields);

// These two convert the type of a table's rows. The result has no rows.
std::string encode_shape(const vm::ColumnTable& table);
std::optional<vm::ColumnTable> decode_shape(std::string_view bytes);

}  // namespace m31::formats
