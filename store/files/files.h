// Stored files: bytes of any length under a path, in the same LMDB environment as the records (store/format.md). No folders: a path
// is a label, looking into a "folder" is a search by prefix.
//
// A file is seen whole or not at all: its chunks are written first, under a random upload id, and the record that names them in
// the transaction that makes it so (file_writer.h). Replaced and removed bytes stay until no reader can want them: readers share
// a lock file, and what has been dead for dead_bytes_kept_s goes whoever reads, so that a reader that lags so far gets an
// error (`stale`) and the file on disk stays bounded. No transaction outlives a call.
//
// Blocking; may be used by one thread at a time. Several may look at one directory, in one process or many.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "store/files/file_changes.h"
#include "store/files/file_record.h"
#include "store/files/file_store.h"
#include "store/lmdb/lmdb.h"
#include "store/lmdb/lock_file.h"
#include "store/store.h"

namespace m31::store {

inline constexpr std::uint64_t dead_bytes_kept_s = 600;

class Files final : public FileStore {
 public:
  // Makes the directory when missing.
  static Result<std::unique_ptr<Files>> open(const std::string& directory);
  explicit Files(std::shared_ptr<lmdb::Environment> environment) : environment_(std::move(environment)) {}

  Result<std::optional<FileRecord>> find(std::string_view path) override;
  Result<std::vector<FileRecord>> list(std::string_view path_prefix, const std::function<bool(std::string_view)>& wants) override;
  Result<std::vector<std::string>> labeled(const std::vector<Condition>& conditions) override;
  Result<std::size_t> read(const FileRecord& file, std::uint64_t at, std::span<char> to) override;
  Result<std::vector<std::vector<Extent>>> extents(std::span<const FileRecord> files) override;
  Result<std::vector<Placement>> placements() override;
  Result<Outcome> commit(std::vector<Change> changes) override;
  Result<void> sweep() override;
  LockFile spare_uploads() override;
  LockFile spare_replaced_files() override;

  const std::shared_ptr<lmdb::Environment>& environment() const { return environment_; }

 private:
  std::shared_ptr<lmdb::Environment> environment_;
};

// Returns the paths of those subjects that are files.
std::vector<std::string> paths_of(const std::vector<Subject>& subjects);

// Lock files of a store's directory: who writes files holds the first, who reads them the second.
std::string upload_lock_path(const lmdb::Environment& environment);
std::string reader_lock_path(const lmdb::Environment& environment);

}  // namespace m31::store
