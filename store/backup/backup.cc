#include "store/backup/backup.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "store/backup/snapshot.h"
#include "store/files/files.h"
#include "store/history/watch_feed.h"
#include "store/lmdb/formats.h"
#include "store/lmdb_store.h"
#include "store/sessions/session_rows.h"

namespace m31::store {
namespace {

using lmdb::Database;

std::unexpected<Error> copy_error(int code, const std::string& from, const std::string& to) {
  if (code < 0) return std::unexpected(lmdb::error_of(code, "cannot copy", from));
  return std::unexpected(Error{ErrorCode::io, "cannot write " + to + ": " + std::strerror(code)});
}

int sync_directory_of(const std::filesystem::path& file) {
  const int fd = open(file.has_parent_path() ? file.parent_path().c_str() : ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return 0;  // it may be written to, but not read
  const int code = fsync(fd) == 0 ? 0 : errno;
  close(fd);
  return code;
}

// Running programs know spaces and attributes by their numbers, so those must mean the same in both.
bool have_same_spaces(const Catalogue& a, const Catalogue& b) {
  for (std::size_t i = 0; i < std::min(a.slots().size(), b.slots().size()); ++i) {
    const std::vector<Space>&one = a.slots()[i]->definitions, &other = b.slots()[i]->definitions;
    for (std::size_t j = 0; j < std::min(one.size(), other.size()); ++j)
      if (one[j].name != other[j].name || !difference(one[j], other[j]).empty()) return false;
  }
  return true;
}

// The rows of `m` that begin with one of these letters (store/format.md).
void replace_meta(Tables& from, Tables& to, std::string_view letters) {
  for (const char& letter : letters) {
    to.remove_all(Database::meta, {&letter, 1});
    from.each(Database::meta, {&letter, 1}, {}, [&](auto key, auto value) {
      to.put(Database::meta, key, value);
      return true;
    });
  }
}

// The stamp does not go back, and it moves on, so that nobody takes the restored store for the one that they have read.
void mark_restored(Tables& tables, std::uint64_t stamp_of_backup) {
  reset_feed(tables);
  end_all_sessions(tables);
  tables.set_number(stamp_key(format_of(tables)),
                    std::max({last_stamp(tables) + 1, stamp_of_backup + 1, wall_clock_ns()}));
}

// Tokens stay, for they are of sessions that go on.
int replace_contents(Snapshot& source, Tables& to, const Catalogue& now) {
  for (unsigned i = 0; i < lmdb::database_count; ++i) {
    const auto database = static_cast<Database>(i);
    if (database == Database::meta || database == Database::changes || database == Database::sessions) continue;
    if (const int code = to.txn().clear(database)) return code;
    if (const int code = lmdb::for_each(source.txn, database, {},
                                        [&](auto key, auto value) { return to.txn().append(database, key, value); }))
      return code;
  }
  Tables from(source.txn);
  const std::size_t restored = source.catalogue.slots().size();
  const std::uint64_t branches = std::max(from.number("n/branch"), to.number("n/branch"));
  replace_meta(from, to, restored > now.slots().size() ? "BDHPWbcdghikrusn" : "BDHPWbcdghikru");
  if (branches > 0) to.set_number("n/branch", branches);
  for (std::size_t id = restored; id < now.slots().size(); ++id)
    if (const KnownSpace& kept = *now.slots()[id]; kept.definitions.size() > 1 || !is_plain(kept.space))
      write_definitions(to, kept.space.id, kept.definitions, kept.versioned_since);
  note_catalogue_change(to);
  mark_restored(to, last_stamp(from));
  return to.code() ? to.code() : from.failure() || to.failure() ? lmdb::unreadable : 0;
}

// A watcher that comes back with a stamp of the replaced store must not take the backup's feed for its continuation.
Result<void> end_restored_watches(const std::string& directory) {
  const auto environment = open_environment(directory, {});
  if (!environment) return std::unexpected(environment.error());
  return lmdb::write_whole(**environment, [](lmdb::Transaction& txn) {
    Tables tables(txn);
    mark_restored(tables, 0);
    return tables.code();
  });
}

Result<void> restore_in_use(const std::string& backup, const std::string& directory) {
  const auto refused = [&](const std::string& why) {
    return std::unexpected(Error{ErrorCode::conflict, "the store in " + directory + " is in use, and " + why});
  };
  auto source = Snapshot::open(backup);
  if (!source) return std::unexpected(source.error());
  auto target = open_environment(directory, {});
  if (!target) return std::unexpected(target.error());
  const LockFile uploads = LockFile::alone(upload_lock_path(**target));
  if (!uploads.is_held()) return refused("files are being stored in it; try again when that is done");
  bool fits = true;
  auto written = lmdb::write_whole(**target, [&](lmdb::Transaction& txn) {
    Catalogue now;
    Tables tables(txn);
    fits = now.refresh(txn) && have_same_spaces(now, source->catalogue);
    return fits ? replace_contents(*source, tables, now) : ECANCELED;
  });
  if (!fits)
    return refused(
        "its spaces differ from those of the backup; close the shells and notebooks that use it, and try again");
  return written;
}

// Only a directory that has a log is opened, because the store that a backup is to replace may be too damaged for that.
bool holds_replica(const std::string& directory) {
  if (access((directory + "/log/").c_str(), F_OK) != 0) return false;
  const auto present = Snapshot::open(directory);
  return present && is_replica(present->txn);
}

std::string temporary_name() {
  const char* const folder = std::getenv("TMPDIR");
  return std::string(folder && *folder ? folder : "/var/tmp") + "/m31-backup";
}

// Opens the regular file `fd` as a store, through a folder whose name begins with `scratch`. That is removed at once.
Result<void> change_in_place(int fd, std::string scratch, const CompleteCopy& change) {
  if (!mkdtemp(scratch.append("-XXXXXX").data())) return copy_error(errno, "", scratch);
  std::error_code error;
  std::filesystem::create_symlink("/proc/self/fd/" + std::to_string(fd), scratch + "/data.mdb", error);
  // A file system such as that of a USB stick has no symbolic links.
  if (error && !scratch.starts_with(temporary_name()) && rmdir(scratch.c_str()) == 0)
    return change_in_place(fd, temporary_name(), change);
  const auto environment =
      error ? copy_error(error.value(), "", scratch) : lmdb::Environment::open(scratch, OpenOptions().map_bytes);
  std::filesystem::remove_all(scratch, error);
  return environment.and_then([&](const std::shared_ptr<lmdb::Environment>& opened) -> Result<void> {
    if (auto changed = change(*opened); !changed) return changed;
    return ftruncate(fd, static_cast<off_t>(opened->used_bytes())) == 0 ? Result<void>()
                                                                        : copy_error(errno, "", scratch);
  });
}

// A replica's own rows are removed from a copy whose name begins with `scratch`, and that is copied again.
Result<void> write_backup(const Snapshot& source, int fd, const std::string& scratch, const std::string& target,
                          const CompleteCopy& complete) {
  const auto copy = [&](lmdb::Environment& environment, int to, const std::string& name) -> Result<void> {
    const int code = to < 0 ? errno : environment.copy_to(to);
    return code == 0 ? Result<void>() : copy_error(code, source.environment->directory(), name);
  };
  if (!is_replica(source.txn)) return copy(*source.environment, fd, target);
  const auto strip_and_copy = [&](lmdb::Environment& environment) {
    const auto stripped = lmdb::write_whole(environment, [](lmdb::Transaction& txn) {
      Tables tables(txn);
      remove_replica_rows(tables);
      end_all_sessions(tables);
      return tables.code();
    });
    return (stripped && complete ? complete(environment) : stripped).and_then([&] {
      return copy(environment, fd, target);
    });
  };
  std::string name = scratch + "-XXXXXX";
  const int data = mkostemp(name.data(), O_CLOEXEC);
  if (data >= 0) unlink(name.c_str());
  auto written =
      copy(*source.environment, data, name).and_then([&] { return change_in_place(data, scratch, strip_and_copy); });
  if (data >= 0) close(data);
  return written;
}

// Each transaction is small, because its pages stay in memory until it commits.
Result<void> copy_rows(Snapshot& source, Database database, std::span<const Selection> selections,
                       lmdb::Environment& to) {
  constexpr std::size_t transaction_bytes = std::size_t{16} << 20;
  std::vector<std::pair<std::string_view, std::string_view>> rows;
  std::size_t size_bytes = 0;
  Result<void> written;
  const auto write = [&] {
    if (!rows.empty())
      written = lmdb::write_whole(to, [&](lmdb::Transaction& txn) {
        for (const auto& [key, value] : rows)
          if (const int code = txn.append(database, key, value)) return code;
        return 0;
      });
    rows.clear();
    size_bytes = 0;
    return written ? 0 : ECANCELED;
  };
  int code = lmdb::for_each(source.txn, database, {}, [&](std::string_view key, std::string_view value) {
    if (!std::ranges::all_of(selections, [&](const Selection& each) { return each.wants(database, key, value); }))
      return 0;
    rows.emplace_back(key, value);
    size_bytes += key.size() + value.size() + sizeof rows[0];
    return size_bytes < transaction_bytes ? 0 : write();
  });
  if (code == 0) code = write();
  return code == 0 || !written ? written : copy_error(code, source.environment->directory(), "a copy of the backup");
}

}  // namespace

Result<void> back_up(const std::string& directory, int fd, const CompleteCopy& complete) {
  const auto source = Snapshot::open(directory);
  if (!source) return std::unexpected(source.error());
  return write_backup(*source, fd, temporary_name(), "the backup", complete);
}

Result<void> back_up(const std::string& directory, const std::string& file, const CompleteCopy& complete) {
  const auto source = Snapshot::open(directory);
  if (!source) return std::unexpected(source.error());
  std::string partial = file + ".partial-XXXXXX";
  const int fd = mkostemp(partial.data(), O_CLOEXEC);
  if (fd < 0) return copy_error(errno, directory, file);
  auto written = write_backup(*source, fd, file + ".partial", file, {});
  // The blocks may be far larger than the rest, so they are not copied twice.
  if (written && complete && is_replica(source->txn)) written = change_in_place(fd, file + ".partial", complete);
  int code = written ? 0 : ECANCELED;
  if (code == 0 && (fsync(fd) != 0 || rename(partial.c_str(), file.c_str()) != 0)) code = errno;
  close(fd);
  if (code == 0) code = sync_directory_of(file);
  if (code == 0) return {};
  unlink(partial.c_str());
  return written ? copy_error(code, directory, file) : written;
}

Result<void> rename_backup(const std::string& from, const std::string& to) {
  const int code = rename(from.c_str(), to.c_str()) == 0 ? sync_directory_of(to) : errno;
  return code == 0 ? Result<void>() : copy_error(code, from, to);
}

Result<void> write_store_file(int fd, const CompleteCopy& fill) { return change_in_place(fd, temporary_name(), fill); }

Result<void> copy_selection(Snapshot& source, std::span<const Selection> selections, int fd) {
  return write_store_file(fd, [&](lmdb::Environment& to) {
    for (unsigned i = 0; i < lmdb::database_count; ++i)
      if (auto copied = copy_rows(source, static_cast<Database>(i), selections, to); !copied) return copied;
    return lmdb::write_whole(to, [&](lmdb::Transaction& txn) {
      Tables tables(txn);
      for (const Selection& each : selections) each.complete(tables);
      return tables.code();
    });
  });
}

Result<void> restore(const std::string& backup, const std::string& directory) {
  if (holds_replica(directory))
    return std::unexpected(
        Error{ErrorCode::not_writable, directory + " is a replica of a shared store; restore with `--store shared`"});
  ProcessLocks locks;
  const std::string lock_file = directory + "/lock.mdb";
  int code = make_directory(directory);
  if (code == 0) code = locks.open(lock_file, lmdb::lock_file_bytes);
  if (code) return std::unexpected(lmdb::error_of(code, "cannot write to", directory));
  if (!locks.lock_alone()) return restore_in_use(backup, directory);
  // Who waits for the lock meanwhile would trust what the lock file says of the old data. Empty, it is made anew.
  if (truncate(lock_file.c_str(), 0) != 0 || truncate(lock_file.c_str(), lmdb::lock_file_bytes) != 0)
    return copy_error(errno, backup, lock_file);
  if (auto copied = back_up(backup, directory + "/data.mdb"); !copied) return copied;
  locks.unlock_alone();
  auto source = Snapshot::open(backup);
  return source && Tables(source->txn).has_any(Database::meta, "w") ? end_restored_watches(directory) : Result<void>();
}

}  // namespace m31::store
