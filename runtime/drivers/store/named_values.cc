#include "runtime/drivers/store/named_values.h"

namespace m31::runtime {

std::expected<std::vector<store::Label>, Failure> named_values(const data::Datum& boxed, const std::string& what) {
  std::vector<store::Label> values;
  if (boxed.kind != data::DatumKind::boxed) return values;
  const types::Type* const type = boxed.type;
  const std::vector<data::Datum>& items = boxed.items[0].items;
  const auto add = [&](std::string_view name, const types::Type* held, const data::Datum& value) {
    const bool has_box = value.kind == data::DatumKind::boxed || value.kind == data::DatumKind::none;
    values.push_back({std::string(name), has_box ? value : data::Datum::of_box(held, value)});
  };
  if (type->kind == types::TypeKind::record) {
    for (std::size_t i = 0; i < items.size(); ++i) add(type->names[i], type->args[i], items[i]);
  } else if (type->kind == types::TypeKind::named && !type->decl->is_sum && !type->constructors.empty()) {
    for (std::size_t i = 0; i < items.size(); ++i)
      add(type->constructors[0].fields[i], type->constructors[0].types[i], items[i]);
  } else if (type->kind == types::TypeKind::map && (items.empty() || type->args[0]->kind == types::TypeKind::string)) {
    for (std::size_t i = 0; i + 1 < items.size(); i += 2) add(items[i].text.view(), type->args[1], items[i + 1]);
  } else {
    return std::unexpected(
        Failure{ErrorKind::type_error,
                what + " must be a record, or a map with String keys, but it has type " + types::show(type)});
  }
  return values;
}

data::Datum map_of(std::vector<store::Label> values) {
  std::vector<data::Datum> pairs;
  for (store::Label& each : values) {
    pairs.push_back(data::Datum::of_text(std::string_view(each.name)));
    pairs.push_back(std::move(each.value));
  }
  return data::Datum::of_pairs(std::move(pairs));
}

}  // namespace m31::runtime
