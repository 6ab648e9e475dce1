#include "kernel/checker/passage_index.h"

#include <cstring>
#include <utility>

namespace m31::types {
namespace {

constexpr auto is_name_byte = [] {
  std::array<bool, 256> table{};
  for (std::size_t c = 0; c < table.size(); ++c)
    table[c] = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || (c >= '0' && c <= '9');
  return table;
}();

}  // namespace

std::string_view name_at(std::string_view text, std::size_t at) {
  text.remove_prefix(at);
  std::size_t size = 0;
  for (const char c : text) {
    if (!is_name_byte[static_cast<unsigned char>(c)]) break;
    ++size;
  }
  return text.substr(0, size);
}

PassageIndex::PassageIndex(std::span<const std::string_view> modules) {
  passages_.reserve(bucket_count);
  for (std::size_t module = 0; module < modules.size(); ++module) add_module(module, modules[module]);
  for (auto link = static_cast<std::uint32_t>(passages_.size()); link > 0; --link) {
    Passage& passage = passages_[link - 1];
    passage.next_in_bucket = std::exchange(buckets_[bucket_of(passage.name)], link);
  }
}

// Every program runs this loop for thousands of lines, so it looks at single bytes and calls nothing but `memchr`.
void PassageIndex::add_module(std::size_t module, std::string_view text) {
  const char* const begin = text.data();
  const char* const end = begin + text.size();
  Passage* unfinished = nullptr;
  const char* doc = nullptr;  // where the doc comment right above starts
  std::size_t line = 0, doc_line = 0;
  for (const char* at = begin; at != end; ++line) {
    const char first = *at;
    if (first != ' ' && unfinished) std::exchange(unfinished, nullptr)->end = at - begin;
    const bool is_doc = first == '#' && end - at > 1 && at[1] == '#';
    const bool is_definition = first != ' ' && first != '\n' && first != '#';
    if (!doc && (is_doc || is_definition)) doc = at, doc_line = line;
    if (is_definition) {
      const bool is_function = end - at > 2 && first == 'f' && at[1] == 'n' && at[2] == ' ';
      const std::string_view name = name_at(text, at - begin + (is_function ? 3 : 0));
      passages_.push_back({name, module, doc_line, static_cast<std::size_t>(doc - begin), text.size()});
      unfinished = &passages_.back();
    }
    if (!is_doc) doc = nullptr;
    const auto* const newline = static_cast<const char*>(std::memchr(at, '\n', end - at));
    at = newline ? newline + 1 : end;
  }
}

std::size_t PassageIndex::bucket_of(std::string_view name) {
  if (name.empty()) return 0;
  const auto byte = [&](std::size_t i) { return std::size_t{static_cast<unsigned char>(name[i])}; };
  return (byte(0) * 131 + byte(name.size() / 2) * 31 + byte(name.size() - 1) * 7 + name.size()) % bucket_count;
}

const Passage* PassageIndex::find(std::uint32_t link, std::string_view name) const {
  while (link != 0 && passages_[link - 1].name != name) link = passages_[link - 1].next_in_bucket;
  return link != 0 ? &passages_[link - 1] : nullptr;
}

std::vector<std::string_view> PassageIndex::names() const {
  std::vector<std::string_view> all;
  for (const Passage& passage : passages_)
    if (first(passage.name) == &passage) all.push_back(passage.name);
  return all;
}

}  // namespace m31::types
