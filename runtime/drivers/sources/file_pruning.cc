#include "runtime/drivers/sources/file_pruning.h"

#include <algorithm>
#include <iterator>

#include "runtime/drivers/tables/key_filter.h"

namespace m31::runtime {

FilePruning::FilePruning(const Flow& flow, const std::deque<std::size_t>& texts,
                         std::span<const data::RowCondition> conditions)
    : is_one_table_(flow.tables.is_one_table(flow.paths.size())) {
  if (texts.size() < 2) return;
  for (const std::size_t text : texts) {
    const std::vector<data::FolderKey> keys = keys_of_file(flow.paths[text], text, flow.tables);
    const auto rejected = std::ranges::find_first_of(conditions, keys, rules_out);
    if (rejected == conditions.end())
      kept_.push_back(text);
    else
      used_keys_.insert(rejected->column);
  }
  if (kept_.empty()) kept_.push_back(texts.front());
  std::ranges::set_difference(texts, kept_, std::back_inserter(skipped_));
  for (const data::FolderKey& key : data::folder_keys_of(flow.paths[kept_.front()])) sample_keys_.insert(key.name);
}

void FilePruning::add_skipped_columns(std::span<const std::string> columns) {
  for (const std::string& name : columns) has_hidden_key_ = has_hidden_key_ || has_used(name);
}

bool FilePruning::is_safe(std::span<const std::string> used_columns) const {
  if (!needs_sample()) return !used_keys_.empty();
  const auto is_own = [&](const std::string& name) { return sample_columns_.contains(name); };
  return !has_hidden_key_ && !sample_columns_.empty() && std::ranges::none_of(used_keys_, is_own) &&
         std::ranges::all_of(used_columns,
                             [&](const std::string& name) { return is_own(name) || sample_keys_.contains(name); });
}

}  // namespace m31::runtime
