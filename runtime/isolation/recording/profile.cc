#include "runtime/isolation/recording/profile.h"

#include <fmt/format.h>

#include <algorithm>

#include "runtime/isolation/recording/function_names.h"

namespace m31::runtime {
namespace {

constexpr std::size_t merged_functions_max = 20'000;

}  // namespace

void Profile::add(const std::vector<vm::FrameInfo>& frames, std::uint64_t ns) {
  const std::lock_guard lock(mutex_);
  std::vector<const core::FnInstance*> seen;  // A recursive function counts once.
  for (const vm::FrameInfo& frame : frames) {
    if (!frame.function || is_internal(*frame.function) || std::ranges::count(seen, frame.function) > 0) continue;
    ProfileRow& row = functions_[frame.function];
    if (seen.empty()) row.own_ns += ns;
    row.total_ns += ns;
    seen.push_back(frame.function);
  }
}

void Profile::add_row(ByIdentity& rows, const ProfileRow& row) {
  const auto [known, is_new] = rows.try_emplace(row.identity, row);
  if (is_new) return;
  known->second.own_ns += row.own_ns;
  known->second.total_ns += row.total_ns;
}

void Profile::merge(const std::vector<ProfileRow>& rows) {
  const std::lock_guard lock(mutex_);
  for (const ProfileRow& row : rows)
    if (merged_.size() < merged_functions_max || merged_.contains(row.identity)) add_row(merged_, row);
}

std::vector<ProfileRow> Profile::rows() const {
  const std::lock_guard lock(mutex_);
  ByIdentity all = merged_;
  for (const auto& [function, times] : functions_) {
    const syntax::Source* const source = function->source.get();
    add_row(all, {function->identity, function->name,
                  source ? fmt::format("{}:{}", source->name(), source->position(function->span.begin).line) : "",
                  times.own_ns, times.total_ns});
  }
  std::vector<ProfileRow> rows;
  rows.reserve(all.size());
  for (auto& [identity, row] : all) rows.push_back(std::move(row));
  std::ranges::sort(rows, [](const ProfileRow& a, const ProfileRow& b) {
    return std::tie(b.own_ns, b.total_ns, a.function, a.line) < std::tie(a.own_ns, a.total_ns, b.function, b.line);
  });
  return rows;
}

}  // namespace m31::runtime
