// The native functions behind `columns`, `columnsBy` and `unpivot` on packed lists (share/m31/kept_columns.m31). The
// functions for ordinary lists are their specification.
#include <algorithm>
#include <cmath>
#include <ranges>

#include "kernel/dataflow/kept/packed_arguments.h"
#include "kernel/dataflow/kept/table_packer.h"
#include "kernel/dataflow/kept/tidy_columns.h"
#include "kernel/dataflow/sums/flat_sum.h"

namespace m31::dataflow {
namespace {

using vm::CellForm;
using vm::ColumnTable;
using vm::FlatCell;
using vm::NativeCall;
using vm::NativeStatus;
using vm::Slot;

// Applies a function to each group of a column. The methods return nothing for cells that they do not handle.
class Window {
 public:
  using Result = std::optional<ColumnTable>;
  Window(ColumnTable cells, vm::RowNumbers borders) : cells_(std::move(cells)), borders_(std::move(borders)) {}

  // Each row gets the cell that lies so many rows before it.
  Result shifted(std::int64_t distance) const {
    vm::RowNumbers rows(cells_.row_count);
    for (const auto [from, to] : groups())
      for (std::uint32_t row = from; row < to; ++row) {
        const std::uint64_t source = row - static_cast<std::uint64_t>(distance);
        rows[row] = source >= from && source < to ? source : vm::no_row;
      }
    return cells_.select(std::move(rows));
  }

  Result filled() const {
    if (!has_only([](CellForm) { return true; })) return std::nullopt;
    vm::RowNumbers rows(cells_.row_count);
    for_each_cell([&](std::size_t row, bool is_first, const FlatCell& cell) {
      rows[row] = is_first || cell.form.kind != CellForm::Kind::none ? row : rows[row - 1];
    });
    return cells_.select(std::move(rows));
  }

  // The totals of a group are Floats if any of its cells is one.
  Result totals() const {
    if (!has_only(is_plain_number)) return std::nullopt;
    const Numbers numbers = read_numbers();
    vm::CellStore store;
    for (const auto [from, to] : groups()) {
      const bool has_floats =
          std::ranges::contains(&numbers.kinds[from], &numbers.kinds[from] + (to - from), CellForm::Kind::real);
      double real = 0;
      std::int64_t whole = 0;
      Slot* next = extend_store(store, {has_floats ? CellForm::Kind::real : CellForm::Kind::integer}, to - from);
      for (std::size_t row = from; row < to; ++row) {
        if (!has_floats && __builtin_add_overflow(whole, static_cast<std::int64_t>(numbers.words[row]), &whole))
          return std::nullopt;
        if (has_floats) real += FlatCell{{numbers.kinds[row]}, numbers.words[row]}.number();
        *next++ = has_floats ? vm::slot_of_float(real) : static_cast<Slot>(whole);
      }
    }
    return column_of(std::move(store));
  }

  // It has the method of `_sliding` in share/m31/table_series.m31.
  Result moving(std::int64_t size, bool wants_mean) const {
    if (size < 1 || !has_only(is_plain_number)) return std::nullopt;
    const Numbers numbers = read_numbers();
    if (Result sums = moving_decimals(numbers, size, wants_mean)) return sums;
    vm::CellStore store;
    std::vector<FlatSum> ends;
    bool fits = true;
    const auto add = [&](FlatSum& sum, std::size_t row) {
      const CellForm::Kind kind = numbers.kinds[row];
      fits &= kind == CellForm::Kind::none ||
              sum.add_item(kind == CellForm::Kind::real ? types::TypeKind::float_ : types::TypeKind::int_,
                           numbers.words[row]);
    };
    for (const auto [from, to] : groups())
      for (std::size_t first = from, end = 0; first < to; first = end) {
        end = first + std::min<std::size_t>(size, to - first);
        ends.assign(1, {});
        for (std::int64_t back = 1; first > from && back < size; ++back)
          add(ends.emplace_back(FlatSum(ends.back())), first - back);
        FlatSum beginning{};
        for (std::size_t row = first; row < end; ++row) {
          cancellable_work(4 * sizeof(FlatSum));
          add(beginning, row);
          FlatSum sum = ends[first > from ? size - 1 - (row - first) : 0];
          if (!fits || !sum.add(beginning)) return std::nullopt;
          const CellForm form{sum.has_floats ? CellForm::Kind::real : CellForm::Kind::integer};
          add_to_store(store, cell_of({form, sum.widened().value(true).value}, sum.count, wants_mean));
        }
      }
    return column_of(std::move(store));
  }

  // This and the next one compute as `ewm` and `interpolate` in share/m31/table_series.m31 do.
  Result weighted_means(std::int64_t span) const {
    if (span < 1) return std::nullopt;
    const double decay = 1.0 - 2.0 / (static_cast<double>(span) + 1.0);
    return with_changed_floats([decay](std::span<Slot> group) {
      double mean = NAN, weight = 0;
      for (Slot& word : group) {
        weight *= decay;
        if (const double x = vm::float_of(word); !std::isnan(x)) {
          mean = weight == 0 || mean == x ? x : (weight * mean + x) / (weight + 1);
          weight += 1;
        }
        word = vm::slot_of_float(mean);
      }
    });
  }

  Result interpolated() const {
    return with_changed_floats([](std::span<Slot> group) {
      for (std::size_t a = 0, b = 1; b < group.size(); ++b) {
        const double low = vm::float_of(group[a]), high = vm::float_of(group[b]), width = static_cast<double>(b - a);
        if (std::isnan(high)) continue;
        for (std::size_t i = a + 1; i < b; ++i)
          group[i] = vm::slot_of_float(low == high ? low : low + (high - low) * (static_cast<double>(i - a) / width));
        a = b;
      }
    });
  }

  Result ranks(bool is_descending, vm::Fibril& fibril) const {
    if (!has_only([](CellForm form) { return is_plain_number(form) || form.kind == CellForm::Kind::date; }))
      return std::nullopt;
    const OrderWords words = order_words_of(cells_, 0, is_descending);
    if (words.empty()) return std::nullopt;
    struct Place {
      std::uint64_t word = 0;
      std::uint32_t rank = 0, count = 0;
    };
    std::vector<Place> places(borders_.size() - 1);
    vm::RowNumbers group_of(places.size() > 1 ? cells_.row_count : 0);
    for (std::size_t group = 0; places.size() > 1 && group < places.size(); ++group)
      std::fill(group_of.begin() + borders_[group], group_of.begin() + borders_[group + 1], group);
    vm::CellStore store;
    Slot* const ranks = extend_store(store, {CellForm::Kind::integer}, cells_.row_count);
    const std::vector<std::span<const std::uint64_t>> parts{words};
    for (const std::size_t row : radix_order_of_parts(parts, {fibril, words.size()})) {
      cancellable_work(4 * sizeof(Slot));
      Place& place = places[group_of.empty() ? 0 : group_of[row]];
      place = {words[row], place.word == words[row] ? place.rank : place.count + 1, place.count + 1};
      ranks[row] = place.rank;
    }
    vm::RowNumbers rows(cells_.row_count);
    for_each_cell([&](std::size_t row, bool, const FlatCell& cell) {
      rows[row] = cell.form.kind == CellForm::Kind::none ? vm::no_row : row;
    });
    return column_of(std::move(store)).select(std::move(rows));
  }

 private:
  struct Numbers {
    GrowingArray<CellForm::Kind> kinds;
    GrowingArray<Slot> words;  // None has 0.
  };

  static bool is_plain_number(CellForm form) { return form.is_number() && !form.has_note; }
  // Whether a word such as NA is a gap depends on the other cells, so None is the only missing value here.
  bool has_only(auto test) const {
    return std::ranges::all_of(cells_.columns[0].values->forms, [&](CellForm form) {
      return form.kind == CellForm::Kind::none || (!form.is_missing_number() && test(form));
    });
  }
  std::ranges::adjacent_view<std::ranges::ref_view<const vm::RowNumbers>, 2> groups() const {
    return std::views::pairwise(borders_);
  }
  void for_each_cell(auto visit) const {
    const std::uint32_t* border = borders_.begin();
    for_each_value(cells_, 0, [&, &store = *cells_.columns[0].values](std::size_t row, std::uint32_t value) {
      const bool is_first = row == *border;
      border += is_first ? 1 : 0;
      visit(row, is_first, store.at(value));
    });
  }
  Numbers read_numbers() const {
    Numbers numbers{GrowingArray<CellForm::Kind>(cells_.row_count), GrowingArray<Slot>(cells_.row_count)};
    for_each_cell(
        [kinds = numbers.kinds.begin(), words = numbers.words.begin()](std::size_t row, bool, const FlatCell& cell) {
          kinds[row] = cell.form.kind;
          words[row] = cell.word;
        });
    return numbers;
  }

  // `change` gets the Floats of each group, with NaN for a gap. They are too small to overflow into another NaN.
  Result with_changed_floats(auto change) const {
    constexpr double largest = 1e250;
    if (!has_only(is_plain_number)) return std::nullopt;
    vm::CellStore store;
    const std::span words(extend_store(store, {CellForm::Kind::real}, cells_.row_count), cells_.row_count);
    bool are_small = true;
    for_each_cell([&](std::size_t row, bool, const FlatCell& cell) {
      const bool is_gap = cell.form.kind == CellForm::Kind::none;
      words[row] = vm::slot_of_float(is_gap ? NAN : cell.number());
      are_small &= is_gap || std::abs(cell.number()) < largest;
    });
    if (!are_small) return std::nullopt;
    for (const auto [from, to] : groups()) change(words.subspan(from, to - from));
    const auto is_gap = [](Slot word) { return std::isnan(vm::float_of(word)); };
    if (std::ranges::any_of(words, is_gap)) {
      store.forms.emplace_back();
      store.form_numbers = GrowingArray<std::uint16_t>(words.size());
      std::ranges::transform(words, store.form_numbers.begin(), is_gap);
      std::ranges::replace_if(words, is_gap, 0);
    }
    return column_of(std::move(store));
  }

  // Short decimals are whole numbers of their last place, so a window can subtract those that leave it.
  Result moving_decimals(const Numbers& numbers, std::size_t size, bool wants_mean) const {
    using enum CellForm::Kind;
    const auto number_at = [&](std::size_t row) { return FlatCell{{numbers.kinds[row]}, numbers.words[row]}.number(); };
    data::DecimalPlaces places = data::DecimalPlaces::of_integers();
    double largest = 0;
    for (std::size_t row = 0; row < cells_.row_count; ++row, cancellable_work(sizeof(Slot))) {
      places.add(number_at(row));
      largest = std::max(largest, std::abs(number_at(row)));
    }
    const double scale = places.code() == 0 ? HUGE_VAL : std::pow(10, places.code() - 1);
    if (!(largest * scale * static_cast<double>(std::min(size, cells_.row_count)) < 1e14)) return std::nullopt;
    vm::CellStore store;
    for (const auto [from, to] : groups()) {
      std::int64_t units = 0, count = 0, floats = 0;
      const auto change = [&](std::size_t row, std::int64_t sign) {
        const double scaled = number_at(row) * scale;
        units += sign * static_cast<std::int64_t>(scaled + std::copysign(0.5, scaled));
        count += numbers.kinds[row] == none ? 0 : sign;
        floats += numbers.kinds[row] == real ? sign : 0;
      };
      for (std::size_t row = from; row < to; ++row, cancellable_work(4 * sizeof(Slot))) {
        change(row, 1);
        if (row - from >= size) change(row - size, -1);
        const double sum = static_cast<double>(units) / scale;
        const Slot word = floats > 0 ? vm::slot_of_float(sum) : static_cast<Slot>(static_cast<std::int64_t>(sum));
        add_to_store(store, cell_of({{floats > 0 ? real : integer}, word}, count, wants_mean));
      }
    }
    return column_of(std::move(store));
  }

  static FlatCell cell_of(const FlatCell& total, std::size_t count, bool wants_mean) {
    if (count == 0) return {};
    return wants_mean ? FlatCell{{CellForm::Kind::real}, vm::slot_of_float(total.number() / static_cast<double>(count))}
                      : total;
  }
  ColumnTable column_of(vm::CellStore store) const {
    store.words.shrink_to_fit();
    return {nullptr, true, cells_.row_count, {{std::make_shared<const vm::CellStore>(std::move(store))}}};
  }

  const ColumnTable cells_;
  const vm::RowNumbers borders_;  // No group is empty.
};

// args: cells, the first row of each group and then the end, the name of a function, and its argument.
NativeStatus apply_window(NativeCall& call) {
  std::optional<ColumnTable> cells = table_for(types::basic(types::TypeKind::any), call.args[0]);
  if (!cells || cells->row_type) return declined(call);
  const Window window(*cells, row_numbers_in(call.args[1], cells->row_count + 1));
  const std::string_view function = vm::text_of(call.args[2]);
  const auto count = static_cast<std::int64_t>(call.args[3]);
  cells = function == "lag"                ? window.shifted(count)
          : function == "lead"             ? window.shifted(-count)
          : function == "fill"             ? window.filled()
          : function == "cumulative"       ? window.totals()
          : function == "ewm"              ? window.weighted_means(count)
          : function == "interpolate"      ? window.interpolated()
          : function == "rank"             ? window.ranks(count != 0, call.fibril)
          : function.starts_with("moving") ? window.moving(count, function == "movingMean")
                                           : std::nullopt;
  return cells ? derived_from_first(call, std::move(*cells)) : declined(call);
}

// The result has so many rows for each of `count` rows, and those are row_of(row, k).
NativeStatus select_for_each(NativeCall& call, const ColumnTable& table, std::size_t count, std::size_t times,
                             auto row_of) {
  if (count * times >= std::min<std::size_t>(vm::no_row, vm::room_bytes(call.heap) / sizeof(Slot)))
    return refuse_rows(call);
  vm::RowNumbers rows(count * times);
  for (std::size_t row = 0; row < count; ++row, cancellable_work(times * sizeof(Slot)))
    for (std::size_t k = 0; k < times; ++k) rows[row * times + k] = row_of(row, k);
  return derived_from_first(call, table.select(std::move(rows)));
}

// args: a table, how often each row is repeated.
NativeStatus repeat_rows(NativeCall& call) {
  const std::optional<ColumnTable> table = table_for(call.types[0]->args[0], call.args[0]);
  if (!table) return refuse_rows(call);
  return select_for_each(call, *table, table->row_count, call.args[1],
                         [](std::size_t row, std::size_t) { return row; });
}

// args: cells, how often they follow each other.
NativeStatus cycle_cells(NativeCall& call) {
  const std::optional<ColumnTable> cells = table_for(call.types[0]->args[0], call.args[0]);
  if (!cells) return refuse_rows(call);
  return select_for_each(call, *cells, call.args[1], cells->row_count, [](std::size_t, std::size_t k) { return k; });
}

// args: a cell for each group, the first row of each group and then the end.
NativeStatus stretch_cells(NativeCall& call) {
  const std::optional<ColumnTable> cells = table_for(call.types[0]->args[0], call.args[0]);
  if (!cells) return refuse_rows(call);
  const vm::RowNumbers borders = row_numbers_in(call.args[1], vm::no_row);
  ENSURE(borders.size() == cells->row_count + 1);
  vm::RowNumbers rows(borders[cells->row_count]);
  for (std::uint32_t group = 0; group < cells->row_count; ++group) {
    cancellable_work((borders[group + 1] - borders[group]) * sizeof group);
    std::fill(rows.begin() + borders[group], rows.begin() + borders[group + 1], group);
  }
  return derived_from_first(call, cells->select(std::move(rows)));
}

// Returns the cells of the first row of a table, then those of the second, and so on.
NativeStatus cells_by_row(NativeCall& call) {
  const std::optional<ColumnTable> table = table_for(call.types[0]->args[0], call.args[0]);
  if (!table) return refuse_rows(call);
  const std::size_t count = table->row_count, width = table->columns.size();
  ColumnPacker all;
  for (const vm::TableColumn& column : table->columns) {
    all.append_copy(column, count);
    cancellation_point(all.bytes());
  }
  const ColumnTable cells{nullptr, true, count * width, {std::move(all).finish()}};
  return select_for_each(call, cells, count, width, [=](std::size_t row, std::size_t k) { return k * count + row; });
}

constexpr vm::NativeEntry window_entries[] = {{"kept.window", with_local_table<apply_window>},
                                              {"kept.repeatRows", with_local_table<repeat_rows>},
                                              {"kept.cycle", cycle_cells},
                                              {"kept.stretch", stretch_cells},
                                              {"kept.cellsByRow", with_local_table<cells_by_row>}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable window_natives;
const NativeTable window_natives = dataflow::window_entries;
}  // namespace m31::vm
