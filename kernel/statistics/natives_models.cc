// The native parts of share/m31/models.m31. Words are those of Rows, and sums are encoded CrossProducts. Both may have
// come from an agent.
#include <cmath>

#include "kernel/statistics/regression.h"
#include "kernel/vm/held.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/work.h"
#include "kernel/words/streams/bytes_result.h"

namespace m31::statistics {
namespace {

using types::TypeKind;
using vm::NativeCall;
using vm::NativeStatus;
using vm::Slot;

constexpr const char* malformed_sums = "the sums of a model cannot be decoded";

CrossProducts sums_in(Slot bytes) {
  std::optional<CrossProducts> sums = CrossProducts::decode(vm::text_of(bytes));
  if (!sums) throw vm::LimitPassed(malformed_sums);
  return std::move(*sums);
}

CrossProducts sums_of_some_rows(Slot bytes) {
  CrossProducts sums = sums_in(bytes);
  if (sums.count() <= 0) throw vm::LimitPassed(malformed_sums);
  return sums;
}

Rows rows_in(Slot words, Slot width) {
  if (width == 0 || width >= term_ids_max) throw vm::LimitPassed(malformed_sums);
  return {{vm::items_of(words), vm::list_count(words)}, width};
}

std::vector<TermId> terms_in(Slot list) {
  std::vector<TermId> terms(vm::list_count(list));
  for (std::size_t i = 0; i < terms.size(); ++i) terms[i] = static_cast<TermId>(vm::list_at(list, i) % term_ids_max);
  return terms;
}

NativeStatus done_with_floats(NativeCall& call, std::span<const double> numbers) {
  vm::Root list(call.heap, vm::make_list(call.heap, false, numbers.size()));
  for (const double each : numbers) vm::list_append(call.heap, list, std::bit_cast<Slot>(each));
  return done(call, list.get());
}

// The result has the count of rows, r2, the diverging estimate or -1, and then each estimate with its error.
NativeStatus done_with_fit(NativeCall& call, const Fit& fit, double count) {
  std::vector<double> numbers{count, fit.r2, fit.has_converged ? -1 : static_cast<double>(fit.diverging)};
  for (const auto [value, error] : fit.estimates) numbers.append_range(std::array{value, error});
  return done_with_floats(call, numbers);
}

enum class CellKind : std::uint8_t { usual, gap, unusual };

// `categories` is the Map of a column, which is empty if that has numbers.
CellKind encode_cell(vm::Held cell, Slot categories, std::uint64_t& word) {
  if (cell.type->kind == TypeKind::none) return CellKind::gap;
  if (cell.type->kind == TypeKind::string) {
    const vm::MapEntry* const known = vm::map_find_text(categories, vm::text_of(cell.value));
    if (known) word = Rows::category_mark | known->value;
    return known ? CellKind::usual : CellKind::unusual;
  }
  const bool is_whole = cell.type->kind == TypeKind::int_ || cell.type->kind == TypeKind::boolean;
  if ((!is_whole && cell.type->kind != TypeKind::float_) || !vm::entries_of(categories).empty())
    return CellKind::unusual;
  const double value = is_whole ? static_cast<double>(static_cast<std::int64_t>(cell.value)) : vm::float_of(cell.value);
  word = std::bit_cast<std::uint64_t>(value);
  return std::isnan(value) ? CellKind::gap : std::isinf(value) ? CellKind::unusual : CellKind::usual;
}

// args: words (var), the categories of each column, the response, the predictors. A row with a gap is skipped. Returns
// false and adds nothing if a cell is neither a finite number nor a known category.
NativeStatus append_row(NativeCall& call) {
  const auto [type, predictors] = vm::held(call.types[3], call.args[3]);
  const bool is_list = type->kind == TypeKind::list;
  const bool has_fields = type->kind == TypeKind::tuple || type->kind == TypeKind::record;
  const std::size_t width = 1 + (is_list ? vm::list_count(predictors) : has_fields ? type->args.size() : 1);
  if (width != vm::list_count(call.args[1]) || width > term_ids_max) return done(call, 0);
  std::array<std::uint64_t, term_ids_max> row;  // NOLINT(cppcoreguidelines-pro-type-member-init): it is filled below
  for (std::uint32_t i = 0; i < width; ++i) {
    const vm::Held cell = i == 0       ? vm::held(call.types[2], call.args[2])
                          : is_list    ? vm::held(type->args[0], vm::list_at(predictors, i - 1))
                          : has_fields ? vm::held(type->args[i - 1], vm::field_slot(predictors, i - 1))
                                       : vm::Held{type, predictors};
    const CellKind kind = encode_cell(cell, vm::list_at(call.args[1], i), row[i]);
    if (kind != CellKind::usual) return done(call, kind == CellKind::gap);
  }
  vm::Root words(call.heap, call.args[0] = vm::own(call.heap, call.args[0]));
  for (const std::uint64_t word : std::span(row).first(width)) vm::list_append(call.heap, words, word);
  return done(call, 1);
}

// args: sums, words, their width.
NativeStatus with_rows(NativeCall& call) {
  CrossProducts sums = sums_in(call.args[0]);
  sums.add(rows_in(call.args[1], call.args[2]));
  return words::done_with_bytes(call, sums.encode());
}

// args: sums, further sums, the terms that those have here.
NativeStatus with_sums(NativeCall& call) {
  CrossProducts sums = sums_in(call.args[0]);
  sums.add(sums_in(call.args[1]), terms_in(call.args[2]));
  return words::done_with_bytes(call, sums.encode());
}

// args: lists of Floats of one length. Returns the sums of the rows without NaN.
NativeStatus sums_of_columns(NativeCall& call) {
  constexpr std::size_t batch_words = 1 << 15;
  const std::span<const Slot> columns(vm::items_of(call.args[0]), vm::list_count(call.args[0]));
  if (columns.empty() || columns.size() >= term_ids_max) throw vm::LimitPassed(malformed_sums);
  const std::size_t count = vm::list_count(std::ranges::min(columns, {}, vm::list_count));
  CrossProducts sums;
  std::vector<std::uint64_t> words;
  words.reserve(std::min(count * columns.size(), batch_words + columns.size()));
  for (std::size_t row = 0; row < count; ++row) {
    const auto value_in = [row](Slot column) { return vm::float_of(vm::list_at(column, row)); };
    if (std::ranges::any_of(
            columns, [](double x) { return std::isnan(x); }, value_in))
      continue;
    for (const Slot column : columns) {
      if (std::isinf(value_in(column)))
        return call.raise(ErrorKind::value_error, "correlation: a value is infinite; remove such rows with `filter`");
      words.push_back(vm::list_at(column, row));
    }
    if (words.size() < batch_words) continue;
    sums.add({words, columns.size()});
    words.clear();
  }
  sums.add({words, columns.size()});
  return words::done_with_bytes(call, sums.encode());
}

// args: sums, the number of columns. Returns the correlation of each column with each later one.
NativeStatus correlations(NativeCall& call) {
  const CrossProducts sums = sums_in(call.args[0]);
  const auto width = static_cast<TermId>(std::min<std::size_t>(call.args[1], term_ids_max - 1));
  const bool has_rows = sums.count() > 0;
  std::vector<double> all;
  for (TermId a = 1; a <= width; ++a)
    for (TermId b = a + 1; b <= width; ++b) {
      vm::note_cancellable_work(64 * sizeof(Real));
      all.push_back(has_rows ? correlation(sums, a, b) : std::nan(""));
    }
  return done_with_floats(call, all);
}

// args: sums, terms.
NativeStatus linear_fit(NativeCall& call) {
  const CrossProducts sums = sums_of_some_rows(call.args[0]);
  return done_with_fit(call, fit_linear(sums, terms_in(call.args[1])), sums.count().convert_to<double>());
}

// args: words, their width, terms.
NativeStatus logistic_fit(NativeCall& call) {
  const Rows rows = rows_in(call.args[0], call.args[1]);
  if (rows.count() == 0) throw vm::LimitPassed(malformed_sums);
  return done_with_fit(call, fit_logistic(rows, terms_in(call.args[2])), static_cast<double>(rows.count()));
}

constexpr vm::NativeEntry model_entries[] = {
    {"products.appendRow", append_row, 0, 1}, {"products.withRows", with_rows},        {"products.withSums", with_sums},
    {"products.ofColumns", sums_of_columns},  {"products.correlations", correlations}, {"model.linear", linear_fit},
    {"model.logistic", logistic_fit}};

}  // namespace
}  // namespace m31::statistics

namespace m31::vm {
extern const NativeTable model_natives;
const NativeTable model_natives = statistics::model_entries;
}  // namespace m31::vm
