#include <algorithm>
#include <set>

#include "kernel/assist/assist.h"
#include "kernel/assist/bindings.h"
#include "kernel/assist/place.h"

namespace m31::assist {

using syntax::Span;
using types::Description;
using types::Type;
using types::TypeKind;

namespace {

constexpr std::string_view here = "m31here";     // the name that an expression in question is given
constexpr std::size_t foreseen_max = 64;
constexpr std::ptrdiff_t nested_fields_max = 4;   // Each level checks the text again.

char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; }

bool begins_so(std::string_view name, std::string_view prefix) {
  return name.size() >= prefix.size() && std::equal(prefix.begin(), prefix.end(), name.begin(), [](char a, char b) { return lower(a) == lower(b); });
}

std::string_view text_of(std::string_view text, Span span) { return text.substr(span.begin, span.end - span.begin); }

std::string_view kind_of(Bound::Kind kind) {
  switch (kind) {
    case Bound::Kind::variable: return "variable";
    case Bound::Kind::function: return "function";
    case Bound::Kind::type: return "type";
    case Bound::Kind::module: return "module";
  }
  return {};
}

std::string_view kind_of(Description::Kind kind) {
  switch (kind) {
    case Description::Kind::function: return "function";
    case Description::Kind::type: return "type";
    case Description::Kind::module: return "module";
    case Description::Kind::nothing:
    case Description::Kind::constant:
    case Description::Kind::value: break;
  }
  return "variable";
}

// Of what walks through it.
const Type* item_of(const Type* type) {
  if (!type) return nullptr;
  switch (type->kind) {
    case TypeKind::list: case TypeKind::stream: case TypeKind::receiver: case TypeKind::space: return type->args.empty() ? nullptr : type->args[0];
    default: return type;
  }
}

}  // namespace

void Assistant::forget() {
  std::erase_if(told_, [](const auto& each) { return each.second.is_session; });
  foreseen_.clear();
}

const Assistant::Told& Assistant::told(const std::string& name) {
  if (auto known = told_.find(name); known != told_.end()) return known->second;
  const Description of = program_.describe(name);
  Told told;
  if (of.kind != Description::Kind::nothing) told.kind = kind_of(of.kind);
  told.is_session = of.kind == Description::Kind::nothing || of.kind == Description::Kind::value || of.module.empty() || !types::is_library_module(of.module);
  std::string doc = of.doc;
  if (!of.functions.empty()) {
    const types::FnDescription& first = of.functions[0];
    told.signature = first.signature + types::shown_effects(first.effects);
    told.has_params = !first.params.empty();
    if (told.has_params) told.first_param = first.params[0].type;
  } else if (of.kind == Description::Kind::value || of.kind == Description::Kind::type || of.kind == Description::Kind::constant) {
    told.signature = of.type;
  }
  told.doc = types::first_sentence(doc);
  return told_.emplace(name, std::move(told)).first->second;
}

const std::vector<types::Foreseen>& Assistant::foreseen(std::string text, std::uint32_t offset, const types::Environment& environment) {
  if (auto known = foreseen_.find(text); known != foreseen_.end()) return known->second;
  if (foreseen_.size() >= foreseen_max) foreseen_.clear();
  const auto source = std::make_shared<const syntax::Source>("<completion>", text);
  return foreseen_.emplace(std::move(text), program_.foresee(source, environment, offset)).first->second;
}

const Type* Assistant::type_of_local(std::string_view text, std::uint32_t offset, std::string_view name, const types::Environment& environment) {
  // Answers are cached by their text, so a comment adds the offset.
  const auto& locals = foreseen(std::string(text) + "\n#" + std::to_string(offset), offset, environment);
  const auto found = std::ranges::find(locals, name, &types::Foreseen::name);
  return found == locals.end() ? nullptr : found->type;
}

// The statement with the expression in it is seldom whole: in its place the expression is given a name, whose type is asked for.
const Type* Assistant::type_of(std::string_view text, const Place& place, Span left, const types::Environment& environment) {
  if (left.begin == left.end) return nullptr;
  const std::string expression(text_of(text, left));
  const auto type_in = [&](std::string probe, std::uint32_t offset, std::string_view name) -> const Type* {
    for (const types::Foreseen& each : foreseen(std::move(probe), offset, environment))
      if (each.name == name) return each.type;
    return nullptr;
  };
  const auto named_at = [&](std::uint32_t begin, std::string_view between) -> const Type* {
    std::string probe(text.substr(0, begin));
    probe += between;
    probe += here;
    probe += " = (" + expression + ")";
    const std::uint32_t offset = static_cast<std::uint32_t>(probe.size());
    return type_in(probe + "\n", offset, here);
  };
  const Type* found = nullptr;
  if (place.body > place.statement && place.body <= left.begin) found = named_at(place.body, " ");
  if (!found) found = named_at(place.statement, "");
  // A parameter of a lambda is known when what is around it is.
  if (!found) found = type_in(std::string(text.substr(0, left.end)) + place.closers + "\n", left.end, expression);
  // So are its fields, as in `r => r.at.`.
  if (const std::size_t dot = expression.rfind('.'); !found && dot != std::string::npos && std::ranges::count(expression, '.') <= nested_fields_max)
    if (const Type* owner = type_of(text, place, {left.begin, left.begin + static_cast<std::uint32_t>(dot)}, environment))
      for (const types::Foreseen& field : program_.fields_of(owner))
        if (field.name == expression.substr(dot + 1)) found = field.type;
  return without_none(found);
}

// One answer, as it is put together: what is added first stands first.
class Completion {
 public:
  Completion(Assistant& assistant, std::string_view text, const Place& place, const types::Environment& environment)
      : assistant_(assistant), program_(assistant.program_), text_(text), place_(place), environment_(environment), prefix_(text_of(text, place.word)) {}

  Suggestions run() {
    switch (place_.kind) {
      case Place::Kind::nothing: break;
      case Place::Kind::command:
        for (std::string_view each : commands()) add(each, "command");
        for (const std::string& each : program_.members("shell")) add(each, "command", "shell." + each);
        break;
      case Place::Kind::import: add_modules(); break;
      case Place::Kind::member: add_members(); break;
      case Place::Kind::field:
        if (const Type* type = assistant_.type_of(text_, place_, place_.left, environment_); type) add_parts(*without_none(item_of(type)));
        add_attributes();
        if (!prefix_.empty()) add_functions();
        break;
      case Place::Kind::piped:
        if (const Type* type = assistant_.type_of(text_, place_, place_.left, environment_); type) add_applicable(*type, "function");
        add_names();
        break;
      case Place::Kind::name:
        add_arguments();
        add_names();
        break;
    }
    return finish();
  }

 private:
  struct Item {
    Suggestion suggestion;
    std::string described;               // how the program knows it; empty: all is said
  };

  void add(std::string_view text, std::string_view kind, std::string_view described = {}, std::string signature = {}) {
    if (text.empty() || !begins_so(text, prefix_) || !seen_.insert(std::string(text)).second) return;
    if (text[0] == '_' && !prefix_.starts_with('_')) return;
    (text.starts_with(prefix_) ? items_ : items_by_letters_).push_back({{std::string(text), std::string(kind), std::move(signature), {}}, std::string(described)});
  }

  void add_modules() {
    for (const types::KnownName& each : program_.known_names())
      if (each.kind == Description::Kind::module) add(each.name, "module", each.name);
  }

  void add_applicable(const Type& type, std::string_view kind) {
    for (const std::string& each : program_.functions_on(&type)) {
      const std::size_t dot = each.rfind('.');
      add(kind == "method" ? std::string_view(each).substr(dot == std::string::npos ? 0 : dot + 1) : each, kind, each);
    }
    // Of a function that does not say what it takes, one may hope.
    for (const types::KnownName& each : program_.known_names()) {
      if (!each.is_session || each.kind != Description::Kind::function || !begins_so(each.name, prefix_)) continue;
      const Assistant::Told& told = assistant_.told(each.name);
      if (told.has_params && told.first_param.empty()) add(each.name, kind, each.name);
    }
  }

  void add_fields(const Type& type) {
    for (const types::Foreseen& field : program_.fields_of(&type)) add(field.name, "field", {}, types::show(field.type));
  }

  void add_parts(const Type& type) {
    add_fields(type);
    if (type.kind == TypeKind::capability || type.kind == TypeKind::module)
      for (const std::string& each : members_of(program_, std::string(type.name))) add(each, "function", std::string(type.name) + "." + each);
    add_applicable(type, "method");
  }

  void add_functions() {
    for (const types::KnownName& each : program_.known_names())
      if (each.kind == Description::Kind::function) add(each.name, "method", each.name);
  }

  void add_members() {
    const std::string left(text_of(text_, place_.left));
    const std::vector<Bound> bound = bound_before(text_, place_.left.begin);
    const auto own = std::ranges::find(bound, left, &Bound::name);
    const bool is_value = (own != bound.end() && own->kind == Bound::Kind::variable) || is_global_value(left);
    if (!is_value) {
      std::vector<std::string> members = members_of(program_, left);
      std::ranges::sort(members);
      std::string module = left;
      if (left == "Int" || left == "Float" || left == "String") module[0] = lower(module[0]);
      for (const std::string& each : members) add(each, "", module + "." + each);
      if (!members.empty()) return;
    }
    const Type* type = assistant_.type_of(text_, place_, place_.left, environment_);
    if (type && type->kind != TypeKind::any) add_parts(*type);
    if (!type || type->kind == TypeKind::any || !prefix_.empty()) add_functions();
  }

  bool is_global_value(std::string_view name) {
    for (const types::KnownName& each : program_.known_names())
      if (each.name == name) return each.is_session && each.kind == Description::Kind::value;
    return false;
  }

  // Of the space that the call around names: fs.search("/word", .
  void add_attributes() {
    if (place_.callee.begin == place_.callee.end) return;
    const std::string_view rest = text_.substr(place_.callee.end);
    if (!rest.starts_with("(\"")) return;
    const std::size_t end = rest.find('"', 2);
    if (end == std::string_view::npos) return;
    for (const std::string& each : program_.attributes_of_space(rest.substr(2, end - 2))) add(each, "field");
  }

  void add_arguments() {
    if (!place_.begins_argument) return;
    const std::string called = qualified(text_, place_.callee);
    Description of = program_.describe(called);
    if (of.kind == Description::Kind::nothing && place_.callee_is_behind_value) of = program_.describe(text_of(text_, place_.callee));
    const std::size_t given = place_.arguments_before + (place_.callee_is_behind_value && called.find('.') == std::string::npos ? 1 : 0);
    for (const types::FnDescription& fn : of.functions)
      for (std::size_t i = given; i < fn.params.size(); ++i)
        if (const std::string& name = fn.params[i].name; !name.empty() && is_word_byte(static_cast<unsigned char>(name[0])))
          add(name + ": ", "argument", {}, fn.params[i].type);
  }

  void add_names() {
    const std::vector<Bound> bound = bound_before(text_, place_.word.begin);
    if (!bound.empty()) {
      std::string head(text_.substr(0, place_.statement));
      const std::uint32_t offset = static_cast<std::uint32_t>(head.size());
      const std::vector<types::Foreseen>& types = assistant_.foreseen(head + "None\n", offset, environment_);
      for (const Bound& each : bound) {
        const auto known = std::ranges::find(types, each.name, &types::Foreseen::name);
        add(each.name, kind_of(each.kind), {}, each.kind != Bound::Kind::variable || known == types.end() ? each.signature : types::show(known->type));
      }
    }
    const std::vector<types::KnownName> known = program_.known_names();
    for (const types::KnownName& each : known)
      if (each.is_session) add(each.name, kind_of(each.kind), each.type ? std::string_view() : each.name, each.type ? types::show(each.type) : std::string());
    for (const auto& [name, type] : environment_.functions) add(name, "function", {}, types::show(type));
    for (const types::KnownName& each : known)
      if (!each.is_session && each.kind != Description::Kind::module) add(each.name, kind_of(each.kind), each.name);
    for (std::string_view each : built_in_names()) add(each, each == "stdin" || each == "PARENT" ? "variable" : "function", each);
    for (const types::KnownName& each : known)
      if (each.kind == Description::Kind::module) add(each.name, "module", each.name);
    for (std::string_view each : keywords()) add(each, "keyword");
  }

  Suggestions finish() {
    Suggestions made{place_.word.begin, place_.word.end, {}};
    items_.insert(items_.end(), std::make_move_iterator(items_by_letters_.begin()), std::make_move_iterator(items_by_letters_.end()));
    if (items_.size() > suggestions_max) items_.resize(suggestions_max);
    for (Item& each : items_) {
      if (!each.described.empty() && made.items.size() < described_max) {
        const Assistant::Told& told = assistant_.told(each.described);
        if (each.suggestion.kind != "method" && each.suggestion.kind != "command" && !told.kind.empty()) each.suggestion.kind = told.kind;
        if (each.suggestion.signature.empty()) each.suggestion.signature = told.signature;
        each.suggestion.doc = told.doc;
      }
      if (each.suggestion.kind.empty()) each.suggestion.kind = "function";
      made.items.push_back(std::move(each.suggestion));
    }
    return made;
  }

  Assistant& assistant_;
  types::Program& program_;
  std::string_view text_;
  const Place& place_;
  const types::Environment& environment_;
  std::string_view prefix_;
  std::vector<Item> items_, items_by_letters_;   // the second: alike but for letter case
  std::set<std::string> seen_;
};

std::optional<syntax::Diagnostic> Assistant::first_error(const syntax::SourcePtr& source, const types::Environment& environment) {
  constexpr std::size_t checked_bytes_max = 8 << 10;   // what was checked stays in the program
  const std::string text(source->text());
  if (syntax::is_incomplete(text + "\n\n\n") || (text.contains('"') && !text.contains('#') && completeness(text + '"') != Completeness::invalid)) return std::nullopt;
  std::vector<syntax::Diagnostic> found = syntax::parse(source).diagnostics;
  // Neither modules nor spaces are loaded for this, and a question for help is no expression.
  if (found.empty() && text.size() <= checked_bytes_max && !text.contains("import ") && !text.contains("fs.") && !text.ends_with('?') && text != "help")
    program_.foresee(source, environment, 0, &found);
  for (syntax::Diagnostic& each : found)
    if (each.severity == syntax::Severity::error && each.source == source) return std::move(each);
  return std::nullopt;
}

Suggestions Assistant::complete(std::string_view text, std::uint32_t offset, const types::Environment& environment) {
  const Place place = place_at(text, offset);
  return Completion(*this, text, place, environment).run();
}

}  // namespace m31::assist
