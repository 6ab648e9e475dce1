#include "shell/lsp/valid_part.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace m31::shell {
namespace {

// Indentation is only an estimate. What it leaves of a statement, such as an `else`, fails the next check by itself.
std::vector<std::size_t> statement_offsets(std::string_view text) {
  constexpr std::string_view continuations = " \t\r\n)]}|.";
  std::vector<std::size_t> offsets{0};
  for (std::size_t at = 1; at < text.size(); ++at)
    if (text[at - 1] == '\n' && !continuations.contains(text[at])) offsets.push_back(at);
  return offsets;
}

}  // namespace

syntax::SourcePtr without_failed_statements(const syntax::Source& source,
                                            std::span<const syntax::Diagnostic> diagnostics) {
  std::string text(source.text());
  const std::vector<std::size_t> offsets = statement_offsets(text);
  for (const syntax::Diagnostic& each : diagnostics) {
    if (each.severity != syntax::Severity::error) continue;
    const auto next = std::ranges::upper_bound(offsets, std::size_t{each.span.begin});
    const std::size_t end = next == offsets.end() ? text.size() : *next;
    for (std::size_t at = *std::prev(next); at < end; ++at)
      if (text[at] != '\n') text[at] = ' ';
  }
  return text == source.text() ? nullptr : std::make_shared<const syntax::Source>(source.name(), std::move(text));
}

}  // namespace m31::shell
