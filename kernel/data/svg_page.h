// The page of an SVG drawing: shapes and texts in, well-formed XML out, with the colours and letters that all drawings share. Owned by one drawing.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kernel/data/plot_scale.h"

namespace m31::data {

inline constexpr std::string_view svg_colors[] = {"#4285c5", "#e0803a", "#3d9f62", "#cb5560", "#8e70c4", "#a27a55", "#d16ba5", "#7f9a2a", "#2a9db0"};
inline constexpr double page_width = 640, letter_width = 6.3;    // pixels; of a letter on the average, at size 11

std::string_view svg_color(std::size_t series);

class SvgPage {
 public:
  enum class Anchor : std::uint8_t { start, middle, end };
  void text(double x, double y, std::string_view words, Anchor anchor = Anchor::start, std::size_t characters_max = 60);
  void upright(double x, double y, std::string_view words);                       // turned, read from below
  void slanted(double x, double y, std::string_view words);                       // It ends at that point.
  void text_on_shape(double x, double y, std::string_view words, bool is_dark);
  void place(double x, double y, const SvgPage& part);
  void heading(double x, double y, std::string_view words, bool is_small = false);
  void rule(double x1, double y1, double x2, double y2, bool is_axis);
  void bar(double x, double y, double width, double height, std::string_view color, double opacity, const std::string& tip);
  void dot(double x, double y, double radius, std::string_view color, double opacity, const std::string& tip);   // no tip: ""
  void path(const std::string& commands, std::string_view color, const std::string& tip);
  static std::string point(double x, double y);                                   // "12.5 3"
  std::string finish(double width, double height, std::string_view title) const;

 private:
  std::string body_;
};

// Where the numbers of two axes are drawn, with grid, ticks and what the axes say.
struct SvgArea {
  double left = 0, top = 0, right = 0, bottom = 0;
  double width() const { return right - left; }
  double height() const { return bottom - top; }
  double x(const Scale& scale, double value) const { return left + scale.part(value) * width(); }
  double y(const Scale& scale, double value) const { return bottom - scale.part(value) * height(); }
};
double tick_width(const Scale& scale);
void draw_x_axis(SvgPage& page, const SvgArea& area, const Scale& scale, bool has_grid);
void draw_y_axis(SvgPage& page, const SvgArea& area, const Scale& scale);
// Names along an axis, as many as there is room for.
// Long names often differ only at their ends, so the middle is left out.
std::string short_label(const std::string& label, std::size_t letters_max);
void draw_x_places(SvgPage& page, const SvgArea& area, const Plot& plot, std::size_t count, double (*at)(const SvgArea&, std::size_t i, std::size_t count));

}  // namespace m31::data
