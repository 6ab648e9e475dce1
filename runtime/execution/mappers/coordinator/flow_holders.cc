#include "runtime/execution/mappers/coordinator/flow_holders.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <set>

#include "kernel/dataflow/splits/file_ranges.h"
#include "runtime/execution/mappers/coordinator/holder_report.h"

namespace m31::runtime {

FlowHolders::FlowHolders(std::shared_ptr<const Flow> flow) : flow_(std::move(flow)) {
  std::set<std::string_view> names;
  for (const std::vector<store::Extent>& file : flow_->layout->extents)
    for (const store::Extent& extent : file) names.insert(extent.holders.begin(), extent.holders.end());
  names_.assign(names.begin(), names.end());
  is_working_.resize(names_.size());
}

std::shared_ptr<const FlowHolders> FlowHolders::find(const FlowSource& source,
                                                     std::span<const Constellation::Working> working) {
  if (source.inputs().count() == 1 && dataflow::seems_packed(source.inputs(), 0)) return nullptr;
  const std::shared_ptr<FlowHolders> found(new FlowHolders(source.flow()));
  for (const Constellation::Working& agent : working)
    if (const auto id = found->id_of(agent.name)) {
      found->is_working_[*id] = true;
      ++found->holding_.agents;
      found->holding_.cores += agent.cores;
    }
  if (found->holding_.agents == 0) return nullptr;
  found->holding_.holders = found->runs_of(source);
  return found;
}

std::optional<vm::HolderId> FlowHolders::id_of(std::string_view name) const {
  const auto found = std::lower_bound(names_.begin(), names_.end(), name);
  if (found == names_.end() || *found != name) return std::nullopt;
  return static_cast<vm::HolderId>(found - names_.begin());
}

vm::HolderSet FlowHolders::ids_of(std::span<const std::string> names) const {
  vm::HolderSet ids;
  for (const std::string& name : names)
    if (const auto id = id_of(name)) ids.push_back(*id);
  // A depot fetches from the others what it does not have itself.
  if (flow_->from == Flow::From::depots && (ids.empty() || !is_working_[ids[0]])) {
    ids.resize(names_.size());
    std::iota(ids.begin(), ids.end(), 0);
  }
  std::ranges::sort(ids);
  return ids;
}

// A compressed file can only be read from its start, so it is only held by those who have all of it. If it is the first
// one, the shell has begun to read it, and has to go on.
std::shared_ptr<const vm::TextHolders> FlowHolders::runs_of(const FlowSource& source) const {
  const auto all = std::make_shared<vm::TextHolders>();
  for (std::size_t text = 0; text < flow_->sizes.size(); ++text) {
    all->add_text();
    const bool is_packed = dataflow::seems_packed(source.inputs(), text);
    for (const store::Extent& extent : flow_->layout->extents[text])
      all->add_run(extent.end, is_packed && text == 0 ? vm::HolderSet() : ids_of(extent.holders));
    if (is_packed) all->join_runs();
  }
  return all;
}

std::vector<StoredText> FlowHolders::texts(const vm::TextRange& range) const {
  const auto texts = std::span(flow_->layout->texts).subspan(range.first, range.end - range.first);
  return {texts.begin(), texts.end()};
}

std::string FlowHolders::describe(bool is_parquet) const {
  if (flow_->from == Flow::From::depots)
    return fmt::format("{} keep the table, and each reads its own part", fmt::join(names_, ", "));
  HolderReport report;
  if (is_parquet) report.has_row_groups();
  for (std::size_t text = 0; text < flow_->sizes.size(); ++text) {
    std::uint64_t begin = 0;
    for (const vm::TextHolders::Run& run : holding_.holders->runs(text)) {
      std::vector<std::string> readers;
      for (const vm::HolderId id : run.holders)
        if (is_working_[id]) readers.push_back(names_[id]);
      report.add({flow_->paths[text], flow_->sizes[text], std::exchange(begin, run.end), run.end, std::move(readers)});
    }
  }
  return report.text();
}

}  // namespace m31::runtime
