// Arithmetic on whole columns of numbers, for column expressions over a packed list (share/m31/kept_columns.m31). The
// function for one row is its specification, and is left to compute whatever is unusual here, such as an overflow.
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

// The numbers of some rows. A gap is NaN, and so passes through each operator. Ints are exact as long as they are
// small.
struct NumberBlock {
  static constexpr std::size_t rows = 512;
  std::array<double, rows> numbers{};
  bool is_whole = false;

  // It has no early exit, so that it gets vector instructions.
  bool has(auto test) const {
    std::uint64_t found = 0;
    for (const double x : numbers) found |= test(x) ? UINT64_MAX : 0;
    return found != 0;
  }
  bool has_nan() const {
    return has([](double x) { return std::isnan(x); });
  }
  bool is_exact() const {
    return !has([limit = is_whole ? 0x1p53 : HUGE_VAL](double x) { return std::abs(x) >= limit; });
  }

  bool read(vm::Held constant) {
    is_whole = constant.type->kind == types::TypeKind::int_;
    numbers.fill(vm::FlatCell{{is_whole ? CellForm::Kind::integer : CellForm::Kind::real}, constant.value}.number());
    return is_exact();
  }

  // Returns false unless the column has only Ints or only Floats, besides None. A long decimal has a note.
  bool read(const vm::TableColumn& column, std::size_t first, std::size_t count) {
    const vm::CellStore& store = *column.values;
    is_whole = std::ranges::contains(store.forms, CellForm::Kind::integer, &CellForm::kind);
    const auto is_usual = [&](CellForm form) {
      return form == CellForm() || (form.kind == (is_whole ? CellForm::Kind::integer : CellForm::Kind::real) &&
                                    !form.has_note && !form.is_missing_number());
    };
    if (!std::ranges::all_of(store.forms, is_usual)) return false;
    std::array<std::uint32_t, rows> values;  // NOLINT(*-member-init): the next line fills it
    column.write_value_numbers(first, {values.data(), count});
    const auto convert = [&, words = store.words.begin(), is_whole = is_whole](auto word_at) {
      for (std::size_t i = 0; i < count; ++i)
        numbers[i] = is_whole ? static_cast<double>(static_cast<std::int64_t>(word_at(words, i)))
                              : vm::float_of(word_at(words, i));
    };
    if (column.rows || column.codes)
      convert([&](const Slot* words, std::size_t i) { return values[i] == vm::no_row ? 0 : words[values[i]]; });
    else
      convert([from = column.first + first](const Slot* words, std::size_t i) { return words[from + i]; });
    std::fill(numbers.begin() + count, numbers.end(), 1);
    if (has_nan() || !is_exact()) return false;
    std::fill(numbers.begin() + count, numbers.end(), NAN);
    const std::size_t gap = std::ranges::find(store.forms, CellForm()) - store.forms.begin();
    for (std::size_t i = 0; column.rows && i < count; ++i) numbers[i] = values[i] == vm::no_row ? NAN : numbers[i];
    for (std::size_t i = 0; gap < store.forms.size() && i < count; ++i)
      if (values[i] != vm::no_row && store.form_number(values[i]) == gap) numbers[i] = NAN;
    return true;
  }

  bool apply(char sign, const NumberBlock& right) {
    const auto combine = [&](auto operation) {
      for (std::size_t i = 0; i < rows; ++i) numbers[i] = operation(numbers[i], right.numbers[i]);
    };
    is_whole &= right.is_whole && sign != '/';
    if (sign == '/' && right.has([](double x) { return x == 0; })) return false;
    if (sign == '/') combine(std::divides());
    if (sign == '+') combine(std::plus());
    if (sign == '-') combine(std::minus());
    // An Int has no negative zero.
    if (sign == '*') is_whole ? combine([](double x, double y) { return x * y + 0.0; }) : combine(std::multiplies());
    return is_exact();
  }

  void write(vm::CellStore& store, std::size_t first, std::size_t count) const {
    if (store.forms.empty()) store.forms.push_back({is_whole ? CellForm::Kind::integer : CellForm::Kind::real});
    const std::span used(numbers.data(), count);
    std::ranges::transform(used, &store.words[first], [is_whole = is_whole](double x) {
      return std::isnan(x) ? 0 : is_whole ? static_cast<Slot>(static_cast<std::int64_t>(x)) : vm::slot_of_float(x);
    });
    if (store.forms.size() == 1 && (!has_nan() || std::ranges::none_of(used, [](double x) { return std::isnan(x); })))
      return;
    if (store.forms.size() == 1) {
      store.forms.emplace_back();
      store.form_numbers = GrowingArray<std::uint16_t>(store.size());
      std::fill_n(store.form_numbers.begin(), first, 0);
    }
    std::ranges::transform(used, &store.form_numbers[first], [](double x) { return std::isnan(x) ? 1 : 0; });
  }
};

// Returns false if it meets anything unusual.
bool compute(const vm::ColumnTable& table, std::span<const Slot> steps, vm::CellStore& store) {
  std::vector<NumberBlock> stack(steps.size());
  for (std::size_t first = 0; first < table.row_count; first += NumberBlock::rows) {
    const std::size_t count = std::min(NumberBlock::rows, table.row_count - first);
    std::size_t depth = 0;
    for (const Slot boxed : steps) {
      cancellable_work(sizeof(NumberBlock));
      const vm::Held step = vm::held(boxed);
      const std::string_view text = step.type->kind == types::TypeKind::string ? vm::text_of(step.value) : "";
      bool is_usual = false;
      if (text.empty()) {
        is_usual = stack[depth++].read(step);
      } else if (text[0] == '.') {
        is_usual =
            stack[depth++].read(table.columns.at(types::field_index(table.row_type, text.substr(1))), first, count);
      } else {
        --depth;
        is_usual = stack[depth - 1].apply(text[0], stack[depth]);
      }
      if (!is_usual) return false;
    }
    stack[0].write(store, first, count);
  }
  return true;
}

// args: a table, and an expression in postfix order. Each item is a number, an operator, or a dot and a column's name.
NativeStatus compute_column(NativeCall& call) {
  const std::optional<vm::ColumnTable> table = table_for(call.types[0]->args[0], call.args[0]);
  if (!table || !table->has_names() || table->row_count * sizeof(Slot) > vm::room_bytes(call.heap))
    return declined(call);
  vm::CellStore store{.words = GrowingArray<Slot>(table->row_count)};
  const std::span steps(vm::items_of(call.args[1]), vm::list_count(call.args[1]));
  if (!with_wide_vectors([&] { return compute(*table, steps, store); })) return declined(call);
  return derived_from_first(
      call, {nullptr, true, table->row_count, {{std::make_shared<const vm::CellStore>(std::move(store))}}});
}

constexpr vm::NativeEntry arithmetic_entries[] = {{"kept.arithmetic", with_local_table<compute_column>}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable arithmetic_natives;
const NativeTable arithmetic_natives = dataflow::arithmetic_entries;
}  // namespace m31::vm
