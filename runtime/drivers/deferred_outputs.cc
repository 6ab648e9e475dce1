#include "runtime/drivers/deferred_outputs.h"

#include <fnmatch.h>

#include <algorithm>
#include <filesystem>

#include "runtime/drivers/host_files.h"

namespace m31::runtime {
namespace {

constexpr std::size_t brace_alternatives_max = 4096;

std::vector<std::string> brace_alternatives(const std::string& pattern) {
  std::vector<std::string> all{pattern};
  for (std::size_t i = 0; i < all.size() && all.size() < brace_alternatives_max; ++i) {
    const std::string each = all[i];
    const std::size_t close = each.find('}'), open = each.rfind('{', close);
    if (close == each.npos || open == each.npos) continue;
    for (std::size_t at = open, end = 0; at < close; at = end) {
      end = each.find_first_of(",}", at + 1);
      all.push_back(each.substr(0, open) + each.substr(at + 1, end - at - 1) + each.substr(close + 1));
    }
  }
  return all;
}

std::string_view after_first_name(std::string_view path) {
  return path.contains('/') ? path.substr(path.find('/') + 1) : "";
}

// If it `may_be_folder`, the pattern may also end above or below the path.
bool glob_matches_path(std::string_view pattern, std::string_view path, bool may_be_folder) {
  if (pattern.empty() || path.empty()) return may_be_folder || pattern == path;
  const std::string wanted(pattern.substr(0, pattern.find('/'))), name(path.substr(0, path.find('/')));
  const bool fits = wanted == name || ::fnmatch(wanted.c_str(), name.c_str(), FNM_PERIOD) == 0;
  if (wanted != "**")
    return fits && glob_matches_path(after_first_name(pattern), after_first_name(path), may_be_folder);
  return glob_matches_path(pattern == "**" ? "*" : after_first_name(pattern), path, may_be_folder) ||
         (fits && glob_matches_path(pattern, after_first_name(path), may_be_folder));
}

// The part of a pattern before its first wildcard, as it is written and as an absolute path, and the rest.
struct RootedPattern {
  std::string written, root, rest;
};

std::vector<RootedPattern> rooted_patterns(const std::string& pattern) {
  std::vector<RootedPattern> all;
  for (const std::string& each : brace_alternatives(with_home(pattern))) {
    const std::string written = each.substr(0, each.rfind('/', each.find_first_of("*?[\\")) + 1);
    const std::filesystem::path root = std::filesystem::path(working_folder().value_or("/")) / written;
    std::error_code error;
    for (const auto& form : std::set{root.lexically_normal() / "", std::filesystem::weakly_canonical(root, error) / ""})
      if (!form.empty()) all.push_back({written, form, each.substr(written.size())});
  }
  return all;
}

}  // namespace

DeferredOutputs& DeferredOutputs::of_process() {
  static DeferredOutputs outputs;
  return outputs;
}

void DeferredOutputs::set(const std::string& path, std::string note) {
  const std::lock_guard lock(mutex_);
  deleted_.erase(path);
  deleted_.erase(deleted_.lower_bound(path + '/'), deleted_.lower_bound(path + static_cast<char>('/' + 1)));
  if (note.empty())
    notes_.erase(path);
  else
    notes_[path] = std::move(note);
}

auto DeferredOutputs::overlapping(const std::string& path) const -> Notes {
  const std::lock_guard lock(mutex_);
  Notes found(notes_.lower_bound(path + '/'), notes_.lower_bound(path + static_cast<char>('/' + 1)));
  for (std::size_t size = path.size(); size > 0 && size != path.npos; size = path.rfind('/', size - 1))
    if (const auto note = notes_.find(path.substr(0, size)); note != notes_.end()) found.insert(*note);
  return found;
}

void DeferredOutputs::add_deleted(std::string path) {
  const std::lock_guard lock(mutex_);
  deleted_.insert(std::move(path));
}

bool DeferredOutputs::forget_deleted(const std::string& path) {
  const std::string place = (std::filesystem::path(working_folder().value_or("/")) / path).lexically_normal();
  const std::lock_guard lock(mutex_);
  return deleted_.erase(place) > 0 || notes_.contains(place);
}

std::vector<std::string> DeferredOutputs::deleted_matches(const std::string& pattern) const {
  if (const std::lock_guard lock(mutex_); deleted_.empty()) return {};
  std::set<std::string> found;
  for (const auto& [written, root, rest] : rooted_patterns(pattern)) {
    const std::string prefix = root + rest.substr(0, rest.find_first_of("*?[\\"));
    const std::lock_guard lock(mutex_);
    for (auto at = deleted_.lower_bound(prefix); at != deleted_.end() && at->starts_with(prefix); ++at)
      if (const std::string below = at->substr(root.size()); glob_matches_path(rest, below, false))
        found.insert(written + below);
  }
  std::erase_if(found, [](const std::string& path) { return ::access(path.c_str(), F_OK) == 0; });
  return {found.begin(), found.end()};
}

std::string DeferredOutputs::pending_match(const std::string& pattern) const {
  if (!is_dry_run) return "";
  for (const auto& [written, root, rest] : rooted_patterns(pattern))
    for (const auto& [path, note] : overlapping(root.substr(0, root.size() - 1)))
      if (note == "pending" && glob_matches_path(rest, path.substr(std::min(root.size(), path.size())), true))
        return path;
  return "";
}

}  // namespace m31::runtime
