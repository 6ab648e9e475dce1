// A table on its way to `duck.query` (share/m31/duck.m31). It goes there in batches, together with its types, so that
// DuckDB does not guess a type from what a string looks like.
#include <fmt/format.h>

#include <cmath>
#include <utility>

#include "kernel/base/utf8.h"
#include "kernel/data/batch_table.h"
#include "kernel/data/cell_text.h"
#include "kernel/data/codec.h"
#include "kernel/data/column_names.h"
#include "kernel/data/exchange.h"
#include "kernel/data/json_schema.h"
#include "kernel/data/moment.h"
#include "kernel/formats/columns/column_lists.h"
#include "kernel/formats/saving/batch_builder.h"
#include "kernel/formats/saving/row_fields.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"
#include "kernel/words/streams/bytes_result.h"
#include "kernel/words/streams/native_state.h"

namespace m31::formats {
namespace {

using data::sql_quoted;
using data::Typed;
using types::TypeKind;

// The type of DuckDB that holds all values of a column, or of a part of its cells.
class DuckType {
 public:
  void add(Typed cell, unsigned levels_left = 32) {
    cell = data::unboxed(cell);
    vm::note_cancellable_work(cell_work);
    if (cell.value->kind == data::DatumKind::none) return;
    has_labels_ = has_labels_ || data::format_of_cell(cell.type, *cell.value) == data::label_cell;
    widen(levels_left == 0 ? Kind::json : kind_of(cell));
    has_odd_scalars_ = has_odd_scalars_ || is_odd_scalar(cell);
    if (kind_ != Kind::list && kind_ != Kind::record) return;
    each_part(cell, [&](std::string_view name, Typed part) {
      if (DuckType* const known = part_named(name)) known->add(part, levels_left - 1);
    });
  }

  // Returns the expression that selects a column of this type, which it adds to the table unless all cells are null.
  std::string add_column_to(data::BatchTable& table, const std::string& own_name) const {
    if (kind_ == Kind::none) return "null";
    using enum data::BatchTable::Form;
    constexpr data::BatchTable::Form forms[] = {text, boolean, integer,  real, date,
                                                time, time_ns, duration, text, bytes};
    const bool is_direct = kind_ <= Kind::bytes && !has_odd_scalars_;
    const std::string name = fmt::format("c{}", table.columns.size());
    table.columns.push_back({own_name, is_direct ? forms[std::to_underlying(kind_)] : data::BatchTable::Form::json});
    return fmt::format("{}::{}", is_direct ? name : sql_from_json(name, sql(true)), sql(false));
  }

  // Returns false if the cell has to be added as JSON.
  bool add_to_batch(Typed cell, BatchBuilder::Place to) const {
    using data::ColumnKind;
    cell = data::unboxed(cell);
    const data::Datum& value = *cell.value;
    if (value.kind == data::DatumKind::none) return true;
    if (kind_ > Kind::bytes || has_odd_scalars_) return false;
    switch (kind_of(cell)) {
      case Kind::real:
        to.add_real(value.real, 0);
        break;
      case Kind::text:
      case Kind::bytes:
        to.add_text(kind_ == Kind::text ? ColumnKind::text : ColumnKind::bytes, value.text.view());
        break;
      case Kind::date:
        to.add_integer(ColumnKind::date, day_of(value).number());
        break;
      case Kind::time:
      case Kind::time_ns:
        to.add_integer(ColumnKind::time, value.items[0].integer);
        break;
      default:
        to.add_integer(kind_ == Kind::boolean    ? ColumnKind::boolean
                       : kind_ == Kind::duration ? ColumnKind::duration
                                                 : ColumnKind::integer,
                       value.integer);
    }
    return true;
  }

  // The JSON reader would take the escapes of a BLOB literally, and would make null of a date that it cannot convert.
  // So those are read as strings, and then cast.
  std::string sql(bool is_for_json) const {
    constexpr std::string_view names[] = {"JSON",      "BOOLEAN",      "BIGINT",   "DOUBLE",  "DATE",
                                          "TIMESTAMP", "TIMESTAMP_NS", "INTERVAL", "VARCHAR", "BLOB"};
    if (kind_ >= Kind::date && kind_ <= Kind::bytes && is_for_json) return "VARCHAR";
    if (kind_ == Kind::list) return (parts_.empty() ? "JSON" : parts_[0].sql(is_for_json)) + "[]";
    if (is_json()) return has_labels_ ? "VARCHAR" : "JSON";
    if (kind_ != Kind::record) return std::string(names[static_cast<std::size_t>(kind_)]);
    std::string fields;
    for (std::size_t i = 0; i < parts_.size(); ++i)
      fields += (i ? ", " : "") + sql_quoted(names_[i], '"') + " " + parts_[i].sql(is_for_json);
    return "STRUCT(" + fields + ")";
  }

  std::expected<std::string, std::string> json(Typed cell) const {
    cell = data::unboxed(cell);
    if (cell.value->kind == data::DatumKind::none) return "null";
    if (is_json() && has_labels_ && cell.type->kind != TypeKind::string)
      return data::json_string(data::cell_text(cell.type, *cell.value));
    if (is_json()) return data::to_json(cell.type, *cell.value);
    if (kind_ != Kind::list && kind_ != Kind::record) return scalar_json(cell);
    std::expected<std::string, std::string> made = "";
    each_part(cell, [&](std::string_view name, Typed part) {
      const auto text = parts_[std::ranges::find(names_, name) - names_.begin()].json(part);
      if (made && text)
        *made += (made->empty() ? "" : ",") + (kind_ == Kind::record ? data::json_string(name) + ":" : "") + *text;
      else if (made)
        made = text;
    });
    return !made ? made : kind_ == Kind::list ? "[" + *made + "]" : "{" + *made + "}";
  }

 private:
  enum class Kind : std::uint8_t {
    none,
    boolean,
    integer,
    real,
    date,
    time,
    time_ns,
    duration,
    text,
    bytes,
    list,
    record,
    json
  };

  bool is_json() const { return kind_ == Kind::json || (kind_ == Kind::record && parts_.empty()); }

  static data::CivilDay day_of(const data::Datum& date) {
    return {date.items[0].integer, date.items[1].integer, date.items[2].integer};
  }

  // A batch only holds valid UTF-8, and dates that exist.
  static bool is_odd_scalar(Typed cell) {
    if (cell.type->kind == TypeKind::string) return !words::is_valid(cell.value->text.view());
    return kind_of(cell) == Kind::date && !BatchBuilder::can_hold(day_of(*cell.value));
  }

  static Kind kind_of(Typed cell) {
    switch (cell.type->kind) {
      case TypeKind::boolean:
        return Kind::boolean;
      case TypeKind::int_:
        return Kind::integer;
      case TypeKind::float_:
        return Kind::real;
      case TypeKind::duration:
        return Kind::duration;
      case TypeKind::string:
        return Kind::text;
      case TypeKind::bytes:
        return Kind::bytes;
      case TypeKind::list:
      case TypeKind::tuple:
        return Kind::list;
      case TypeKind::map:
        return cell.type->args[0]->kind == TypeKind::string ? Kind::record : Kind::json;
      default:
        if (data::is_time(cell.type)) return cell.value->items[0].integer % 1000 == 0 ? Kind::time : Kind::time_ns;
        return data::is_moment(cell.type) ? Kind::date : data::has_cells(cell.type) ? Kind::record : Kind::json;
    }
  }

  void widen(Kind other) {
    const auto [low, high] = std::minmax({kind_, other});
    const bool are_alike = low == Kind::none || low == high || (low == Kind::integer && high == Kind::real) ||
                           (low >= Kind::date && high <= Kind::time_ns);
    kind_ = are_alike ? high : Kind::json;
  }

  template <class Visit>
  static void each_part(Typed whole, Visit visit) {
    const std::vector<data::Datum>& items = whole.value->items;
    const types::Type* const type = whole.type;
    for (std::uint32_t i = 0; i < items.size(); ++i) {
      if (type->kind == TypeKind::map) {
        if (i % 2 == 1) visit(items[i - 1].text.view(), Typed{type->args[1], &items[i]});
      } else if (type->kind == TypeKind::list || type->kind == TypeKind::tuple) {
        visit("", Typed{type->args[type->kind == TypeKind::list ? 0 : i], &items[i]});
      } else {
        visit(data::cell_names(type)[i], Typed{vm::field_types(type, 0)[i], &items[i]});
      }
    }
  }

  // Returns null, and makes this JSON, if a STRUCT cannot have such a field.
  DuckType* part_named(std::string_view name) {
    constexpr std::size_t fields_max = 200;
    if (const auto known = std::ranges::find(names_, name); known != names_.end())
      return &parts_[known - names_.begin()];
    const bool is_taken =
        std::ranges::any_of(names_, [&](const std::string& each) { return words::lower(each) == words::lower(name); });
    if (kind_ == Kind::json || names_.size() == fields_max || is_taken || (kind_ == Kind::record && name.empty()))
      return kind_ = Kind::json, nullptr;
    names_.emplace_back(name);
    return &parts_.emplace_back();
  }

  static std::string scalar_json(Typed cell) {
    data::Datum value = *cell.value;
    if (data::is_time(cell.type)) value.items[1] = data::Datum::of_text("UTC");
    if (data::is_moment(cell.type)) return data::json_string(data::iso_of(cell.type, value));
    if (cell.type->kind == TypeKind::float_)
      return std::isfinite(value.real) ? fmt::format("{:.17e}", value.real) : fmt::format("\"{}\"", value.real);
    if (cell.type->kind == TypeKind::duration) return fmt::format("\"{} microseconds\"", value.integer / 1000);
    if (cell.type->kind != TypeKind::bytes) return data::to_json(cell.type, value).value_or("null");
    std::string escaped;
    for (const unsigned char byte : value.text.view()) escaped += fmt::format("\\x{:02X}", byte);
    return data::json_string(escaped);
  }

  Kind kind_ = Kind::none;
  bool has_labels_ = false, has_odd_scalars_ = false;
  std::vector<std::string> names_;  // A list has one part, whose name is empty.
  std::vector<DuckType> parts_;
};

struct DuckColumn {
  std::size_t number;
  bool are_words_missing;
  DuckType type;
};

// "NA" among numbers is missing. Among dates that were not typed it is a string like them.
bool has_other_than_strings(Slot column) {
  return std::any_of(vm::items_of(column), vm::items_of(column) + vm::list_count(column),
                     [](Slot cell) { return cell && vm::held(cell).type->kind != TypeKind::string; });
}

data::Datum duck_cell(Slot table, const DuckColumn& column, std::size_t row) {
  const Slot cell = vm::list_at(column_at(table, column.number), row);
  return vm::read(types::basic(TypeKind::any), column.are_words_missing && vm::is_missing_cell(cell) ? 0 : cell);
}

data::BatchTable table_for_query(NativeCall& call, const std::vector<DuckColumn>& columns) {
  std::vector<std::string> names;
  for (const vm::MapEntry& entry : vm::entries_of(call.args[0])) names.emplace_back(vm::text_of(entry.key));
  data::make_names_distinct(names, true);
  data::BatchTable table;
  if (columns.empty()) table.selected = "null as empty";
  for (std::size_t i = 0; i < columns.size(); ++i) {
    if (const std::string_view own = vm::text_of(vm::entries_of(call.args[0])[i].key); own != names[i])
      vm::warn(call.fibril,
               fmt::format("duck: SQL ignores letter case, so the column `{}` is called `{}` there", own, names[i]));
    const std::string cells = columns[i].type.add_column_to(table, std::to_string(i));
    table.selected += fmt::format("{}{} as {}", i ? ", " : "", cells, sql_quoted(names[i], '"'));
  }
  if (table.columns.empty()) table.columns.emplace_back();  // DuckDB needs one to count the rows.
  return table;
}

// args: a table by its columns. Returns it in the form of kernel/data/batch_table.h.
NativeStatus duck_table(NativeCall& call) try {
  const types::Type* const any = types::basic(TypeKind::any);
  std::vector<DuckColumn> columns;
  for (const vm::MapEntry& entry : vm::entries_of(call.args[0]))
    columns.push_back({columns.size(), has_other_than_strings(entry.value)});
  const std::size_t rows = columns.empty() ? 0 : vm::list_count(column_at(call.args[0], 0));
  for (DuckColumn& column : columns)
    for (std::size_t row = 0; row < rows; ++row) {
      const data::Datum cell = duck_cell(call.args[0], column, row);
      column.type.add({any, &cell});
    }
  const data::BatchTable table = table_for_query(call, columns);
  std::vector<std::string> names(columns.size());
  for (std::size_t i = 0; i < names.size(); ++i) names[i] = std::to_string(i);
  std::string bytes;
  data::append_with_size(codec::encode(table), bytes);
  BatchBuilder batch;
  for (std::size_t row = 0; row < rows; ++row) {
    for (std::size_t i = 0; i < columns.size(); ++i) {
      vm::note_cancellable_work(cell_work);
      const data::Datum cell = duck_cell(call.args[0], columns[i], row);
      if (columns[i].type.add_to_batch({any, &cell}, batch.place(i))) continue;
      const auto text = columns[i].type.json({any, &cell});
      if (!text) return call.raise(ErrorKind::value_error, fmt::format("duck: row {}: {}", row + 1, text.error()));
      batch.place(i).add_text(data::ColumnKind::json, *text);
    }
    batch.end_rows(1);
    if (!batch.is_full() && row + 1 < rows) continue;
    batch.write(names, bytes);
    batch.clear();
  }
  return words::done_with_bytes(call, std::move(bytes));
} catch (const UnsavableRow& refusal) {
  return call.raise(ErrorKind::limit_exceeded, "duck: " + refusal.reason);
}

constexpr vm::NativeEntry duck_entries[] = {{"duck.table", duck_table}};

}  // namespace
}  // namespace m31::formats

namespace m31::vm {
extern const NativeTable duck_natives;
const NativeTable duck_natives = formats::duck_entries;
}  // namespace m31::vm
