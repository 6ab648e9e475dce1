#include "kernel/checker/help_search.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <vector>

#include "kernel/checker/definitions.h"
#include "kernel/checker/describe.h"
#include "kernel/checker/habits.h"
#include "kernel/checker/library.h"
#include "kernel/checker/store_words.h"
#include "kernel/data/rows.h"

namespace m31::types {
namespace {

using Terms = std::vector<std::string>;

// Reduces "sorting", "sorted" and "sorts" to "sort".
std::string stem_of(std::string word) {
  for (const std::string_view ending : {"ing", "ed", "es", "s", "e"})
    if (word.size() >= ending.size() + 3 && word.ends_with(ending)) return word.substr(0, word.size() - ending.size());
  return word;
}

// A capital letter after a small one also starts a term, so that `sortBy` is found by "sort".
Terms terms_of(std::string_view text) {
  constexpr std::string_view fillers[] = {"a", "an", "do", "how", "i", "in", "of", "the", "to"};
  Terms terms;
  std::string word;
  for (std::size_t i = 0; i <= text.size(); ++i) {
    const auto c = static_cast<unsigned char>(i < text.size() ? text[i] : ' ');
    const bool follows_small = i > 0 && std::islower(static_cast<unsigned char>(text[i - 1])) != 0;
    if (std::isalnum(c) == 0 || (std::isupper(c) != 0 && follows_small)) {
      if (!word.empty() && std::ranges::count(fillers, word) == 0) terms.push_back(stem_of(word));
      word.clear();
    }
    if (std::isalnum(c) != 0) word += static_cast<char>(std::tolower(c));
  }
  return terms;
}

struct Entry {
  std::string name, summary, doc;
  std::size_t matched = 0, weight = 0;  // So many terms of the topic were found, and this says how prominently.

  void add(std::string_view more) {
    if (summary.empty()) summary = first_sentence(more);
    (doc += more) += '\n';
  }

  void compare_with(const Terms& topic) {
    const Terms in_name = terms_of(name), in_summary = terms_of(summary), in_doc = terms_of(doc);
    for (const std::string& term : topic) {
      const auto has = [&](const Terms& terms) { return std::ranges::count(terms, term) > 0; };
      const std::size_t more = (has(in_name) ? 4 + 6 / in_name.size() : 0) + (has(in_summary) ? 2 : 0) + has(in_doc);
      matched += more > 0;
      weight += more;
    }
  }
};

std::map<std::string, Entry> entries_of(Library& library) {
  std::map<std::string, Entry> entries;
  for (const std::string_view module_name : Library::module_names()) {
    Module* const module = library.find(module_name);
    if (!module || module_name == "any") continue;
    const bool is_in_scope = Library::is_open(module_name) || Library::is_fallback(module_name);
    for (const std::string_view name : library.names_of(*module)) {
      Entry& entry = entries[is_in_scope ? std::string(name) : fmt::format("{}.{}", module_name, name)];
      for (const FnDef* const def : library.fns_of(*module, name)) entry.add(def->node->doc);
      if (const auto type = module->types.find(name); type != module->types.end()) entry.add(type->second->node->doc);
    }
  }
  for (const StoreWord& each : store_words) entries[fmt::format("fs.{}", each.name)].add(each.doc);
  return entries;
}

std::vector<Entry> best_entries(Library& library, const Terms& topic) {
  std::vector<Entry> found;
  std::size_t most = 1;
  for (auto& [name, entry] : entries_of(library)) {
    entry.name = name;
    entry.compare_with(topic);
    most = std::max(most, entry.matched);
    found.push_back(std::move(entry));
  }
  std::erase_if(found, [&](const Entry& entry) { return entry.matched < most; });
  std::ranges::stable_sort(found, std::greater(), &Entry::weight);
  return found;
}

// Returns what to write in place of a function of another language, or an empty string.
std::string about_foreign_name(std::string name) {
  std::ranges::replace(name, ' ', '_');
  if (const std::vector<std::string_view> synonyms = synonyms_of(name); !synonyms.empty())
    return fmt::format("use `{}`", fmt::join(synonyms, "` or `"));
  if (const std::vector<Rewrite> rewrites = rewrites_of(name); !rewrites.empty())
    return fmt::format("write `{}`", rewrites[0].example());
  return std::string(advice_for_call(name));
}

}  // namespace

std::string search_help(Library& library, std::string_view topic) {
  constexpr std::size_t shown_max = 15;
  const std::string shown = data::without_controls(topic);
  const std::vector<Entry> found = best_entries(library, terms_of(topic));
  const bool is_own_name = !found.empty() && found[0].name == topic;
  const std::string foreign = is_own_name ? "" : about_foreign_name(std::string(topic));
  std::string text = foreign.empty() ? "" : fmt::format("For `{}`: {}\n", shown, foreign);
  if (found.empty())
    return text.empty() ? fmt::format("Nothing matches \"{}\". `help()` lists the modules.\n", shown) : text;
  const auto best = std::span(found).first(std::min(found.size(), shown_max));
  std::size_t widest = 0;
  for (const Entry& entry : best) widest = std::max(widest, entry.name.size());
  for (const Entry& entry : best) text += fmt::format("  {:{}}  {}\n", entry.name, widest, entry.summary);
  if (found.size() > best.size())
    text += fmt::format("{} more match; add a word to narrow the search.\n", found.size() - best.size());
  return text + fmt::format("`help({})` shows the details.\n", best[0].name);
}

}  // namespace m31::types
