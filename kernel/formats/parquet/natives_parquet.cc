// `parquet`: the files of a source as a stream of rows (kernel/formats/parquet/parquet_stream.h).
#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "kernel/base/utf8.h"
#include "kernel/code/typed/variants.h"
#include "kernel/data/moment.h"
#include "kernel/formats/json/json_lines.h"
#include "kernel/formats/parquet/parquet_stream.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/held.h"
#include "kernel/vm/keyed_files.h"
#include "kernel/vm/layout.h"

namespace m31::formats {
namespace {

// args: the stream of the files, and a List[(time.Date, time.Time)] that the checker adds for its type.
NativeStatus parquet_stream(NativeCall& call) {
  words::TextStream* const stream = words::untouched_stream(call, "parquet");
  if (!stream) return NativeStatus::raised;
  const bool has_bytes = stream->is_plain_text() && stream->source()->gives_bytes();
  const words::ChunkReader files = stream->hand_on();
  vm::ColumnSource* const columns =
      has_bytes && call.fibril.host ? call.fibril.host->open_parquet(call.fibril, *files.source()) : nullptr;
  if (!columns)
    return call.raise(
        ErrorKind::value_error,
        "parquet reads whole files: put it directly after `files`, `fs.files`, `http.files` or `stdin`, without `on:`");
  words::ChunkReader batches(columns);
  if (!columns->refusal().empty())
    return call.raise(ErrorKind::bad_data, fmt::format("parquet: {}", columns->refusal()));
  const auto moments = call.types[1]->args[0]->args;
  return done(call,
              vm::make_handle(call.heap, new ParquetStream(std::move(batches), columns, {moments[0], moments[1]})));
}

// With an argument, which is an earlier result, it returns another handle of the same source.
NativeStatus used_columns(NativeCall& call) {
  return done(call, vm::make_handle(call.heap,
                                    call.arg_count == 0
                                        ? new UsedColumns
                                        : words::retained(*words::native_object<UsedColumns>(call.args[0])).release()));
}

// args: the output of `m31-duck --query`, the same list as for `parquet`, and the result of `duck.columns`.
NativeStatus query_rows(NativeCall& call) {
  words::TextStream* const output = words::untouched_stream(call, "duck.query");
  if (!output) return NativeStatus::raised;
  const auto moments = call.types[1]->args[0]->args;
  auto* const rows =
      new ParquetStream(words::ChunkReader(new SizedBatches(output->hand_on())), nullptr, {moments[0], moments[1]});
  if (call.arg_count > 2) rows->read_query_with(*words::native_object<UsedColumns>(call.args[2]));
  return done(call, vm::make_handle(call.heap, rows));
}

// Returns false if a condition cannot hold such a value.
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
    return vm::text_of(x.value).size() <= text_bytes_max && words::is_valid(vm::text_of(x.value)) &&
           add(Kind::text, vm::text_of(x.value));
  if (condition.test == data::RowCondition::Test::among || condition.test == data::RowCondition::Test::joins) {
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
NativeStatus skip_text_files(NativeCall& call, words::RowStream& rows, std::vector<data::RowCondition> conditions) {
  vm::KeyedFiles::Filter filter{std::move(conditions)};
  const auto shape = words::RowShape::of(call.types[0]->args[0]);
  if (!shape || shape->columns().empty()) return done(call, 0);
  for (const words::Column& column : shape->columns()) {
    if (column.kind == words::Column::Kind::any || column.kind == words::Column::Kind::moment) return done(call, 0);
    std::erase_if(filter.conditions, [&](const data::RowCondition& each) { return each.column == column.name; });
    if (!dynamic_cast<JsonLines*>(&rows)) filter.header.emplace_back(column.name);
  }
  using State = vm::ChunkSource::State;
  auto* const files = dynamic_cast<vm::KeyedFiles*>(const_cast<vm::ChunkSource*>(&rows.texts().source().host_source()));
  const State state = files ? files->skip_files(call.fibril, filter) : State::end;
  if (state == State::end) return done(call, 0);
  return state == State::wait ? NativeStatus::blocked : NativeStatus::again;
}

// Each condition has so many arguments: a name, a part, a test and an Any (kernel/code/flows/row_conditions.h).
constexpr std::size_t condition_arguments = 4;

// Takes conditions off the front of the arguments, up to the end of their alternative. Returns false if one of them is
// unknown, and leaves out those after it.
bool take_conditions(std::span<const Slot>& arguments, std::vector<data::RowCondition>& conditions) {
  using Test = data::RowCondition::Test;
  const auto is_at = [&](data::AlternativeMark mark) {
    return arguments[2] == std::to_underlying(Test::any_of) && arguments[1] == std::to_underlying(mark);
  };
  bool are_known = true;
  while (!arguments.empty() && !is_at(data::AlternativeMark::next) && !is_at(data::AlternativeMark::end)) {
    data::RowCondition condition{std::string(vm::text_of(arguments[0])), static_cast<Test>(arguments[2])};
    const Slot value = arguments[3];
    const bool is_plain = !data::keeps_text(vm::cell_format(value)) && vm::cell_format(value) != data::outlier_cell;
    bool is_known = condition.test != Test::unknown;
    if (condition.test != Test::any_of) condition.part = static_cast<data::RowCondition::Part>(arguments[1]);
    while (condition.test == Test::any_of && !is_at(data::AlternativeMark::end)) {
      arguments = arguments.subspan(condition_arguments);
      is_known &= take_conditions(arguments, condition.alternatives.emplace_back());
    }
    const bool has_value =
        condition.test < Test::not_none || condition.test == Test::joins || condition.test == Test::contains;
    if (has_value && !(is_plain && add_value(condition, vm::held(value)))) {
      condition = {.test = Test::unknown};
      is_known = false;
    }
    if (are_known) conditions.push_back(std::move(condition));
    are_known &= is_known;
    arguments = arguments.subspan(condition_arguments);
  }
  return are_known;
}

// args: a reader, and then the conditions.
NativeStatus parquet_where(NativeCall& call) {
  auto* const rows = code::are_typed_loops_on() ? words::native_object<words::RowStream>(call.args[0]) : nullptr;
  std::vector<data::RowCondition> conditions;
  std::span<const Slot> arguments(call.args + 1, call.arg_count - 1);
  if (rows) take_conditions(arguments, conditions);
  if (auto* const columns = dynamic_cast<ParquetStream*>(rows))
    return columns->set_conditions(call, std::move(conditions));
  return rows ? skip_text_files(call, *rows, std::move(conditions)) : done(call, 0);
}

constexpr vm::NativeEntry parquet_entries[] = {{"parquet.where", parquet_where},
                                               {"parquet.stream", parquet_stream},
                                               {"duck.columns", used_columns},
                                               {"duck.rows", query_rows}};

}  // namespace
}  // namespace m31::formats

namespace m31::vm {
extern const NativeTable parquet_natives;
const NativeTable parquet_natives = formats::parquet_entries;
}  // namespace m31::vm
