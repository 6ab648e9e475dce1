// Arithmetic and conditions on whole columns, for column expressions over a packed list (share/m31/kept_columns.m31).
// The function for one row is its specification, and is left to compute whatever is unusual here, such as an overflow.
#include <algorithm>
#include <cmath>
#include <ranges>

#include "kernel/base/cancel.h"
#include "kernel/base/wide_vectors.h"
#include "kernel/dataflow/kept/packed_arguments.h"
#include "kernel/dataflow/kept/table_packer.h"

namespace m31::dataflow {
namespace {

using vm::CellForm;
using vm::NativeCall;
using vm::NativeStatus;
using vm::Slot;

using Kind = CellForm::Kind;
constexpr std::size_t block_rows = 512;

struct RowSpan {
  std::size_t first, count;
};

// The numbers or Bools of some rows. A gap is NaN, and so passes through each operator. Ints are exact as long as they
// are small.
struct NumberBlock {
  std::array<double, block_rows> numbers{};
  Kind kind = Kind::real;

  // It has no early exit, so that it gets vector instructions.
  bool has(auto test) const {
    std::uint64_t found = 0;
    for (const double x : numbers) found |= test(x) ? UINT64_MAX : 0;
    return found != 0;
  }
  bool has_nan() const {
    return has([](double x) { return std::isnan(x); });
  }
  double exact_limit() const { return kind == Kind::real ? HUGE_VAL : 0x1p53; }
  bool is_exact() const {
    return !has([limit = exact_limit()](double x) { return std::abs(x) >= limit; });
  }
  static bool is_usual(CellForm form) {
    return (form.is_number() || form.kind == Kind::boolean) && !form.has_note && !form.is_missing_number();
  }

  bool read(const vm::FlatCell& constant) {
    kind = constant.form.kind;
    numbers.fill(constant.number());
    return is_usual(constant.form) && !std::isnan(numbers[0]) && is_exact();
  }

  // Returns whether all results are exact.
  bool combine(const NumberBlock& right, auto operation) {
    std::uint64_t found = 0;
    const double limit = exact_limit();
    for (std::size_t i = 0; i < block_rows; ++i) {
      numbers[i] = operation(numbers[i], right.numbers[i]);
      found |= std::abs(numbers[i]) >= limit ? UINT64_MAX : 0;
    }
    return found == 0;
  }
  bool compare(const NumberBlock& right, auto test) {
    combine(right, [test](double x, double y) { return std::isunordered(x, y) ? NAN : test(x, y) ? 1.0 : 0.0; });
    kind = Kind::boolean;
    return true;
  }
  // One side decides even if the other is a gap.
  bool connect(const NumberBlock& right, double deciding) {
    combine(right, [=](double x, double y) {
      const double unless_left = y != 1 - deciding ? y : x;
      return x == deciding ? x : unless_left;
    });
    return kind == Kind::boolean && right.kind == Kind::boolean;
  }

  bool apply(std::string_view function) {
    const auto change = [this](auto operation) {
      return combine(*this, [=](double x, double) { return operation(x); });
    };
    if ((function == "not") != (kind == Kind::boolean)) return false;
    if (function == "not") return change([](double x) { return 1 - x; });
    if (function == "abs") return change([](double x) { return x < 0 ? -x : x; });
    kind = Kind::real;
    return change([](double x) { return x < 0 ? HUGE_VAL : std::sqrt(x); });
  }

  bool apply(std::string_view sign, const NumberBlock& right) {
    if (sign == "??")
      return kind == right.kind && combine(right, [](double x, double y) { return std::isnan(x) ? y : x; });
    if (sign == "and" || sign == "or") return connect(right, sign == "or" ? 1 : 0);
    if (kind == Kind::boolean || right.kind == Kind::boolean) return false;
    if (sign == "<") return compare(right, std::less());
    if (sign == "<=") return compare(right, std::less_equal());
    if (sign == ">") return compare(right, std::greater());
    if (sign == ">=") return compare(right, std::greater_equal());
    if (sign == "==") return compare(right, std::equal_to());
    if (sign == "!=") return compare(right, std::not_equal_to());
    if (right.kind == Kind::real || sign == "/") kind = Kind::real;
    if (sign == "/") return combine(right, [](double x, double y) { return y == 0 ? HUGE_VAL : x / y; });
    if (sign == "+") return combine(right, std::plus());
    if (sign == "-") return combine(right, std::minus());
    // An Int has no negative zero.
    if (kind == Kind::integer) return combine(right, [](double x, double y) { return x * y + 0.0; });
    return combine(right, std::multiplies());
  }

  void write_words(Slot* __restrict to, std::size_t count) const {
    if (kind == Kind::real)
      for (std::size_t i = 0; i < count; ++i) to[i] = std::isnan(numbers[i]) ? 0 : vm::slot_of_float(numbers[i]);
    else
      for (std::size_t i = 0; i < count; ++i)
        to[i] = std::isnan(numbers[i]) ? 0 : static_cast<Slot>(static_cast<std::int64_t>(numbers[i]));
  }
};

// Reads a column whose cells have one kind, besides None. A long decimal has a note, and is not usual.
class NumberColumn {
 public:
  NumberColumn(const vm::TableColumn& column, std::size_t row_count)
      : column_(column),
        store_(*column.values),
        gap_(std::ranges::find(store_.forms, CellForm()) - store_.forms.begin()) {
    const auto present = std::ranges::find_if(store_.forms, [](CellForm form) { return form != CellForm(); });
    if (present != store_.forms.end()) kind_ = present->kind;
    is_usual_ = std::ranges::all_of(store_.forms, [&](CellForm form) {
      return form == CellForm() || (form.kind == kind_ && NumberBlock::is_usual(form));
    });
    if (!is_usual_ || store_.size() > vm::coded_values_max || !column.repeats_in(row_count)) return;
    for (std::size_t value = 0; value < store_.size(); ++value) by_value_.push_back(number_of(value));
    by_value_.push_back(NAN);
  }

  // Returns false if a cell is not usual.
  bool read(RowSpan rows, NumberBlock& to) const {
    if (!is_usual_) return false;
    to.kind = kind_;
    const std::span numbers(to.numbers.data(), rows.count);
    std::fill(to.numbers.begin() + rows.count, to.numbers.end(), NAN);
    std::array<std::uint32_t, block_rows> values;  // NOLINT(*-member-init): it is filled if it is read
    const bool is_indirect = column_.rows || column_.codes;
    if (is_indirect) column_.write_value_numbers(rows.first, {values.data(), rows.count});
    if (is_indirect && !by_value_.empty()) {
      for (std::size_t i = 0; i < rows.count; ++i)
        numbers[i] = by_value_[std::min<std::size_t>(values[i], by_value_.size() - 1)];
    } else if (!is_indirect || is_run({values.data(), rows.count})) {
      read_run(is_indirect ? values[0] : column_.first + rows.first, numbers);
    } else {
      for (std::size_t i = 0; i < rows.count; ++i) numbers[i] = values[i] == vm::no_row ? NAN : number_of(values[i]);
    }
    return to.is_exact();
  }

 private:
  // A NaN of the data must not pass for a gap, so it becomes a number that is refused.
  static double checked(Slot word) { return std::isnan(vm::float_of(word)) ? HUGE_VAL : vm::float_of(word); }
  // Most blocks of `lag` are consecutive values.
  static bool is_run(std::span<const std::uint32_t> values) {
    std::uint32_t differences = 0;
    for (std::uint32_t i = 0; i < values.size(); ++i) differences |= (values[i] - i) ^ values[0];
    return differences == 0 && values[0] < vm::no_row - values.size();
  }
  void read_run(std::size_t first, std::span<double> to) const {
    const std::span words(&store_.words[first], to.size());
    if (kind_ == Kind::real)
      std::ranges::transform(words, to.begin(), [](Slot word) { return checked(word); });
    else
      std::ranges::transform(words, to.begin(),
                             [](Slot word) { return static_cast<double>(static_cast<std::int64_t>(word)); });
    if (gap_ == store_.forms.size()) return;
    for (std::size_t i = 0; i < to.size(); ++i) to[i] = store_.form_number(first + i) == gap_ ? NAN : to[i];
  }
  double number_of(std::size_t value) const {
    const Slot word = store_.words[value];
    if (store_.form_number(value) == gap_) return NAN;
    return kind_ == Kind::real ? checked(word) : static_cast<double>(static_cast<std::int64_t>(word));
  }

  const vm::TableColumn& column_;
  const vm::CellStore& store_;
  const std::size_t gap_;  // the number of that form
  Kind kind_ = Kind::real;
  bool is_usual_ = false;
  std::vector<double> by_value_;  // It is empty unless there are few values. The last one stands for `no_row`.
};

// Computes an expression in postfix order (kernel/checker/calls/arithmetic_steps.h). The steps ".name", "=" before a
// constant, and the operators work on numbers. The steps ":name", "none", "cell", "if" and "else" make cells of the
// result.
class ColumnComputation {
 public:
  ColumnComputation(const vm::ColumnTable& table, std::span<const Slot> steps)
      : table_(table), steps_(steps), numbers_(steps.size()), cells_(steps.size()), columns_(steps.size()) {
    result.words = GrowingArray<Slot>(table.row_count);
  }

  // Returns false if it meets anything unusual.
  bool run() {
    for (std::size_t first = 0; first < table_.row_count; first += block_rows) {
      rows_ = {first, std::min(block_rows, table_.row_count - first)};
      number_count_ = cell_count_ = 0;
      for (next_step_ = 0; next_step_ < steps_.size();) {
        cancellable_work(sizeof(NumberBlock));
        if (!take_step(vm::text_of(vm::held(steps_[next_step_++]).value))) return false;
      }
      write_block();
    }
    return true;
  }

  vm::CellStore result;

 private:
  // The numbers are those of the result's forms.
  struct CellBlock {
    std::array<Slot, block_rows> words{};
    std::array<std::uint16_t, block_rows> forms{};
  };

  bool take_step(std::string_view step) {
    const auto column = [&] -> const auto& {
      return table_.columns.at(types::field_index(table_.row_type, step.substr(1)));
    };
    if (step[0] == '.') {
      std::optional<NumberColumn>& numbers = columns_[next_step_ - 1];
      return (numbers ? *numbers : numbers.emplace(column(), table_.row_count)).read(rows_, numbers_[number_count_++]);
    }
    if (step[0] == ':') return read_cells(column(), cells_[cell_count_++]);
    if (step == "=") {
      vm::FlatCell constant;
      return constant.read(types::basic(types::TypeKind::any), steps_[next_step_++]) && constant.form.format == 0 &&
             numbers_[number_count_++].read(constant);
    }
    if (step == "not" || step == "abs" || step == "sqrt") return numbers_[number_count_ - 1].apply(step);
    if (step == "if") return choose();
    if (step == "else") return fill_gaps();
    if (step == "none") {
      cells_[cell_count_].words.fill(0);
      cells_[cell_count_++].forms.fill(number_of(CellForm()));
    } else if (step == "cell") {
      convert(numbers_[--number_count_], cells_[cell_count_++]);
    } else {
      --number_count_;
      return numbers_[number_count_ - 1].apply(step, numbers_[number_count_]);
    }
    return true;
  }

  std::uint16_t number_of(CellForm form) {
    if (!std::ranges::contains(result.forms, form)) result.forms.push_back(form);
    return static_cast<std::uint16_t>(std::ranges::find(result.forms, form) - result.forms.begin());
  }

  // Strings and notes would have to be copied.
  bool read_cells(const vm::TableColumn& column, CellBlock& to) {
    constexpr std::size_t forms_max = 64;
    const vm::CellStore& store = *column.values;
    std::array<std::uint16_t, forms_max> forms{};
    if (store.forms.size() > forms_max || result.forms.size() > forms_max * forms_max) return false;
    for (std::size_t i = 0; i < store.forms.size(); ++i) {
      if (store.forms[i].kind == Kind::text || store.forms[i].has_note) return false;
      forms[i] = number_of(store.forms[i]);
    }
    const std::uint16_t gap = column.rows ? number_of(CellForm()) : 0;
    if (const std::size_t from = column.first + rows_.first; !column.rows && !column.codes) {
      std::copy_n(&store.words[from], rows_.count, to.words.begin());
      for (std::size_t i = 0; i < rows_.count; ++i) to.forms[i] = forms[store.form_number(from + i)];
      return true;
    }
    std::array<std::uint32_t, block_rows> values;  // NOLINT(*-member-init): the next line fills it
    column.write_value_numbers(rows_.first, {values.data(), rows_.count});
    for (std::size_t i = 0; i < rows_.count; ++i) {
      to.words[i] = values[i] == vm::no_row ? 0 : store.words[values[i]];
      to.forms[i] = values[i] == vm::no_row ? gap : forms[store.form_number(values[i])];
    }
    return true;
  }

  bool has_gap(const NumberBlock& block) const {
    return block.has_nan() &&
           std::ranges::any_of(std::span(block.numbers).first(rows_.count), [](double x) { return std::isnan(x); });
  }

  void convert(const NumberBlock& from, CellBlock& to) {
    from.write_words(to.words.data(), rows_.count);
    const std::uint16_t usual = number_of({from.kind}), gap = has_gap(from) ? number_of(CellForm()) : usual;
    if (gap == usual) return to.forms.fill(usual);
    std::ranges::transform(from.numbers, to.forms.begin(), [=](double x) { return std::isnan(x) ? gap : usual; });
  }

  bool choose() {
    const NumberBlock& __restrict condition = numbers_[--number_count_];
    const CellBlock& __restrict otherwise = cells_[--cell_count_];
    CellBlock& __restrict chosen = cells_[cell_count_ - 1];
    const std::uint16_t gap = has_gap(condition) ? number_of(CellForm()) : 0;
    // Masks, because the processor cannot predict the conditions.
    for (std::size_t i = 0; i < block_rows; ++i) {
      const Slot if_true = condition.numbers[i] == 1 ? UINT64_MAX : 0,
                 if_false = condition.numbers[i] == 0 ? UINT64_MAX : 0;
      chosen.words[i] = (chosen.words[i] & if_true) | (otherwise.words[i] & if_false);
      chosen.forms[i] = (chosen.forms[i] & if_true) | (otherwise.forms[i] & if_false) | (gap & ~(if_true | if_false));
    }
    return condition.kind == Kind::boolean;
  }

  // This is `??`. Whether a word such as NA is a gap is left to the function for one row.
  bool fill_gaps() {
    const CellBlock& __restrict otherwise = cells_[--cell_count_];
    CellBlock& __restrict chosen = cells_[cell_count_ - 1];
    const auto gap = static_cast<std::uint16_t>(std::ranges::find(result.forms, CellForm()) - result.forms.begin());
    for (std::size_t i = 0; i < block_rows; ++i) {
      const bool is_gap = chosen.forms[i] == gap;
      chosen.words[i] = is_gap ? otherwise.words[i] : chosen.words[i];
      chosen.forms[i] = is_gap ? otherwise.forms[i] : chosen.forms[i];
    }
    return std::ranges::none_of(result.forms, [](CellForm form) {
      return form != CellForm() && (form.kind == Kind::none || form.is_missing_number());
    });
  }

  void write_block() {
    if (cell_count_ == 0 && result.forms.size() <= 1 && !has_gap(numbers_[0])) {
      number_of({numbers_[0].kind});
      return numbers_[0].write_words(&result.words[rows_.first], rows_.count);
    }
    if (cell_count_ == 0) convert(numbers_[0], cells_[0]);
    std::copy_n(cells_[0].words.begin(), rows_.count, &result.words[rows_.first]);
    if (result.forms.size() == 1) return;
    if (result.form_numbers.empty()) {
      result.form_numbers = GrowingArray<std::uint16_t>(result.size());
      std::fill_n(result.form_numbers.begin(), rows_.first, 0);
    }
    std::copy_n(cells_[0].forms.begin(), rows_.count, &result.form_numbers[rows_.first]);
  }

  const vm::ColumnTable& table_;
  const std::span<const Slot> steps_;
  std::vector<NumberBlock> numbers_;
  std::vector<CellBlock> cells_;
  std::vector<std::optional<NumberColumn>> columns_;  // by step
  std::size_t number_count_ = 0, cell_count_ = 0, next_step_ = 0;
  RowSpan rows_{};
};

// args: a table, the steps.
NativeStatus compute_column(NativeCall& call) {
  const std::optional<vm::ColumnTable> table = table_for(call.types[0]->args[0], call.args[0]);
  if (!table || !table->has_names() || table->row_count * sizeof(Slot) > vm::room_bytes(call.heap))
    return declined(call);
  ColumnComputation computation(*table, {vm::items_of(call.args[1]), vm::list_count(call.args[1])});
  if (!with_wide_vectors([&] { return computation.run(); })) return declined(call);
  const auto store = std::make_shared<const vm::CellStore>(std::move(computation.result));
  return derived_from_first(call, {nullptr, true, table->row_count, {{store}}});
}

constexpr vm::NativeEntry arithmetic_entries[] = {{"kept.arithmetic", with_local_table<compute_column>}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable arithmetic_natives;
const NativeTable arithmetic_natives = dataflow::arithmetic_entries;
}  // namespace m31::vm
