// count({field: value}): compares a row whose type is not known with an example.
#include "kernel/formats/saving/row_fields.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/fibril.h"
#include "kernel/vm/held.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/value_ops.h"
#include "kernel/words/streams/native_state.h"

namespace m31::words {
namespace {

using types::Type;
using types::TypeKind;

using vm::Held;
using vm::held;

// A field of a row; its type is null when there is none.
Held field_of(Held x, std::string_view name) {
  if (const int index = types::field_index(x.type, name); index >= 0) {
    const auto i = static_cast<std::uint32_t>(index);
    return {vm::field_types(x.type, 0)[i], vm::field_slot(x.value, i)};
  }
  if (x.type->kind == TypeKind::map && x.type->args[0]->kind == TypeKind::string)
    if (const vm::MapEntry* entry = vm::map_find_text(x.value, name)) return {x.type->args[1], entry->value};
  return {nullptr, 0};
}

std::span<const std::string_view> names_of(const Type* record) { return record->names; }

// The type of a value out of its boxes, and the value there.
Held plain(Held x) { return x.type->kind == TypeKind::any || x.type->kind == TypeKind::union_ ? held(x.value) : x; }

// A record within the example is one again: its type says how deep that goes.
// Returns nothing if it has raised an error.
std::optional<bool> is_like(vm::Fibril& fibril, Held row, Held example) {
  const auto names = names_of(example.type);
  for (std::uint32_t i = 0; i < names.size(); ++i) {
    const Held field = field_of(row, names[i]);
    if (!field.type) return false;
    const Held wanted = plain({example.type->args[i], vm::field_slot(example.value, i)});
    if (wanted.type->kind == TypeKind::none && vm::is_boxed(field.type) && vm::counts_as_none(fibril, field.value)) continue;
    if (wanted.type->kind == TypeKind::record) {
      if (const auto like = is_like(fibril, plain(field), wanted); like != true) return like;
    } else if (!vm::equal(field.type, field.value, wanted.type, wanted.value)) {
      return vm::check_unequal(fibril, vm::unboxed(field.type, field.value), {wanted, 0}) ? std::optional(false)
                                                                                          : std::nullopt;
    }
  }
  return true;
}

// An example is a record, or a rows.Example that holds one.
Held example_in(const NativeCall& call, std::size_t argument) {
  const Held given{call.types[argument], call.args[argument]};
  return given.type->kind == TypeKind::named ? held(vm::field_slot(given.value, 0)) : given;
}

// args: a row, an example.
NativeStatus row_is_like(NativeCall& call) {
  const Held row = held(call.args[0]);
  if (formats::is_array_of_objects(call.args[0])) return call.raise(ErrorKind::type_error, "count: an item is a whole list of objects; use `json | flatten` to get its items");
  const std::optional<bool> like = is_like(call.fibril, row, example_in(call, 1));
  return like ? done(call, *like) : NativeStatus::raised;
}

NativeStatus names_in_example(NativeCall& call) {
  vm::Root names(call.heap, vm::make_list(call.heap, true, 0));
  for (const std::string_view name : names_of(example_in(call, 0).type)) vm::list_append(call.heap, names, vm::make_string(call.heap, name));
  return done(call, names.get());
}

constexpr vm::NativeEntry row_entries[] = {{"rows.isLike", row_is_like}, {"rows.exampleNames", names_in_example}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable row_natives;
const NativeTable row_natives = words::row_entries;
}  // namespace m31::vm
