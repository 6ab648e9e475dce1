// The values of dropped attributes in earlier versions of records. Dropping an attribute rewrites no record, so every
// version that was written before still has its value.
#pragma once

#include "store/records/catalogue.h"

namespace m31::store {

// See Store::dropped_values.
Result<std::vector<std::vector<Label>>> read_dropped_values(Tables& tables, const Catalogue& catalogue,
                                                            const std::vector<KeyInView>& records);

}  // namespace m31::store
