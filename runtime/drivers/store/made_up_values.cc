#include "runtime/drivers/store/made_up_values.h"

#include <fmt/format.h>

#include <algorithm>

namespace m31::runtime {

void MadeUpValues::add_cell(std::uint32_t generation, const core::FnInstance& cell) {
  const std::lock_guard lock(mutex_);
  generations_.push_back(generation);
  cells_.push_back(&cell);
}

void MadeUpValues::note(const std::string& space, code::RecordField field) {
  const std::lock_guard lock(mutex_);
  if (std::ranges::count(made_up_, field, &MadeUp::field) == 0) made_up_.push_back({space, field});
  has_any_.store(true, std::memory_order_release);
}

std::string MadeUpValues::find_refusal(std::uint32_t generation) {
  const std::lock_guard lock(mutex_);
  const std::size_t count = std::ranges::upper_bound(generations_, generation) - generations_.begin();
  for (MadeUp& each : made_up_) {
    const auto [verdict, is_new] = each.is_harmful.try_emplace(generation);
    if (is_new) verdict->second = code::can_influence_write(std::span(cells_).first(count), each.field);
    if (!verdict->second) continue;
    return fmt::format(
        "space {0}: nothing was written, because this program's writes can depend on {1}, which was dropped and "
        "reads as zero; stop using {1}, or read its old values from a tag or from fs.history",
        each.space, each.field.record->names[each.field.index]);
  }
  return {};
}

}  // namespace m31::runtime
