// sum, mean and product of a list or stream of Anys, with nothing kept of the items. Of which type the result is, the
// last item may tell: an Int as long as all are, a Float from the first Float on, which is the sum of all of them as
// Floats from the beginning. So both are added up.
#include <fmt/format.h>

#include "kernel/base/cancel.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/convert.h"
#include "kernel/vm/fibril.h"
#include "kernel/vm/held.h"
#include "kernel/vm/held_errors.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/raise.h"
#include "kernel/words/streams/native_state.h"

namespace m31::words {
namespace {

using types::TypeKind;

// Of rows.Tally.
enum TallyField : std::uint32_t { count_field, whole_field, real_field, kind_field, refused_field, overflow_field };
enum TallyKind : Slot { ints, numbers, durations };

void keep_text(NativeCall& call, TallyField field, std::string_view text) {
  const Slot string = vm::make_string(call.heap, text);
  vm::field_slot(call.args[0], field) = string;
}

// args: the tally (var, owned), what comes, the word's name.
template <bool multiplies>
NativeStatus add(NativeCall& call, Slot item) {
  const auto field = [&](TallyField which) -> Slot& { return vm::field_slot(call.args[0], which); };
  if (!item || vm::is_missing_cell(item)) return done(call, 0);
  const vm::Held x = vm::held(item);
  const std::size_t number = field(count_field)++;
  const auto value = static_cast<std::int64_t>(x.value);
  std::int64_t result = 0;
  const auto refuse = [&] {
    data::Datum made;
    std::string misfit;
    vm::convert(x.type, vm::read(x.type, x.value),
                types::basic(field(kind_field) == ints ? TypeKind::int_ : TypeKind::float_), made, &misfit);
    return call.raise(ErrorKind::type_error,
                      fmt::format("`{}` does not take this List[Any]: item {}: {}{}", vm::text_of(call.args[2]), number,
                                  misfit, vm::about_number_text(item)));
  };
  switch (x.type->kind) {
    case TypeKind::int_:
    case TypeKind::float_: {
      if (field(kind_field) == durations) return refuse();
      const double real = x.type->kind == TypeKind::float_ ? vm::float_of(x.value) : static_cast<double>(value),
                   so_far = vm::float_of(field(real_field));
      field(real_field) = vm::slot_of_float(multiplies ? so_far * real : so_far + real);
      if (x.type->kind == TypeKind::float_) field(kind_field) = numbers;
      if (field(kind_field) == numbers || !vm::text_of(field(overflow_field)).empty()) return done(call, 0);
      const auto whole = static_cast<std::int64_t>(field(whole_field));
      if (multiplies ? __builtin_mul_overflow(whole, value, &result) : __builtin_add_overflow(whole, value, &result))
        keep_text(call, overflow_field,
                  multiplies ? fmt::format("{} * {} does not fit in an Int", whole, value)
                             : "the sum does not fit in an Int");
      field(whole_field) = static_cast<Slot>(result);
      return done(call, 0);
    }
    case TypeKind::duration:
      if (multiplies || (number > 0 && field(kind_field) != durations)) return refuse();
      field(kind_field) = durations;
      if (__builtin_add_overflow(static_cast<std::int64_t>(field(whole_field)), value, &result)) {
        vm::raise_overflow(call.fibril, "+", field(whole_field), x.value);
        return NativeStatus::raised;
      }
      field(whole_field) = static_cast<Slot>(result);
      return done(call, 0);
    case TypeKind::string:
      if (multiplies || !vm::is_beside_code(item)) return refuse();
      // The code that makes a text of it is the better one to tell, if it comes.
      if (vm::text_of(field(refused_field)).empty()) keep_text(call, refused_field, vm::refused_in_sum(item));
      return done(call, 0);
    default:
      return refuse();
  }
}

// args: the tally (var), an item, the word's name.
template <bool multiplies>
NativeStatus tally_add(NativeCall& call) {
  call.args[0] = vm::own(call.heap, call.args[0]);
  return add<multiplies>(call, call.args[1]);
}

// args: the tally (var), a list, the word's name.
template <bool multiplies>
NativeStatus tally_add_all(NativeCall& call) {
  call.args[0] = vm::own(call.heap, call.args[0]);
  const std::size_t count = vm::list_count(call.args[1]);
  call.fuel -= static_cast<std::int64_t>(count / 4);
  for (std::size_t i = 0; i < count; ++i) {
    cancellable_work(sizeof(vm::Box));
    if (const NativeStatus status = add<multiplies>(call, vm::list_at(call.args[1], i)); status != NativeStatus::done)
      return status;
  }
  return done(call, 0);
}

// args: the tally. Its Int, Float or Duration.
NativeStatus tally_total(NativeCall& call) {
  const auto field = [&](TallyField which) { return vm::field_slot(call.args[0], which); };
  const auto kind = static_cast<TallyKind>(field(kind_field));
  if (const std::string refused(vm::text_of(field(refused_field))); !refused.empty())
    return call.raise(ErrorKind::type_error, refused);
  if (kind == numbers)
    return done(call, vm::make_box(call.heap, types::basic(TypeKind::float_)->id, field(real_field), false));
  if (const std::string overflow(vm::text_of(field(overflow_field))); !overflow.empty())
    return call.raise(ErrorKind::overflow, overflow);
  return done(call, vm::make_box(call.heap, types::basic(kind == ints ? TypeKind::int_ : TypeKind::duration)->id,
                                 field(whole_field), false));
}

constexpr vm::NativeEntry tally_entries[] = {{"tally.add", tally_add<false>, 0, 1},
                                             {"tally.multiply", tally_add<true>, 0, 1},
                                             {"tally.total", tally_total},
                                             {"tally.addAll", tally_add_all<false>, 0, 1},
                                             {"tally.multiplyAll", tally_add_all<true>, 0, 1}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable tally_natives;
const NativeTable tally_natives = words::tally_entries;
}  // namespace m31::vm
