#include "runtime/shared_store/client/new_generation.h"

#include <fmt/format.h>

#include <thread>

#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/io/progress_line.h"
#include "runtime/shared_store/client/copy_tally.h"

namespace m31::runtime::replication {
namespace {

// These are times without any progress. The leader first writes a snapshot, which shows none and takes time by its
// size.
constexpr std::uint64_t spare_copies_patience_ns = 5 * second_ns, needed_copies_patience_ns = 30 * second_ns;
constexpr std::uint64_t snapshot_patience_ns_per_byte = 100;

std::string failures_text(std::uint32_t count) {
  return fmt::format("{} {}", count, count == 1 ? "failure" : "failures");
}

// Returns the last tally, which is complete unless the copies have stopped making progress.
CopyTally await_copies(Routes& routes, GenerationId generation, std::uint32_t failures) {
  ProgressLine progress("copying");
  CopyTally last;
  for (std::uint64_t progressed_ns = monotonic_ns();; std::this_thread::sleep_for(std::chrono::nanoseconds(tick_ns))) {
    const auto seen = survey(routes);
    const auto now = seen ? tally_copies(*seen, generation, count_agents(routes)) : std::nullopt;
    if (now && (now->done_bytes > last.done_bytes || now->copies > last.copies)) progressed_ns = monotonic_ns();
    if (now) last = *now;
    const bool suffices = now && now->failures_tolerated >= std::min(failures, now->failures_wanted);
    if (suffices && last.is_complete) return last;
    progress.show(last.done_bytes, last.total_bytes);
    const std::uint64_t patience_ns =
        suffices && !last.is_copying ? spare_copies_patience_ns
                                     : needed_copies_patience_ns + last.total_bytes * snapshot_patience_ns_per_byte;
    if (monotonic_ns() >= progressed_ns + patience_ns) return now.value_or(CopyTally{});
  }
}

}  // namespace

std::size_t count_agents(Routes& routes) { return routes.names().value_or(std::vector<std::string>()).size(); }

store::Result<std::uint32_t> found_generation(Routes& routes, const std::string& agent, const BeginGeneration& order,
                                              const Survey& before, std::string_view program) {
  const Survey::Answer* const principal = before.principal();
  const auto old_voters = principal ? std::ranges::count_if(principal->description.own.seats, &Seat::votes) : 0;
  const auto old_failures = static_cast<std::uint32_t>(std::max<std::ptrdiff_t>(old_voters - 1, 0) / 2);
  const auto keepers =
      static_cast<std::uint32_t>(std::max<std::size_t>(count_keepers(before, count_agents(routes)), 1));
  const std::uint32_t failures = std::min(old_failures, (keepers - 1) / 2);
  if (auto begun = begin_generation(routes, agent, order); !begun) return std::unexpected(begun.error());
  const CopyTally tally = await_copies(routes, order.generation.id, failures);
  if (tally.copies == 0)
    return std::unexpected(store::Error{
        store::ErrorCode::unavailable,
        fmt::format(
            "the new store was begun at {}, but no leader of it answers any more\ntry: start that agent, or see "
            "`m31d store status` and `m31d store recover`",
            printable(agent))});
  if (tally.failures_tolerated < std::min(failures, tally.failures_wanted))
    return std::unexpected(store::Error{
        store::ErrorCode::unavailable,
        fmt::format(
            "the new store is in use at {}, but it tolerates {} instead of {}, because other members do not take "
            "their copies\ntry: `m31d store status`; the copying goes on by itself when they can",
            printable(agent), failures_text(tally.failures_tolerated), failures)});
  if (tally.failures_tolerated < old_failures)
    fmt::print(stderr, "{}: warning: the store now tolerates {} instead of {}, {}\n", program,
               failures_text(tally.failures_tolerated), old_failures,
               tally.failures_tolerated < tally.failures_wanted ? "until more members answer"
                                                                : "because its spaces ask for no more");
  return tally.copies;
}

}  // namespace m31::runtime::replication
