// A store, or a backup of one, as it is at one moment. Others go on writing, but cannot reuse pages while it lives.
#pragma once

#include <memory>
#include <string>

#include "store/lmdb/lmdb.h"
#include "store/records/catalogue.h"

namespace m31::store {

struct Snapshot {
  // `path`: the directory of a store, or the file of a backup. Makes none.
  static Result<Snapshot> open(const std::string& path);

  std::shared_ptr<lmdb::Environment> environment;
  lmdb::Transaction txn;
  Catalogue catalogue;
};

}  // namespace m31::store
