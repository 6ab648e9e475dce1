// `parseLines`: turns the groups that a pattern has matched into a row. No row depends on an earlier one, so a flow can
// be split anywhere.
#include <fmt/format.h>

#include <algorithm>

#include "kernel/vm/held.h"
#include "kernel/vm/work.h"
#include "kernel/words/streams/cell_reading.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::formats {
namespace {

class LineRowMaker {
 public:
  // `groups` begins with the whole match. `names` has an empty string for a group without a name.
  enum Argument : std::uint32_t { groups, names, row_type, missing, day_first };

  NativeStatus make(NativeCall& call) {
    if (!is_prepared_for(call))
      if (const std::string problem = prepare(call); !problem.empty())
        return call.raise(ErrorKind::type_error, "parseLines: " + problem);
    // The groups are copied, because the heap may move them while the row is made.
    std::string texts;
    const auto group = [&](std::size_t column) {
      return vm::text_of(vm::list_at(call.args[groups], places_[column] + 1));
    };
    for (std::size_t i = 0; i < cells_.size(); ++i) texts += group(i);
    vm::note_work(texts.size());
    std::string_view rest = texts;
    for (std::size_t i = 0; i < cells_.size(); ++i) {
      const words::Column& column = shape_.columns()[i];
      const std::string_view text = rest.substr(0, group(i).size());
      rest.remove_prefix(text.size());
      if (!read(call, column, text, cells_[i])) return refuse(call, column, text);
    }
    const Slot row = shape_.make(call.heap, cells_);
    return done(call,
                type_->kind == types::TypeKind::any ? vm::make_box(call.heap, shape_.type()->id, row, true) : row);
  }

 private:
  bool is_prepared_for(const NativeCall& call) const {
    if (type_ != call.types[row_type]->args[0] || names_.size() != vm::list_count(call.args[names])) return false;
    for (std::size_t i = 0; i < names_.size(); ++i)
      if (names_[i] != vm::text_of(vm::list_at(call.args[names], i))) return false;
    return true;
  }

  // Returns why the type does not fit the pattern, or an empty string.
  std::string prepare(const NativeCall& call) {
    *this = {};
    for (std::size_t i = 0; i < vm::list_count(call.args[names]); ++i)
      names_.emplace_back(vm::text_of(vm::list_at(call.args[names], i)));
    std::vector<std::string> named = names_;
    std::erase(named, "");
    const types::Type* const wanted = call.types[row_type]->args[0];
    auto shape = wanted->kind == types::TypeKind::any ? words::RowShape::of_cells(named) : words::RowShape::of(wanted);
    if (!shape) return shape.error();
    shape_ = std::move(*shape);
    for (const words::Column& column : shape_.columns()) {
      const auto found = std::ranges::find(names_, column.name);
      if (found == names_.end())
        return fmt::format("the pattern has no group for the column `{0}`: add (?P<{0}>..)", column.name);
      places_.push_back(static_cast<std::size_t>(found - names_.begin()));
    }
    cells_.resize(places_.size());
    type_ = wanted;
    return {};
  }

  static bool is_listed_as_missing(const NativeCall& call, std::string_view text) {
    vm::note_work(vm::list_count(call.args[missing]) * sizeof(Slot));
    for (std::size_t i = 0; i < vm::list_count(call.args[missing]); ++i)
      if (text == vm::text_of(vm::list_at(call.args[missing], i))) return true;
    return false;
  }

  static bool read(const NativeCall& call, const words::Column& column, std::string_view text, words::Cell& cell) {
    const bool is_any = column.kind == words::Column::Kind::any;
    cell = {.state = words::Cell::State::none};
    if ((is_any || column.optional) && (text.empty() || is_listed_as_missing(call, text))) return true;
    if (is_any) {
      cell = untyped_cell(text);
      return true;
    }
    column.order = data::DayOrder::unknown;
    if (const Slot given = call.args[day_first])
      column.order = vm::held(given).value ? data::DayOrder::day_first : data::DayOrder::month_first;
    return (column.kind == words::Column::Kind::text || !is_listed_as_missing(call, text)) &&
           words::read_cell(column, text, cell);
  }

  // Programs print an exponent with a sign or after a point, so 1e3 is taken for an identifier.
  static words::Cell untyped_cell(std::string_view text) {
    using Of = data::KindOfColumn::Of;
    const bool is_like_hex =
        text.find_first_of("eE") != std::string_view::npos && text.find_first_of("+-.") == std::string_view::npos;
    static const words::Column numbers = words::column_of_kind({.of = Of::number}),
                               texts = words::column_of_kind({.of = Of::text});
    words::Cell cell;
    if (is_like_hex || !data::may_be_number(text) || data::is_gap(text) || !words::read_cell(numbers, text, cell))
      words::read_cell(texts, text, cell);
    return cell;
  }

  static NativeStatus refuse(NativeCall& call, const words::Column& column, std::string_view text) {
    const std::string type = types::show(column.type);
    const bool is_gap = text.empty() || is_listed_as_missing(call, text);
    return call.raise(ErrorKind::bad_data,
                      fmt::format("parseLines: column `{}`: expected {}, found \"{}\" in \"{}\"{}", column.name, type,
                                  text.substr(0, 80), vm::text_of(vm::list_at(call.args[groups], 0)).substr(0, 200),
                                  is_gap ? "; " + type + "? allows missing values" : words::cell_advice(column, text)));
  }

  const types::Type* type_ = nullptr;
  std::vector<std::string> names_;
  words::RowShape shape_;
  std::vector<std::size_t> places_;  // Each column has this position in names_.
  std::vector<words::Cell> cells_;
};

NativeStatus row_of_groups(NativeCall& call) {
  if (vm::list_count(call.args[LineRowMaker::groups]) != vm::list_count(call.args[LineRowMaker::names]) + 1)
    return call.raise(ErrorKind::value_error, "parseLines: the groups do not fit their names");
  thread_local LineRowMaker maker;
  return maker.make(call);
}

constexpr vm::NativeEntry line_row_entries[] = {{"rows.ofGroups", row_of_groups}};

}  // namespace
}  // namespace m31::formats

namespace m31::vm {
extern const NativeTable line_row_natives;
const NativeTable line_row_natives = formats::line_row_entries;
}  // namespace m31::vm
