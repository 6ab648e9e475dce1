#include "runtime/execution/lineage/session_origins.h"

#include <algorithm>

#include "kernel/checker/numbered_results.h"

namespace m31::runtime::lineage {
namespace {

constexpr unsigned chained_cells_max = 1000;

}  // namespace

std::shared_ptr<CellReads> SessionOrigins::begin_cell(const types::Checked& checked, std::uint32_t generation) {
  if (!checked.changed.empty()) replaced_.emplace_back();
  for (const std::string& name : checked.changed)
    if (const auto known = origins_.find(name); known != origins_.end()) replaced_.back().insert(*known);
  if (replaced_.size() > types::undo_steps_max) replaced_.pop_front();
  for (const std::string_view name : checked.forgotten) origins_.erase(std::string(name));
  if (checked.undoes && !replaced_.empty()) {
    for (auto& [name, origin] : replaced_.back()) origins_[name] = std::move(origin);
    replaced_.pop_back();
  }

  CellReads::Facts facts{.function = checked.cell, .generation = generation};
  const auto remember = [&](std::string_view symbol) {
    const auto known = origins_.find(symbol);
    if (known == origins_.end()) return;
    VariableOrigin& origin = facts.earlier.insert(*known).first->second;
    const unsigned depth = origin.cell ? origin.cell->depth() + 1 : 0;
    if (depth > chained_cells_max)
      origin = {};
    else
      facts.depth = std::max(facts.depth, depth);
  };
  std::ranges::for_each(checked.cell->globals, remember);
  std::ranges::for_each(checked.defined, remember, &types::GlobalBinding::symbol);
  return running_ = std::make_shared<CellReads>(std::move(facts));
}

void SessionOrigins::end_cell(const types::Checked& checked, const Ending& ending) {
  const std::shared_ptr<CellReads> cell = std::exchange(running_, nullptr);
  if (checked.cell->is_last_cell) return;
  std::vector<std::string_view> symbols;
  for (const auto& [symbol, type, has_mark] : checked.defined) {
    if (ending.has_failed && !ending.has_assigned(symbol)) continue;
    const std::uint64_t number = std::ranges::count(checked.changed, symbol) > 0 ? 0 : types::result_number(symbol);
    symbols.push_back(number > 0 ? "_" : symbol);
    origins_[std::string(symbol)] = {cell, std::string(symbols.back())};
    if (number <= types::result_cells_max) continue;
    std::erase_if(origins_, [&](const auto& each) {
      return each.second.symbol == "_" && each.first != "_" &&
             types::result_number(each.first) + types::result_cells_max <= number;
    });
  }
  if (!cell) return;
  cell->end(ending.has_failed);
  if (!ending.has_fibrils && !symbols.empty()) cell->keep_only(symbols);
}

}  // namespace m31::runtime::lineage
