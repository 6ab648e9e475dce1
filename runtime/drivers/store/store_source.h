// StoreSource: the store that the drivers `fs` and `stored` of a node use, before it is opened. Thread: any.
#pragma once

#include <memory>
#include <string>

#include "runtime/base/io/own_folders.h"
#include "store/files/file_store.h"
#include "store/store.h"

namespace m31::runtime {

class StoreSource {
 public:
  virtual ~StoreSource() = default;
  virtual std::string name() const = 0;
  // Returns false if opening it would create it, which a mere look must not do.
  virtual bool may_exist() const = 0;
  virtual store::Result<std::unique_ptr<store::Store>> open() = 0;
  virtual store::Result<std::unique_ptr<store::FileStore>> open_files() = 0;
};

// An empty `directory` stands for the default one.
std::shared_ptr<StoreSource> local_store_source(const std::string& directory);

// Returns $XDG_DATA_HOME/m31/store, or nothing if there is no home.
std::string default_store_directory();

}  // namespace m31::runtime
