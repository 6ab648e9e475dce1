// `product` of a list or stream of Anys, with nothing kept of the items. The result is an Int as long as all items are,
// and from the first Float on the product of all of them as Floats. So both are computed.
#include <fmt/format.h>

#include "kernel/base/cancel.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/convert.h"
#include "kernel/vm/held.h"
#include "kernel/vm/held_errors.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/spelt_number.h"
#include "kernel/words/streams/native_state.h"

namespace m31::words {
namespace {

using types::TypeKind;

// These are the fields of a rows._Tally.
enum TallyField : std::uint8_t { count_field, whole_field, real_field, kind_field, refused_field, overflow_field };
enum TallyKind : std::uint8_t { ints, numbers };

// args: the tally (var, owned).
NativeStatus multiply(NativeCall& call, Slot item) {
  const auto field = [&](TallyField which) -> Slot& { return vm::field_slot(call.args[0], which); };
  if (vm::is_missing_number(item)) return done(call, 0);
  vm::Held x = vm::held(item);
  if (x.type->kind == TypeKind::string) x = vm::held_as_number(item);
  const std::size_t number = field(count_field)++;
  const bool is_float = x.type->kind == TypeKind::float_;
  if (!is_float && x.type->kind != TypeKind::int_) {
    data::Datum made;
    std::string misfit;
    vm::convert(x.type, vm::read(x.type, x.value),
                types::basic(field(kind_field) == ints ? TypeKind::int_ : TypeKind::float_), made, &misfit);
    return call.raise(ErrorKind::type_error, fmt::format("`product` does not take this List[Any]: item {}: {}{}",
                                                         number, misfit, vm::about_number_text(item)));
  }
  const auto value = static_cast<std::int64_t>(x.value), whole = static_cast<std::int64_t>(field(whole_field));
  const double real = is_float ? vm::float_of(x.value) : static_cast<double>(value);
  field(real_field) = vm::slot_of_float(vm::float_of(field(real_field)) * real);
  if (is_float) field(kind_field) = numbers;
  if (field(kind_field) == numbers || !vm::text_of(field(overflow_field)).empty()) return done(call, 0);
  std::int64_t result = 0;
  if (__builtin_mul_overflow(whole, value, &result)) {
    const Slot message = vm::make_string(call.heap, fmt::format("{} * {} does not fit in an Int", whole, value));
    field(overflow_field) = message;
  }
  field(whole_field) = static_cast<Slot>(result);
  return done(call, 0);
}

// args: the tally (var), an item.
NativeStatus tally_multiply(NativeCall& call) {
  call.args[0] = vm::own(call.heap, call.args[0]);
  return multiply(call, call.args[1]);
}

// args: the tally (var), a list.
NativeStatus tally_multiply_all(NativeCall& call) {
  call.args[0] = vm::own(call.heap, call.args[0]);
  const std::size_t count = vm::list_count(call.args[1]);
  call.fuel -= static_cast<std::int64_t>(count / 4);
  for (std::size_t i = 0; i < count; ++i) {
    cancellable_work(sizeof(vm::Box));
    if (const NativeStatus status = multiply(call, vm::list_at(call.args[1], i)); status != NativeStatus::done)
      return status;
  }
  return done(call, 0);
}

// args: the tally. Returns its Int or Float.
NativeStatus tally_total(NativeCall& call) {
  const auto field = [&](TallyField which) { return vm::field_slot(call.args[0], which); };
  if (field(kind_field) == numbers)
    return done(call, vm::make_box(call.heap, types::basic(TypeKind::float_)->id, field(real_field), false));
  if (const std::string overflow(vm::text_of(field(overflow_field))); !overflow.empty())
    return call.raise(ErrorKind::overflow, overflow);
  return done(call, vm::make_box(call.heap, types::basic(TypeKind::int_)->id, field(whole_field), false));
}

constexpr vm::NativeEntry product_entries[] = {{"tally.multiply", tally_multiply, 0, 1},
                                               {"tally.multiplyAll", tally_multiply_all, 0, 1},
                                               {"tally.total", tally_total}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable product_natives;
const NativeTable product_natives = words::product_entries;
}  // namespace m31::vm
