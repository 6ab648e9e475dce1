#include "shell/prompt/transcript.h"

#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>

#include "kernel/base/utf8.h"
#include "kernel/data/markup.h"
#include "runtime/drivers/host_files.h"
#include "runtime/session.h"
#include "runtime/sessions/session/connect_command.h"

namespace m31::shell {

namespace {

using syntax::Kind;
using syntax::Node;

// The names that a cell mentions, by their offsets, the last first. The targets of assignments are left out on request.
using Mentions = std::map<std::uint32_t, std::string_view, std::greater<>>;
void find_names(const Node& node, bool with_targets, Mentions& names) {
  if (node.is(Kind::name)) names.emplace(node.span.begin, node.text);
  const bool assigns = node.is(Kind::assign) || node.is(Kind::multi_assign);
  for (const Node* kid : assigns && !with_targets ? node.kids.last(1) : node.kids)
    find_names(*kid, with_targets, names);
}

std::string result_name(const Transcript::Cell& cell) { return "_" + cell.name.substr(1, cell.name.size() - 2); }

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

void Transcript::add_part(const std::string& name, const std::string& code, std::size_t failed_at) {
  const syntax::Parsed parsed = syntax::parse(source_of(name, code));
  if (!parsed.ok()) return;
  std::size_t end = 0;
  for (const Node* statement : parsed.tree->root->kids)
    if (statement->span.end <= failed_at) end = statement->span.end;
  const std::string part(words::trim(std::string_view(code).substr(0, end)));
  if (!part.empty()) add({name, part, part});
}

void Transcript::take_back(const std::string& name) {
  std::erase_if(cells_, [&](const Cell& cell) { return cell.name == name; });
}

// A name such as `_3` is a result if it is first mentioned after its cell. Otherwise it is the user's own.
std::set<std::string> Transcript::results_that_are_read() const {
  std::set<std::string> results, mentioned, read;
  for (const Cell& cell : cells_) {
    const syntax::Parsed parsed = syntax::parse(source_of("", cell.code));
    Mentions names;
    if (parsed.ok()) find_names(*parsed.tree->root, true, names);
    for (const auto& [at, name] : names) (results.contains(std::string(name)) ? read : mentioned).emplace(name);
    if (cell.has_value && !mentioned.contains(result_name(cell))) results.insert(result_name(cell));
  }
  return read;
}

// The value of each cell is shown by `view`; one that a later cell reads as `_` or by its number gets a name.
std::string Transcript::script() const {
  std::string text;
  const std::set<std::string> numbered = results_that_are_read();
  auto values = std::ranges::count_if(cells_, &Cell::has_value);
  bool is_read = false;
  for (auto cell = cells_.rbegin(); cell != cells_.rend(); ++cell) {
    const std::string own = "result" + std::to_string(values),
                      last = "result" + std::to_string(values -= cell->has_value);
    const auto agents = runtime::agents_to_connect(cell->code);
    if (agents) text.insert(0, "# Run this script with `--connect " + std::string(*agents) + "`.\n");
    const syntax::Parsed parsed = syntax::parse(source_of("", cell->code));
    if (agents || !parsed.ok()) continue;
    const Node& root = *parsed.tree->root;
    std::string code = cell->code;
    Mentions places;
    find_names(root, false, places);
    std::erase_if(places, [](const auto& each) { return each.second != "_"; });
    syntax::Span value = root.size() > 0 ? root.kids.back()->span : syntax::Span();
    for (const auto& [at, name] : places) {
      code.replace(at, 1, last);
      value.begin += at < value.begin ? last.size() - 1 : 0;
      value.end += last.size() - 1;
    }
    if (cell->is_stream) code.insert(std::exchange(value.end, value.end + 7), " | list");
    const bool is_numbered = numbered.contains(result_name(*cell));
    if (cell->has_value && (std::exchange(is_read, false) || is_numbered || code.find('\n', value.begin) < value.end))
      code.insert(value.begin, own + " = ") += "\nview(" + own + ")";
    else if (cell->has_value)
      code.insert(value.end, ")").insert(value.begin, "view(");
    if (is_numbered) code += "\n" + result_name(*cell) + " = " + own;
    is_read |= !places.empty();
    text.insert(0, code + "\n");
  }
  return "#!/usr/bin/env m31sh\n" + text;
}

std::string Transcript::notebook() const {
  using nlohmann::json;
  json cells = json::array();
  // When the notebook is run from its top, its cells are numbered without the gaps that failed cells have left.
  const std::set<std::string> numbered = results_that_are_read();
  std::map<std::string, std::string, std::less<>> new_names;
  for (const Cell& cell : cells_) {
    std::string source = cell.typed;
    const syntax::Parsed parsed = syntax::parse(source_of("", cell.typed));
    Mentions names;
    if (parsed.ok()) find_names(*parsed.tree->root, true, names);
    for (const auto& [at, name] : names)
      if (const auto renamed = new_names.find(name); renamed != new_names.end())
        source.replace(at, name.size(), renamed->second);
    if (numbered.contains(result_name(cell))) new_names[result_name(cell)] = "_" + std::to_string(cells.size() + 1);
    cells.push_back({{"cell_type", "code"},
                     {"execution_count", nullptr},
                     {"metadata", json::object()},
                     {"outputs", json::array()},
                     {"source", data::well_formed(source)}});
  }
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
