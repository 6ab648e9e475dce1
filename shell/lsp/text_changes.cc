#include "shell/lsp/text_changes.h"

#include <algorithm>

namespace m31::shell {

void TextChanges::add(std::string_view before, std::string_view after) {
  if (before == after) return;
  const auto begin = static_cast<std::uint32_t>(std::ranges::mismatch(before, after).in1 - before.begin());
  auto old_end = static_cast<std::uint32_t>(before.size()), new_end = static_cast<std::uint32_t>(after.size());
  while (old_end > begin && new_end > begin && before[old_end - 1] == after[new_end - 1]) {
    --old_end;
    --new_end;
  }
  replacements_.push_back({begin, old_end, new_end});
}

std::uint32_t TextChanges::earlier_offset(std::uint32_t offset) const {
  for (std::size_t i = replacements_.size(); i-- > 0;) {
    const auto [begin, old_end, new_end] = replacements_[i];
    offset = offset >= new_end ? offset - new_end + old_end : std::min(offset, old_end);
  }
  return offset;
}

syntax::Span TextChanges::present_span(syntax::Span span) const {
  for (const auto [begin, old_end, new_end] : replacements_) {
    span.begin = span.begin >= old_end ? span.begin - old_end + new_end : std::min(span.begin, begin);
    if (span.end > begin) span.end = std::max(span.end, old_end) - old_end + new_end;
    span.end = std::max(span.begin, span.end);
  }
  return span;
}

}  // namespace m31::shell
