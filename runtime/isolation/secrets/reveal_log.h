// RevealLog: the last reveals of a session, and the last requests that carried a secret. Any thread may use it.
#pragma once

#include <mutex>
#include <string>
#include <vector>

#include "kernel/data/datum.h"

namespace m31::runtime {

class Sandbox;
class Secret;

class RevealLog {
 public:
  static constexpr std::size_t rows_max = 10'000, why_bytes_max = 1000;

  // `sandbox` is that of the fibril, or null.
  void add(const Secret& secret, std::string_view why, std::string fibril, std::string line, const Sandbox* sandbox);
  // Returns the result of `sys.reveals()` for code in this sandbox. `row` is the type of its items.
  data::Datum rows_for(const Sandbox* sandbox, const types::Type* row) const;

 private:
  struct Row {
    std::int64_t when_ns = 0;
    std::vector<std::string> labels;
    std::string why, fibril, line;
    std::vector<std::uint64_t> sandboxes;  // These are the ids of its sandbox and of those around that.
  };

  mutable std::mutex mutex_;
  std::vector<Row> rows_;  // Once it is full, it is a ring that begins at `oldest_`.
  std::size_t oldest_ = 0;
};

}  // namespace m31::runtime
