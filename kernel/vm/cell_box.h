// A value in an Any that stood in the cell of a table: bits 16-31 of its box's header hold the cell's format
// (kernel/data/cell_format.h), and a cell that keeps its text has it as a fourth word (flag_wide). A String may have
// its origin there instead. A computed value gets a new box, which has neither.
#pragma once

#include <string_view>

#include "kernel/data/cell_format.h"
#include "kernel/types/type.h"
#include "kernel/vm/heap.h"

namespace m31::vm {

// 0: it stood in no cell.
inline data::CellFormat cell_format(Slot boxed) {
  return boxed ? static_cast<data::CellFormat>(object(boxed)->header >> 16) : data::CellFormat{0};
}
inline bool is_missing_cell(Slot boxed) { return data::is_missing_format(cell_format(boxed)); }

// `text` is read only if the format keeps it, and must not lie in the heap. May collect.
Slot make_cell(Heap& heap, const types::Type* type, Slot value, data::CellFormat format, std::string_view text = {});
// Makes a String cell that knows where it was read, such as "sales.csv, line 3, column `amount`". May collect.
Slot make_cell_with_origin(Heap& heap, Slot string, data::CellFormat format, std::string_view origin);
std::string_view origin_of_cell(Slot boxed);  // It is empty if it is not known.

// Returns the format that a date or time has without its spelling.
data::CellFormat format_of_moment(Slot boxed);

struct CellText {
  char bytes[data::number_bytes_max];
};
// Returns the text of the cell, which may be written into `room`. REQUIRES: it is a cell, a Bool, a date or a time.
std::string_view text_of_cell(Slot boxed, CellText& room);

}  // namespace m31::vm
