#include "kernel/dataflow/kept/table_sum.h"

#include <algorithm>
#include <utility>

#include "kernel/dataflow/kept/table_packer.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {
namespace {

// Returns the type that has Any where one of the two has None and the other has Any, or null if they differ otherwise.
const types::Type* united_row_type(const vm::ColumnTable& a, const vm::ColumnTable& b) {
  if (!a.is_boxed || !a.has_names() || !b.has_names() || !std::ranges::equal(a.row_type->names, b.row_type->names))
    return nullptr;
  std::vector fields(a.row_type->args.begin(), a.row_type->args.end());
  for (std::size_t i = 0; i < fields.size(); ++i) {
    const types::Type* other = b.row_type->args[i];
    if (fields[i] == other) continue;
    if (other->kind == types::TypeKind::any) std::swap(fields[i], other);
    if (fields[i]->kind != types::TypeKind::any || other->kind != types::TypeKind::none) return nullptr;
  }
  return types::record_of(a.row_type->names, fields);
}

// Appends the index of each row's type in `known`, which gets the new ones. Returns false if they become too many.
bool add_variant_numbers(const vm::ColumnTable& table, std::vector<const types::Type*>& known, vm::ValueCodes& to) {
  std::vector<std::uint16_t> numbers;
  for (const types::Type* const type : table.has_variants() ? table.variants.types : std::vector{table.row_type}) {
    numbers.push_back(std::ranges::find(known, type) - known.begin());
    if (numbers.back() == known.size()) known.push_back(type);
    if (known.size() > vm::coded_values_max) return false;
  }
  vm::note_cancellable_work(table.row_count * sizeof(vm::Slot));
  std::uint16_t* const codes = to.extend(table.row_count);
  for (std::size_t row = 0; row < table.row_count; ++row)
    codes[row] = numbers[table.has_variants() ? table.variants.numbers.value_number(row) : 0];
  return true;
}

}  // namespace

std::optional<vm::ColumnTable> sum_of_tables(const types::Type* item, vm::ColumnTable a, vm::ColumnTable b) {
  vm::RowVariants variants;
  if (a.row_type != b.row_type || a.has_variants() || b.has_variants()) {
    const types::Type* const united = united_row_type(a, b);
    vm::ValueCodes codes;
    if (!united || !add_variant_numbers(a, variants.types, codes) || !add_variant_numbers(b, variants.types, codes))
      return std::nullopt;
    variants.numbers.codes = std::make_shared<const vm::ValueCodes>(std::move(codes));
    a.row_type = b.row_type = united;
    a.variants = b.variants = {};
  }
  TablePacker packer(item, false);
  if (!packer.add(a) || !packer.add(b)) return std::nullopt;
  vm::ColumnTable sum = std::move(packer).finish();
  sum.variants = std::move(variants);
  return sum;
}

}  // namespace m31::dataflow
