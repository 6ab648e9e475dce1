#include "kernel/words/outline/value_shape.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/data/moment.h"
#include "kernel/data/width.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/look.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/packed_list.h"
#include "kernel/vm/saved_state.h"
#include "kernel/vm/work.h"

namespace m31::words {
namespace {

constexpr std::size_t shaped_value_work_bytes = 64, example_candidates_max = 200, example_columns_max = 28;
constexpr std::size_t leaf_types_max = 8, shaped_rows_per_fetch = 1 << 17;

}  // namespace

bool ValueShape::is_object(const types::Type* type) {
  using types::TypeKind;
  if (type->kind == TypeKind::map) return type->args[0]->kind == TypeKind::string && vm::is_boxed(type->args[1]);
  if (type->kind != TypeKind::named) return type->kind == TypeKind::record;
  return !type->decl->is_sum && !type->constructors.empty() && type->args.empty() && !data::is_moment(type);
}

std::unique_ptr<ValueShape> ValueShape::make_part(std::string_view part_name) const {
  auto part = std::make_unique<ValueShape>();
  part->name = part_name;
  part->level_ = level_ + 1;
  return part;
}

ValueShape* ValueShape::field(std::string_view wanted, std::size_t likely_index) {
  if (likely_index < fields.size() && fields[likely_index]->name == wanted) return fields[likely_index].get();
  if (const auto known = by_name_.find(wanted); known != by_name_.end()) return known->second;
  has_more_fields = fields.size() == fields_max;
  if (has_more_fields) return nullptr;
  ValueShape* const made = fields.emplace_back(make_part(wanted)).get();
  by_name_[made->name] = made;
  return made;
}

void ValueShape::note_type(const types::Type* type) {
  if (leaf_types_.size() < leaf_types_max && std::ranges::count(leaf_types_, type) == 0) leaf_types_.push_back(type);
}

bool ValueShape::wants_example() const { return examples.size() < examples_max && count <= example_candidates_max; }

void ValueShape::note_example(const types::Type* type, vm::Slot value) {
  const vm::Held x = vm::held(type, value);
  constexpr std::size_t bytes_max = 8 * example_columns_max;
  const bool is_string = x.type->kind == types::TypeKind::string;
  std::string text = is_string                 ? std::string(vm::text_of(x.value).substr(0, bytes_max))
                     : data::is_moment(x.type) ? data::display(x.type, vm::read(x.type, x.value))
                                               : vm::glimpse(type, value, bytes_max);
  Example example{data::cut_to_width(std::move(text), example_columns_max), is_string};
  if (std::ranges::count(examples, example) == 0) examples.push_back(std::move(example));
}

void ValueShape::add(const types::Type* type, vm::Slot value) {
  using types::TypeKind;
  vm::note_cancellable_work(shaped_value_work_bytes);
  const vm::Held x = vm::held(type, value);
  if (level_ > 0 && vm::is_null_or_empty({x, vm::is_boxed(type) ? value : 0})) return;
  ++count;
  if (level_ < levels_max && is_object(x.type)) return add_object(x);
  if (level_ < levels_max && x.type->kind == TypeKind::list) return add_items(x);
  note_type(x.type);
  if (wants_example()) note_example(type, value);
}

void ValueShape::add_object(vm::Held object) {
  ++object_count;
  const types::Type* const type = object.type;
  std::uint32_t index = 0;
  const auto add_field = [&](std::string_view field_name, const types::Type* field_type, vm::Slot value) {
    if (ValueShape* const found = field(field_name, index++)) found->add(field_type, value);
  };
  if (type->kind == types::TypeKind::map) {
    for (const vm::MapEntry& entry : vm::entries_of(object.value))
      if (entry.hash != 0) add_field(vm::text_of(entry.key), type->args[1], entry.value);
  } else if (type->kind == types::TypeKind::record) {
    for (const std::string_view each : type->names)
      add_field(each, type->args[index], vm::field_slot(object.value, index));
  } else {
    for (const std::string_view each : type->constructors[0].fields)
      add_field(each, type->constructors[0].types[index], vm::field_slot(object.value, index));
  }
}

void ValueShape::add_items(vm::Held list) {
  if (!item) item = make_part("");
  if (vm::is_packed(list.value)) {
    const std::size_t wanted = fetches_rows ? vm::list_count(list.value) : 0;
    vm::ColumnTable part = vm::first_rows_of(list.value);
    for (std::size_t seen = part.row_count;; seen += part.row_count) {
      item->add_table(part);
      item_count += part.row_count;
      if (seen >= wanted) return;
      part = vm::rows_of(list.value, seen, std::min(wanted - seen, shaped_rows_per_fetch));
    }
  }
  const types::Type* const type = list.type->args[0];
  const std::size_t length = vm::list_count(list.value);
  item_count += length;
  for (std::size_t i = 0; i < length; ++i) item->add(type, vm::list_at(list.value, i));
  if (const types::Type* const row = length == 0 && vm::is_boxed(type) ? vm::row_type_of_empty(list.value) : nullptr)
    for (const std::string_view each : row->names) item->field(each, 0);
}

void ValueShape::add_table(const vm::ColumnTable& table) {
  if (!table.row_type) return add_column(table.columns[0], table.row_count);
  count += table.row_count;
  if (!is_object(table.row_type)) return note_type(table.row_type);
  object_count += table.row_count;
  const bool is_declared = table.row_type->kind == types::TypeKind::named;
  for (std::size_t i = 0; i < table.columns.size(); ++i)
    if (auto* const found =
            field(is_declared ? table.row_type->constructors[0].fields[i] : table.row_type->names[i], i))
      found->add_column(table.columns[i], table.row_count);
}

void ValueShape::add_column(const vm::TableColumn& column, std::size_t row_count) {
  const std::unique_ptr<vm::Fibril, void (*)(vm::Fibril*)> holder(vm::make_holder(), vm::destroy);
  vm::CellForm last;
  for (std::size_t row = 0; row < row_count; ++row) {
    vm::note_cancellable_work(sizeof(vm::Slot));
    const vm::FlatCell cell = column.at(row);
    if (cell.form.is_unordered() || (cell.form.kind == vm::CellForm::Kind::text && cell.text.empty())) continue;
    ++count;
    if (cell.form.kind != last.kind) note_type(cell.form.type());
    last = cell.form;
    if (wants_example()) note_example(types::basic(types::TypeKind::any), cell.make_any(vm::heap_of(*holder)));
  }
}

std::string ValueShape::text(bool with_fields) const {
  const auto part_text = [&](const ValueShape& part, std::size_t places) {
    return part.text(with_fields) + (part.count > 0 && part.count < places ? "?" : "");
  };
  std::vector<std::string> choices(leaf_types_.size());
  std::ranges::transform(leaf_types_, choices.begin(), [](const types::Type* type) { return types::show(type); });
  if (item) choices.push_back("[" + (item_count == 0 ? "" : part_text(*item, item_count)) + "]");
  if (object_count > 0) {
    std::vector<std::string> parts;
    for (std::size_t i = 0; with_fields && i < fields.size(); ++i)
      parts.push_back(fields[i]->name + ": " + part_text(*fields[i], object_count));
    if (has_more_fields || parts.size() < fields.size()) parts.emplace_back("..");
    choices.push_back(fmt::format("{{{}}}", fmt::join(parts, ", ")));
  }
  return choices.empty() ? "None" : fmt::format("{}", fmt::join(choices, " | "));
}

}  // namespace m31::words
