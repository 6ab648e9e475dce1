#include "kernel/data/svg_page.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/data/markup.h"
#include "kernel/data/width.h"

namespace m31::data {

namespace {

constexpr std::string_view ink = "#7d7d7d";      // reads on white and on black

std::string number(double value) {
  std::string text = fmt::format("{:.1f}", value);
  if (text.ends_with(".0")) text.resize(text.size() - 2);
  return text == "-0" ? "0" : text;
}

std::string title_of(const std::string& tip) { return tip.empty() ? std::string() : "<title>" + escaped(tip, 200) + "</title>"; }

std::string closed(std::string_view element, const std::string& tip) {
  return tip.empty() ? "/>\n" : ">" + title_of(tip) + "</" + std::string(element) + ">\n";
}

}  // namespace

std::string_view svg_color(std::size_t series) {
  constexpr std::string_view further[] = {"#9cc3ea", "#f2c14e", "#8fd6a4", "#8c2332", "#4f3a94", "#8a8a8a", "#f3b0c3", "#1d6343", "#1f4e79"};
  series %= std::size(svg_colors) + std::size(further);
  return series < std::size(svg_colors) ? svg_colors[series] : further[series - std::size(svg_colors)];
}

void SvgPage::text(double x, double y, std::string_view words, Anchor anchor, std::size_t characters_max) {
  constexpr const char* anchors[] = {"", " text-anchor=\"middle\"", " text-anchor=\"end\""};
  body_ += fmt::format("<text x=\"{}\" y=\"{}\"{}>{}</text>\n", number(x), number(y), anchors[static_cast<int>(anchor)], escaped(words, characters_max));
}

void SvgPage::upright(double x, double y, std::string_view words) {
  body_ += fmt::format("<text transform=\"translate({} {}) rotate(-90)\" text-anchor=\"middle\">{}</text>\n", number(x), number(y), escaped(words, 50));
}

void SvgPage::slanted(double x, double y, std::string_view words) {
  body_ += fmt::format("<text transform=\"translate({} {}) rotate(-60)\" text-anchor=\"end\">{}</text>\n", number(x), number(y), escaped(words, 30));
}

void SvgPage::text_on_shape(double x, double y, std::string_view words, bool is_dark) {
  body_ += fmt::format("<text x=\"{}\" y=\"{}\" text-anchor=\"middle\" fill=\"{}\" pointer-events=\"none\">{}</text>\n", number(x), number(y), is_dark ? "#fff" : "#222", escaped(words));
}

void SvgPage::place(double x, double y, const SvgPage& part) { body_ += fmt::format("<g transform=\"translate({})\">\n{}</g>\n", point(x, y), part.body_); }

void SvgPage::heading(double x, double y, std::string_view words, bool is_small) {
  body_ += fmt::format("<text x=\"{}\" y=\"{}\" font-size=\"{}\" font-weight=\"600\" text-anchor=\"middle\">{}</text>\n", number(x), number(y), is_small ? 12 : 15, escaped(words, is_small ? 40 : 80));
}

void SvgPage::rule(double x1, double y1, double x2, double y2, bool is_axis) {
  body_ += fmt::format("<path d=\"M{}L{}\" stroke=\"#808080\" stroke-opacity=\"{}\"/>\n", point(x1, y1), point(x2, y2), is_axis ? "0.7" : "0.2");
}

void SvgPage::bar(double x, double y, double width, double height, std::string_view color, double opacity, const std::string& tip) {
  body_ += fmt::format("<rect x=\"{}\" y=\"{}\" width=\"{}\" height=\"{}\" fill=\"{}\"", number(x), number(y), number(std::max(width, 0.5)), number(std::max(height, 0.0)), color);
  if (opacity < 1) body_ += fmt::format(" fill-opacity=\"{}\"", opacity);
  body_ += closed("rect", tip);
}

void SvgPage::dot(double x, double y, double radius, std::string_view color, double opacity, const std::string& tip) {
  body_ += fmt::format("<circle cx=\"{}\" cy=\"{}\" r=\"{}\" fill=\"{}\"", number(x), number(y), number(radius), color);
  if (opacity < 1) body_ += fmt::format(" fill-opacity=\"{}\"", opacity);
  body_ += closed("circle", tip);
}

void SvgPage::path(const std::string& commands, std::string_view color, const std::string& tip) {
  if (commands.empty()) return;
  body_ += fmt::format("<path d=\"{}\" fill=\"none\" stroke=\"{}\" stroke-width=\"1.8\" stroke-linejoin=\"round\" stroke-linecap=\"round\"", commands, color) + closed("path", tip);
}

std::string SvgPage::point(double x, double y) { return number(x) + " " + number(y); }

std::string SvgPage::finish(double width, double height, std::string_view title) const {
  return fmt::format("<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{0}\" height=\"{1}\" viewBox=\"0 0 {0} {1}\" role=\"img\" font-family=\"system-ui, 'Segoe UI', 'Helvetica Neue', Arial, sans-serif\" font-size=\"11\" fill=\"{2}\">\n"
                     "<title>{3}</title>\n{4}</svg>\n",
                     number(width), number(height), ink, escaped(title, 200), body_);
}

double tick_width(const Scale& scale) {
  std::size_t wide = 1;
  for (double tick : scale.ticks) wide = std::max(wide, scale.text(tick).size());
  return static_cast<double>(wide) * letter_width;
}

void draw_x_axis(SvgPage& page, const SvgArea& area, const Scale& scale, bool has_grid) {
  page.rule(area.left, area.bottom, area.right, area.bottom, true);
  for (double tick : scale.ticks) {
    const double x = area.x(scale, tick);
    if (has_grid) page.rule(x, area.top, x, area.bottom, false);
    page.rule(x, area.bottom, x, area.bottom + 4, true);
    // The page ends 18 pixels after the area.
    const std::string label = scale.text(tick);
    page.text(std::min(x, area.right + 17 - static_cast<double>(label.size()) * letter_width / 2), area.bottom + 16, label, SvgPage::Anchor::middle);
  }
}

void draw_y_axis(SvgPage& page, const SvgArea& area, const Scale& scale) {
  for (double tick : scale.ticks) {
    const double y = area.y(scale, tick);
    if (y < area.bottom - 0.5) page.rule(area.left, y, area.right, y, false);
    page.text(area.left - 6, y + 4, scale.text(tick), SvgPage::Anchor::end);
  }
}

std::string short_label(const std::string& label, std::size_t letters_max) {
  if (display_width(label) <= letters_max) return label;
  std::size_t tail = 0;
  for (std::size_t width = display_width(label); width >= letters_max / 2 && tail < label.size();) {
    const std::size_t next = next_character(label, tail);
    width -= std::min(width, display_width(std::string_view(label).substr(tail, next - tail)));
    tail = next;
  }
  return cut_to_width(label, letters_max / 2) + label.substr(tail);
}

void draw_x_places(SvgPage& page, const SvgArea& area, const Plot& plot, std::size_t count, double (*at)(const SvgArea&, std::size_t i, std::size_t count)) {
  page.rule(area.left, area.bottom, area.right, area.bottom, true);
  const double room = area.width() / static_cast<double>(std::max<std::size_t>(count, 1));
  const auto letters_max = static_cast<std::size_t>(std::clamp(room / letter_width - 1, 16.0, 60.0));
  std::size_t wide = 1;
  for (std::size_t i = 0; i < count; ++i) wide = std::max(wide, std::min(display_width(plot.place(i)), letters_max));
  const auto every = static_cast<std::size_t>(std::max(1.0, std::ceil((static_cast<double>(wide) * letter_width + 8) / room)));
  for (std::size_t i = 0; i < count; i += every) {
    const double x = at(area, i, count);
    page.rule(x, area.bottom, x, area.bottom + 4, true);
    page.text(x, area.bottom + 16, short_label(plot.place(i), letters_max), SvgPage::Anchor::middle, letters_max);
  }
}

}  // namespace m31::data
