#include "kernel/data/plot_scale.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

namespace m31::data {

namespace {

// The largest doubles are further apart than a double can say.
using Wide = long double;

Wide round_step(Wide wanted) {
  const Wide power = std::pow(Wide{10}, std::floor(std::log10(wanted)));
  for (Wide factor : {1.0L, 2.0L, 5.0L})
    if (factor * power >= wanted * 0.999L) return factor * power;
  return 10 * power;
}

std::string without_zeros(std::string digits) {
  if (digits.find('.') == std::string::npos) return digits;
  digits.erase(digits.find_last_not_of('0') + 1);
  if (digits.ends_with('.')) digits.pop_back();
  return digits;
}

constexpr double day_s = 86400, month_s = 30 * day_s;

std::chrono::year_month_day day_at(double seconds) { return std::chrono::sys_days(std::chrono::days(std::lround(std::floor(seconds / day_s)))); }

// Ticks where hours, days, weeks, months and years begin.
Scale time_scale(Range range, unsigned ticks_wanted) {
  constexpr double steps[] = {1, 5, 15, 60, 300, 900, 1800, 3600, 3 * 3600, 6 * 3600, 12 * 3600, day_s, 2 * day_s, 7 * day_s, 14 * day_s, month_s, 2 * month_s, 3 * month_s, 6 * month_s, 12 * month_s};
  const double wanted = (range.high - range.low) / ticks_wanted, *const fits = std::ranges::lower_bound(steps, wanted);
  Scale made{range.low, range.high, fits < std::end(steps) ? *fits : 12 * month_s * static_cast<double>(round_step(wanted / 12 / month_s)), {}, Axis::time};
  const double monday = 4 * day_s, first = std::ceil((range.low - monday) / made.step) * made.step + monday;
  const int months = static_cast<int>(made.step / month_s), year = int(day_at(range.low).year());
  for (int i = 0;; ++i) {
    const auto month = std::chrono::year(year - year % std::max(months / 12, 1)) / 1 / 1 + std::chrono::months(i * months);
    const double tick = months > 0 ? static_cast<double>(std::chrono::sys_days(month).time_since_epoch().count()) * day_s : first + i * made.step;
    if (tick > range.high) return made;
    if (tick >= range.low) made.ticks.push_back(tick);
  }
}

Scale log_scale(Range range, unsigned ticks_wanted) {
  const int first = static_cast<int>(std::clamp(std::floor(std::log10(range.low)), -307.0, 307.0));
  const int last = std::clamp(static_cast<int>(std::ceil(std::log10(range.high))), first + 1, 308), wanted = static_cast<int>(ticks_wanted);
  Scale made{std::pow(10.0, first), std::pow(10.0, last), 1, {}, Axis::log};
  for (int power = first; power <= last; power += (last - first + wanted - 1) / wanted)
    for (const double factor : {1, 2, 5})
      if (factor == 1 || (power < last && 3 * (last - first) <= wanted)) made.ticks.push_back(factor * std::pow(10.0, power));
  return made;
}

std::string special(double value) { return std::isnan(value) ? "NaN" : value < 0 ? "-inf" : "inf"; }

Range bounded(Range range, Bounds shared, Bounds limits) {
  for (const double end : {shared.low, shared.high, limits.low, limits.high}) range.add(end);
  if (range.low < limits.low) range.low = limits.low;
  if (range.high > limits.high) range.high = limits.high;
  range.limits = limits;
  return range;
}

}  // namespace

void Range::add(double value) {
  if (!std::isfinite(value) || (axis == Axis::log && value <= 0)) return;
  low = std::min(low, value);
  high = std::max(high, value);
  is_whole = is_whole && value == std::floor(value);
}

std::string Scale::text(double tick) const { return axis == Axis::time ? time_text(tick, step) : tick_text(tick, axis == Axis::log ? tick : step); }

std::string time_text(double seconds, double step) {
  const std::chrono::year_month_day day = day_at(seconds);
  const auto within = static_cast<int>(seconds - std::floor(seconds / day_s) * day_s);
  const std::string date = fmt::format("{:04}-{:02}-{:02}", int(day.year()), unsigned(day.month()), unsigned(day.day()));
  const std::string clock = fmt::format("{:02}:{:02}:{:02}", within / 3600, within / 60 % 60, within % 60).substr(0, within % 60 ? 8 : 5);
  if (within > 0) return step > 0 ? clock : date + " " + clock;
  return date.substr(0, date.size() - (step >= 12 * month_s ? 6 : step >= month_s ? 3 : 0));
}

double Scale::part(double value) const {
  if (axis == Axis::log) return value > 0 ? Scale{std::log(low), std::log(high)}.part(std::log(value)) : 0;
  return !(low < high) ? 0.5 : static_cast<double>(std::clamp<Wide>((Wide{value} - low) / (Wide{high} - low), 0, 1));
}

Scale scale_of(Range range, unsigned ticks_wanted, bool to_ticks) {
  constexpr double most = std::numeric_limits<double>::max();
  if (const Bounds limits = std::exchange(range.limits, {}); range.low == limits.low || range.high == limits.high) {
    Scale made = scale_of(range, ticks_wanted, to_ticks);
    if (range.low == limits.low) made.low = range.low;
    if (range.high == limits.high) made.high = range.high;
    std::erase_if(made.ticks, [&](double tick) { return tick < made.low - made.step * 1e-9 || tick > made.high + made.step * 1e-9; });
    return made;
  }
  if (range.axis == Axis::log && !range.is_empty()) return log_scale(range, std::max(ticks_wanted, 1U));
  if (range.axis == Axis::time && !range.is_empty() && range.low > -1e11 && range.high < 1e11) return time_scale(range, std::max(ticks_wanted * 7 / 8, 2U));
  if (range.is_empty()) range = {0, 1};
  const bool may_be_years = range.is_whole && range.low > 999;
  if (may_be_years && range.low == range.high && range.low < 1e4) range.low -= 1, range.high += 1;
  const double size = std::max(std::abs(range.low), std::abs(range.high));
  if (Wide{range.high} - range.low <= std::max(Wide{size} * 1e-12L, 1e-290L)) {
    const double room = size > 1e-280 ? std::min(size * 0.1, most / 4) : 1;
    range.low = std::max(range.low - room, -most);
    range.high = std::min(range.high + room, most);
  }
  const Wide step = round_step(std::max((Wide{range.high} - range.low) / std::max(ticks_wanted, 1U), may_be_years ? 1 : 1e-300L));
  Scale made{range.low, range.high, static_cast<double>(step), {}};
  if (to_ticks) {
    made.low = static_cast<double>(std::max<Wide>(std::floor(range.low / step + 1e-9L) * step, -most));
    made.high = static_cast<double>(std::min<Wide>(std::ceil(range.high / step - 1e-9L) * step, most));
  }
  const Wide first = std::ceil(made.low / step - 1e-9L);
  for (int i = 0; i < 40; ++i) {
    const Wide tick = (first + i) * step;
    if (tick > made.high + step * 1e-9L) break;
    if (std::abs(tick) <= most) made.ticks.push_back(first + i == 0 ? 0.0 : static_cast<double>(tick));
  }
  return made;
}

Range x_range(const Plot& plot, std::size_t count) {
  Range all{.axis = plot.x_axis};
  for (const PlotSeries& each : std::span(plot.series).first(std::min(count, plot.series.size()))) {
    for (std::size_t i = 0; i < each.x.size(); ++i)
      if (plot.kind == PlotKind::hist || plot.kind == PlotKind::timeline || std::isfinite(each.y[i])) all.add(each.x[i]);
    if (plot.kind == PlotKind::timeline)
      for (double end : each.y) all.add(end);
  }
  return bounded(all, plot.x_shared, plot.x_limits);
}

Range y_range(const Plot& plot, std::size_t count) {
  Range all{.axis = plot.y_axis};
  for (const PlotSeries& each : std::span(plot.series).first(std::min(count, plot.series.size())))
    for (std::size_t i = 0; i < each.y.size(); ++i)
      if (plot.kind == PlotKind::hist || plot.kind == PlotKind::bar || std::isfinite(each.x[i])) {
        all.add(each.y[i]);
        if (!each.errors.empty()) all.add(each.y[i] - each.errors[i]), all.add(each.y[i] + each.errors[i]);
      }
  for (const PlotSeries& each : std::span(plot.fits).first(std::min(count, plot.fits.size())))
    for (const double y : each.y) all.add(y);
  for (std::size_t s = 0; plot.is_stacked && s < std::min(count, plot.series.size()); ++s)
    for (std::size_t i = 0; i < plot.series[s].y.size(); ++i) all.add(base_of_bar(plot, s, i) + plot.series[s].y[i]);
  if (plot.kind == PlotKind::bar || plot.kind == PlotKind::hist) all.add(all.axis == Axis::log ? all.low / 2 : 0);
  return bounded(all, plot.y_shared, plot.y_limits);
}

double base_of_bar(const Plot& plot, std::size_t series, std::size_t place) {
  double base = 0;
  for (const PlotSeries& below : std::span(plot.series).first(plot.is_stacked ? series : 0))
    if (place < below.y.size() && std::isfinite(below.y[place]) && (below.y[place] < 0) == (plot.series[series].y[place] < 0)) base += below.y[place];
  return base;
}

std::size_t not_finite(const Plot& plot, std::size_t count) {
  std::size_t lost = 0;
  for (const PlotSeries& each : std::span(plot.series).first(std::min(count, plot.series.size())))
    for (std::size_t i = 0; i < each.y.size(); ++i) lost += !std::isfinite(each.x[i]) || !std::isfinite(each.y[i]);
  return lost;
}

std::string number_text(double value) {
  if (!std::isfinite(value)) return special(value);
  const double size = std::abs(value);
  if (value == std::floor(value) && size < 1e15) return fmt::format("{:.0f}", value == 0 ? 0.0 : value);
  if (size >= 1e15 || size < 1e-4) return fmt::format("{:.6g}", value);
  const int before = size < 1 ? 1 : static_cast<int>(std::floor(std::log10(size))) + 1;
  return without_zeros(fmt::format("{:.{}f}", value, std::max(6 - before, size < 1 ? 6 : 0)));
}

std::string tick_text(double value, double step) {
  if (value == 0) return "0";
  if (!std::isfinite(value)) return special(value);
  const double size = std::abs(value);
  if (size >= 1e15 || step < 1e-6) return fmt::format("{:.4g}", value);
  struct Unit { double size; const char* name; };
  constexpr Unit units[] = {{1e12, "T"}, {1e9, "G"}, {1e6, "M"}, {1e3, "k"}};
  double unit = 1;
  const char* name = "";
  if (size >= 1e5 || (size >= 1e4 && step >= 1e3))
    for (const Unit& each : units)
      if (size >= each.size) {
        unit = each.size;
        name = each.name;
        break;
      }
  int digits = std::clamp(static_cast<int>(-std::floor(std::log10(step / unit) + 1e-9)), 0, 9);
  for (int more = 0; more < 2; ++more) {          // for steps that are not round
    const double scaled = step / unit * std::pow(10.0, digits);
    if (std::abs(scaled - std::round(scaled)) < 1e-6 * scaled || unit > 1) break;
    ++digits;
  }
  std::string text = fmt::format("{:.{}f}", value / unit, digits);
  if (unit > 1) text = without_zeros(text);
  return text + name;
}

std::string grouped(std::size_t count) {
  std::string digits = std::to_string(count);
  for (std::size_t at = digits.size(); at > 3;) digits.insert(at -= 3, ",");
  return digits;
}

std::vector<std::size_t> thinned_line(const PlotSeries& series, std::size_t most) {
  const std::size_t count = series.y.size();
  std::vector<std::size_t> kept;
  if (count <= most) {
    for (std::size_t i = 0; i < count; ++i) kept.push_back(i);
    return kept;
  }
  const std::size_t stretches = std::max<std::size_t>(most / 4, 1);
  for (std::size_t s = 0; s < stretches; ++s) {
    const std::size_t begin = s * count / stretches, end = (s + 1) * count / stretches;
    std::size_t of[4] = {begin, count, count, count};      // first, lowest, highest, a gap
    for (std::size_t i = begin; i < end; ++i) {
      if (!std::isfinite(series.y[i]) || !std::isfinite(series.x[i])) {
        of[3] = i;
        continue;
      }
      if (of[1] == count || series.y[i] < series.y[of[1]]) of[1] = i;
      if (of[2] == count || series.y[i] > series.y[of[2]]) of[2] = i;
    }
    std::sort(of, of + 4);
    for (std::size_t i : of)
      if (i < count && (kept.empty() || kept.back() != i)) kept.push_back(i);
  }
  if (kept.back() != count - 1) kept.push_back(count - 1);
  return kept;
}

std::vector<std::size_t> thinned_cloud(const PlotSeries& series, std::size_t most, const Scale& x, const Scale& y) {
  std::vector<std::size_t> kept;
  for (std::size_t i = 0; i < series.y.size(); ++i)
    if (std::isfinite(series.y[i]) && std::isfinite(series.x[i])) kept.push_back(i);
  for (std::size_t side = 512; kept.size() > most && side >= 16; side /= 2) {
    std::vector<bool> taken((side + 1) * (side + 1));
    std::erase_if(kept, [&](std::size_t i) {
      const auto column = static_cast<std::size_t>(x.part(series.x[i]) * static_cast<double>(side));
      const auto row = static_cast<std::size_t>(y.part(series.y[i]) * static_cast<double>(side));
      const bool was = taken[row * (side + 1) + column];
      taken[row * (side + 1) + column] = true;
      return was;
    });
  }
  if (kept.size() > most) kept.resize(most);
  return kept;
}

}  // namespace m31::data
