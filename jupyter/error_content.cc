#include "jupyter/error_content.h"

#include <nlohmann/json.hpp>

#include "kernel/syntax/diagnostic.h"

namespace m31::jupyter {

using Json = nlohmann::json;
using runtime::Event;

namespace {

constexpr std::string_view mark = "error: ";

// Notebooks show errors on a light or a dark red, depending on the theme, and no colour is readable on both. So what a
// terminal shows in a bold colour is only bold here.
std::string render_in_bold(const syntax::Diagnostic& diagnostic) {
  constexpr std::string_view bold_colour = "\x1b[1;";
  std::string text = syntax::render(diagnostic, {.color = true, .width_columns = 100});
  for (std::size_t at = text.find(bold_colour); at != text.npos; at = text.find(bold_colour, at + 1))
    text.replace(at, text.find('m', at) - at, "\x1b[1");
  return text;
}

Json lines_of(std::string_view text) {
  Json lines = Json::array();
  while (!text.empty()) {
    const std::size_t end = text.find('\n');
    lines.push_back(std::string(text.substr(0, end)));
    text = end == text.npos ? std::string_view() : text.substr(end + 1);
  }
  return lines;
}

Json content(std::string name, std::string message, Json traceback) {
  return {{"ename", std::move(name)}, {"evalue", std::move(message)}, {"traceback", std::move(traceback)}};
}

}  // namespace

Json error_content(const Event& event) {
  std::string shown, first;
  for (const syntax::Diagnostic& each : event.diagnostics) {
    if (each.severity != syntax::Severity::error && event.kind == Event::Kind::diagnostics) continue;
    if (first.empty()) first = each.message;
    shown += render_in_bold(each);
    if (event.kind == Event::Kind::error) break;   // the place of the error; the others are in the trace
  }
  if (event.kind == Event::Kind::diagnostics) return content("Refused", first, lines_of(shown));
  // "cell:1:3: error: KeyError: there is no "x"", source, caret, then the calls that led there.
  const std::string_view text = event.text;
  const std::size_t at = text.find(mark);
  const std::size_t begin = at == text.npos ? 0 : at + mark.size();
  const std::string_view headline = text.substr(begin, text.find('\n', begin) - begin);
  const std::size_t colon = headline.find(": ");
  if (shown.empty()) {
    shown = text;
  } else {
    const std::size_t calls = text.starts_with("  in ") ? 0 : text.find("\n  in ");
    if (calls != text.npos) shown += text.substr(calls + (calls > 0 ? 1 : 0));
  }
  if (colon == headline.npos) return content("Error", std::string(headline), lines_of(shown));
  return content(std::string(headline.substr(0, colon)), std::string(headline.substr(colon + 2)), lines_of(shown));
}

Json interrupted_content() {
  const std::string message = "the cell was stopped; variables keep their last values";
  return content("Interrupted", message, Json::array({"\x1b[1minterrupted\x1b[0m: " + message}));
}

Json error_reply(std::string name, std::string message) {
  Json reply = content(std::move(name), std::move(message), Json::array());
  reply["status"] = "error";
  return reply;
}

std::string warnings_text(const Event& event) {
  std::string shown;
  for (const syntax::Diagnostic& each : event.diagnostics) shown += render_in_bold(each);
  return shown;
}

}  // namespace m31::jupyter
