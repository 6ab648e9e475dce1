// The names of services, which are rows of the database `sessions` (store/format.md).
#pragma once

#include "store/entry.h"
#include "store/lmdb/tables.h"

namespace m31::store {

Result<void> name_services(Tables& tables, const NameServices& change);
Result<std::vector<NamedService>> read_services(Tables& tables, const std::string& name);

}  // namespace m31::store
