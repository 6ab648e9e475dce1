// Text that is chosen and not typed: suggestions, entries of the history, completions.
#include <algorithm>
#include <cctype>
#include <ranges>
#include <unordered_set>
#include <utility>

#include "kernel/data/width.h"
#include "shell/editor/editor.h"

namespace m31::shell {

namespace {

constexpr std::size_t matches_max = 200;

// A small letter of the query fits a capital, too.
bool fits_letter(char of_text, char of_query) {
  return of_text == of_query || std::tolower(static_cast<unsigned char>(of_text)) == of_query;
}

// Each word of the query is sought by itself. It costs nothing where it stands whole, else what lies between its
// letters.
std::optional<std::size_t> fuzzy_cost(std::string_view text, std::string_view query) {
  std::size_t cost = 0;
  for (const auto word : std::views::split(query, ' ')) {
    if (word.empty() || !std::ranges::search(text, word, fits_letter).empty()) continue;
    std::size_t end = 0, found = 0;
    for (; end < text.size() && found < word.size(); ++end) found += fits_letter(text[end], word[found]);
    if (found < word.size()) return std::nullopt;
    std::size_t begin = end;
    while (found > 0) found -= fits_letter(text[--begin], word[found - 1]);
    cost += end - begin - word.size();
  }
  return cost;
}

}  // namespace

std::string_view Editor::suggestion() const {
  const std::string& text = buffer_.text();
  if (buffer_.cursor < text.size() || has_list() || vi_.is_normal || recalled_revision_ == buffer_.revision())
    return {};
  if (proposed_.starts_with(text)) return std::string_view(proposed_).substr(text.size());
  for (const std::string_view entry : history_ | std::views::reverse)
    if (entry.starts_with(text)) return entry.substr(text.size());
  return {};
}

void Editor::take_suggestion(bool one_word) {
  const std::string_view rest = suggestion();
  const auto is_word = [](char byte) { return Buffer::class_of(byte) == Buffer::word; };
  buffer_.insert({rest.begin(),
                  one_word ? std::find_if_not(std::ranges::find_if(rest, is_word), rest.end(), is_word) : rest.end()});
  if (!rest.empty() && !one_word) whole_revision_ = buffer_.revision();
}

void Editor::set_text(const std::string& text) {
  buffer_.end_group();
  buffer_.replace(0, buffer_.text().size(), text);
  buffer_.end_group();
  whole_revision_ = buffer_.revision();
}

void Editor::recall(bool is_older) {
  if (recalled_revision_ != buffer_.revision()) recalled_ = {buffer_.text()};
  if (is_older) {
    const std::unordered_set<std::string_view> seen(recalled_.begin(), recalled_.end());
    const auto found = std::find_if(history_.rbegin(), history_.rend(), [&](const std::string& entry) {
      return entry.starts_with(recalled_[0]) && !seen.contains(entry);
    });
    if (found == history_.rend()) return;
    recalled_.push_back(*found);
  } else {
    if (recalled_.size() == 1) return;
    recalled_.pop_back();
  }
  set_text(recalled_.back());
  recalled_revision_ = buffer_.revision();
}

void Editor::find_matches() {
  using Match = std::pair<std::size_t, std::string_view>;
  std::vector<Match> found;
  for (const std::string& entry : history_ | std::views::reverse)
    if (const auto cost = fuzzy_cost(entry, list_.typed)) found.emplace_back(*cost, entry);
  std::ranges::stable_sort(found, {}, &Match::first);
  std::unordered_set<std::string_view> seen;
  list_.items.clear();
  for (const auto& [cost, entry] : found)
    if (seen.size() < matches_max && seen.insert(entry).second) list_.items.push_back({std::string(entry)});
  list_.selected = 0;
}

void Editor::select(bool is_next) {
  const std::size_t count = list_.items.size();
  if (count > 0) list_.selected = (is_next ? list_.selected + 1 : std::min(list_.selected, count) + count - 1) % count;
}

bool Editor::on_search(const Key& key, std::optional<Action> action) {
  std::string& query = list_.typed;
  if (action == Action::search || action == Action::down || action == Action::up) {
    select(action != Action::up);
  } else if (key.kind != Key::Kind::named || action == Action::delete_left || action == Action::kill_to_start) {
    if (action)
      query.resize(action == Action::delete_left ? data::previous_character(query, query.size()) : 0);
    else
      query += key.text.substr(0, 200);
    find_matches();
  } else {
    const bool gives_up = action == Action::escape || action == Action::cancel || action == Action::delete_or_exit;
    if (!gives_up && !list_.items.empty()) set_text(list_.items[list_.selected].text);
    list_ = {};
    return gives_up || action == Action::accept || action == Action::complete;
  }
  return true;
}

void Editor::offer(std::size_t from, std::vector<Choice> choices, std::size_t rest_bytes) {
  if (choices.empty() || from > buffer_.cursor) return remark("no completions");
  std::string_view common = choices[0].text;
  for (const Choice& each : choices) common = {common.begin(), std::ranges::mismatch(common, each.text).in1};
  while (!common.empty() && (choices[0].text[common.size()] & 0xc0) == 0x80) common.remove_suffix(1);
  std::string rest = buffer_.text().substr(buffer_.cursor, rest_bytes);
  if (common.find(rest, buffer_.cursor - from) != std::string_view::npos)
    buffer_.replace(from, buffer_.cursor + std::exchange(rest, {}).size(), common);
  if (choices.size() == 1) return remark(choices[0].detail + "\n" + choices[0].doc);
  list_ = {.kind = List::Kind::choices,
           .items = std::move(choices),
           .from = from,
           .typed = buffer_.text().substr(from, buffer_.cursor - from),
           .rest = std::move(rest)};
}

bool Editor::on_choices(const Key& key, std::optional<Action> action) {
  const bool has_chosen = list_.selected != SIZE_MAX, is_next = action == Action::complete || action == Action::down;
  if (is_next || action == Action::complete_back || action == Action::up) {
    select(is_next);
    buffer_.replace(list_.from, buffer_.cursor + (has_chosen ? 0 : list_.rest.size()),
                    list_.items[list_.selected].text);
    if (list_.items.size() == 1) list_ = {};
    return true;
  }
  if (key.kind == Key::Kind::text && !has_chosen && !vi_.is_normal) {
    buffer_.insert(key.text);
    list_.typed += key.text;
    std::erase_if(list_.items, [&](const Choice& each) {
      return !std::ranges::equal(each.text.substr(0, list_.typed.size()), list_.typed, fits_letter);
    });
    if (list_.items.empty()) list_ = {};
    return true;
  }
  const bool gives_up = action == Action::escape || action == Action::cancel;
  if (gives_up && has_chosen) {
    buffer_.replace(list_.from, buffer_.cursor, list_.typed + list_.rest);
    buffer_.cursor -= list_.rest.size();
  }
  list_ = {};
  return gives_up || (has_chosen && action == Action::accept);
}

}  // namespace m31::shell
