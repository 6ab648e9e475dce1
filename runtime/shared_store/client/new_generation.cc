#include "runtime/shared_store/client/new_generation.h"

#include <fmt/format.h>

#include <filesystem>
#include <thread>

#include "runtime/concurrency/event_count.h"
#include "runtime/drivers/store/store_source.h"
#include "runtime/io/progress_line.h"
#include "runtime/shared_store/client/copy_tally.h"
#include "runtime/shared_store/client/scratch_file.h"
#include "store/backup/backup.h"
#include "store/lmdb_store.h"
#include "store/result.h"

namespace m31::runtime::replication {
namespace {

// These are times without any progress. The leader first writes a snapshot, which shows none and takes time by its
// size.
constexpr std::uint64_t spare_copies_patience_ns = 5 * second_ns, needed_copies_patience_ns = 30 * second_ns;
constexpr std::uint64_t snapshot_patience_ns_per_byte = 100;

std::size_t count_agents(Routes& routes) { return routes.names().value_or(std::vector<std::string>()).size(); }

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

store::Result<void> refuse_without_quorum(const Survey& seen) {
  const Survey::Answer* const principal = seen.principal();
  if (!principal || seen.has_leader() || is_beyond_quorum(principal->description.own, principal->description.heard))
    return {};
  return std::unexpected(store::Error{store::ErrorCode::unavailable,
                                      "the shared store has no quorum; " + std::string(restore_needs_quorum)});
}

// No replica that answers has a store, but a majority of the members could have one.
store::Result<void> refuse_in_minority(Routes& routes) {
  const std::vector<std::string> silent = await_keepers(routes);
  if (silent.empty() || silent.size() < count_agents(routes)) return {};
  return std::unexpected(store::Error{
      store::ErrorCode::unavailable,
      fmt::format(
          "nothing was restored, because there is no quorum without {}, which may keep the shared store\ntry: start "
          "their agents; if they are gone for good, run `m31d remove` for each, or see `m31d store recover`",
          fmt::join(silent, ", "))});
}

store::Result<void> refuse_unless_empty(Routes& routes) {
  Connection connection(routes);
  const auto spaces = connection.read(queries::Spaces{}, Consistency::linearizable);
  if (!spaces) return std::unexpected(spaces.error());
  const auto files = connection.read(queries::ListFiles{"/"}, Consistency::linearizable);
  if (files && files->empty() && spaces->empty()) return {};
  return std::unexpected(store::Error{store::ErrorCode::conflict,
                                      "the shared store is not empty\ntry: add --replace to overwrite its contents"});
}

// Large files only become blocks once the backup is the state of a replica.
store::Result<void> refuse_unless_it_fits(const std::string& backup, const Report& founder) {
  std::error_code error;
  const std::uint64_t size_bytes = std::filesystem::file_size(backup, error);
  if (error || !founder.keeps_copies || size_bytes <= founder.free_bytes + founder.used_bytes) return {};
  return std::unexpected(store::Error{store::ErrorCode::full,
                                      "the backup has " + std::to_string(size_bytes) + " bytes, which do not fit on " +
                                          printable(founder.name) +
                                          "\ntry: make room there for a while, for instance with a larger --disk"});
}

store::Result<void> upload(Routes& routes, const std::string& agent, const std::string& backup) {
  std::error_code error;
  const std::filesystem::path data = std::filesystem::is_directory(backup, error) ? backup + "/data.mdb" : backup;
  const std::uint64_t backup_bytes = std::filesystem::file_size(data, error);
  store::make_directory(data_directory());
  const auto file = open_scratch_file(data_directory(), error ? 0 : backup_bytes);
  if (!file) return std::unexpected(file.error());
  if (auto copied = store::back_up(backup, file->get()); !copied) return copied;
  const auto size_bytes = static_cast<std::uint64_t>(::lseek(file->get(), 0, SEEK_END));
  Connection connection(routes, agent);
  ProgressLine progress("sending");
  std::string bytes(piece_bytes, '\0');
  for (std::uint64_t at = 0;;) {
    const ssize_t count = ::pread(file->get(), bytes.data(), bytes.size(), static_cast<off_t>(at));
    if (count < 0) return scratch_file_error();
    if (count == 0) return {};
    const auto size = static_cast<std::size_t>(count);
    if (const auto sent = connection.ask(UploadBackup{at, bytes.substr(0, size)}); !sent)
      return std::unexpected(sent.error());
    at += size;
    progress.show(at, size_bytes);
  }
}

}  // namespace

store::Result<std::uint32_t> found_generation(Routes& routes, const std::string& agent, BeginGeneration::From from,
                                              const Survey& before, std::string_view program) {
  const Survey::Answer* const principal = before.principal();
  const auto old_voters = principal ? std::ranges::count_if(principal->description.own.seats, &Seat::votes) : 0;
  const auto old_failures = static_cast<std::uint32_t>(std::max<std::ptrdiff_t>(old_voters - 1, 0) / 2);
  const auto keepers =
      static_cast<std::uint32_t>(std::max<std::size_t>(count_keepers(before, count_agents(routes)), 1));
  const std::uint32_t failures = std::min(old_failures, (keepers - 1) / 2);
  const Generation generation = before.successor();
  if (auto begun = begin_generation(routes, agent, {from, generation}); !begun) return std::unexpected(begun.error());
  const CopyTally tally = await_copies(routes, generation.id, failures);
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

store::Result<void> restore_shared(Routes& routes, const std::string& backup, bool may_replace) {
  auto seen = settled_survey(routes);
  if (seen && !seen->principal())
    seen = store::and_then(refuse_in_minority(routes), [&] { return settled_survey(routes); });
  if (!seen) return std::unexpected(seen.error());
  if (auto possible = refuse_without_quorum(*seen); !possible) return possible;
  const Survey::Answer* const principal = seen->principal();
  if (auto empty = principal && !may_replace ? refuse_unless_empty(routes) : store::Result<void>(); !empty)
    return empty;
  const std::string agent = principal ? principal->agent : routes.names().value_or(std::vector<std::string>(1)).front();
  if (auto fits = principal ? refuse_unless_it_fits(backup, principal->description.own) : store::Result<void>(); !fits)
    return fits;
  if (auto uploaded = upload(routes, agent, backup); !uploaded) return uploaded;
  return store::without_value(found_generation(routes, agent, BeginGeneration::From::upload, *seen, "m31sh"));
}

}  // namespace m31::runtime::replication
