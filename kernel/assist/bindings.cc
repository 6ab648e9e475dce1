#include "kernel/assist/bindings.h"
#include "kernel/checker/store_words.h"

#include <algorithm>

namespace m31::assist {

syntax::Span name_in(const syntax::Node& node, std::string_view name, std::string_view text) {
  for (std::size_t at = text.find(name, node.span.begin); at != std::string_view::npos && at < node.span.end; at = text.find(name, at + 1)) {
    const bool begins = at == 0 || !is_word_byte(static_cast<unsigned char>(text[at - 1]));
    const std::size_t end = at + name.size();
    if (begins && (end == text.size() || !is_word_byte(static_cast<unsigned char>(text[end]))))
      return {static_cast<std::uint32_t>(at), static_cast<std::uint32_t>(end)};
  }
  return node.span;
}

const types::Type* type_of_name(const types::Checked& checked, std::string_view source_name, std::string_view name, std::uint32_t offset) {
  if (!checked.cell) return nullptr;
  std::vector<const core::FnInstance*> all{checked.cell};
  for (std::size_t i = 0; i < all.size(); ++i)
    for (const core::FnInstance* each : all[i]->callees)
      if (std::find(all.begin(), all.end(), each) == all.end()) all.push_back(each);
  const types::Type* found = nullptr;
  std::uint32_t narrowest = UINT32_MAX;
  for (const core::FnInstance* each : all) {
    if (!each->source || each->source->name() != source_name || offset < each->span.begin || offset > each->span.end) continue;
    const std::uint32_t width = each->span.end - each->span.begin;
    if (width >= narrowest) continue;
    for (const core::Local& local : each->locals)
      if (local.name == name) found = local.type, narrowest = width;
  }
  if (!found)
    for (const types::GlobalBinding& global : checked.defined)
      if (global.symbol == name) found = global.type;
  return found;
}

std::span<const std::string_view> keywords() {
  static constexpr std::string_view all[] = {"and", "assert", "break", "catch", "continue", "elif", "else", "False", "finally", "fn", "for", "if", "import", "in",
                                             "match", "move", "None", "not", "or", "raise", "return", "select", "spawn", "test", "True", "try", "type", "while"};
  return all;
}

std::span<const std::string_view> built_in_names() {
  static constexpr std::string_view all[] = {"print", "help", "reflect", "explain", "breakpoint", "stdin", "PARENT"};
  return all;
}

std::span<const std::string_view> commands() {
  static constexpr std::string_view all[] = {"bench", "bytecode", "connect", "continue", "debug", "down", "edit", "effects", "enter", "exit", "explain",
                                             "forget", "help", "history", "keys", "leave", "names", "profile", "quit", "results", "save",
                                             "source", "top", "trace", "type", "undo", "up"};
  return all;
}

std::vector<std::string> members_of(types::Program& program, std::string name) {
  if (name == "Int" || name == "Float" || name == "String") name[0] = static_cast<char>(name[0] + 32);
  std::vector<std::string> all = program.members(name);
  if (name == "sys") all.insert(all.end(), {"slice", "spawn"});
  if (name == "net") all.push_back("serve");
  if (name == "fs")
    for (const auto& each : types::store_words) all.emplace_back(each.name);
  return all;
}

}  // namespace m31::assist
