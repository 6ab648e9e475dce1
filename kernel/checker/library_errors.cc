#include "kernel/checker/library_errors.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "kernel/checker/private_names.h"

namespace m31::types {
namespace {

using syntax::Diagnostic;

bool mentions_private_name(std::string_view text) {
  const auto is_letter = [&](std::size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
  };
  for (std::size_t at = text.find('_'); at != text.npos; at = text.find('_', at + 1))
    if (is_letter(at + 1) && (at == 0 || !is_letter(at - 1))) return true;
  return false;
}

std::string_view line_of(const Diagnostic& diagnostic) {
  if (!diagnostic.source) return {};
  const std::string_view text = diagnostic.source->text();
  const std::size_t begin = text.rfind('\n', diagnostic.span.begin) + 1;
  return text.substr(begin, text.find('\n', begin) - begin);
}

// `timeout` has no declared type, because it may be None, so a wrong one is only noticed deep in the library.
const Type* wrong_timeout(const Instance& entry, const Variables& vars) {
  for (std::size_t i = 0; entry.def && i < entry.def->params.size(); ++i)
    if (entry.def->params[i].name == "timeout" &&
        !is_subset(vars.zonk(entry.params[i]), optional_of(basic(TypeKind::duration))))
      return entry.params[i]->kind == TypeKind::any ? nullptr : entry.params[i];
  return nullptr;
}

Diagnostic at_call(Diagnostic diagnostic, const Instance& inside, const Variables& vars) {
  const Instance& entry = library_entry_of(inside);
  const bool is_named = !is_internal(entry);
  if (!is_internal(inside) && !mentions_private_name(line_of(diagnostic)))
    diagnostic.notes.push_back({diagnostic.source, diagnostic.span, "inside " + inside.shown});
  diagnostic.source = entry.used_in;
  diagnostic.span = entry.used_at;
  const bool edits_library = !std::exchange(diagnostic.edits, {}).empty() || diagnostic.advice.starts_with("declare");
  const bool is_opaque = mentions_private_name(diagnostic.message);
  if (is_opaque) diagnostic.message = "the arguments have types that this function does not support";
  if (is_opaque || edits_library || mentions_private_name(diagnostic.advice)) {
    diagnostic.advice.clear();
    if (is_named) {
      const std::string& module = entry.def->context.module->name;
      const bool has_prefix = !Library::is_open(module) && std::ranges::count(Library::by_type_names, module) == 0;
      diagnostic.advice =
          "`help(" + (has_prefix ? module + "." : "") + std::string(entry.def->name) + ")` shows what it takes";
    }
  }
  if (const Type* given = wrong_timeout(entry, vars)) {
    diagnostic.message = "argument `timeout`: expected Duration, found " + vars.show(given);
    diagnostic.advice = "write a number with a unit, as in `timeout: 5s`";
  }
  if (is_named) diagnostic.message = "in " + entry.shown + ": " + diagnostic.message;
  return diagnostic;
}

}  // namespace

bool is_in_library(const Instance* instance) {
  return instance && instance->context.module && instance->context.module->is_library;
}

const Instance& library_entry_of(const Instance& instance) {
  const Instance* entry = &instance;
  while (is_in_library(entry->user) && entry->user != entry) entry = entry->user;
  return *entry;
}

std::vector<Diagnostic> library_diagnostics(const std::vector<Instance*>& reached, const Variables& vars) {
  const auto is_error = [](const Diagnostic& each) { return each.severity == syntax::Severity::error; };
  // An error in a function that the program passed in explains whatever goes wrong in the library afterwards.
  std::set<const Instance*> explained;
  for (const Instance* each : reached)
    if (!is_in_library(each) && is_in_library(each->user) && std::ranges::any_of(each->diagnostics, is_error))
      explained.insert(&library_entry_of(*each->user));
  std::vector<Diagnostic> all;
  // Otherwise the innermost error is the cause of the others.
  for (auto each = reached.rbegin(); each != reached.rend(); ++each) {
    if (!is_in_library(*each)) continue;
    for (const Diagnostic& diagnostic : (*each)->diagnostics)
      if (!is_error(diagnostic) || explained.insert(&library_entry_of(**each)).second)
        all.push_back(at_call(diagnostic, **each, vars));
  }
  return all;
}

}  // namespace m31::types
