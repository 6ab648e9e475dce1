// Words on numbers.
#include <bit>
#include <cmath>
#include <limits>

#include "kernel/base/roots.h"
#include "kernel/vm/fast_paths.h"

namespace m31::vm {
namespace {

template <double (*f)(double)>
constexpr NativeEntry real(std::string_view name) {
  return quick_entry<+[](Slot x, Slot) { return slot_of_float(f(float_of(x))); }>(name);
}
template <double (*f)(double, double)>
constexpr NativeEntry real_pair(std::string_view name) {
  return quick_entry<+[](Slot x, Slot y) { return slot_of_float(f(float_of(x), float_of(y))); }>(name);
}

template <double (*f)(double)>
std::int64_t fast_whole(Stepper&, Slot& result, Slot x, Slot, Slot) noexcept {
  const double value = f(float_of(x));
  if (!(value >= -0x1p63 && value < 0x1p63)) return 0;
  result = static_cast<Slot>(static_cast<std::int64_t>(value));
  return 1;
}
template <double (*f)(double)>
constexpr NativeEntry whole(std::string_view name) {
  constexpr NativeFunction native = [](NativeCall& call) {
    Stepper stepper{&call.fibril};
    Slot result = 0;
    return fast_whole<f>(stepper, result, call.args[0], 0, 0) != 0
               ? done(call, result)
               : call.raise(ErrorKind::overflow, "the number does not fit in an Int");
  };
  return {.name = name, .function = native, .fast_path = for_all_types<fast_whole<f>>};
}

Slot float_int(Slot x, Slot) { return slot_of_float(static_cast<double>(static_cast<std::int64_t>(x))); }
double arc_tangent(double y, double x) { return std::atan2(y, x); }
double truncate(double x) { return std::trunc(x); }
double down(double x) { return std::floor(x); }
double up(double x) { return std::ceil(x); }
double nearest(double x) { return std::round(x); }
double root(double x) { return std::sqrt(x); }
double power_of_e(double x) { return std::exp(x); }
double logarithm(double x) { return std::log(x); }
double sine(double x) { return std::sin(x); }
double cosine(double x) { return std::cos(x); }
double tangent(double x) { return std::tan(x); }
double logarithm2(double x) { return std::log2(x); }
double logarithm10(double x) { return std::log10(x); }
double arc_sine(double x) { return std::asin(x); }
double arc_cosine(double x) { return std::acos(x); }
double arc_tangent_of(double x) { return std::atan(x); }
double hyperbolic_sine(double x) { return std::sinh(x); }
double hyperbolic_cosine(double x) { return std::cosh(x); }
double hyperbolic_tangent(double x) { return std::tanh(x); }

NativeStatus ones(NativeCall& call) { return done(call, static_cast<Slot>(std::popcount(call.args[0]))); }

constexpr NativeEntry number_entries[] = {
    quick_entry<float_int>("float.int"),
    whole<truncate>("trunc.float"),
    whole<down>("floor.float"),
    whole<up>("ceil.float"),
    whole<nearest>("round.float"),
    real<root>("sqrt.float"),
    real<power_of_e>("exp.float"),
    real<logarithm>("log.float"),
    real<sine>("sin.float"),
    real<cosine>("cos.float"),
    real<tangent>("tan.float"),
    real_pair<arc_tangent>("atan2.float"),
    real<logarithm2>("log2.float"),
    real<logarithm10>("log10.float"),
    real<cube_root>("cbrt.float"),
    real<arc_sine>("asin.float"),
    real<arc_cosine>("acos.float"),
    real<arc_tangent_of>("atan.float"),
    real<hyperbolic_sine>("sinh.float"),
    real<hyperbolic_cosine>("cosh.float"),
    real<hyperbolic_tangent>("tanh.float"),
    real_pair<hypotenuse>("hypot.float"),
    {"popcount.int", ones},
};

}  // namespace

extern const NativeTable number_natives;
const NativeTable number_natives(number_entries);

}  // namespace m31::vm
