#include "kernel/checker/help_search.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <vector>

#include "kernel/checker/advice/habits.h"
#include "kernel/checker/definitions.h"
#include "kernel/checker/describe.h"
#include "kernel/checker/help_pages.h"
#include "kernel/checker/library.h"
#include "kernel/checker/manual.h"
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
  std::string task;                     // These are the words of the first page of `help` that lead to it.
  std::size_t matched = 0, weight = 0;  // So many terms of the topic were found, and this says how prominently.

  std::size_t mentions_max = 1;  // A section is long, so it matters how often it has a term.

  void add(std::string_view more) {
    if (summary.empty()) summary = first_sentence(more);
    (doc += more) += '\n';
  }

  void compare_with(const Terms& topic) {
    const Terms in_name = terms_of(name), in_summary = terms_of(summary), in_doc = terms_of(doc),
                in_task = terms_of(task);
    for (const std::string& term : topic) {
      const auto has = [&](const Terms& terms) { return std::ranges::count(terms, term) > 0; };
      const std::size_t more = (has(in_name) ? 4 + 6 / in_name.size() : 0) + (has(in_summary) ? 2 : 0) +
                               std::min<std::size_t>(std::ranges::count(in_doc, term), mentions_max) +
                               (has(in_task) ? 20 : 0);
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
    const bool is_in_scope = Library::is_open(module_name);
    for (const std::string_view name : library.names_of(*module)) {
      Entry& entry = entries[is_in_scope ? std::string(name) : fmt::format("{}.{}", module_name, name)];
      for (const FnDef* const def : library.fns_of(*module, name)) entry.add(def->node->doc);
      if (const auto type = module->types.find(name); type != module->types.end()) entry.add(type->second->node->doc);
    }
  }
  for (const StoreWord& each : store_words) entries[fmt::format("fs.{}", each.name)].add(each.doc);
  for (const char* const name :
       {"breakpoint", "explain", "net.serve", "reflect", "sys.quota", "sys.slice", "sys.spawn"})
    entries[name].add(describe_built_in(name).doc);
  return entries;
}

std::map<std::string, Entry> entries_of_manual() {
  std::map<std::string, Entry> entries;
  // The list of options repeats many terms, but a guide is the better answer.
  for (const auto& [topic, title, heading, markdown] : manual_sections())
    entries[topic] = {.summary = heading.empty() ? std::string(title) : fmt::format("{}: {}", title, heading),
                      .doc = std::string(markdown),
                      .mentions_max = topic.starts_with("cli#") ? 1U : 6U};
  for (const HelpTask& each : help_tasks())
    entries[std::string(each.topic)].task = fmt::format("{} {}", each.task, each.other_words);
  return entries;
}

std::vector<Entry> best_entries(std::map<std::string, Entry> entries, const Terms& topic) {
  std::vector<Entry> found;
  std::size_t most = 1;
  for (auto& [name, entry] : entries) {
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

std::string listed_sections(const std::vector<Entry>& found) {
  constexpr std::size_t shown_max = 5;
  std::string text = found.empty() ? "" : "In the manual:\n";
  for (const Entry& entry : std::span(found).first(std::min(found.size(), shown_max)))
    text += fmt::format("  help(\"{}\")  {}\n", entry.name, entry.summary);
  return text;
}

std::string listed_functions(const std::vector<Entry>& found) {
  constexpr std::size_t shown_max = 15;
  std::string text;
  if (found.empty()) return text;
  const auto best = std::span(found).first(std::min(found.size(), shown_max));
  std::size_t widest = 0;
  for (const Entry& entry : best) widest = std::max(widest, entry.name.size());
  for (const Entry& entry : best) text += fmt::format("  {:{}}  {}\n", entry.name, widest, entry.summary);
  if (found.size() > best.size())
    text += fmt::format("{} more match; add a word to narrow the search.\n", found.size() - best.size());
  return text + fmt::format("`help({})` shows the details.\n", best[0].name);
}

}  // namespace

bool is_help_topic(Library& library, std::string_view word) {
  const auto has_word = [padded = fmt::format(" {} ", word)](const HelpTask& each) {
    return fmt::format(" {} ", each.other_words).contains(padded);
  };
  return std::ranges::any_of(help_tasks(), has_word) || !help_page(library, word).empty();
}

std::string search_help(Library& library, std::string_view topic) {
  if (std::string page = help_page(library, topic); !page.empty()) {
    if (Library::is_standard(topic) || entries_of(library).contains(std::string(topic)))
      page += fmt::format("Without the quotes, `help({})` describes what the library has under this name.\n", topic);
    return page;
  }
  const std::string shown = data::without_controls(topic);
  const Terms terms = terms_of(topic);
  std::vector<Entry> functions = best_entries(entries_of(library), terms);
  const std::vector<Entry> sections = best_entries(entries_of_manual(), terms);
  // If the question is one of the tasks, functions that only share a word with it would bury the answer.
  if (!functions.empty() && !sections.empty() && !sections[0].task.empty() &&
      functions[0].matched < sections[0].matched)
    functions.clear();
  const bool is_own_name = !functions.empty() && functions[0].name == topic;
  const std::string foreign = is_own_name ? "" : about_foreign_name(std::string(topic));
  const std::string text = (foreign.empty() ? "" : fmt::format("For `{}`: {}\n", shown, foreign)) +
                           listed_functions(functions) + listed_sections(sections);
  return text.empty() ? fmt::format("Nothing matches \"{}\". `help()` shows where to start.\n", shown) : text;
}

}  // namespace m31::types
