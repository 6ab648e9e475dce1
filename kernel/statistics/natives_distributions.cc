// The native part of share/m31/stats.m31.
#include <boost/math/distributions/binomial.hpp>
#include <boost/math/distributions/chi_squared.hpp>
#include <boost/math/distributions/fisher_f.hpp>
#include <boost/math/distributions/normal.hpp>
#include <boost/math/distributions/poisson.hpp>
#include <boost/math/distributions/students_t.hpp>
#include <cmath>

#include "kernel/vm/heap.h"
#include "kernel/vm/native.h"

namespace m31::statistics {
namespace {

namespace math = boost::math;
// The size of a long double differs between architectures, and their results must not.
using Policy = math::policies::policy<math::policies::promote_double<false>,
                                      math::policies::overflow_error<math::policies::ignore_error>,
                                      math::policies::discrete_quantile<math::policies::integer_round_up>>;

// Boost refuses a value outside of the support, and interpolates between the values of a discrete distribution.
template <class Distribution>
double answer_for(const Distribution& distribution, bool is_discrete, std::string_view question, double x) {
  const auto [lowest, highest] = range(distribution);
  if (question == "quantile") {
    constexpr double infinity = std::numeric_limits<double>::infinity(), largest = std::numeric_limits<double>::max();
    if (x == 0) return lowest == -largest ? -infinity : lowest;
    if (x == 1) return highest == largest ? infinity : highest;
    return quantile(distribution, x);
  }
  const double at = is_discrete ? std::floor(x) : x;
  const bool is_inside = std::isfinite(at) && at >= lowest && at <= highest;
  if (question == "density") return is_inside && at == x ? pdf(distribution, at) : 0;
  if (!is_inside) return (question == "cdf") == (at > 0) ? 1 : 0;
  return question == "cdf" ? cdf(distribution, at) : cdf(complement(distribution, at));
}

double answer_for(std::string_view name, double a, double b, std::string_view question, double x) {
  if (name == "normal") return answer_for(math::normal_distribution<double, Policy>(a, b), false, question, x);
  if (name == "t") return answer_for(math::students_t_distribution<double, Policy>(a), false, question, x);
  if (name == "chiSquared") return answer_for(math::chi_squared_distribution<double, Policy>(a), false, question, x);
  if (name == "f") return answer_for(math::fisher_f_distribution<double, Policy>(a, b), false, question, x);
  if (name == "binomial") return answer_for(math::binomial_distribution<double, Policy>(a, b), true, question, x);
  if (name == "poisson") return answer_for(math::poisson_distribution<double, Policy>(a), true, question, x);
  throw std::domain_error("unknown distribution");
}

// args: the name of a distribution, its two parameters, the name of a function, and its argument.
vm::NativeStatus evaluate_distribution(vm::NativeCall& call) {
  const std::string_view name = vm::text_of(call.args[0]), question = vm::text_of(call.args[3]);
  const double x = vm::float_of(call.args[4]);
  try {
    const double answer =
        std::isnan(x) ? x : answer_for(name, vm::float_of(call.args[1]), vm::float_of(call.args[2]), question, x);
    return done(call, std::bit_cast<vm::Slot>(answer));
  } catch (const std::exception&) {
    return call.raise(ErrorKind::value_error, "stats." + std::string(name) + ": the " + std::string(question) +
                                                  " cannot be computed for these parameters");
  }
}

constexpr vm::NativeEntry distribution_entries[] = {{"distribution.evaluate", evaluate_distribution}};

}  // namespace
}  // namespace m31::statistics

namespace m31::vm {
extern const NativeTable distribution_natives;
const NativeTable distribution_natives = statistics::distribution_entries;
}  // namespace m31::vm
