// ContentCache: the inputs and outputs of tasks that an agent keeps, by the hashes of their contents. An entry is a
// folder with the `data` and its `stamp`, which reveals whether a program has changed the data since. The modification
// time of the folder is that of its last use.
//
// These functions block. Several processes may use the cache at once.
#pragma once

#include <filesystem>
#include <string>

#include "runtime/drivers/driver.h"

namespace m31::runtime {

class ContentCache {
 public:
  static std::expected<ContentCache, Failure> open();  // It also removes old entries now and then.

  std::string find(const std::string& hash) const;  // Returns where the data lie, or an empty string.
  // Returns a new path at which data can be put. `admit` then makes an entry of them, and returns their new place.
  std::expected<std::string, Failure> make_room() const;
  std::expected<std::string, Failure> admit(const std::filesystem::path& data, const std::string& hash) const;

 private:
  explicit ContentCache(std::filesystem::path folder) : folder_(std::move(folder)) {}
  void remove_old_entries() const;

  std::filesystem::path folder_;
};

}  // namespace m31::runtime
