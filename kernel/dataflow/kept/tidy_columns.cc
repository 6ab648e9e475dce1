#include "kernel/dataflow/kept/tidy_columns.h"

#include <algorithm>

namespace m31::dataflow {

using vm::CellForm;
using vm::ColumnTable;
using vm::FlatCell;

CellForm::Kind tidy_kind_of(const vm::CellStore& store) {
  using enum CellForm::Kind;
  CellForm common;
  for (const CellForm& form : store.forms) {
    if (form.is_unordered()) continue;
    const bool is_odd = form.kind == text ? form.format == data::outlier_cell || form.format == data::missing_cell
                                          : form.has_note && form.kind != date && form.kind != boolean;
    if (is_odd || (common.kind != none && form.kind != common.kind && !(form.is_number() && common.is_number())))
      return none;
    if (common.kind != real) common = form;
  }
  return common.kind;
}

OrderWords order_words_of(const ColumnTable& table, std::size_t field, bool is_descending) {
  const vm::TableColumn& column = table.columns[field];
  const vm::CellStore& store = *column.values;
  const CellForm::Kind kind = tidy_kind_of(store);
  if (kind == CellForm::Kind::none) return {};
  const bool is_by_value = store.size() <= table.row_count;
  OrderWords words(table.row_count), ranks(kind == CellForm::Kind::text ? std::min(store.size(), table.row_count) : 0);
  for (std::size_t i = 0; i < ranks.size(); ++i) ranks[i] = is_by_value ? i : column.value_number(i);
  const auto text_of = [&](std::uint64_t value) {
    const FlatCell cell = store.at(value);
    return RankedText{cell.text, data::is_numeral(cell.form.format)};
  };
  if (!ranks.empty()) rank_texts(ranks, text_of, is_descending);
  std::uint64_t largest = 0;
  bool is_valid = true, has_gaps = false;
  for_each_value(table, field, [&](std::size_t row, std::uint32_t value) {
    const FlatCell cell = store.at(value);
    if (cell.form.is_unordered()) return has_gaps = true, void(words[row] = 0);
    const std::uint64_t word = ranks.empty() ? order_word_of(cell, kind) : ranks[is_by_value ? value : row] + 1;
    is_valid &= word != 0 && word != UINT64_MAX;
    largest = std::max(largest, words[row] = is_descending ? ~word : word);
  });
  if (has_gaps) std::ranges::replace(words, 0, largest + 1);
  return is_valid ? std::move(words) : OrderWords();
}

}  // namespace m31::dataflow
