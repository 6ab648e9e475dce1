// What the drawings of a Plot have in common: ranges, axes with round ticks, numbers for people, and fewer points than there are. Pure.
#pragma once

#include <cmath>
#include <limits>
#include <string>
#include <vector>

#include "kernel/data/plot.h"

namespace m31::data {

struct Range {                          // of the finite ones among what is added
  double low = std::numeric_limits<double>::infinity(), high = -std::numeric_limits<double>::infinity();
  Axis axis = Axis::linear;             // log: only those above 0
  bool is_whole = true;                 // All that were added are.
  Bounds limits;                        // Its scale ends exactly there.
  void add(double value);
  bool is_empty() const { return low > high; }
};

struct Scale {
  double low = 0, high = 1, step = 1;
  std::vector<double> ticks;            // round numbers within, few; 0 is exact
  Axis axis = Axis::linear;
  std::string text(double tick) const;
  double part(double value) const;      // 0 at low, 1 at high; what lies outside is moved to the edge
};
// About as many ticks as wanted. `to_ticks`: the ends become round as well. An empty range is taken as 0 to 1, and one of a single number
// gets room on both sides.
Scale scale_of(Range range, unsigned ticks_wanted, bool to_ticks);

// Of the first `count` series.
Range x_range(const Plot& plot, std::size_t count);
Range y_range(const Plot& plot, std::size_t count);   // of bars and bins 0 is in it

// Returns where the bar of a series begins, which is at 0 unless the bars are stacked.
double base_of_bar(const Plot& plot, std::size_t series, std::size_t place);

std::size_t not_finite(const Plot& plot, std::size_t count);   // points that have no place

std::string number_text(double value);                // whole numbers exactly, others with 6 digits
std::string tick_text(double value, double step);     // as many digits as the step has; 20k, 1.5M
std::string time_text(double seconds, double step);   // as exact as the step
std::string grouped(std::size_t count);               // 1,234,567

// The indexes of at most about `most` points that look like all of them, ascending: of each stretch of a line the lowest and the highest and a gap, if
// there is one; of a cloud one for each place that is taken. All, when they are few.
std::vector<std::size_t> thinned_line(const PlotSeries& series, std::size_t most);
std::vector<std::size_t> thinned_cloud(const PlotSeries& series, std::size_t most, const Scale& x, const Scale& y);

}  // namespace m31::data
