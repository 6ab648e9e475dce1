// `parquet`: the files of a source as a stream of rows (kernel/formats/parquet/parquet_stream.h).
#include <fmt/format.h>

#include <algorithm>

#include "kernel/base/utf8.h"
#include "kernel/code/typed/variants.h"
#include "kernel/data/moment.h"
#include "kernel/formats/json/json_lines.h"
#include "kernel/formats/parquet/parquet_stream.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/held.h"
#include "kernel/vm/keyed_files.h"
#include "kernel/vm/layout.h"

namespace m31::words {
namespace {

// args: the stream of the files, and a List[(time.Date, time.Time)] that the checker adds for its type.
NativeStatus parquet_stream(NativeCall& call) {
  TextStream* const stream = untouched_stream(call, "parquet");
  if (!stream) return NativeStatus::raised;
  const bool has_bytes = stream->is_plain_text() && stream->source()->gives_bytes();
  const ChunkReader files = stream->hand_on();
  vm::ColumnSource* const columns =
      has_bytes && call.fibril.host ? call.fibril.host->open_parquet(call.fibril, *files.source()) : nullptr;
  if (!columns)
    return call.raise(
        ErrorKind::value_error,
        "parquet reads whole files: put it directly after `files`, `fs.files`, `http.files` or `stdin`, without `on:`");
  ChunkReader batches(columns);
  if (!columns->refusal().empty())
    return call.raise(ErrorKind::bad_data, fmt::format("parquet: {}", columns->refusal()));
  const auto moments = call.types[1]->args[0]->args;
  return done(call,
              vm::make_handle(call.heap, new ParquetStream(std::move(batches), columns, {moments[0], moments[1]})));
}

// Returns false if the decoder cannot be told such a value.
bool add_value(data::RowCondition& condition, vm::Held x) {
  using Kind = data::RowCondition::Kind;
  using types::TypeKind;
  constexpr std::size_t items_max = 1000, text_bytes_max = 1000;
  const auto add = [&](Kind kind, const auto& value) {
    condition.kind = kind;
    condition.values.push_back(fmt::to_string(value));
    return true;
  };
  const auto part = [&](std::uint32_t i) { return static_cast<std::int64_t>(vm::field_slot(x.value, i)); };
  if (x.type->kind == TypeKind::int_) return add(Kind::integer, static_cast<std::int64_t>(x.value));
  if (x.type->kind == TypeKind::string)
    return vm::text_of(x.value).size() <= text_bytes_max && is_valid(vm::text_of(x.value)) &&
           add(Kind::text, vm::text_of(x.value));
  if (condition.test == data::RowCondition::Test::among) {
    if (x.type->kind != TypeKind::list || x.type->args[0]->kind == TypeKind::list ||
        vm::list_count(x.value) - 1 >= items_max)
      return false;
    return std::ranges::all_of(std::span(vm::items_of(x.value), vm::list_count(x.value)), [&](Slot item) {
      return add_value(condition, {x.type->args[0], item});
    });
  }
  if (x.type->kind == TypeKind::float_) return add(Kind::real, vm::float_of(x.value));
  if (!data::is_moment(x.type)) return false;
  if (data::is_time(x.type)) return add(Kind::time, part(0));
  const data::CivilDay day{part(0), part(1), part(2)};
  return day.exists() && add(Kind::date, day.number());
}

// Earlier files determine how a CSV cell without a type is read, and whether the day of a date comes first. Without
// a row type, any JSON object may have a field that hides a key.
NativeStatus skip_text_files(NativeCall& call, RowStream& rows, std::vector<data::RowCondition> conditions) {
  vm::KeyedFiles::Filter filter{std::move(conditions)};
  const auto shape = RowShape::of(call.types[0]->args[0]);
  if (!shape || shape->columns().empty()) return done(call, 0);
  for (const Column& column : shape->columns()) {
    if (column.kind == Column::Kind::any || column.kind == Column::Kind::moment) return done(call, 0);
    std::erase_if(filter.conditions, [&](const data::RowCondition& each) { return each.column == column.name; });
    if (!dynamic_cast<JsonLines*>(&rows)) filter.header.emplace_back(column.name);
  }
  using State = vm::ChunkSource::State;
  auto* const files = dynamic_cast<vm::KeyedFiles*>(const_cast<vm::ChunkSource*>(&rows.texts().source().host_source()));
  const State state = files ? files->skip_files(call.fibril, filter) : State::end;
  if (state == State::end) return done(call, 0);
  return state == State::wait ? NativeStatus::blocked : NativeStatus::again;
}

// args: a reader, and then a name, a test and an Any for each condition (kernel/code/flows/row_conditions.h).
NativeStatus parquet_where(NativeCall& call) {
  using Test = data::RowCondition::Test;
  auto* const rows = code::are_typed_loops_on() ? native_object<RowStream>(call.args[0]) : nullptr;
  std::vector<data::RowCondition> conditions;
  for (std::uint32_t i = 1; rows && i < call.arg_count; i += 3) {
    data::RowCondition condition{std::string(vm::text_of(call.args[i])), static_cast<Test>(call.args[i + 1])};
    const Slot value = call.args[i + 2];
    const bool is_plain = !data::keeps_text(vm::cell_format(value)) && vm::cell_format(value) != data::outlier_cell;
    if (condition.test < Test::not_none && !(is_plain && add_value(condition, vm::held(value)))) break;
    conditions.push_back(std::move(condition));
  }
  if (auto* const columns = dynamic_cast<ParquetStream*>(rows))
    return columns->set_conditions(call, std::move(conditions));
  return rows ? skip_text_files(call, *rows, std::move(conditions)) : done(call, 0);
}

constexpr vm::NativeEntry parquet_entries[] = {{"parquet.where", parquet_where}, {"parquet.stream", parquet_stream}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable parquet_natives;
const NativeTable parquet_natives = words::parquet_entries;
}  // namespace m31::vm
