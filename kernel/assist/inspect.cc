#include <algorithm>

#include "kernel/assist/assist.h"
#include "kernel/assist/bindings.h"
#include "kernel/assist/place.h"

namespace m31::assist {

using syntax::Span;
using types::Description;
using types::Type;

namespace {

std::string briefly(const Description& of) {
  std::string text;
  switch (of.kind) {
    case Description::Kind::nothing: return {};
    case Description::Kind::value: text = of.name + ": " + of.type + "\n"; break;
    case Description::Kind::constant: text = of.name + " = " + of.type + "\n"; break;
    case Description::Kind::type: text = of.type + "\n"; break;
    case Description::Kind::module: text = "module " + of.name + "\n"; break;
    case Description::Kind::function:
      for (const types::FnDescription& each : of.functions) text += each.signature + types::shown_effects(each.effects) + "\n";
      break;
  }
  if (of.kind != Description::Kind::module && !of.module.empty()) text += "in module " + of.module + "\n";
  std::vector<std::string> said;
  const auto say = [&](const std::string& doc) {
    const std::string first = types::first_sentence(doc);
    if (!first.empty() && std::ranges::find(said, first) == said.end()) said.push_back(first);
  };
  say(of.doc);
  for (const types::FnDescription& each : of.functions) say(each.doc);
  for (const std::string& each : said) text += "\n" + each + "\n";
  if (!of.members.empty()) {
    std::string line = "\nhas";
    for (const types::Member& each : of.members) {
      if (line.size() - line.rfind('\n') + each.name.size() > 100) line += "\n   ";
      line += " " + each.name;
    }
    text += line + "\n";
  }
  return text;
}

std::string wholly(const Description& of) {
  if (of.kind == Description::Kind::nothing) return {};
  std::string text = types::help_text(of);
  const bool is_own = of.kind == Description::Kind::function && (of.module.empty() || !types::is_library_module(of.module));
  if (is_own)
    for (const types::FnDescription& each : of.functions)
      if (!each.source.empty()) text += "\n" + each.source + "\n";
  return text;
}

}  // namespace

std::optional<Inspection> Assistant::inspect(std::string_view text, std::uint32_t offset, int detail, const types::Environment& environment) {
  offset = at_character(text, offset);
  Span word = word_at(text, offset);
  Place place = place_at(text, word.end);
  if (word.begin == word.end || place.kind == Place::Kind::nothing || place.word.begin < word.begin) {
    // Behind a bracket or comma: what is called there.
    place = place_at(text, offset);
    if (place.callee.begin == place.callee.end) return std::nullopt;
    word = place.callee;
    place = place_at(text, word.end);
  } else {
    word = {place.word.begin, word.end};
  }
  const std::string name(text.substr(word.begin, word.end - word.begin));
  const auto of_value = [&](std::string shown, const Type* type) -> Inspection {
    Description of;
    of.kind = Description::Kind::value;
    of.name = std::move(shown);
    of.type = types::show(type);
    if (detail > 0)
      for (const std::string& each : program_.functions_on(type)) of.methods.push_back(each.substr(each.rfind('.') + 1));
    std::string told = types::help_text(of);
    if (const auto fields = program_.fields_of(type); !fields.empty()) {
      told += "\n";
      for (const types::Foreseen& each : fields) told += "  ." + each.name + ": " + types::show(each.type) + "\n";
    }
    return {told};
  };
  const auto told = [&](const std::string& asked) -> std::optional<Inspection> {
    const Description of = program_.describe(asked);
    if (asked.substr(asked.rfind('.') + 1).starts_with('_') && types::is_library_module(of.module)) return std::nullopt;   // private
    std::string text = detail > 0 ? wholly(of) : briefly(of);
    if (text.empty()) return std::nullopt;
    return Inspection{std::move(text)};
  };
  if (place.kind == Place::Kind::member) {
    if (auto found = told(qualified(text, word))) return found;
    if (const Type* type = type_of(text, place, place.left, environment)) {
      for (const types::Foreseen& field : program_.fields_of(type))
        if (field.name == name) return of_value(std::string(text.substr(place.left.begin, word.end - place.left.begin)), field.type);
      for (const std::string& each : program_.functions_on(type))
        if (each.ends_with("." + name))
          if (auto found = told(each)) return found;
    }
    return told(name);
  }
  const std::vector<Bound> bound = bound_before(text, word.begin);
  const auto own = std::ranges::find(bound, name, &Bound::name);
  // The cell that is written may bind it there, or say more of it than the session knows.
  const types::Type* type = nullptr;
  const auto seek = [&](std::string probe, std::uint32_t at) {
    for (const types::Foreseen& each : foreseen(std::move(probe), at, environment))
      if (each.name == name && !type) type = each.type;
  };
  if (own == bound.end() || own->kind == Bound::Kind::variable) {
    seek(std::string(text), word.begin);
    if (!type) seek(std::string(text.substr(0, place.statement)) + "None\n", place.statement);
    if (!type) seek(std::string(text.substr(0, word.end)) + place.closers + "\n", word.begin);
  }
  const auto of_variable = [&](const Type* own_type) {
    const bool is_of_session = std::ranges::any_of(program_.known_names(), [&](const types::KnownName& each) {
      return each.name == name && each.is_session && each.type == own_type;
    });
    return Inspection{of_value(name, own_type).text, is_of_session && program_.fields_of(own_type).empty() ? name : ""};
  };
  if (type) return of_variable(type);
  if (own != bound.end() && own->kind == Bound::Kind::variable) return std::nullopt;
  if (own != bound.end() && !own->signature.empty()) return Inspection{own->signature + "\n"};
  if (auto found = told(name)) {
    if (const std::vector<types::KnownName> all = program_.known_names(); detail >= 0)
      for (const types::KnownName& each : all)
        if (each.name == name && each.is_session && each.type && each.kind == Description::Kind::value) return of_variable(each.type);
    return found;
  }
  return std::nullopt;
}

}  // namespace m31::assist
