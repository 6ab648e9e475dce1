#include "kernel/vm/fits.h"

#include <algorithm>

#include "kernel/data/moment.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/convert.h"
#include "kernel/vm/spelt_number.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::vm {

using types::Type;
using types::TypeKind;

namespace {

// Types of another form are told apart without a look at the value.
bool is_of_form(const Type* type, const Type* to) {
  if (to->kind == TypeKind::any || type == to) return true;
  if (to->kind == TypeKind::union_) return std::any_of(to->args.begin(), to->args.end(), [&](const Type* each) { return is_of_form(type, each); });
  if (type->kind == to->kind) return !type->args.empty() && to->decl == type->decl;
  if (types::is_set(type)) return to->kind == TypeKind::list;
  if (type->kind == TypeKind::string) return data::is_moment(to);
  if (type->kind == TypeKind::int_) return to->kind == TypeKind::float_;
  if (to->kind == TypeKind::map) return !types::field_names(type).empty();
  return (type->kind == TypeKind::map || type->kind == TypeKind::record) && (to->kind == TypeKind::record || to->kind == TypeKind::named);
}

}  // namespace

bool fits(NativeCall& call, Slot boxed, const Type* to, std::string* misfit) {
  const Type* const type = held(boxed).type;
  if (type == to || to->kind == TypeKind::any) return true;
  if (!cell_format(boxed) && !is_of_form(type, to)) return false;
  // A column of a table is not copied to be looked at.
  if ((type->kind == TypeKind::list || types::is_set(type)) && to->kind == TypeKind::list && to->args[0]->kind == TypeKind::any) return true;
  if (type->kind == TypeKind::map && to->kind == TypeKind::map && to->args[1]->kind == TypeKind::any &&
      (type->args[0] == to->args[0] || to->args[0]->kind == TypeKind::any))
    return true;
  if (!misfit && type->kind == TypeKind::list && to->kind == TypeKind::list && is_boxed(type->args[0]) && !types::without_none(to->args[0])->is_ref) {
    const Slot list = held(boxed).value;
    for (std::size_t i = 0; i < list_count(list); ++i) {
      note_cancellable_work(sizeof(Box));
      const Slot item = list_at(list, i);
      if (!types::is_subset(held(item).type, to->args[0]) && !fits(call, item, to->args[0], nullptr)) return false;
    }
    return true;
  }
  const Type* const any = types::basic(TypeKind::any);
  data::Datum value = read(any, boxed), made;
  if (!value.items.empty()) call.fuel -= static_cast<std::int64_t>(value.items[0].items.size());
  return convert(any, value, to, made, misfit);
}

bool fits_as_number(NativeCall& call, Slot boxed, const Type* to) {
  if (fits(call, boxed, to, nullptr)) return true;
  if (const std::optional<Held> number = spelt_number(boxed))
    return types::is_subset(number->type, to) || types::is_subset(types::basic(TypeKind::float_), to);
  const Held x = held(boxed);
  if (x.type->kind != TypeKind::list || to->kind != TypeKind::list || !is_boxed(x.type->args[0])) return false;
  for (std::size_t i = 0; i < list_count(x.value); ++i) {
    note_cancellable_work(sizeof(Box));
    if (!fits_as_number(call, list_at(x.value, i), to->args[0])) return false;
  }
  return true;
}

}  // namespace m31::vm
