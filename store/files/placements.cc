#include "store/files/placements.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "store/lmdb/formats.h"
#include "store/records/labels.h"

namespace m31::store {
namespace {

constexpr std::string_view placements_row = "P";
constexpr std::size_t placement_bytes_max = 8192;

struct StoredCondition {
  std::string name, value;
  std::uint32_t comparison = 0;
  auto operator<=>(const StoredCondition&) const = default;
  auto fields() { return std::tie(name, value, comparison); }
};

struct StoredPlacement {
  std::string pattern;
  std::vector<StoredCondition> conditions;  // They are sorted, so that rules for the same files are equal.
  std::uint32_t failures = 0;
  std::string on;
  auto fields() { return std::tie(pattern, conditions, failures, on); }
};

Result<StoredPlacement> stored_form(const Placement& rule) {
  StoredPlacement stored{.pattern = rule.pattern, .failures = rule.failures, .on = rule.on};
  for (const Condition& condition : rule.conditions) {
    const Label label{condition.attribute, condition.value};
    if (auto fault = fault_of_labels({&label, 1})) return std::unexpected(std::move(*fault));
    stored.conditions.push_back({.name = label.name, .comparison = static_cast<std::uint32_t>(condition.comparison)});
    data::encode(types::basic(types::TypeKind::any), label.value, stored.conditions.back().value);
  }
  std::ranges::sort(stored.conditions);
  return stored;
}

std::vector<StoredPlacement> stored_placements(Tables& tables) {
  const auto bytes = tables.get(Database::meta, placements_row);
  auto rules = bytes ? codec::decode<std::vector<StoredPlacement>>(*bytes) : std::vector<StoredPlacement>();
  if (!rules) tables.damaged("the rules of fs.place are malformed");
  return std::move(rules).value_or(std::vector<StoredPlacement>());
}

bool erase_same(std::vector<StoredPlacement>& rules, const StoredPlacement& rule) {
  return 0 < std::erase_if(rules, [&](const StoredPlacement& each) {
           return each.pattern == rule.pattern && each.conditions == rule.conditions;
         });
}

}  // namespace

std::vector<Placement> read_placements(Tables& tables) {
  std::vector<Placement> rules;
  for (const StoredPlacement& stored : stored_placements(tables)) {
    Placement& rule =
        rules.emplace_back(Placement{.pattern = stored.pattern, .failures = stored.failures, .on = stored.on});
    for (const StoredCondition& condition : stored.conditions) {
      std::string_view bytes = condition.value;
      auto value = data::decode(types::basic(types::TypeKind::any), bytes, decoded_bytes_max);
      if (value && condition.comparison <= static_cast<std::uint32_t>(Comparison::greater_equal))
        rule.conditions.push_back({condition.name, std::move(*value), static_cast<Comparison>(condition.comparison)});
      else
        tables.damaged("a rule of fs.place is malformed");
    }
  }
  return rules;
}

Result<void> add_placement(Tables& tables, const Placement& rule) {
  const auto refuse = [](const std::string& why) { return std::unexpected(Error{ErrorCode::bad_record, why}); };
  if (rule.pattern.empty() && rule.conditions.empty())
    return refuse("a rule of fs.place needs a pattern or a label; \"/**\" matches all files");
  if (rule.failures > block_failures_max)
    return refuse("a rule of fs.place can tolerate at most " + std::to_string(block_failures_max) + " failures");
  auto stored = stored_form(rule);
  if (!stored) return std::unexpected(stored.error());
  if (codec::encode(*stored).size() > placement_bytes_max)
    return refuse("a rule of fs.place can have at most " + std::to_string(placement_bytes_max) + " bytes");
  std::vector<StoredPlacement> rules = stored_placements(tables);
  erase_same(rules, *stored);
  if (rules.size() >= placements_max)
    return refuse("a store keeps at most " + std::to_string(placements_max) +
                  " rules of fs.place; remove some with fs.unplace, or select the files by a label");
  rules.push_back(std::move(*stored));
  tables.put(Database::meta, placements_row, codec::encode(rules));
  return {};
}

bool remove_placement(Tables& tables, const Placement& rule) {
  std::vector<StoredPlacement> rules = stored_placements(tables);
  const auto stored = stored_form(rule);
  if (!stored || !erase_same(rules, *stored)) return false;
  tables.put(Database::meta, placements_row, codec::encode(rules));
  return true;
}

}  // namespace m31::store
