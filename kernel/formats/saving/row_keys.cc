#include "kernel/formats/saving/row_keys.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/formats/saving/row_fields.h"
#include "kernel/words/streams/folder_keys.h"

namespace m31::formats {
namespace {

constexpr std::size_t folder_name_bytes_max = 255;

bool is_same_value(vm::Held a, vm::Held b) {
  return (a.type == b.type && a.value == b.value) || vm::equal(a.type, a.value, b.type, b.value);
}

}  // namespace

RowKeys::RowKeys(std::vector<std::string> names, const types::Type* key)
    : names_(std::move(names)), is_computed_(key->kind != types::TypeKind::none) {
  has_parts_ = is_record_row(key) || key->kind == types::TypeKind::tuple;
  if (is_record_row(key)) names_.assign(types::field_names(key).begin(), types::field_names(key).end());
  const std::size_t count = has_parts_ ? vm::field_types(key, 0).size() : 1;
  if ((is_computed_ && names_.size() != count) || std::ranges::count(names_, "") > 0)
    throw UnsavableRow{"each key of `by:` needs a name; return a record, as in `by: r => {year: r.day.year}`"};
  for (const std::string& name : names_)
    if (std::ranges::count(names_, name) > 1) throw UnsavableRow{fmt::format("`by:` has the key `{}` twice", name)};
}

bool RowKeys::has(std::string_view column) const { return std::ranges::find(names_, column) != names_.end(); }

void RowKeys::find_values(vm::Held row, vm::Held key) {
  values_.assign(names_.size(), {nullptr, 0});
  for (std::uint32_t i = 0; is_computed_ && i < names_.size(); ++i)
    values_[i] = has_parts_ ? vm::Held{vm::field_types(key.type, 0)[i], vm::field_slot(key.value, i)} : key;
  if (!has_named_fields(row)) return;
  each_field(row, [&](std::string_view name, vm::Held value) {
    const auto found = std::ranges::find(names_, name);
    if (found == names_.end()) return;
    vm::Held& known = values_[found - names_.begin()];
    if (known.type && !is_same_value(known, value))
      throw UnsavableRow{
          fmt::format("the key `{}` differs from the column of that name, which would be lost; give the "
                      "key another name",
                      name)};
    known = value;
  });
}

const std::string& RowKeys::folder_of(vm::Held row, vm::Held key) {
  find_values(row, key);
  folder_.clear();
  std::string room;
  for (std::size_t i = 0; i < names_.size(); ++i) {
    if (!values_[i].type) throw UnsavableRow{fmt::format("a row has no column `{}`, which `by:` names", names_[i])};
    const types::Type* const type = vm::held(values_[i].type, values_[i].value).type;
    if (!data::is_name(type))
      throw UnsavableRow{
          fmt::format("the key `{}` is a {}, but only a string, a number, a Bool or a date can name a "
                      "folder",
                      names_[i], types::show(type))};
    const std::size_t begin = folder_.size();
    const bool is_none = type->kind == types::TypeKind::none;
    words::append_key_folder(names_[i], is_none ? std::nullopt : std::optional(name_text(values_[i], room)), folder_);
    if (folder_.size() - begin > folder_name_bytes_max + 1)
      throw UnsavableRow{fmt::format("the key `{}` makes the folder {}..., whose name is longer than {} bytes",
                                     names_[i], folder_.substr(begin, 40), folder_name_bytes_max)};
  }
  return folder_;
}

}  // namespace m31::formats
