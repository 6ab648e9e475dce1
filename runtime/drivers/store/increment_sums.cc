#include "runtime/drivers/store/increment_sums.h"

#include <algorithm>
#include <atomic>
#include <future>

#include "kernel/base/ensure.h"
#include "runtime/drivers/store/fs_call.h"
#include "runtime/drivers/store/increments.h"

namespace m31::runtime {
namespace {

constexpr std::size_t entries_per_thread_min = 16'384;  // Adding them up takes far longer than starting a thread.

using Commands = std::vector<store::Command>;

std::optional<Commands> sum_of_part(const std::vector<store::Space>& spaces, std::span<const StoreWrite* const> writes,
                                    std::size_t part, WriteBuffer& sums) {
  std::vector<std::uint16_t> counts;
  for (const StoreWrite* write : writes) sums.add_part(*write->flush.increments, part, &counts);
  auto commands = commands_of(spaces, sums.take());
  if (!commands) return std::nullopt;
  ENSURE(commands->size() == counts.size());
  for (std::size_t i = 0; i < counts.size(); ++i) {
    (*commands)[i].writes = counts[i];
    (*commands)[i].author = store::no_author;
  }
  return std::move(*commands);
}

}  // namespace

bool can_be_summed(const std::vector<store::Space>& spaces, std::span<const Flush::Names> names) {
  return !names.empty() && std::ranges::all_of(names, [&](const Flush::Names& each) {
    return std::ranges::any_of(
        spaces, [&](const store::Space& space) { return space.name == each.name && !space.options.versioning; });
  });
}

std::optional<store::Batch> sum_of_increments(const std::vector<store::Space>& spaces,
                                              std::span<const StoreWrite* const> writes, unsigned threads_max) try {
  ENSURE(!writes.empty() && writes.size() <= summed_flushes_max);
  std::array<std::optional<Commands>, Increments::part_count> parts;
  std::atomic<std::size_t> next_part = 0;
  const auto sum_parts = [&] {
    WriteBuffer sums;
    for (std::size_t part = next_part++; part < parts.size(); part = next_part++)
      parts[part] = sum_of_part(spaces, writes, part, sums);
  };
  std::size_t entries = 0;
  for (const StoreWrite* write : writes) entries += write->flush.increments->entry_count();
  const std::size_t threads = std::min({entries / entries_per_thread_min, std::size_t{threads_max}, parts.size()});
  std::vector<std::future<void>> helpers;
  // If the system has no further thread, a helper is deferred, and then finds nothing left to do.
  while (helpers.size() + 1 < threads) helpers.push_back(std::async(sum_parts));
  sum_parts();
  for (std::future<void>& helper : helpers) helper.get();

  store::Batch batch{.token = writes.front()->token};
  for (const StoreWrite* write : writes.subspan(1)) batch.other_tokens.push_back(write->token);
  std::size_t count = 0;
  for (const std::optional<Commands>& part : parts) count += part ? part->size() : 0;
  batch.commands.reserve(count);
  for (std::optional<Commands>& part : parts) {
    if (!part) return std::nullopt;
    std::ranges::move(*part, std::back_inserter(batch.commands));
    part.reset();
  }
  return batch;
} catch (const std::bad_alloc&) {
  return std::nullopt;
}

}  // namespace m31::runtime
