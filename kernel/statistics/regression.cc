#include "kernel/statistics/regression.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>

#include "kernel/vm/work.h"

namespace m31::statistics {
namespace {

constexpr double no_number = std::numeric_limits<double>::quiet_NaN();
constexpr TermId response_term = 1;
// If the earlier terms explain a term to 13 digits, the rest comes from how its values were rounded.
constexpr double dependent_square = 1e-26;
constexpr double negligible_square = 1e-80;  // This much is left of a zero by the rounding of Reals.
// A separated estimate grows by about 1 in each step, whereas others converge in a dozen.
constexpr int newton_steps_max = 30;
constexpr double converged_step = 1e-9;

// A symmetric matrix with Goodnight's sweep operator. Among the swept rows it holds the negated inverse, and for each
// other column the coefficients by those rows and the residual. Unlike a pivoted decomposition, it keeps the order of
// the terms, so the later of two dependent ones is dropped.
class SweptMatrix {
 public:
  explicit SweptMatrix(std::size_t size) : size_(size), cells_(size * size) {}
  Real& operator[](std::size_t i, std::size_t j) { return cells_[std::min(i, j) * size_ + std::max(i, j)]; }

  void sweep(std::size_t k) {
    SweptMatrix& m = *this;
    const Real inverse = 1 / m[k, k];
    for (std::size_t i = 0; i < size_; ++i) {
      if (i == k || m[i, k] == 0) continue;
      vm::note_cancellable_work(4 * sizeof(Real) * size_);
      const Real factor = m[i, k] * inverse;
      for (std::size_t j = i; j < size_; ++j)
        if (j != k) m[i, j] -= factor * m[k, j];
      m[i, k] = factor;
    }
    m[k, k] = -inverse;
  }

 private:
  std::size_t size_;
  std::vector<Real> cells_;
};

double to_double(const Real& x) { return x.convert_to<double>(); }

// The terms of a logistic model that are independent, with the numbers among them centred.
class LogisticDesign {
 public:
  LogisticDesign(const Rows& rows, const CrossProducts& sums, std::span<const TermId> terms, const Fit& linear)
      : rows_(rows) {
    for (std::size_t i = 0; i < terms.size(); ++i) {
      if (std::isnan(linear.estimates[i + 1].value)) continue;
      place_of_term_[terms[i]] = estimate_numbers.size();
      estimate_numbers.push_back(i + 1);
      means.push_back(terms[i] <= rows.width ? to_double(sums.sum(0, terms[i]) / sums.count()) : 0);
      spreads.push_back(to_double(sqrt(sums.centred(terms[i], terms[i]) / sums.count())));
    }
  }
  std::size_t size() const { return means.size(); }

  // Returns the information matrix, with the gradient as a further column.
  SweptMatrix newton_system(std::span<const double> estimates, double& log_likelihood) const {
    const std::size_t stride = size() + 1;
    std::vector<double> sums(size() * stride), values(rows_.width, 1.0);
    std::vector<std::size_t> places(rows_.width);
    log_likelihood = 0;
    for (std::size_t row = 0; row < rows_.count(); ++row) {
      vm::note_cancellable_work(sizeof(double) * rows_.width * rows_.width);
      std::size_t count = 1;
      double log_odds = estimates[0];
      for (std::size_t column = 1; column < rows_.width; ++column) {
        const auto [term, value] = rows_.at(row, column);
        const std::size_t place = place_of_term_[term];
        if (place == 0) continue;
        places[count] = place;
        values[count] = (value - means[place]) / spreads[place];
        log_odds += estimates[place] * values[count++];
      }
      const double sign = rows_.at(row, 0).value == 0 ? -1 : 1, margin = sign * log_odds;
      const double odds = std::exp(-std::fabs(margin)), miss = (margin > 0 ? odds : 1) / (1 + odds);
      const double weight = odds / ((1 + odds) * (1 + odds));
      log_likelihood += std::min(margin, 0.0) - std::log1p(odds);
      for (std::size_t i = 0; i < count; ++i) {
        double* const line = &sums[places[i] * stride];
        line[size()] += sign * miss * values[i];
        for (std::size_t j = i; j < count; ++j) line[places[j]] += weight * values[i] * values[j];
      }
    }
    SweptMatrix system(stride);
    for (std::size_t i = 0; i < sums.size(); ++i) system[i / stride, i % stride] += sums[i];
    return system;
  }

  std::vector<std::size_t> estimate_numbers{0};
  std::vector<double> means{0}, spreads{1};

 private:
  const Rows& rows_;
  std::array<std::size_t, term_ids_max> place_of_term_{};
};

// Returns the intercept for terms that are not centred.
Fit::Estimate plain_intercept(const LogisticDesign& design, std::span<const double> estimates, SweptMatrix& system) {
  const auto factor = [&](std::size_t i) { return i == 0 ? Real(1) : -Real(design.means[i]) / design.spreads[i]; };
  Real value = 0, variance = 0;
  for (std::size_t i = 0; i < design.size(); ++i) {
    value += factor(i) * estimates[i];
    for (std::size_t j = 0; j < design.size(); ++j) variance -= factor(i) * factor(j) * system[i, j];
  }
  return {to_double(value), to_double(sqrt(variance))};
}

}  // namespace

Fit fit_linear(const CrossProducts& sums, std::span<const TermId> terms) {
  std::vector<TermId> all{0};
  all.append_range(terms);
  all.push_back(response_term);
  const std::size_t y = all.size() - 1;
  const Real count = sums.count();
  // This is the matrix after the constant has been swept.
  SweptMatrix m(all.size());
  std::vector<Real> squares{count};
  m[0, 0] = -1 / count;
  for (std::size_t i = 1; i <= y; ++i) {
    vm::note_cancellable_work(16 * sizeof(Real) * y);
    squares.push_back(sums.sum(all[i], all[i]));
    m[0, i] = sums.sum(0, all[i]) / count;
    for (std::size_t j = i; j <= y; ++j) m[i, j] = sums.centred(all[i], all[j]);
  }
  const Real total = m[y, y];
  std::vector<std::size_t> swept{0};
  for (std::size_t k = 1; k < y; ++k) {
    Real magnitude = squares[k];
    for (const std::size_t i : swept) magnitude += m[i, k] * m[i, k] * squares[i];
    if (m[k, k] <= dependent_square * magnitude) continue;
    m.sweep(k);
    swept.push_back(k);
  }
  const Real residual = m[y, y] * m[y, y] > negligible_square * total * total ? abs(m[y, y]) : Real(0);
  const Real variance = count > swept.size() ? Real(residual / (count - swept.size())) : Real(no_number);
  Fit fit{std::vector(y, Fit::Estimate{no_number, no_number}), total == 0 ? 1 : to_double(1 - residual / total)};
  for (const std::size_t i : swept) {
    const bool is_zero = m[i, y] * m[i, y] * squares[i] <= negligible_square * squares[y];
    fit.estimates[i] = {is_zero ? 0 : to_double(m[i, y]), to_double(sqrt(-m[i, i] * variance))};
  }
  return fit;
}

Fit fit_logistic(const Rows& rows, std::span<const TermId> terms) {
  CrossProducts sums;
  sums.add(rows);
  Fit fit = fit_linear(sums, terms);
  const LogisticDesign design(rows, sums, terms, fit);
  const double share = to_double(sums.sum(0, response_term) / sums.count());
  const double null_likelihood = to_double(sums.count()) * (share * std::log(share) + (1 - share) * std::log1p(-share));
  std::vector<double> estimates(design.size());
  for (int step = 0; step < newton_steps_max; ++step) {
    double log_likelihood = 0, largest_step = 0, largest_term_step = 0;
    SweptMatrix system = design.newton_system(estimates, log_likelihood);
    std::size_t swept = 0;
    for (; swept < design.size() && system[swept, swept] > 0; ++swept) system.sweep(swept);
    if (swept < design.size()) break;
    for (std::size_t i = 0; i < design.size(); ++i) {
      const double change = to_double(system[i, design.size()]);
      estimates[i] += change;
      largest_step = std::max(largest_step, std::fabs(change));
      if (i == 0 || std::fabs(change) <= largest_term_step) continue;
      largest_term_step = std::fabs(change);
      fit.diverging = design.estimate_numbers[i];
    }
    if (largest_step >= converged_step) continue;
    fit.estimates[0] = plain_intercept(design, estimates, system);
    for (std::size_t i = 1; i < design.size(); ++i)
      fit.estimates[design.estimate_numbers[i]] = {estimates[i] / design.spreads[i],
                                                   to_double(sqrt(-system[i, i])) / design.spreads[i]};
    fit.r2 = 1 - log_likelihood / null_likelihood;
    return fit;
  }
  fit.has_converged = false;
  return fit;
}

double correlation(const CrossProducts& sums, TermId a, TermId b) {
  const Real products = sums.centred(a, b), squares = sums.centred(a, a) * sums.centred(b, b);
  if (squares == 0) return no_number;
  const double size = std::sqrt(to_double(products * products / squares));
  return products < 0 ? -size : size;
}

}  // namespace m31::statistics
