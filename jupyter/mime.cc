#include "jupyter/mime.h"

#include <nlohmann/json.hpp>

#include "kernel/data/html_table.h"
#include "kernel/data/markup.h"
#include "kernel/data/plot_scale.h"
#include "kernel/data/plot_svg.h"
#include "kernel/data/plot_text.h"
#include "kernel/data/rich.h"

namespace m31::jupyter {

using data::Datum;
using data::Typed;
using nlohmann::json;
using types::TypeKind;

namespace {

constexpr std::size_t text_bytes_max = 20'000, rich_bytes_max = 32 << 20, levels_max = 500;
constexpr std::size_t text_table_width = 120, html_table_width = 2'000;   // in characters

// Its beginning, and how much there is of the rest. Cuts where a character begins.
std::string cut(std::string_view text) {
  if (text.size() <= text_bytes_max) return data::well_formed(text);
  std::size_t end = text_bytes_max;
  while (end > text_bytes_max - 4 && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;
  return data::well_formed(text.substr(0, end)) + "... " + data::grouped(text.size() - end) + " more bytes";
}

// A String or Bytes whose end is not looked at.
std::string shown_text(Typed value) {
  const std::string_view text = value.value->text.view();
  if (text.size() <= text_bytes_max) return cut(data::show(value.type, *value.value));
  return data::well_formed(data::show(value.type, Datum::of_text(text.substr(0, text_bytes_max)))) + "... " + data::grouped(text.size() - text_bytes_max) + " more bytes";
}

// Items as they are written, while there is room.
std::string shown_items(Typed list, std::size_t all_rows) {
  std::string text = "[";
  std::size_t done = 0;
  for (const Datum& each : list.value->items) {
    if (text.size() > text_bytes_max / 4) break;
    if (done++) text += ", ";
    const Typed item = data::unboxed({list.type->args[0], &each});
    text += item.value->kind == data::DatumKind::text ? shown_text(item) : cut(data::one_line(item));
  }
  const std::size_t all = std::max(all_rows, list.value->items.size());
  if (done < all) text += ", ... " + data::grouped(all - done) + " more";
  return data::well_formed(text + "]");
}

std::string plain_text(Typed value, std::size_t all_rows) {
  if (const auto lines = value.type->kind == TypeKind::string ? data::as_lines(value.value->text.view()) : std::nullopt) return cut(*lines);
  if (value.value->kind == data::DatumKind::text) return shown_text(value);
  if (value.type->kind == TypeKind::list) return shown_items(value, all_rows);
  return cut(data::one_line(value));
}

// What is nested deeper than a front end, or this program, could walk through is no JSON here.
bool is_deep(std::string_view text) {
  std::size_t level = 0;
  bool is_quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (is_quoted) {
      if (c == '\\') ++i;
      else if (c == '"') is_quoted = false;
    } else if (c == '"') {
      is_quoted = true;
    } else if (c == '[' || c == '{') {
      if (++level > levels_max) return true;
    } else if ((c == ']' || c == '}') && level > 0) {
      --level;
    }
  }
  return false;
}

// nbconvert 6.5.3 takes the shapes out of every image/svg+xml, and prefers HTML, which it keeps. An <img> shows no SVG without a namespace.
json with_svg_as_html(json bundle) {
  const std::string svg = bundle.value("image/svg+xml", "");
  if (svg.contains("xmlns=")) bundle["text/html"] = "<img alt=\"picture\" src=\"data:image/svg+xml;base64," + data::base64(svg) + "\">";
  return bundle;
}

json of_rich(const data::Rich& rich) {
  json bundle = {{"text/plain", cut(rich.plain.view())}};
  const std::string mime = data::well_formed(rich.mime.view());
  if (mime.empty() || mime == "text/plain") return bundle;
  const std::string_view text = rich.text.view(), bytes = rich.bytes.view();
  if (text.size() + bytes.size() > rich_bytes_max) {
    bundle["text/plain"] = cut(rich.plain.view()) + "\n(" + data::grouped(text.size() + bytes.size()) + " bytes: too large to show in a notebook)";
    return bundle;
  }
  if (!bytes.empty()) {
    bundle[mime] = data::base64(bytes);
  } else if (mime == "application/json" || mime.ends_with("+json")) {
    if (is_deep(text)) return bundle;
    json parsed = json::parse(data::well_formed(text), nullptr, false);
    if (!parsed.is_discarded()) bundle[mime] = std::move(parsed);
  } else {
    bundle[mime] = data::well_formed(text);
  }
  return bundle;
}

}  // namespace

json mime_bundle(const types::Type* type, const Datum& value, const data::TableSettings& settings, std::size_t all_rows) {
  if (const auto plot = data::plot_of(type, value))
    return with_svg_as_html({{"text/plain", data::well_formed(data::draw_text(*plot))}, {"image/svg+xml", data::draw_svg(*plot)},
                             {"application/vnd.m31.plot+json", json::object()}});
  if (const auto rich = data::rich_of(type, value)) return with_svg_as_html(of_rich(*rich));
  const Typed whole = data::unboxed({type, &value});
  const auto grid_within = [&](std::size_t width) {
    return data::make_grid(whole, {.width = width, .whole_rows = 60, .rows = 20, .all_rows = all_rows, .settings = settings});
  };
  data::Grid grid;
  if (whole.type->kind == TypeKind::list || whole.type->kind == TypeKind::map) grid = grid_within(text_table_width);
  if (!grid.has_cells) return {{"text/plain", plain_text(whole, all_rows)}};
  std::string text = data::grid_text(grid);
  text.pop_back();
  return {{"text/plain", cut(text)}, {"text/html", data::html_table(grid_within(html_table_width))}};
}

nlohmann::json place_badge(const std::string& place, bool is_leaving) {
  const std::string name = place.substr(place.find(' ') + 1);
  const std::string label = std::string(is_leaving ? "left the " : "in the ") + (place.contains(' ') ? "call of " : "sandbox ");
  const std::string style = "border: 1px solid #d08a00; border-radius: 4px; padding: 1px 6px; font-size: smaller";
  return {{"text/plain", "[" + label + name + "]"},
          {"text/html", std::string("<span class=\"") + data::no_formulas + "\" style=\"" + style + "\">" + label + "<b>" + data::escaped(name) + "</b></span>"}};
}

}  // namespace m31::jupyter
