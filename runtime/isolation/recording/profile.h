// Profile: how long a program ran in each function. A profiled fibril runs in many short slices, and the time of each
// is added to the functions in which it ended. An agent fills a Profile of its own for each turn.
//
// Thread: any.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <tuple>
#include <vector>

#include "kernel/vm/fibril.h"

namespace m31::runtime {

inline constexpr std::int64_t profiled_fuel = 1'000;  // It lasts for some microseconds.

struct ProfileRow {
  std::string identity, function, line;
  std::uint64_t own_ns = 0, total_ns = 0;
  auto fields() { return std::tie(identity, function, line, own_ns, total_ns); }
};

class Profile {
 public:
  void add(const std::vector<vm::FrameInfo>& frames, std::uint64_t ns);  // The innermost frame comes first.
  void merge(const std::vector<ProfileRow>& rows);
  std::vector<ProfileRow> rows() const;  // The longest own times come first.

 private:
  using ByIdentity = std::map<std::string, ProfileRow>;
  static void add_row(ByIdentity& rows, const ProfileRow& row);

  mutable std::mutex mutex_;
  std::map<const core::FnInstance*, ProfileRow> functions_;
  ByIdentity merged_;
};

}  // namespace m31::runtime
