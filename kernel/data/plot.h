// Plot: what the words bar, plot, hist, scatter, line and timeline give (share/m31/shown.m31), taken out of a Datum for who draws it:
// plot_text.h with characters, plot_svg.h for a browser. A program can make a Plot of anything; what is here is in order:
// the lists of a series are equally long, as the kind wants them, and the size is bounded.
#pragma once

#include <cmath>
#include <optional>
#include <string>
#include <vector>

#include "kernel/data/datum.h"

namespace m31::data {

enum class PlotKind : std::uint8_t { bar, plot, line, scatter, hist, timeline, box, heatmap };

// A series of a box plot is one box. These are the indexes in its `y`, and all further numbers are outliers.
enum BoxPart : std::uint8_t { box_low, box_q1, box_median, box_q3, box_high, box_outliers };

enum class Axis : std::uint8_t { linear, log, time };   // time: seconds since 1970 on the clock of its zone

struct PlotSeries {
  std::string name;
  std::vector<std::string> labels;     // of a timeline what each span says; else names of places, or empty
  std::vector<double> x, y;            // x is never empty where y is not, but of a hist, of which it has one number more
  std::vector<double> errors;          // to both sides of each y; or empty
};

struct Bounds {
  double low = NAN, high = NAN;        // NaN sets no bound
};

struct Plot {
  PlotKind kind = PlotKind::plot;
  std::string title, x_label, y_label, note;
  std::size_t width_cells = 0, height_cells = 0;   // of the area that is drawn in; 0: as who draws it likes
  std::vector<PlotSeries> series;
  Axis x_axis = Axis::linear, y_axis = Axis::linear;
  std::string x_name, y_name;                      // what the axes show, if that is known; an SVG uses them where it has no label
  std::vector<PlotSeries> fits;                    // The fitted line of each series, named by its equation. It may be empty.
  Bounds x_limits, y_limits;                       // The axis ends exactly there.
  Bounds x_shared, y_shared;                       // The axis includes these, as those of the other panels do.
  std::vector<std::size_t> colors;                 // If it is not empty, it has the colour of each series.
  bool is_stacked = false;
  bool has_dates = false;                          // Its places are in the order of the calendar.
  std::vector<Plot> panels;                        // If there are facets, these are drawn in place of the series.

  std::size_t color_of(std::size_t series) const { return series < colors.size() ? colors[series] : series; }
  bool names_series() const { return series.size() > 1 || !colors.empty(); }
  bool has_places() const;             // names along the x axis in place of numbers
  std::size_t place_count() const;
  const std::string& place(std::size_t i) const;   // REQUIRES: i < place_count()
};

// Returns whether a series of a box plot has all of its parts, and only finite numbers.
bool is_drawable_box(const PlotSeries& series);

bool is_plot(const types::Type* type);
// Nothing when it is no Plot, or of a kind that is not known.
std::optional<Plot> plot_of(const types::Type* type, const Datum& value);

}  // namespace m31::data
