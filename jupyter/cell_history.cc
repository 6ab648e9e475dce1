#include "jupyter/cell_history.h"

#include <fnmatch.h>

#include <algorithm>
#include <ranges>
#include <unordered_set>
#include <utility>

namespace m31::jupyter {

using nlohmann::json;

CellHistory::CellHistory(std::string path) : file_(std::move(path)) {
  int line = 0;
  for (const std::string& input : file_.entries()) entries_.push_back({past_session, ++line, input});
}

void CellHistory::store_inputs_impl(int session, int line, const std::string& input, const std::string& /*output*/) {
  const std::lock_guard lock(mutex_);
  entries_.push_back({session, line, input});
  file_.add(input);
}

template <typename Predicate>
json CellHistory::latest(int count, bool with_output, Predicate matches) const {
  const std::lock_guard lock(mutex_);
  json::array_t found;
  for (const Entry& entry : std::views::reverse(entries_)) {
    if (std::ssize(found) == count) break;
    if (!matches(entry)) continue;
    found.push_back({entry.session, entry.line, with_output ? json::array({entry.input, nullptr}) : json(entry.input)});
  }
  std::ranges::reverse(found);
  return {{"status", "ok"}, {"history", std::move(found)}};
}

json CellHistory::get_tail_impl(int count, bool /*raw*/, bool with_output) const {
  return latest(count, with_output, [](const Entry&) { return true; });
}

json CellHistory::get_range_impl(int session, int start, int stop, bool /*raw*/, bool with_output) const {
  if (session <= 0) session += present_session;  // The protocol counts these back from the present one.
  return latest(-1, with_output, [&](const Entry& entry) {
    return entry.session == session && entry.line >= start && entry.line < stop;
  });
}

json CellHistory::search_impl(const std::string& pattern, bool /*raw*/, bool with_output, int count,
                              bool unique) const {
  std::unordered_set<std::string_view> seen;
  return latest(count, with_output, [&](const Entry& entry) {
    return ::fnmatch(pattern.c_str(), entry.input.c_str(), 0) == 0 && (!unique || seen.insert(entry.input).second);
  });
}

}  // namespace m31::jupyter
