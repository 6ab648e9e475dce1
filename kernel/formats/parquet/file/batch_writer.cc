#include "kernel/formats/parquet/file/batch_writer.h"

#include <algorithm>
#include <vector>

#include "kernel/data/batch_values.h"
#include "kernel/data/column_batch.h"
#include "kernel/data/varint.h"
#include "kernel/formats/parquet/file/array.h"
#include "kernel/formats/parquet/file/geometry.h"
#include "kernel/formats/parquet/file/json_rows.h"
#include "kernel/formats/parquet/file/stored_values.h"

namespace m31::parquet {
namespace {

using data::ColumnKind;
using Kind = Field::Kind;

// Returns room for so many bytes.
char* extend(std::string& to, std::size_t size) {
  const std::size_t end = to.size() + size;
  to.resize_and_overwrite(end, [end](char*, std::size_t) { return end; });
  return to.data() + end - size;
}

template <class Number>
char* store(Number number, char* to) {
  std::memcpy(to, &number, sizeof number);
  return to + sizeof number;
}

// Each flag is 0 or 1. The product moves eight of them into one byte.
void write_bits(std::span<const std::uint8_t> flags, std::string& to) {
  char* next = extend(to, (flags.size() + 7) / 8);
  for (std::size_t first = 0; first < flags.size(); first += 8) {
    std::uint64_t eight = 0;
    first + 8 <= flags.size() ? std::memcpy(&eight, &flags[first], 8)
                              : std::memcpy(&eight, &flags[first], flags.size() - first);
    *next++ = static_cast<char>(eight * 0x0102'0408'1020'4080 >> 56);
  }
}

// Writes one field, which has a slot for each item of the list around it, or else for each row.
class FieldWriter {
 public:
  FieldWriter(const Field& field, std::span<const LeafCells> by_leaf, std::size_t slots, std::string& to)
      : field_(field),
        by_leaf_(by_leaf),
        cells_(field.leaf ? by_leaf[*field.leaf] : LeafCells()),
        slots_(slots),
        to_(to) {
    find_nulls();
  }

  void write() {
    switch (field_.kind) {
      case Kind::null:
        is_valid_.assign(slots_, 0);
        return begin(ColumnKind::none);
      case Kind::boolean:
        return write_booleans();
      case Kind::integer:
        begin(ColumnKind::integer);
        return field_.is_unsigned ? write_integers(cells_.numbers, [](std::uint64_t bits) { return bits; })
                                  : write_numbers();
      case Kind::real:
        begin(ColumnKind::real);
        return write_words();
      case Kind::decimal:
        return write_decimals();
      case Kind::date:
        begin(ColumnKind::date);
        return write_numbers();
      case Kind::time:
        return write_times();
      case Kind::time_of_day:
      case Kind::duration:
        return write_durations();
      case Kind::interval:
        return write_intervals();
      case Kind::text:
      case Kind::json:
      case Kind::bytes:
        begin(field_.kind == Kind::text   ? ColumnKind::text
              : field_.kind == Kind::json ? ColumnKind::json
                                          : ColumnKind::bytes);
        return write_strings();
      case Kind::uuid:
        return write_converted(ColumnKind::text, data::uuid_text);
      case Kind::geometry:
        return write_converted(ColumnKind::text, geometry_text);
      case Kind::variant:
        return write_variants();
      case Kind::list:
      case Kind::map:
        return write_items();
      case Kind::record:
        return write_parts();
    }
  }

 private:
  bool is_slot_of(const Field& field, std::size_t entry) const {
    return cells_.repetition(entry) <= field.repetition && cells_.definition(entry) >= field.item_definition;
  }

  void find_nulls() {
    if (!field_.leaf) return is_valid_.assign(slots_, 0);
    if (cells_.repetitions.empty()) {
      if (cells_.entries != slots_) fail_uneven_leaves();
      if (!cells_.has_nulls()) return;
      is_valid_.resize(slots_);
      std::ranges::transform(cells_.definitions, is_valid_.begin(),
                             [least = field_.definition](std::uint8_t level) { return level >= least; });
      return;
    }
    is_valid_.reserve(slots_);
    for (std::size_t entry = 0; entry < cells_.entries; ++entry)
      if (is_slot_of(field_, entry)) is_valid_.push_back(cells_.definition(entry) >= field_.definition ? 1 : 0);
    if (is_valid_.size() != slots_) fail_uneven_leaves();
  }

  bool is_valid(std::size_t slot) const { return is_valid_.empty() || is_valid_[slot] != 0; }

  void begin(ColumnKind kind) {
    if (!std::ranges::contains(is_valid_, 0)) is_valid_.clear();
    (to_ += static_cast<char>(kind)) += static_cast<char>(!is_valid_.empty());
    write_bits(is_valid_, to_);
  }

  // Calls `visit` for each slot. It gets a default value for one that is null.
  template <class Value, class Visit>
  void for_each_slot(std::span<Value> values, Visit visit) const {
    if (is_valid_.empty()) return void(std::ranges::for_each(values, visit));
    for (const Value* next = values.data(); const std::uint8_t is_valid : is_valid_)
      visit(is_valid != 0 ? *next++ : Value());
  }

  template <class Value, class Convert>
  void write_each(std::span<Value> values, Convert convert) {
    char* const room = extend(to_, slots_ * sizeof(convert(Value())));
    for_each_slot(values, [next = room, convert](Value value) mutable { next = store(convert(value), next); });
  }

  void write_words() {
    if (!is_valid_.empty()) return write_each(cells_.numbers, [](std::int64_t word) { return word; });
    to_.append(reinterpret_cast<const char*>(cells_.numbers.data()), cells_.numbers.size_bytes());
  }
  void write_numbers() {
    to_ += static_cast<char>(sizeof(std::int64_t));
    write_words();
  }

  // They get 16 bytes if one of them needs that, or would be taken for infinity.
  template <class Value, class Convert>
  void write_integers(std::span<Value> values, Convert convert) {
    const bool is_narrow = std::ranges::all_of(values, [&](Value value) {
      const __int128 number = convert(value);
      return number > -INT64_MAX && number < INT64_MAX;
    });
    to_ += static_cast<char>(is_narrow ? sizeof(std::int64_t) : sizeof(__int128));
    if (is_narrow) return write_each(values, [&](Value value) { return static_cast<std::int64_t>(convert(value)); });
    write_each(values, [&](Value value) { return __int128{convert(value)}; });
  }

  void write_booleans() {
    begin(ColumnKind::boolean);
    std::vector<std::uint8_t> flags(slots_);
    for_each_slot(cells_.numbers, [next = flags.data()](std::int64_t value) mutable { *next++ = value != 0; });
    write_bits(flags, to_);
  }

  void write_decimals() {
    constexpr std::uint32_t short_precision_max = 38;
    if (field_.precision > short_precision_max && !field_.has_numbers())
      return write_converted(ColumnKind::long_decimal,
                             [&](std::string_view stored) { return spelt_decimal(stored, field_.scale); });
    begin(ColumnKind::decimal);
    data::write_varint(field_.scale, to_);
    if (field_.has_numbers()) return write_numbers();
    write_integers(cells_.strings, [&](std::string_view stored) {
      const std::optional<__int128> digits = decimal_digits(stored);
      if (!digits) fail_damaged("a decimal has more digits than its column `" + field_.name + "`");
      return *digits;
    });
  }

  void write_times() {
    begin(field_.has_zone ? ColumnKind::time : ColumnKind::zoned_time);
    if (!field_.has_zone) data::write_sized("", to_);
    data::write_varint(field_.units_per_second, to_);
    if (field_.has_numbers()) return write_numbers();
    write_integers(cells_.strings,
                   [&](std::string_view stored) { return stored.empty() ? 0 : wide_time(field_, stored); });
  }

  void write_durations() {
    begin(field_.kind == Kind::duration ? ColumnKind::duration : ColumnKind::time_of_day);
    to_ += static_cast<char>(sizeof(std::int64_t));
    write_each(cells_.numbers, [&, unit_ns = ns_per_second / field_.units_per_second](std::int64_t units) {
      if (__builtin_mul_overflow(units, unit_ns, &units))
        throw Unreadable{"the column `" + field_.name +
                         "` has a duration of more than 292 years; leave it out with `dropColumns`"};
      return units;
    });
  }

  // Those with months, which have no fixed length, become strings.
  void write_intervals() {
    std::vector<std::int64_t> durations;
    std::vector<std::string> strings;
    std::string parts;
    for_each_slot(cells_.strings, [&](std::string_view stored) {
      const Interval interval = stored.empty() ? Interval() : Cursor(stored).fixed<Interval>();
      const std::optional<std::int64_t> ns = interval.nanoseconds();
      ns ? durations.push_back(*ns) : strings.push_back(interval.text());
      parts += static_cast<char>(!ns);
    });
    const bool is_mixed = !strings.empty() && !durations.empty();
    if (is_mixed) {
      begin(ColumnKind::mixed);
      to_ += "\2\1" + parts;  // There are two parts, and the number of each slot's part has one byte.
      is_valid_.clear();
    }
    if (is_mixed || strings.empty()) {
      begin(ColumnKind::duration);
      to_ += static_cast<char>(sizeof(std::int64_t));
      to_.append(reinterpret_cast<const char*>(durations.data()), std::span(durations).size_bytes());
    }
    slots_ = strings.size();
    if (slots_ > 0)
      write_made_strings(ColumnKind::text, [&](std::size_t slot, std::string& to) { to += strings[slot]; });
  }

  // A copy of a fixed size needs no call, and both the page and the batch have room for it.
  void write_strings() {
    constexpr std::size_t short_bytes = 32;
    static_assert(short_bytes <= padding_bytes);
    std::size_t total = 0;
    for (const std::string_view value : cells_.strings) total += value.size();
    char* const offsets = extend(to_, (slots_ + 1) * sizeof(std::uint32_t) + total + short_bytes);
    char* const bytes = offsets + (slots_ + 1) * sizeof(std::uint32_t);
    for_each_slot(cells_.strings, [bytes, next = store(0U, offsets), end = 0U](std::string_view value) mutable {
      if (value.size() > short_bytes)
        std::memcpy(bytes + end, value.data(), value.size());
      else if (!value.empty())
        std::memcpy(bytes + end, value.data(), short_bytes);
      next = store(end += static_cast<std::uint32_t>(value.size()), next);
    });
    to_.resize(to_.size() - short_bytes);
  }

  template <class Append>
  void write_made_strings(ColumnKind kind, Append append) {
    begin(kind);
    std::string all;
    char* next = store(0U, extend(to_, (slots_ + 1) * sizeof(std::uint32_t)));
    for (std::size_t slot = 0; slot < slots_; ++slot) {
      append(slot, all);
      if (all.size() > data::batch_bytes_max) refuse_large_row();
      next = store(static_cast<std::uint32_t>(all.size()), next);
    }
    to_ += all;
  }

  template <class Convert>
  void write_converted(ColumnKind kind, Convert convert) {
    write_made_strings(kind, [&, next = cells_.strings.begin()](std::size_t slot, std::string& to) mutable {
      if (is_valid(slot)) to += convert(*next++);
    });
  }

  void write_variants() {
    JsonRows values(by_leaf_);
    write_made_strings(ColumnKind::json, [&](std::size_t, std::string& to) { values.append_next(field_, to); });
  }

  void write_items() {
    begin(field_.kind == Kind::list ? ColumnKind::list : ColumnKind::map);
    const Field& item = field_.parts.front();
    char* next = extend(to_, (slots_ + 1) * sizeof(std::uint32_t));
    std::uint32_t items = 0;
    if (!field_.leaf) next = std::fill_n(next, slots_ * sizeof items, 0);
    for (std::size_t entry = 0; entry < cells_.entries; ++entry) {
      if (is_slot_of(field_, entry)) next = store(items, next);
      items += is_slot_of(item, entry) ? 1 : 0;
    }
    store(items, next);
    FieldWriter(item, by_leaf_, items, to_).write();
  }

  void write_parts() {
    begin(ColumnKind::record);
    data::write_varint(field_.parts.size(), to_);
    for (std::size_t i = 0; i < field_.parts.size(); ++i) {
      data::write_sized(field_.parts[i].name, to_);
      FieldWriter(field_.parts[i], by_leaf_, slots_, to_).write();
    }
  }

  const Field& field_;
  const std::span<const LeafCells> by_leaf_;
  const LeafCells cells_;
  std::size_t slots_;
  std::vector<std::uint8_t> is_valid_;  // It may be empty if no slot is null.
  std::string& to_;
};

void write_constant(Field field, const Constant& constant, std::size_t rows, std::string& to) {
  const std::string padded = constant.bytes + std::string(padding_bytes, '\0');
  std::vector<std::int64_t> numbers(field.has_numbers() ? rows : 0, constant.number);
  std::vector<std::string_view> strings(rows - numbers.size(), {padded.data(), constant.bytes.size()});
  const LeafCells cells{.entries = rows, .numbers = numbers, .strings = strings};
  if (cells.batch_bytes() > data::batch_bytes_max) refuse_large_row();
  field.leaf = 0;
  FieldWriter(field, {&cells, 1}, rows, to).write();
}

}  // namespace

void write_rows(std::span<const OutputColumn> columns, std::span<const LeafCells> by_leaf, std::size_t rows,
                std::string& to) {
  (to += static_cast<char>(ColumnKind::record)) += '\0';
  data::write_varint(columns.size(), to);
  for (const OutputColumn& column : columns) {
    data::write_sized(column.field.name, to);
    if (column.is_blank)
      (to += static_cast<char>(ColumnKind::none)) += '\0';
    else if (column.constant)
      write_constant(column.field, *column.constant, rows, to);
    else
      FieldWriter(column.field, by_leaf, rows, to).write();
  }
}

void write_row_numbers(std::uint64_t first, std::span<const std::uint16_t> rows, std::string& to) {
  ((to += static_cast<char>(ColumnKind::integer)) += '\0') += static_cast<char>(sizeof first);
  for (char* next = extend(to, rows.size() * sizeof first); const std::uint16_t row : rows)
    next = store(first + row, next);
}

}  // namespace m31::parquet
