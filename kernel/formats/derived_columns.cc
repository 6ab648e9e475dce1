#include "kernel/formats/derived_columns.h"

#include <algorithm>

#include "kernel/vm/ops.h"

namespace m31::formats {

words::RowStream* DerivedColumns::reader_of(Slot source) {
  const auto* const derived = words::native_object<DerivedColumns>(source);
  return derived ? derived->reader.get() : words::native_object<words::RowStream>(source);
}

DerivedColumns* DerivedColumns::after(Slot source, const code::RecordParts& mapping) {
  const auto* const earlier = words::native_object<DerivedColumns>(source);
  auto* const columns = new DerivedColumns;
  if (words::RowStream* const rows = reader_of(source)) columns->reader = words::retained(*rows);
  columns->row = earlier ? earlier->row : nullptr;
  columns->mapping = earlier ? code::composed_parts(earlier->mapping, mapping) : mapping;
  columns->needs_note = earlier && earlier->needs_note;
  return columns;
}

// As in a record literal, a later field replaces the value of an earlier one, and takes its place.
const types::Type* DerivedColumns::mapped(const types::Type* input) const {
  if (mapping.empty()) return input;
  if (input && input->kind != types::TypeKind::record) input = nullptr;
  const bool is_projection = !std::ranges::contains(mapping, types::TypeKind::any, &types::Type::kind);
  if (!input && !is_projection) return nullptr;
  std::vector<std::string_view> names;
  std::vector<const types::Type*> cells;
  for (const types::Type* const part : mapping) {
    const types::Type* const record = part->kind == types::TypeKind::any ? input : part;
    for (std::size_t i = 0; i < record->names.size(); ++i) {
      const std::size_t place = std::ranges::find(names, record->names[i]) - names.begin();
      if (place == names.size()) names.push_back(record->names[i]);
      cells.resize(names.size());
      const int kept = is_projection && input ? types::field_index(input, names[place]) : -1;
      cells[place] = kept >= 0 && record->args[i]->kind == types::TypeKind::any ? input->args[kept] : record->args[i];
    }
  }
  return types::record_of(names, cells);
}

}  // namespace m31::formats
