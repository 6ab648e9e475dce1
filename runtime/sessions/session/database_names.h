// DatabaseNames: the tables and columns of databases, for completion. Any thread; it may wait for a server.
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/base/addresses/database_address.h"

namespace m31::runtime {

class DatabaseNames {
 public:
  using Tables = std::map<std::string, std::vector<std::string>, std::less<>>;

  // Remembers whether a variable holds an address. The text is empty for any other value than a string.
  void note_variable(const std::string& name, std::string_view text);
  // The address is a string literal with its quotes, or the name of a variable. Any failure means no tables.
  Tables tables_at(std::string_view address);

 private:
  std::mutex mutex_;  // It guards the rest.
  std::map<std::string, DatabaseAddress, std::less<>> variables_;
  std::string last_asked_;
  std::chrono::steady_clock::time_point asked_at_;
  Tables last_tables_;
};

}  // namespace m31::runtime
