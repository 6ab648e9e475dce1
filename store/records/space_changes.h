// The changes that add, alter and drop spaces, and that set the defaults for new ones. The state machine applies them.
// `failures_max` is that of the entry.
#pragma once

#include <optional>

#include "store/entry.h"
#include "store/records/catalogue.h"

namespace m31::store {

// Returns nothing if there is no space of that name. Otherwise it returns the space, if it has or has had the wanted
// definition, or an error that shows the difference.
std::optional<Result<Space>> existing_space(const Catalogue& catalogue, const AddSpace& wanted);
Result<void> add_space(Tables& tables, const Catalogue& catalogue, const AddSpace& change, std::uint32_t failures_max);

// Returns the space with the alteration made, or nothing if it has been made already.
Result<std::optional<Space>> altered_space(const Catalogue& catalogue, const AlterSpace& change,
                                           std::uint32_t failures_max, Rules rules = Rules::present);
Result<void> alter_space(Tables& tables, const Catalogue& catalogue, const AlterSpace& change, std::uint64_t stamp,
                         std::uint32_t failures_max, Rules rules);
Result<void> widen_space(Tables& tables, const Catalogue& catalogue, const WidenSpace& change);

// Removes a space with its records, history, labels, index and feed. Returns whether it existed.
Result<bool> drop_space(Tables& tables, const Catalogue& catalogue, const std::string& name);

// Returns the refusal to drop a space that a tag or a branch may show.
Error pinned_history_of(const KnownSpace& space);

Result<void> set_defaults(Tables& tables, const SetDefaults& change, std::uint32_t failures_max);

}  // namespace m31::store
