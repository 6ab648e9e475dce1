#include "runtime/shared_store/protocol/levels.h"

#include "runtime/shared_store/protocol/store_formats.h"

namespace m31::runtime::replication {
namespace {

// New kinds of changes are appended to the variant, so each level knows a prefix of it.
constexpr std::size_t changes_of_level_1 = 20, changes_of_blocks_level = 27, changes_of_sessions_level = 31,
                      changes_of_authors_level = 32, changes_of_services_level = 33, changes_of_shards_level = 35,
                      changes_of_cases_level = 36;
static_assert(std::is_same_v<std::variant_alternative_t<changes_of_level_1, store::Change::variant>, store::Place>);
static_assert(
    std::is_same_v<std::variant_alternative_t<changes_of_blocks_level, store::Change::variant>, store::AdoptSession>);
static_assert(
    std::is_same_v<std::variant_alternative_t<changes_of_sessions_level, store::Change::variant>, store::NameAuthors>);
static_assert(std::variant_size_v<store::Change::variant> == changes_of_cases_level, "a new change needs a new level");

}  // namespace

std::uint32_t level_needed_by(std::span<const store::Change> changes) {
  std::size_t newest = 0;
  for (const store::Change& change : changes) newest = std::max(newest, change.index());
  if (newest >= changes_of_shards_level) return cases_level;
  if (newest >= changes_of_services_level) return shards_level;
  if (newest >= changes_of_authors_level) return services_level;
  if (newest >= changes_of_sessions_level) return authors_level;
  return newest >= changes_of_blocks_level ? sessions_level : newest >= changes_of_level_1 ? blocks_level : 1;
}

Write write_of(const std::vector<store::Change>& changes) {
  return {.level = level_needed_by(changes), .changes = codec::encode(changes)};
}

}  // namespace m31::runtime::replication
