// FlatCell: a cell of a table outside of any heap. Nothing is lost: it keeps its spelling and its origin.
#pragma once

#include <string_view>

#include "kernel/data/cell_format.h"
#include "kernel/vm/heap.h"

namespace m31::vm {

// This is all that a cell has apart from its value. A column has few different forms.
struct CellForm {
  enum class Kind : std::uint8_t { none, boolean, integer, real, duration, text, date, time };
  Kind kind = Kind::none;
  bool has_note = false;
  data::CellFormat format = 0;
  std::uint32_t moment_type = 0;  // This is the id of time.Date or time.Time.

  bool operator==(const CellForm& other) const { return std::memcmp(this, &other, sizeof other) == 0; }
  const types::Type* type() const;
  bool is_number() const { return kind == Kind::integer || kind == Kind::real; }
  bool is_unordered() const { return kind == Kind::none || format == data::missing_value_cell; }  // See key_rules.h.
  bool is_missing_number() const { return kind == Kind::none || data::is_missing_format(format); }
};

struct FlatCell {
  static constexpr unsigned text_size_bits = 27;

  CellForm form;
  Slot word = 0;  // A date has its days since 1970 here, and a time its nanoseconds.
  std::string_view text;
  // This is the spelling if the format keeps one, the origin of a string, or a zone other than UTC.
  std::string_view note;

  bool operator==(const FlatCell&) const = default;
  double number() const {
    return form.kind == CellForm::Kind::real ? float_of(word) : static_cast<double>(static_cast<std::int64_t>(word));
  }

  // Returns false if the value is not a scalar, a string, a date or a time. The strings then point into its heap.
  bool read(const types::Type* type, Slot value);
  // These two may collect.
  Slot make_value(Heap& heap) const;
  Slot make_any(Heap& heap) const;
};

}  // namespace m31::vm
