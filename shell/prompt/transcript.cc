#include "shell/prompt/transcript.h"

#include <filesystem>
#include <nlohmann/json.hpp>

#include "kernel/data/markup.h"
#include "runtime/drivers/host_files.h"
#include "runtime/session.h"

namespace m31::shell {

namespace {

using syntax::Kind;
using syntax::Node;

void find_last_results(const Node& node, std::set<std::uint32_t, std::greater<>>& places) {
  if (node.is(Kind::name) && node.text == "_") places.insert(node.span.begin);
  const bool assigns = node.is(Kind::assign) || node.is(Kind::multi_assign);
  for (const Node* kid : assigns ? node.kids.last(1) : node.kids) find_last_results(*kid, places);
}

syntax::SourcePtr source_of(const std::string& name, const std::string& text) {
  return std::make_shared<const syntax::Source>(name, text);
}

// A script is checked as a whole: a name has one type there, and a function one definition.
std::string problems_of(const std::string& path, const std::string& script) {
  const auto session = runtime::Session::make(runtime::make_node({}), {});
  std::string text;
  for (const syntax::Diagnostic& each :
       types::Program().check(source_of(path, script), session->environment()).diagnostics)
    text += syntax::render(each, {});
  return text.empty() ? text : "the file may need changes before it runs as a script:\n" + text;
}

}  // namespace

void Transcript::take_back(const std::string& name) {
  std::erase_if(cells_, [&](const Cell& cell) { return cell.name == name; });
}

// The value of each cell is shown by `view`; one that a later cell reads as `_` gets a name.
std::string Transcript::script() const {
  std::string text;
  auto values = std::ranges::count_if(cells_, &Cell::has_value);
  bool is_read = false;
  for (auto cell = cells_.rbegin(); cell != cells_.rend(); ++cell) {
    const std::string own = "result" + std::to_string(values),
                      last = "result" + std::to_string(values -= cell->has_value);
    const syntax::Parsed parsed = syntax::parse(source_of("", cell->code));
    if (!parsed.ok()) continue;
    const Node& root = *parsed.tree->root;
    std::string code = cell->code;
    std::set<std::uint32_t, std::greater<>> places;
    find_last_results(root, places);
    syntax::Span value = root.size() > 0 ? root.kids.back()->span : syntax::Span();
    for (const std::uint32_t at : places) {
      code.replace(at, 1, last);
      value.begin += at < value.begin ? last.size() - 1 : 0;
      value.end += last.size() - 1;
    }
    if (cell->is_stream) code.insert(std::exchange(value.end, value.end + 7), " | list");
    if (cell->has_value && (std::exchange(is_read, false) || code.find('\n', value.begin) < value.end))
      code.insert(value.begin, own + " = ") += "\nview(" + own + ")";
    else if (cell->has_value)
      code.insert(value.end, ")").insert(value.begin, "view(");
    is_read |= !places.empty();
    text.insert(0, code + "\n");
  }
  return "#!/usr/bin/env m31sh\n" + text;
}

std::string Transcript::notebook() const {
  using nlohmann::json;
  json cells = json::array();
  for (const Cell& cell : cells_)
    cells.push_back({{"cell_type", "code"},
                     {"execution_count", nullptr},
                     {"metadata", json::object()},
                     {"outputs", json::array()},
                     {"source", data::well_formed(cell.typed)}});
  const json kernel = {{"name", "m31"}, {"display_name", "M31"}, {"language", "m31"}};
  return json{{"cells", cells}, {"metadata", {{"kernelspec", kernel}}}, {"nbformat", 4}, {"nbformat_minor", 4}}.dump(
             1) +
         "\n";
}

std::string Transcript::save(const std::string& path) {
  std::error_code ignored;
  const std::string whole = std::filesystem::absolute(path, ignored);
  if (std::filesystem::exists(path, ignored) && !saved_.contains(whole))
    return "not saved: " + path + " exists; choose another name\n";
  const bool is_notebook = path.ends_with(".ipynb");
  const std::string text = is_notebook ? notebook() : script();
  if (const auto written = runtime::write_whole(path, text); !written)
    return "not saved: " + written.error().message + "\n";
  saved_.insert(whole);
  return "saved " + path + "\n" + (is_notebook ? "" : problems_of(path, text));
}

}  // namespace m31::shell
