#include "runtime/shared_store/replica/disk/folder.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "runtime/shared_store/client/scratch_file.h"
#include "runtime/shared_store/replica/disk/durable_files.h"
#include "store/lmdb_store.h"
#include "store/result.h"

namespace m31::runtime::replication {
namespace {

namespace fs = std::filesystem;
using store::Result;

constexpr std::string_view former_state_prefix = "replaced-";
constexpr std::size_t former_states_listed_max = 100, reason_bytes_max = 1000;

// A file that was created is only safe once the folders that lead to it are.
Result<void> sync_folders(const std::string& replica) {
  for (const fs::path& folder : {fs::path(replica) / "log", fs::path(replica), fs::path(replica).parent_path()})
    if (auto synced = sync_path(folder); !synced) return synced;
  return {};
}

Result<void> copy_file(const std::string& from, const std::string& to) {
  std::error_code error;
  return fs::copy_file(from, to, error) ? sync_path(to) : file_error("copy", from, error.value());
}

void remove_tree(const std::string& path) {
  std::error_code ignored;
  fs::remove_all(path, ignored);
}

// Returns whether the log can go on from the state. It cannot after a snapshot was installed.
bool continues(const RaftLog& log, const LogHead& head, const Applied& applied) {
  if (applied.index > head.last_index) return false;
  return applied.term == (applied.index == head.base_index ? head.base_term : log.term_at(applied.index));
}

// Makes the copy of a state in `directory` as recent as `wanted`. Each of its commits is synced.
Result<void> roll_forward(const std::string& directory, std::uint32_t level, const RaftLog& log,
                          const Applied& wanted) {
  const auto environment = store::open_environment(directory, {});
  if (!environment) return std::unexpected(environment.error());
  State state(*environment, level);
  auto summary = state.summary();
  while (summary && summary->applied.index < wanted.index && summary->applied.index >= log.head().base_index)
    summary = state.apply(log, wanted.index, [](const std::vector<EntryResult>&) {});
  if (!summary || (summary->applied.index == wanted.index && summary->applied.digest == wanted.digest))
    return store::without_value(summary);
  return std::unexpected(store::Error{store::ErrorCode::stale, "the log cannot bring the copy up to date"});
}

}  // namespace

Result<std::string> Copy::read(std::uint64_t at, std::size_t bytes_max) const {
  std::string bytes(std::min<std::uint64_t>(bytes_max, size_bytes - std::min(at, size_bytes)), '\0');
  if (!bytes.empty() && ::pread(file.get(), bytes.data(), bytes.size(), static_cast<off_t>(at)) != std::ssize(bytes))
    return file_error("read", "the copy of the store");
  return bytes;
}

bool Folder::has_state(const std::string& path) { return ::access((path + "/replica/data.mdb").c_str(), F_OK) == 0; }

void Folder::remove_leftovers() const {
  for (const char* name : {"/next", "/incoming.mdb", "/upload.mdb", "/discarded", "/compacted"})
    remove_tree(path_ + name);
}

void Folder::remove_upload() const { remove_tree(path_of(Arriving::backup)); }

Result<StateSummary> Folder::read_state() const {
  if (!has_state(path_)) return StateSummary{};
  return store::open_environment(path_ + "/replica", {}).and_then([&](const auto& environment) {
    return State(environment, level_).summary();
  });
}

Result<Disk> Folder::open(ReplicaId new_id) const {
  const std::string replica = path_ + "/replica";
  auto log = RaftLog::open(replica + "/log", usual_segment_bytes, {replica + "/watermark", boot_});
  if (!log) return std::unexpected(log.error());
  const LogHead found = log->head();
  Disk disk{*log, found};
  if (has_state(path_)) {
    const auto environment = store::open_environment(replica, {});
    auto summary = environment.and_then([&](const auto& opened) { return State(opened, level_).summary(); });
    if (!summary) return std::unexpected(summary.error());
    disk.environment = *environment;
    disk.environment->defer_last_sync();
    disk.summary = std::move(*summary);
  }
  LogHead& head = disk.head;
  const Applied& applied = disk.summary.applied;
  const bool is_foreign = head.generation != 0 && head.generation != applied.generation.id;
  if (applied.index < head.base_index || (disk.environment && (head.id == 0 || is_foreign)))
    return std::unexpected(
        store::Error{store::ErrorCode::damaged, "the log and the state in " + replica + " do not belong together"});
  if (head.id == 0) head.id = new_id;
  if (disk.environment) head.generation = applied.generation.id;
  if (!continues(*log, head, applied)) {
    head.hard.commit = head.base_index = head.last_index = applied.index;
    head.base_term = head.last_term = applied.term;
  }
  if (head.hard.term < applied.term) head.hard = {.term = applied.term, .commit = head.hard.commit};
  head.hard.commit = std::max(head.hard.commit, applied.index);
  Result<void> written;
  if (head.id != found.id || head.base_index != found.base_index) written = log->write(head, {});
  if (written && found.id == 0) written = sync_folders(replica);
  return written.transform([&] { return std::move(disk); });
}

std::vector<FormerState> Folder::former_states() const {
  std::vector<FormerState> states;
  std::error_code error;
  for (const fs::directory_entry& each : fs::directory_iterator(path_, error)) {
    if (!each.path().filename().string().starts_with(former_state_prefix) || states.size() == former_states_listed_max)
      continue;
    std::string reason(reason_bytes_max, '\0');
    reason.resize(std::ifstream(each.path() / "reason").read(reason.data(), std::ssize(reason)).gcount());
    states.push_back({each.path(), reason.substr(0, reason.find('\n'))});
  }
  std::ranges::sort(states, {}, [](const FormerState& each) { return std::pair(each.path.size(), each.path); });
  return states;
}

Result<std::string> Folder::move_aside(const std::string& reason) const {
  if (!has_state(path_)) return discard().transform([] { return std::string(); });
  for (unsigned number = 1;; ++number) {
    std::string aside = path_ + "/" + std::string(former_state_prefix) + std::to_string(number);
    if (::access(aside.c_str(), F_OK) == 0) continue;
    return rename_durably(path_ + "/replica", aside).transform([&] {
      std::ofstream(aside + "/reason") << reason << '\n';
      return std::move(aside);
    });
  }
}

Result<void> Folder::discard() const {
  if (::access((path_ + "/replica").c_str(), F_OK) != 0) return {};
  auto renamed = rename_durably(path_ + "/replica", path_ + "/discarded");
  remove_tree(path_ + "/discarded");
  return renamed;
}

Result<std::string> Folder::rescue(store::lmdb::Environment& environment) const {
  constexpr std::string_view extension = ".mdb";
  std::string path = path_ + "-rescued-XXXXXX" + std::string(extension);
  store::make_directory(fs::path(path).parent_path());
  const Fd file(::mkostemps(path.data(), extension.size(), O_CLOEXEC));
  if (file.is_open() && environment.copy_to(file.get()) == 0 && ::fsync(file.get()) == 0) return path;
  auto error = file_error("write", path);
  ::unlink(path.c_str());
  return error;
}

Result<Copy> Folder::copy(store::lmdb::Environment& environment) const {
  const auto txn = environment.read();
  if (!txn) return std::unexpected(txn.error());
  auto file = open_scratch_file(path_, environment.used_bytes());
  if (!file) return std::unexpected(file.error());
  Copy made{std::move(*file)};
  if (const int code = environment.copy_to(made.file.get()))
    return std::unexpected(store::lmdb::error_of(code, "cannot copy", environment.directory()));
  made.size_bytes = static_cast<std::uint64_t>(::lseek(made.file.get(), 0, SEEK_END));
  return made;
}

std::string Folder::path_of(Arriving file) const {
  return path_ + (file == Arriving::snapshot ? "/incoming.mdb" : "/upload.mdb");
}

Result<void> Folder::write_piece(Arriving file, std::uint64_t at, std::string_view bytes) const {
  const std::string path = path_of(file);
  const Fd to(::open(path.c_str(), O_WRONLY | O_CLOEXEC | (at == 0 ? O_CREAT | O_TRUNC : 0), 0600));
  if (!to.is_open()) return file_error("write", path);
  if (at > static_cast<std::uint64_t>(::lseek(to.get(), 0, SEEK_END))) return file_error("write", path, ESPIPE);
  if (::lseek(to.get(), static_cast<off_t>(at), SEEK_SET) < 0 || !write_all(to.get(), bytes))
    return file_error("write", path);
  // One sync of a whole large file would stall the log's own for longer than an election takes.
  ::sync_file_range(to.get(), static_cast<off_t>(at), static_cast<off_t>(bytes.size()), SYNC_FILE_RANGE_WRITE);
  return {};
}

std::uint64_t Folder::arrived_bytes(Arriving file) const {
  std::error_code error;
  const std::uint64_t size_bytes = fs::file_size(path_of(file), error);
  return error ? 0 : size_bytes;
}

Result<Applied> Folder::finish_snapshot() const {
  const std::string path = path_of(Arriving::snapshot);
  const auto environment = sync_path(path).and_then([&] { return store::lmdb::Environment::open_file(path); });
  const auto summary = environment.and_then([&](const auto& opened) { return State(opened, level_).summary(); });
  return summary.transform([](const StateSummary& read) { return read.applied; });
}

Result<void> Folder::install_snapshot() const {
  ::unlink((path_ + "/replica/lock.mdb").c_str());
  return rename_durably(path_of(Arriving::snapshot), path_ + "/replica/data.mdb");
}

void Folder::remove_compacted() const { remove_tree(path_ + "/compacted"); }

Result<void> Folder::write_compacted(store::lmdb::Environment& environment) const {
  const auto txn = environment.read();
  if (!txn) return std::unexpected(txn.error());
  const std::string directory = path_ + "/compacted", path = directory + "/data.mdb";
  remove_compacted();
  if (::mkdir(directory.c_str(), 0700) != 0) return file_error("create", directory);
  // One sync of a whole large file would stall the log's own, so each write is synced.
  const Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_DSYNC | O_CLOEXEC, 0600));
  if (!file.is_open()) return file_error("create", path);
  if (const int code = environment.copy_to(file.get()))
    return std::unexpected(store::lmdb::error_of(code, "cannot copy", environment.directory()));
  return {};
}

Result<void> Folder::install_compacted(const RaftLog& log) const {
  const std::string directory = path_ + "/compacted";
  auto done = read_state().and_then(
      [&](const StateSummary& present) { return roll_forward(directory, level_, log, present.applied); });
  if (done) done = rename_durably(directory + "/data.mdb", path_of(Arriving::snapshot));
  if (done) done = install_snapshot();
  remove_compacted();
  return done;
}

// Entries that were never committed are applied too: another replica, now lost, may have acknowledged them. A damaged
// log is applied as far as it can be read.
Result<void> Folder::apply_whole_log(const std::shared_ptr<store::lmdb::Environment>& environment) const {
  const RaftLog log = RaftLog::salvage(path_ + "/replica/log");
  const LogHead head = log.head();
  State state(environment, level_);
  auto summary = state.summary();
  if (!summary || head.generation != summary->applied.generation.id || !continues(log, head, summary->applied))
    return store::without_value(summary);
  while (summary && summary->applied.index < head.last_index && log.term_at(summary->applied.index + 1) != 0)
    summary = state.apply(log, head.last_index, [](const std::vector<EntryResult>&) {});
  return store::without_value(summary);
}

Result<std::string> Folder::begin_generation(const BeginGeneration& order, const Seat& founder,
                                             std::uint64_t clock_ns) const {
  using enum BeginGeneration::From;
  const std::string next = path_ + "/next", data = next + "/data.mdb";
  remove_tree(next);
  if (const int code = store::make_directory(next)) return file_error("create", next, code);
  Result<void> done;
  if (order.from == own_log) done = copy_file(path_ + "/replica/data.mdb", data);
  if (order.from == upload)
    done = store::lmdb::Environment::open_file(path_of(Arriving::backup)).and_then([&](const auto&) {
      return rename_durably(path_of(Arriving::backup), data).and_then([&] { return sync_path(data); });
    });
  done = done.and_then([&] { return store::open_environment(next, {}); }).and_then([&](const auto& opened) {
    if (auto applied = order.from == own_log ? apply_whole_log(opened) : Result<void>(); !applied) return applied;
    State state(opened, level_);
    const StateSummary before = (order.from == own_log ? state.summary() : read_state()).value_or(StateSummary{});
    return state.begin_generation(order, founder, before, clock_ns).and_then([&](const Applied& first) {
      const LogHead head{founder.id,  first.generation.id, {first.term, 0, first.index}, first.index, first.term,
                         first.index, first.term};
      return RaftLog::open(next + "/log").and_then([&](const RaftLog& log) { return log.write(head, {}); });
    });
  });
  auto aside = done.and_then([&] { return sync_folders(next); }).and_then([&] {
    return move_aside(order.from == own_log ? "the store was recovered here" : "the store was restored here");
  });
  return aside.and_then(
      [&](const std::string&) { return rename_durably(next, path_ + "/replica").and_then([&] { return aside; }); });
}

}  // namespace m31::runtime::replication
