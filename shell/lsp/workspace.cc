#include "shell/lsp/workspace.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "kernel/assist/bindings.h"
#include "kernel/assist/place.h"
#include "kernel/checker/module_loader.h"
#include "kernel/syntax/parser.h"
#include "kernel/types/core.h"
#include "kernel/types/reached_functions.h"
#include "shell/lsp/overlaid.h"

namespace m31::shell {

namespace {

using syntax::Edit;
using syntax::SourcePtr;

constexpr std::size_t files_max = 10'000;

std::string module_of(const std::string& path) { return std::filesystem::path(path).stem().string(); }
std::string name_in_key(const std::string& key) { return key.substr(key.find_last_of("({.") + 1); }
bool is_field(const std::string& key) {      // of a type: its constructor is capitalised
  return key[0] == '.' || key[0] == '{' || (key[0] >= 'A' && key[0] <= 'Z' && key.find('(') != std::string::npos);
}

std::string edited(const syntax::Source& source, const std::vector<Edit>& edits) {
  std::string text(source.text());
  for (auto edit = edits.rbegin(); edit != edits.rend(); ++edit) text.replace(edit->span.begin, edit->span.end - edit->span.begin, edit->text);
  return text;
}

struct Checks {
  std::vector<std::string> errors;
  bool asks_any = false;                     // for a field of that name, which only the run can find
};

bool asks_any(const core::Expr& expr, std::string_view field) {
  if (expr.op == core::Op::native && expr.text == "any.field" && expr.kids[1]->text == field) return true;
  return std::any_of(expr.kids.begin(), expr.kids.end(), [&](const core::Expr* kid) { return asks_any(*kid, field); });
}

Checks check(const SourcePtr& source, types::Environment environment, types::ModuleLoader& modules, std::string_view name) {
  environment.modules = &modules;
  types::Program program;
  const types::Checked checked = program.check(source, environment);
  Checks found;
  for (const syntax::Diagnostic& each : checked.diagnostics)
    if (each.severity == syntax::Severity::error) found.errors.push_back(each.message);
  if (!checked.cell) return found;
  for (const core::FnInstance* each : functions_reached_by(*checked.cell))
    if (each->body) found.asks_any |= asks_any(*each->body, name);
  return found;
}

}  // namespace

Workspace::Workspace(const types::Environment& environment, std::string folder, OpenText open_text)
    : environment_(environment), folder_(std::move(folder)), open_text_(std::move(open_text)) {}

std::shared_ptr<const Workspace::Text> Workspace::text_of(const SourcePtr& source) const {
  const syntax::Parsed parsed = syntax::parse(source);
  return parsed.ok() ? std::make_shared<const Text>(Text{source, parsed.tree, Names(*parsed.tree)}) : nullptr;
}

std::shared_ptr<const Workspace::Text> Workspace::text_at(const std::string& path) const {
  if (SourcePtr open = open_text_(path)) return text_of(open);
  std::ostringstream text;
  if (!(text << std::ifstream(path, std::ios::binary).rdbuf())) return nullptr;
  return text_of(std::make_shared<const syntax::Source>(path, text.str()));
}

std::string Workspace::module_path(std::string_view module, const std::string& from) const {
  const auto found = environment_.modules ? environment_.modules->load(module, from) : std::nullopt;
  return found ? normal(found->path) : std::string();
}

// One declared type has a field of this name, and nothing else that could be meant.
Workspace::Meant Workspace::field_meant(const std::shared_ptr<const Text>& in, const std::string& name) const {
  std::vector<std::string> owners;
  bool is_clear = true;
  for (const Named& each : in->names.all) {
    if (name_in_key(each.key) != name || !is_field(each.key)) continue;
    if (each.key[0] == '{') is_clear = false;
    if (each.is_definition && std::find(owners.begin(), owners.end(), each.key) == owners.end()) owners.push_back(each.key);
  }
  Meant found{in, owners, {}};
  found.keys.push_back("." + name);
  if (owners.empty()) found.refusal = fmt::format("no type declared in this file has a field `{}`", name);
  else if (owners.size() > 1 || !is_clear) found.refusal = fmt::format("more than one type here has a field `{}`, and some uses of it are ambiguous", name);
  return found;
}

Workspace::Meant Workspace::meant(const std::shared_ptr<const Text>& in, const Named& place) const {
  const std::string& key = place.key;
  if (key[0] == '#') return {in, {key}, {}};
  if (is_field(key)) return field_meant(in, name_in_key(key));
  if (const std::size_t dot = key.find('.'); dot != std::string::npos) {
    const std::string module = key.substr(0, dot), path = in->names.imports.contains(module) ? module_path(in->names.imports.at(module), in->source->name()) : std::string();
    if (const auto other = path.empty() ? nullptr : text_at(path)) {
      const std::string inner = key.substr(dot + 1);
      if (is_field(inner)) return field_meant(other, name_in_key(inner));
      return {other, {inner}, other->names.definition(inner) ? "" : fmt::format("`{}` is not defined in {}", inner, path)};
    }
    return {in, {key}, fmt::format("`{}` belongs to the standard library", key)};
  }
  return {in, {key}, in->names.definition(key) ? "" : fmt::format("`{}` belongs to the standard library", name_in_key(key))};
}

std::vector<Workspace::Uses> Workspace::uses_of(const Meant& meant) const {
  std::vector<Uses> all;
  const auto take = [&](const std::shared_ptr<const Text>& text, const std::string& before) {
    Uses uses{text, {}};
    for (const Named& each : text->names.all)
      for (const std::string& key : meant.keys)
        if (each.key == (key[0] == '.' ? key : before + key)) uses.places.push_back(each);
    std::sort(uses.places.begin(), uses.places.end(), [](const Named& a, const Named& b) { return a.span.begin < b.span.begin; });
    if (!uses.places.empty()) all.push_back(std::move(uses));
  };
  take(meant.text, "");
  const std::string path = normal(meant.text->source->name());
  if (meant.keys[0][0] == '#' || !path.ends_with(".m31")) return all;
  std::error_code failed;
  const std::string folder = folder_.empty() ? std::filesystem::path(path).parent_path().string() : folder_;
  std::filesystem::recursive_directory_iterator at(folder, std::filesystem::directory_options::skip_permission_denied, failed), end;
  for (std::size_t count = 0; !failed && at != end && count < files_max; at.increment(failed), ++count) {
    const std::string other = normal(at->path().string());
    if (at->path().filename().string().starts_with(".")) {
      at.disable_recursion_pending();
      continue;
    }
    if (other == path || !other.ends_with(".m31") || !at->is_regular_file(failed)) continue;
    const auto text = text_at(other);
    if (!text) continue;
    for (const auto& [name, imported] : text->names.imports)
      if (module_path(imported, other) == path) take(text, name + ".");
  }
  return all;
}

std::vector<Workspace::Uses> Workspace::uses(const SourcePtr& in, std::uint32_t offset) {
  const auto text = text_of(in);
  const Named* place = text ? text->names.at(offset) : nullptr;
  return place ? uses_of(meant(text, *place)) : std::vector<Uses>();
}

std::expected<syntax::Span, std::string> Workspace::can_rename(const SourcePtr& in, std::uint32_t offset) {
  const auto text = text_of(in);
  if (!text) return std::unexpected("this file has syntax errors: fix them first");
  const Named* place = text->names.at(offset);
  if (!place) return std::unexpected("there is no name at this position");
  const Meant found = meant(text, *place);
  if (!found.refusal.empty()) return std::unexpected(found.refusal);
  return place->span;
}

// What another text would say otherwise than this one, or not at all; empty: nothing.
std::string Workspace::what_is_lost(const std::vector<Edits>& all, const std::string& name) const {
  std::map<std::string, std::string> texts;
  for (const Edits& each : all) texts[normal(each.source->name())] = edited(*each.source, each.edits);
  Overlaid before(environment_.modules, {}), after(environment_.modules, texts);
  for (const Edits& each : all) {
    const auto made = std::make_shared<const syntax::Source>(each.source->name(), texts[normal(each.source->name())]);
    const auto old_text = text_of(each.source), new_text = text_of(made);
    if (!new_text) return fmt::format("renaming to `{}` would cause a syntax error", name);
    const std::vector<Named>& was = old_text->names.all;
    const std::vector<Named>& is = new_text->names.all;
    std::map<std::string, std::string> now, then;
    const std::string clash = fmt::format("the name `{}` is already in use", name);
    if (was.size() != is.size()) return clash;
    for (std::size_t i = 0; i < was.size(); ++i) {
      if (std::find(each.left.begin(), each.left.end(), was[i].span.begin) != each.left.end()) continue;
      if (now.try_emplace(was[i].key, is[i].key).first->second != is[i].key || then.try_emplace(is[i].key, was[i].key).first->second != was[i].key)
        return fmt::format("{}: line {}", clash, made->position(is[i].span.begin).line);
    }
    const Checks had = check(each.source, environment_, before, name), has = check(made, environment_, after, name);
    if (has.errors.size() > had.errors.size()) return fmt::format("renaming to `{}` would cause an error in {}: {}", name, module_of(each.source->name()), has.errors[0]);
    if (has.asks_any && !had.asks_any) return "this field is also read from a value of type Any, whose fields are only known at run time";
  }
  return {};
}

std::expected<std::vector<Workspace::Edits>, std::string> Workspace::rename(const SourcePtr& in, std::uint32_t offset, const std::string& name) {
  if (const auto can = can_rename(in, offset); !can) return std::unexpected(can.error());
  const bool is_word = !name.empty() && !(name[0] >= '0' && name[0] <= '9') && name != "_" &&
                       std::all_of(name.begin(), name.end(), [](char c) { return assist::is_word_byte(static_cast<unsigned char>(c)); });
  const auto words = assist::keywords();
  if (!is_word || std::find(words.begin(), words.end(), name) != words.end()) return std::unexpected(fmt::format("`{}` is not a valid name: use letters, digits and _, do not start with a digit, and avoid keywords", name));
  const std::vector<Uses> all = uses(in, offset);
  std::string lost;
  // A value that cannot be called hides no function of its name: where the calls mean that one, they stay.
  for (const bool with_calls : {true, false}) {
    std::vector<Edits> made;
    for (const Uses& each : all) {
      Edits& edits = made.emplace_back(Edits{each.text->source, {}, {}});
      for (const Named& place : each.places) {
        if (place.is_called && !with_calls) {
          edits.left.push_back(place.span.begin);
          continue;
        }
        const std::string old(each.text->source->text().substr(place.span.begin, place.span.end - place.span.begin));
        edits.edits.push_back({place.span, !place.is_short ? name : is_field(place.key) ? name + ": " + old : old + ": " + name});
      }
    }
    const std::string wrong = what_is_lost(made, name);
    if (wrong.empty()) return made;
    if (lost.empty()) lost = wrong;
  }
  return std::unexpected(lost);
}

}  // namespace m31::shell
