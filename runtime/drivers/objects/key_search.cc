#include "runtime/drivers/objects/key_search.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "runtime/drivers/objects/side_by_side.h"
#include "runtime/drivers/tables/table_folder.h"

namespace m31::runtime {
namespace {

using Depth = BucketListing::Depth;

constexpr const char* wildcards = "*?[{\\";
// Listing this many folders side by side takes as long as listing one page.
constexpr std::size_t folders_per_page_max = 16;

PathPattern key_pattern(std::string_view written) {
  auto pattern = PathPattern::read(written);
  if (!pattern) throw Failure{ErrorKind::value_error, pattern.error()};
  return std::move(*pattern);
}

// Returns whether this part of a pattern, which a slash follows, stands for the rest of exactly one name.
bool matches_one_name(std::string_view part) {
  return !part.contains("**") && !part.contains('\\') &&
         std::ranges::count(part, '{') == std::ranges::count(part, '}') && !part.contains("{,") && !part.contains(",}");
}

bool has_few_folders(const std::vector<ListedObject>& page, std::size_t prefix_bytes) {
  std::set<std::string_view> names;
  for (const ListedObject& object : page)
    names.insert(std::string_view(object.key).substr(0, object.key.find('/', prefix_bytes)));
  return names.size() <= folders_per_page_max && page.size() > folders_per_page_max;
}

}  // namespace

KeySearch::KeySearch(BucketListing::Place place, const std::string& key, Levels known)
    : place_(std::move(place)),
      written_(key.ends_with('/') ? key + "**" : key),
      pattern_(key_pattern(written_)),
      is_folder_(key.ends_with('/')),
      plain_levels_(std::move(known)) {
  listing_.folder = folder_in(key.substr(0, key.find_first_of(wildcards)));
  listing_.is_whole_folder = listing_.folder == key;
}

void KeySearch::search(NativeFibril& self, const Branch& branch) {
  const std::size_t wildcard = std::min(written_.find_first_of(wildcards, branch.offset), written_.size());
  const std::string prefix = branch.folder + written_.substr(branch.offset, wildcard - branch.offset);
  const std::string_view rest = std::string_view(written_).substr(wildcard), part = rest.substr(0, rest.find('/'));
  if (plain_levels_.contains(prefix)) return add_branches(self, prefix, wildcard + part.size());
  BucketListing pages(place_, prefix, part == rest && !rest.contains("**") ? Depth::one_level : Depth::all);
  std::vector<ListedObject> first = pages.next_page(self);
  if (pages.has_more() && part != rest && matches_one_name(part) && has_few_folders(first, prefix.size()))
    return add_branches(self, prefix, wildcard + part.size());
  listing_.searched.insert(prefix);
  std::string skipped_log;
  for (std::vector<ListedObject> page = std::move(first);; page = pages.next_page(self)) {
    // A Delta log can have many more objects than its table. The second test is for servers that ignore the request.
    const std::string_view last = page.empty() ? "" : std::string_view(page.back().key);
    const std::string_view log = last.substr(0, last.find("/_delta_log/") + std::string_view("/_delta_log/").size());
    const bool wants_log = !is_folder_ && !written_.ends_with(".parquet");
    if (pages.has_more() && log.ends_with("/_delta_log/") && log.size() > prefix.size() && !wants_log &&
        skipped_log != log) {
      skipped_log = log;
      pages.restart_after(skipped_log + '~');
    }
    add_page(std::move(page));
    if (!pages.has_more()) return;
  }
}

void KeySearch::add_branches(NativeFibril& self, const std::string& prefix, std::size_t slash) {
  const PathPattern of_folders = key_pattern(written_.substr(0, slash));
  const std::vector<std::string> names = plain_levels_.contains(prefix)
                                             ? plain_levels_[prefix]
                                             : BucketListing(place_, prefix, Depth::one_level).all_names(self);
  if (std::ranges::none_of(names, is_key_folder)) plain_levels_[prefix] = names;
  for (const std::string& name : std::set(names.begin(), names.end())) {
    const std::string path = std::string(folder_in(prefix)) + name;
    listing_.note(path);
    if (name.ends_with('/') && (of_folders.matches(path) || written_.starts_with(path)))
      branches_.push_back({path, slash + 1});
  }
}

void KeySearch::add_page(std::vector<ListedObject> page) {
  for (ListedObject& object : page) {
    const std::string_view key = object.key;
    listing_.note(key);
    if (key.ends_with('/')) continue;
    const bool is_match = pattern_.matches_visibly(key);
    has_hidden_match_ = has_hidden_match_ || (!is_match && pattern_.matches(key));
    if (!is_match && key != written_) continue;
    if (is_folder_ && !is_data_of_folder(key.substr(std::min(key.size(), written_.find_first_of(wildcards))))) continue;
    (key == written_ ? literal_ : matches_).push_back(std::move(object));
    if (matches_.size() + literal_.size() > objects_max)
      throw Failure{ErrorKind::limit_exceeded,
                    fmt::format("more than {} objects match {}: use a narrower pattern", objects_max, place_.name)};
  }
}

TableListing KeySearch::run(NativeFibril& self, IoThread& io) {
  search(self, {});
  while (!branches_.empty()) {
    const std::vector<Branch> level = std::exchange(branches_, {});
    side_by_side(self, io, level.size(), [&](NativeFibril& worker, std::size_t i) { search(worker, level[i]); });
  }
  // As for files, an exact name comes before a pattern.
  if (!literal_.empty()) matches_ = std::move(literal_);
  std::ranges::sort(matches_, {}, &ListedObject::key);
  for (const ListedObject& object : matches_) listing_.paths.push_back(object.key);
  return std::move(listing_);
}

Failure KeySearch::none_matches() const {
  const char* const hint = has_hidden_match_ ? "a wildcard does not match the dot that starts a name, but `.*` does"
                                             : "`*` does not match a slash, but `**/` does";
  return {ErrorKind::not_found, fmt::format("no object matches {} ({})", place_.name, hint)};
}

}  // namespace m31::runtime
