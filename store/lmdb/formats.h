// The formats of a store, and the rows whose keys depend on the format (store/format.md).
#pragma once

#include <cstdint>
#include <string_view>

#include "store/lmdb/tables.h"

namespace m31::store {

inline constexpr std::uint32_t store_format = 2;
// The root of a shared store has this format while it has a spread space, which older programs would show as empty.
inline constexpr std::uint32_t spread_format = 3;

// Returns 0 for a store that has just been created. A format that this program does not know is a failure of `tables`.
std::uint64_t format_of(Tables& tables);
// Gives a new store, or one of format 1, the present format. Older programs that have it open fail from then on.
void raise_format(Tables& tables);

// These return the keys of the last stamp and of the catalogue's version.
inline std::string_view stamp_key(std::uint64_t format) { return format >= 2 ? "L" : "l"; }
inline std::string_view version_key(std::uint64_t format) { return format >= 2 ? "V" : "v"; }
inline std::uint64_t last_stamp(Tables& tables) { return tables.number(stamp_key(format_of(tables))); }
// Makes every process read the spaces again.
void note_catalogue_change(Tables& tables);

// The rows of `m` that only a replica of a shared store has begin with these letters. Backups leave them out.
inline constexpr std::string_view applied_row = "a", client_rows = "q", grant_rows = "p", keep_dead_row = "K",
                                  fence_row = "F", spread_default_row = "I";
// These letters begin the rows that mark a spread space in a root, and one that was spread in a backup.
inline constexpr char spread_space_rows = 'U', once_spread_rows = 'W';
bool is_replica(const lmdb::Transaction& txn);
void remove_replica_rows(Tables& tables);

}  // namespace m31::store
