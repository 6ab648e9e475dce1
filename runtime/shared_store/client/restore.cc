#include "runtime/shared_store/client/restore.h"

#include <fmt/format.h>

#include <filesystem>
#include <optional>
#include <span>
#include <thread>

#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/io/progress_line.h"
#include "runtime/drivers/store/store_source.h"
#include "runtime/shared_store/client/block_restore.h"
#include "runtime/shared_store/client/new_generation.h"
#include "runtime/shared_store/client/scratch_file.h"
#include "store/backup/backup.h"
#include "store/lmdb_store.h"
#include "store/result.h"

namespace m31::runtime::replication {
namespace {

constexpr std::size_t listed_paths_max = 100;
constexpr unsigned sending_rounds_max = 8;
// A member measures its room once a second.
constexpr std::chrono::milliseconds pause_between_rounds{500};
constexpr std::uint64_t readable_patience_ns = 30 * second_ns;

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

store::Result<void> refuse_unless_it_fits(const std::string& backup, const Report& founder) {
  std::error_code error;
  const std::uint64_t size_bytes = std::filesystem::file_size(backup, error);
  if (error || !founder.keeps_copies || size_bytes <= founder.free_bytes + founder.used_bytes) return {};
  return std::unexpected(store::Error{store::ErrorCode::full,
                                      "the records of the backup have " + std::to_string(size_bytes) +
                                          " bytes, which do not fit on " + printable(founder.name) +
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

void warn_of_restore(const std::string& text) { fmt::print(stderr, "m31sh: warning: {}\n", text); }

store::Result<void> with_preface(store::Result<void> result, std::string_view preface) {
  if (!result) result.error().message.insert(0, preface);
  return result;
}

// Before there is a store, an agent only starts its replica for a request, and a survey does not count as one.
store::Result<Survey> survey_without_store(Routes& routes) {
  for (const std::string& agent : routes.names().value_or(std::vector<std::string>()))
    std::ignore = Connection(routes, agent).ask(Describe{});
  return settled_survey(routes);
}

// Returns the survey of a store that may be replaced.
store::Result<Survey> survey_for_restore(Routes& routes, bool may_replace) {
  auto seen = settled_survey(routes);
  if (seen && !seen->principal())
    seen = refuse_in_minority(routes).and_then([&] { return survey_without_store(routes); });
  if (!seen) return seen;
  auto possible = refuse_without_quorum(*seen);
  if (possible && seen->principal() && !may_replace) possible = refuse_unless_empty(routes);
  if (!possible) return std::unexpected(possible.error());
  return seen;
}

// Returns a file without a name.
store::Result<Fd> write_state(store::Snapshot& backup, std::span<const store::Selection> selections) {
  std::uint64_t size_bytes = 0;
  for (unsigned i = 0; i < store::lmdb::database_count; ++i)
    store::lmdb::for_each(backup.txn, static_cast<store::Database>(i), {}, [&](auto key, auto value) {
      const auto wants = [&](const auto& each) { return each.wants(static_cast<store::Database>(i), key, value); };
      if (std::ranges::all_of(selections, wants)) size_bytes += store::lmdb::node_bytes(key.size() + value.size());
      return 0;
    });
  store::make_directory(data_directory());
  auto file = open_scratch_file(data_directory(), size_bytes);
  if (!file) return file;
  if (auto written = store::copy_selection(backup, selections, file->get()); !written)
    return std::unexpected(written.error());
  return file;
}

store::Result<void> replace_state(Routes& routes, const Survey& seen, const std::string& state,
                                  GenerationId generation) {
  const Survey::Answer* const principal = seen.principal();
  const std::string agent = principal ? principal->agent : routes.names().value_or(std::vector<std::string>(1)).front();
  if (auto fits = principal ? refuse_unless_it_fits(state, principal->description.own) : store::Result<void>(); !fits)
    return fits;
  if (auto uploaded = upload(routes, agent, state); !uploaded) return uploaded;
  const BeginGeneration order{BeginGeneration::From::upload, {generation, seen.successor().replaces}};
  return store::without_value(found_generation(routes, agent, order, seen, "m31sh"));
}

// The present store keeps all its files meanwhile.
store::Result<void> send_blocks_ahead(BlockRestore& blocks, bool may_misplace) {
  if (!blocks.misplaced_files().empty() && !may_misplace)
    return std::unexpected(store::Error{
        store::ErrorCode::denied,
        "no member that answers fits the `on:` of the rules of these files:" + listed_paths(blocks.misplaced_files()) +
            "\ntry: start such a member, or pass --anywhere to let other members keep them"});
  if (const auto lost = blocks.files_without_copy(false); !lost.empty())
    warn_of_restore(
        "neither the backup nor a member that answers has the bytes of these files, so they will be unreadable:" +
        listed_paths(lost));
  if (blocks.count_short_of_room() > 0)
    warn_of_restore(fmt::format("{} of the blocks will have too few copies, because the disks are too small",
                                blocks.count_short_of_room()));
  if (auto sent = blocks.send(); !sent) return sent;
  if (blocks.has_unsent())
    warn_of_restore(
        "the disks have no room for the files of both stores, so files that the backup lacks are deleted for good");
  return {};
}

// The holders take a moment to offer the last blocks to their rows.
store::Result<void> await_readable(Routes& routes, const std::vector<std::string>& lost) {
  Connection connection(routes);
  std::uint64_t fewest = UINT64_MAX;
  for (std::uint64_t progressed_ns = 0;; std::this_thread::sleep_for(std::chrono::nanoseconds(tick_ns))) {
    auto plan = connection.read(queries::PlanBlocks{}, Consistency::linearizable);
    if (!plan) return std::unexpected(plan.error());
    std::erase_if(plan->unreadable_files,
                  [&](const std::string& path) { return std::ranges::binary_search(lost, path); });
    if (plan->unreadable_files.empty()) return {};
    if (plan->tally.unreadable < fewest) fewest = plan->tally.unreadable, progressed_ns = monotonic_ns();
    if (monotonic_ns() >= progressed_ns + readable_patience_ns)
      return std::unexpected(store::Error{store::ErrorCode::unavailable,
                                          "no member has these files:" + listed_paths(plan->unreadable_files)});
  }
}

// Some blocks may not have had room, and the former store may have deleted others that it had no more use for.
store::Result<void> send_remaining_blocks(Routes& routes, BlockRestore& blocks) {
  store::Result<void> done;
  for (unsigned round = 0; round < sending_rounds_max; ++round, std::this_thread::sleep_for(pause_between_rounds)) {
    const auto seen = settled_survey(routes);
    if (!seen) return std::unexpected(seen.error());
    done = blocks.prepare(*seen);
    if (done && seen->principal()) done = blocks.make_room(seen->principal()->description.own.generation.id);
    if (done) done = blocks.send();
    if (done && !blocks.has_unsent()) break;
  }
  return done.and_then([&] { return await_readable(routes, blocks.files_without_copy(false)); });
}

}  // namespace

std::string listed_paths(const std::vector<std::string>& paths) {
  std::string text;
  for (std::size_t i = 0; i < std::min(paths.size(), listed_paths_max); ++i) text += "\n  " + printable(paths[i]);
  return paths.size() <= listed_paths_max ? text
                                          : fmt::format("{}\n  and {} more", text, paths.size() - listed_paths_max);
}

store::Result<void> restore_shared(Routes& routes, const std::string& backup, bool may_replace,
                                   const SpreadChoice& choice, bool may_misplace) {
  auto seen = survey_for_restore(routes, may_replace);
  if (!seen) return std::unexpected(seen.error());
  auto source = store::Snapshot::open(backup);
  if (!source) return std::unexpected(source.error());
  const GenerationId generation = seen->successor().id;
  ShardRestore shards(routes, *source);
  if (auto chosen = shards.choose_spaces(choice); !chosen) return chosen;
  std::optional<BlockRestore> blocks;
  if (source->txn.entry_count(store::Database::objects) > 0) blocks.emplace(routes, *source);
  if (!blocks && !shards.has_spaces()) return replace_state(routes, *seen, backup, generation);

  auto sent = shards.has_spaces() ? shards.prepare(*seen) : store::Result<void>();
  if (sent && blocks) sent = blocks->prepare(*seen).and_then([&] { return send_blocks_ahead(*blocks, may_misplace); });
  if (sent) sent = shards.send(generation);
  if (!sent) return with_preface(sent, "nothing was restored, because ");
  std::vector<store::Selection> selections;
  if (blocks) selections.push_back(blocks->state_rows());
  if (shards.has_spaces()) selections.push_back(shards.state_rows());
  const auto state = write_state(*source, selections);
  if (!state) return std::unexpected(state.error());

  seen = survey_for_restore(routes, may_replace);  // Sending may have taken hours.
  if (!seen) return std::unexpected(seen.error());
  auto replaced = replace_state(routes, *seen, "/proc/self/fd/" + std::to_string(state->get()), generation);
  if (!replaced && blocks && blocks->has_unsent())
    replaced.error().message += "\nRepeat the restore then, because some files have not been sent.";
  if (!replaced || !blocks || !blocks->has_blocks()) return replaced;
  return with_preface(send_remaining_blocks(routes, *blocks),
                      "the records were restored, but not all files, so repeat the restore: ");
}

}  // namespace m31::runtime::replication
