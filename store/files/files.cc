#include "store/files/files.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "store/files/block_rows.h"
#include "store/records/catalogue.h"
#include "store/lmdb/key.h"
#include "store/records/labels.h"
#include "store/lmdb_store.h"
#include "store/files/placements.h"
#include "store/state_machine.h"
#include "store/lmdb/mapped_pages.h"

namespace m31::store {
namespace {

Error damaged_file(const char* what, std::string_view path, const std::string& directory) {
  return {ErrorCode::damaged, std::string(what) + (path.empty() ? "" : " (" + std::string(path) + ")") + " in the store in " + directory};
}

// Notes of one kind; `is_due` looks at the value.
void collect(Tables& tables, std::string_view kind, const std::function<bool(std::string_view)>& is_due, std::vector<std::string>& to) {
  tables.each(Database::meta, kind, {}, [&](std::string_view note, std::string_view value) {
    if (note.size() == 17 && value.size() == 12 && is_due(value)) to.emplace_back(note);
    return true;
  });
}

}  // namespace

std::string upload_lock_path(const lmdb::Environment& environment) { return environment.directory() + "/uploads.lock"; }
std::string reader_lock_path(const lmdb::Environment& environment) { return environment.directory() + "/readers.lock"; }

Result<std::unique_ptr<Files>> Files::open(const std::string& directory) {
  auto environment = open_environment(directory, {});
  if (!environment) return std::unexpected(environment.error());
  return std::make_unique<Files>(std::move(*environment));
}

Result<std::optional<FileRecord>> Files::find(std::string_view path) {
  auto txn = environment_->read();
  if (!txn) return std::unexpected(txn.error());
  std::string_view bytes;
  int code = txn->get(lmdb::Database::objects, file_key(path), bytes);
  if (code == lmdb::not_found) return std::nullopt;
  if (code) return std::unexpected(lmdb::error_of(code, "cannot read", environment_->directory()));
  FileRecord record;
  if (const char* fault = read_file_record(bytes, record)) return std::unexpected(damaged_file(fault, path, environment_->directory()));
  if (record.path() != path) return std::nullopt;   // another long path with the same hash
  return record;
}

Result<std::vector<FileRecord>> Files::list(std::string_view path_prefix, const std::function<bool(std::string_view)>& wants) {
  auto txn = environment_->read();
  if (!txn) return std::unexpected(txn.error());
  auto cursor = txn->cursor(lmdb::Database::objects);
  if (!cursor) return std::unexpected(cursor.error());
  std::vector<FileRecord> found;
  for (std::uint32_t part = 0; part < file_parts; ++part) {
    const std::string range = file_prefix_key(part, path_prefix);
    int code = cursor->seek_at_least(range);
    for (; code == 0 && cursor->key().starts_with(range); code = cursor->next()) {
      FileRecord record;
      if (const char* fault = read_file_record(cursor->value(), record)) return std::unexpected(damaged_file(fault, {}, environment_->directory()));
      if (record.path().starts_with(path_prefix) && wants(record.path())) found.push_back(std::move(record));
    }
    if (code != 0 && code != lmdb::not_found) return std::unexpected(lmdb::error_of(code, "cannot read", environment_->directory()));
  }
  std::sort(found.begin(), found.end(), [](const FileRecord& a, const FileRecord& b) { return a.path() < b.path(); });
  return found;
}

std::vector<std::string> paths_of(const std::vector<Subject>& subjects) {
  std::vector<std::string> paths;
  for (const Subject& each : subjects)
    if (!each.path.empty()) paths.push_back(each.path);
  return paths;
}

Result<std::vector<std::string>> Files::labeled(const std::vector<Condition>& conditions) {
  return LmdbStore(environment_).labeled(conditions).transform(paths_of);
}

Result<std::vector<std::vector<Extent>>> Files::extents(std::span<const FileRecord> files) {
  std::vector<std::vector<Extent>> all(files.size());
  for (std::size_t i = 0; i < files.size(); ++i)
    if (files[i].size_bytes > 0) all[i].push_back({0, files[i].size_bytes, {}});
  return all;
}

Result<std::vector<Placement>> Files::placements() {
  auto txn = environment_->read();
  if (!txn) return std::unexpected(txn.error());
  Tables tables(*txn);
  return tables.checked<std::vector<Placement>>(read_placements(tables));
}

Result<Outcome> Files::commit(std::vector<Change> changes) { return commit_changes(*environment_, std::move(changes)); }

Result<void> Files::sweep() {
  if (environment_->is_read_only()) return {};
  std::vector<std::string> dead;
  const LockFile no_uploads = LockFile::alone(upload_lock_path(*environment_));
  const LockFile no_readers = LockFile::alone(reader_lock_path(*environment_));
  {
    auto txn = environment_->read();
    if (!txn) return std::unexpected(txn.error());
    Tables tables(*txn);
    if (no_uploads.is_held()) collect(tables, "u", [](std::string_view) { return true; }, dead);
    const std::uint64_t kept_ns = dead_bytes_kept_s * 1'000'000'000, now_ns = wall_clock_ns();
    collect(tables, "g", [&](std::string_view value) { return no_readers.is_held() || read_u64(value) + kept_ns < now_ns; }, dead);
    if (tables.failure()) return tables.checked<void>({});
  }
  for (std::span<const std::string> left = dead; !left.empty();) {
    const auto done = commit_changes(*environment_, {DropUploads{left}});
    if (!done) return std::unexpected(done.error());
    left = left.subspan(done->number);
  }
  return {};
}

LockFile Files::spare_uploads() { return LockFile::shared(upload_lock_path(*environment_)); }
LockFile Files::spare_replaced_files() { return LockFile::shared(reader_lock_path(*environment_)); }

Result<std::size_t> Files::read(const FileRecord& file, std::uint64_t at, std::span<char> to) {
  auto txn = environment_->read();
  if (!txn) return std::unexpected(txn.error());
  const std::uint32_t part = file_part(file.path());
  constexpr std::uint64_t mapped_file_bytes_max = std::uint64_t{64} << 20;
  std::size_t done = 0;
  while (done < to.size() && at < file.size_bytes) {
    const auto number = static_cast<std::uint32_t>(at / chunk_bytes_max);
    const std::size_t skipped = at % chunk_bytes_max;
    const std::size_t expected = std::min<std::uint64_t>(chunk_bytes_max, file.size_bytes - std::uint64_t{number} * chunk_bytes_max);
    std::string_view bytes;
    int code = txn->get(lmdb::Database::chunks, chunk_key(part, file.upload, number), bytes);
    if (Tables tables(*txn); code == lmdb::not_found && find_block(tables, {file.upload, 0}))
      return std::unexpected(Error{ErrorCode::stale, "the bytes of " + std::string(file.path()) + " are not in " + environment_->directory() +
                                                         ", but in blocks on the members of a shared store; read it with `--store shared`"});
    if (code == lmdb::not_found)
      return std::unexpected(Error{ErrorCode::stale, std::string(file.path()) + " was replaced or removed while it was read; read it again"});
    if (code) return std::unexpected(lmdb::error_of(code, "cannot read", environment_->directory()));
    if (bytes.size() != chunk_head_bytes + expected) return std::unexpected(damaged_file("a chunk of a stored file has the wrong length", file.path(), environment_->directory()));
    std::uint64_t sum = 0;
    std::memcpy(&sum, bytes.data(), sizeof sum);
    bytes.remove_prefix(chunk_head_bytes);
    if (sum != chunk_sum(bytes))
      return std::unexpected(damaged_file("a chunk of a stored file does not match its checksum", file.path(), environment_->directory()));
    const std::size_t size = std::min(expected - skipped, to.size() - done);
    std::memcpy(to.data() + done, bytes.data() + skipped, size);
    if (file.size_bytes > mapped_file_bytes_max) release_pages(bytes);
    done += size;
    at += size;
  }
  return done;
}

}  // namespace m31::store
