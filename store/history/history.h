// The versions of one record, the newest first: its row in a branch, the present record, and the rows of `h`.
#pragma once

#include <string>

#include "store/lmdb/tables.h"
#include "store/records/known_space.h"

namespace m31::store {

// Decodes a stored record or tombstone. If it is damaged, that is noted in `tables`.
Version version_of(Tables& tables, const KnownSpace& space, std::string_view stored);

// `from` is empty, or the `next` of the page before. The last page has an empty `next`.
Result<Versions> read_history(Tables& tables, const KnownSpace& space, const data::Datum& key, const std::string& from,
                              const View& view);

}  // namespace m31::store
