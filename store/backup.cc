#include "store/backup.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "store/files.h"
#include "store/lmdb_store.h"
#include "store/snapshot.h"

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

// Processes keep what they know of spaces, so one catalogue must be the beginning of the other.
bool have_same_spaces(const Catalogue& a, const Catalogue& b) {
  for (std::size_t i = 0; i < std::min(a.spaces().size(), b.spaces().size()); ++i) {
    const Space &one = a.spaces()[i]->space, &other = b.spaces()[i]->space;
    if (one.name != other.name || !difference(one, other).empty()) return false;
  }
  return true;
}

// The rows of `m` that begin with one of these letters (store/format.md).
int replace_meta(lmdb::Transaction& from, lmdb::Transaction& to, std::string_view letters) {
  for (const char& letter : letters) {
    std::vector<std::string> keys;
    int code = lmdb::for_each(to, Database::meta, {&letter, 1}, [&](std::string_view key, std::string_view) {
      keys.emplace_back(key);
      return 0;
    });
    for (const std::string& key : keys) code = code ? code : to.remove(Database::meta, key);
    if (code == 0)
      code = lmdb::for_each(from, Database::meta, {&letter, 1},
                            [&](auto key, auto value) { return to.put(Database::meta, key, value); });
    if (code) return code;
  }
  return 0;
}

// Tokens stay, for they are of sessions that go on; and the last stamp does not go back.
int replace_contents(lmdb::Transaction& from, lmdb::Transaction& to, bool has_more_spaces) {
  for (unsigned i = 0; i < lmdb::database_count; ++i) {
    const auto database = static_cast<Database>(i);
    if (database == Database::meta) continue;
    if (const int code = to.clear(database)) return code;
    if (const int code =
            lmdb::for_each(from, database, {}, [&](auto key, auto value) { return to.append(database, key, value); }))
      return code;
  }
  const bool is_later = read_number(from, stamp_key, {}).value_or(0) > read_number(to, stamp_key, {}).value_or(0);
  return replace_meta(from, to, std::string("cug") + (has_more_spaces ? "snv" : "") + (is_later ? "l" : ""));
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
    fits = now.refresh(txn, directory) && have_same_spaces(now, source->catalogue);
    return fits ? replace_contents(source->txn, txn, source->catalogue.spaces().size() > now.spaces().size())
                : ECANCELED;
  });
  if (!fits)
    return refused(
        "its spaces differ from those of the backup; close the shells and notebooks that use it, and try again");
  return written;
}

}  // namespace

Result<void> back_up(const std::string& directory, int fd) {
  const auto source = Snapshot::open(directory);
  if (!source) return std::unexpected(source.error());
  if (const int code = source->environment->copy_to(fd)) return copy_error(code, directory, "the backup");
  return {};
}

Result<void> back_up(const std::string& directory, const std::string& file) {
  const auto source = Snapshot::open(directory);
  if (!source) return std::unexpected(source.error());
  std::string partial = file + ".partial-XXXXXX";
  const int fd = mkostemp(partial.data(), O_CLOEXEC);
  if (fd < 0) return copy_error(errno, directory, file);
  int code = source->environment->copy_to(fd);
  if (code == 0 && (fsync(fd) != 0 || rename(partial.c_str(), file.c_str()) != 0)) code = errno;
  close(fd);
  if (code == 0) code = sync_directory_of(file);
  if (code == 0) return {};
  unlink(partial.c_str());
  return copy_error(code, directory, file);
}

Result<void> restore(const std::string& backup, const std::string& directory) {
  ProcessLocks locks;
  const std::string lock_file = directory + "/lock.mdb";
  int code = make_directory(directory);
  if (code == 0) code = locks.open(lock_file, lmdb::lock_file_bytes);
  if (code) return std::unexpected(lmdb::error_of(code, "cannot write to", directory));
  if (!locks.lock_alone()) return restore_in_use(backup, directory);
  // Who waits for the lock meanwhile would trust what the lock file says of the old data. Empty, it is made anew.
  if (truncate(lock_file.c_str(), 0) != 0 || truncate(lock_file.c_str(), lmdb::lock_file_bytes) != 0)
    return copy_error(errno, backup, lock_file);
  return back_up(backup, directory + "/data.mdb");
}

}  // namespace m31::store
