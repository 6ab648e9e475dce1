#include "kernel/checker/reporter.h"

#include <algorithm>
#include <ranges>
#include <unordered_set>
#include <utility>

#include "kernel/checker/advice.h"
#include "kernel/checker/advice/habits.h"

namespace m31::types {

static std::string file_of_module(std::string_view name) {
  std::string file(name);
  std::ranges::replace(file, '.', '/');
  return file + ".m31";
}

void Reporter::error(Span span, std::string message, std::string advice, std::vector<syntax::Edit> edits) {
  syntax::Diagnostic diagnostic;
  diagnostic.source = context_.source;
  diagnostic.span = span;
  diagnostic.message = std::move(message);
  diagnostic.advice = std::move(advice);
  diagnostic.edits = std::move(edits);
  instance_.diagnostics.push_back(std::move(diagnostic));
}

bool Reporter::is_wrong_below(std::size_t first_use) const {
  std::vector<const Instance*> reached(
      instance_.uses.begin() + static_cast<std::ptrdiff_t>(std::min(first_use, instance_.uses.size())),
      instance_.uses.end());
  std::unordered_set<const Instance*> seen(reached.begin(), reached.end());
  for (std::size_t i = 0; i < reached.size(); ++i) {
    for (const syntax::Diagnostic& each : reached[i]->diagnostics)
      if (each.severity == syntax::Severity::error) return true;
    for (const Instance* each : reached[i]->uses)
      if (seen.insert(each).second) reached.push_back(each);
  }
  return false;
}

void Reporter::error_rewrite(Span span, std::string message, Span at, std::string text, std::string_view more) {
  std::string shown = "write `" + text + "`" + std::string(more);
  error(span, std::move(message), std::move(shown), {{at, std::move(text)}});
}

syntax::Span Reporter::name_before(Span value, std::string_view name) const {
  if (!context_.source || value.begin > context_.source->text().size()) return value;
  std::size_t at = context_.source->text().substr(0, value.begin).rfind(name);
  if (at == std::string_view::npos) return value;
  return {static_cast<std::uint32_t>(at), static_cast<std::uint32_t>(at + name.size())};
}

std::size_t Reporter::error_count() const {
  return static_cast<std::size_t>(
      std::ranges::count(instance_.diagnostics, syntax::Severity::error, &syntax::Diagnostic::severity));
}

bool Reporter::is_wrong_within(Span span) const {
  constexpr std::size_t latest_max =
      16;  // it was said a moment ago, if at all: with thousands of errors each is not compared with all
  return std::ranges::any_of(instance_.diagnostics | std::views::reverse | std::views::take(latest_max),
                             [&](const syntax::Diagnostic& each) {
                               return each.severity == syntax::Severity::error && each.source == context_.source &&
                                      each.span.begin >= span.begin && each.span.end <= span.end;
                             });
}

syntax::Diagnostic& Reporter::warn(Span span, std::string message, std::string advice,
                                   std::vector<syntax::Edit> edits) {
  error(span, std::move(message), std::move(advice), std::move(edits));
  instance_.diagnostics.back().severity = syntax::Severity::warning;
  return instance_.diagnostics.back();
}

bool Reporter::is_users_text() const { return context_.source && !(context_.module && context_.module->is_library); }

void Reporter::unknown_name(std::string_view name, Span span, std::string_view what,
                            const std::vector<std::string>& candidates) {
  report_with_suggestion(name, span, what, candidates);
  instance_.diagnostics.back().unknown_name = name;
}

void Reporter::report_with_suggestion(std::string_view name, Span span, std::string_view what,
                                      const std::vector<std::string>& candidates) {
  std::string message = std::string(what) + " `" + std::string(name) + "` is not known";
  if (const std::string_view advice = advice_for_name(name); !advice.empty())
    return error(span, message, std::string(advice));
  if (const std::vector<std::string_view> words = library_.names();
      what == "the module" && std::ranges::find(words, name) != words.end())
    return error(span, message,
                 "`" + std::string(name) + "(..)` is a function that needs no import: delete the import");
  std::string near = known_name_like(name, candidates);
  if (what == "the command" && near.starts_with('_')) near.clear();
  const std::string_view of_prefix = advice_for_prefix(name);
  if (!of_prefix.empty() && what == "the module")
    return error(span, message, "delete the import; " + std::string(of_prefix));
  if (!of_prefix.empty() && source_text({span.end, span.end + 1}) == ".")
    return error(span, message, std::string(of_prefix));
  if (span.begin >= 4 && source_text({span.begin - 4, span.begin}) == "map(" && synonyms_of(name).empty())
    for (const Rewrite& rewrite : rewrites_of(name))
      if (const std::string parameter[] = {"x"}; rewrite.kinds.size() == 1 && rewrite.kinds != ".")
        return error_rewrite(span, message, span, "x => " + rewrite.applied_to(parameter));
  if (what == "the function" && !name.starts_with('_')) {
    std::vector<std::string> qualified;
    for (std::string_view each : Library::module_names()) {
      if (Library::is_open(each) || each == "any" || each == "rows" || std::ranges::count(Library::by_type_names, each))
        continue;  // nobody names those
      const Module* module = library_.find(each);
      if (module && module->fns.count(name)) qualified.push_back(std::string(each) + "." + std::string(name));
    }
    if (qualified.size() == 1) return error(span, message, "write `" + qualified[0] + "(..)`", {{span, qualified[0]}});
    if (!qualified.empty())
      return error(span, message, "write `" + qualified[0] + "(..)` or `" + qualified.back() + "(..)`");
  }
  if (near.empty())
    return error(span, message,
                 what == "the function"  ? "define it: `fn " + std::string(name) + "(..): ..`"
                 : what == "the command" ? "`:help` lists the commands"
                 : what == "the module"
                     ? "put the file `" + file_of_module(name) + "` next to this program, or delete the import"
                 : what == "the type" ? "declare it, as in `type " + std::string(name) + " = {field: Int}`"
                 : what == "the constructor"
                     ? "declare it as a case of a type, as in `type T = " + std::string(name) + "(field: Int) | ..`"
                     : "assign a value to it first, or search for the right name with `help(\"topic\")`");
  error(span, message, "did you mean `" + near + "`?", {{span, near}});
}

std::string Reporter::source_text(Span span) const {
  if (!context_.source || span.end > context_.source->text().size() || span.begin > span.end) return {};
  return std::string(context_.source->text().substr(span.begin, span.end - span.begin));
}

}  // namespace m31::types
