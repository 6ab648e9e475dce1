#include "shell/lsp/own_diagnostics.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>

#include "kernel/syntax/imports.h"
#include "kernel/syntax/parser.h"

namespace m31::shell {
namespace {

using ImportsByFile = std::map<std::string, syntax::Span>;

// A module may be imported through others, so each import is checked alone to learn in which files it finds errors.
ImportsByFile failing_imports(const syntax::SourcePtr& source, const types::Environment& environment) {
  ImportsByFile found;
  const syntax::Parsed parsed = syntax::parse(source);
  if (!parsed.ok()) return found;
  types::Program program;
  for (const syntax::Import& import : syntax::imports_in(*parsed.tree->root)) {
    std::string line = fmt::format("import {}", import.path);
    if (import.is_renamed) line.append(syntax::Import::separator).append(import.name);
    const types::Checked checked =
        program.check(std::make_shared<const syntax::Source>(source->name(), std::move(line)), environment);
    for (const syntax::Diagnostic& each : checked.diagnostics)
      if (each.source && each.severity == syntax::Severity::error) found.emplace(each.source->name(), import.span);
  }
  return found;
}

syntax::Diagnostic moved_to(const syntax::SourcePtr& source, syntax::Span span, syntax::Diagnostic diagnostic) {
  diagnostic.notes.insert(diagnostic.notes.begin(), {diagnostic.source, diagnostic.span, diagnostic.message});
  diagnostic.message = fmt::format("{}:{}: {}", std::filesystem::path(diagnostic.source->name()).filename().string(),
                                   diagnostic.source->position(diagnostic.span.begin).line, diagnostic.message);
  diagnostic.source = source;
  diagnostic.span = span;
  diagnostic.edits.clear();  // Their offsets are those of the module.
  return diagnostic;
}

}  // namespace

std::vector<syntax::Diagnostic> own_diagnostics(const syntax::SourcePtr& source,
                                                const std::vector<syntax::Diagnostic>& diagnostics,
                                                const types::Environment& environment) {
  std::vector<syntax::Diagnostic> own;
  std::optional<ImportsByFile> imports;
  for (const syntax::Diagnostic& each : diagnostics) {
    const auto call = std::ranges::find(each.notes, source, &syntax::Note::source);
    if (!each.source || each.source == source) {
      own.push_back(each);
    } else if (call != each.notes.end()) {
      own.push_back(moved_to(source, call->span, each));
    } else if (each.severity == syntax::Severity::error) {
      if (!imports) imports = failing_imports(source, environment);
      own.push_back(moved_to(source, (*imports)[each.source->name()], each));
    }
  }
  return own;
}

}  // namespace m31::shell
