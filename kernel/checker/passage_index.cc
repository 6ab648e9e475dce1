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

std::size_t start_of_next_line(std::string_view text, std::size_t at) {
  const auto* const end = static_cast<const char*>(std::memchr(text.data() + at, '\n', text.size() - at));
  return end ? static_cast<std::size_t>(end - text.data()) + 1 : text.size();
}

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

void PassageIndex::add_module(std::size_t module, std::string_view text) {
  constexpr std::size_t none = std::string_view::npos;
  bool is_in_definition = false;
  std::size_t doc = none, doc_line = 0;  // where the doc comment right above starts
  for (std::size_t at = 0, line = 0; at < text.size(); at = start_of_next_line(text, at), ++line) {
    const std::string_view rest(text.data() + at, text.size() - at);
    if (rest[0] != ' ' && std::exchange(is_in_definition, false)) passages_.back().end = at;
    if (rest[0] != ' ' && rest[0] != '\n' && rest[0] != '#') {
      if (doc == none) doc = at, doc_line = line;
      passages_.push_back({name_at(rest, rest.starts_with("fn ") ? 3 : 0), module, doc_line, doc, text.size()});
      is_in_definition = true;
    }
    if (!rest.starts_with("##"))
      doc = none;
    else if (doc == none)
      doc = at, doc_line = line;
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
