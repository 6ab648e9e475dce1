// SaveLogs: the folder with the logs of a session's unfinished saves. It removes a log once neither a fibril nor a
// checkpoint needs it.
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/drivers/saving/save_log.h"

namespace m31::runtime {

class SaveLogs {
 public:
  using Paths = std::vector<std::filesystem::path>;
  explicit SaveLogs(std::filesystem::path folder) : folder_(std::move(folder)) {}

  std::shared_ptr<SaveLog> make();
  std::shared_ptr<SaveLog> named(const std::string& name);
  void remove_unknown() const;  // REQUIRES: the fibrils have been restored.
  // Returns those that nothing holds. They may be removed once the rows that have been made so far are committed.
  Paths take_unused();
  static void remove(const Paths& paths);

 private:
  const std::filesystem::path folder_;
  std::map<std::string, std::shared_ptr<SaveLog>> logs_;
};

}  // namespace m31::runtime
