#include "kernel/checker/hidden_names.h"

#include <fmt/format.h>

#include <algorithm>

namespace m31::types {
namespace {

const syntax::Node* first_mention_of(std::string_view name, const syntax::Node& node) {
  if (node.is(syntax::Kind::name) && node.text == name) return &node;
  for (const syntax::Node* kid : node.kids)
    if (const syntax::Node* const found = first_mention_of(name, *kid)) return found;
  return nullptr;
}

}  // namespace

std::optional<syntax::Diagnostic> use_of_hidden_name(const Environment& environment,
                                                     std::span<const std::string_view> read,
                                                     std::span<const std::string_view> replaced,
                                                     const syntax::Node& cell, const syntax::SourcePtr& source) {
  for (const std::string& name : environment.hidden_names) {
    const bool is_replaced = name != "_" && std::ranges::count(replaced, name) > 0;
    if (!is_replaced && std::ranges::count(read, name) == 0) continue;
    const syntax::Node* const mention = first_mention_of(name, cell);
    return syntax::Diagnostic{.source = source,
                              .span = mention ? mention->span : cell.span,
                              .message = fmt::format("this cell {} `{}`, which is hidden from the sandbox `{}`",
                                                     is_replaced ? "changes" : "reads", name, environment.sandbox),
                              .advice = is_replaced ? "choose another name, or use `:leave` first"
                                                    : "use `:leave`, and enter the sandbox without `variables: False`"};
  }
  return std::nullopt;
}

}  // namespace m31::types
