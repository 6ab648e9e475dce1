// Linear and logistic models of term 1 by other terms (cross_products.h). The functions have cancellation points.
#pragma once

#include <vector>

#include "kernel/statistics/cross_products.h"

namespace m31::statistics {

struct Fit {
  struct Estimate {
    double value, error;
  };
  // The intercept is first. A term that depends on earlier ones has NaN, and the others are as if it were absent.
  std::vector<Estimate> estimates;
  double r2 = 0;
  std::size_t diverging = 0;  // If a logistic fit has not converged, this is the number of an estimate that grows.
  bool has_converged = true;
};

// These require at least one row.
Fit fit_linear(const CrossProducts& sums, std::span<const TermId> terms);
Fit fit_logistic(const Rows& rows, std::span<const TermId> terms);  // The first column holds 0 or 1.
double correlation(const CrossProducts& sums, TermId a, TermId b);  // It is NaN if one of them is constant.

}  // namespace m31::statistics
