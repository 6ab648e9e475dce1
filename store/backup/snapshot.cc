#include "store/backup/snapshot.h"

#include <filesystem>

#include "store/lmdb_store.h"

namespace m31::store {

Result<Snapshot> Snapshot::open(const std::string& path) {
  std::error_code error;
  const std::filesystem::path given = std::filesystem::weakly_canonical(path, error);
  // The file of a store may be in use: it is read under that store's locks.
  if (given.filename() == "data.mdb" && std::filesystem::exists(given.parent_path() / "lock.mdb", error))
    return open(given.parent_path());
  const bool is_backup = std::filesystem::is_regular_file(path, error);
  if (!is_backup && !std::filesystem::exists(path + "/data.mdb", error) && !error)
    return std::unexpected(Error{ErrorCode::cannot_open, "there is no store in " + path});
  auto environment =
      is_backup ? lmdb::Environment::open_file(path) : lmdb::Environment::open(path, OpenOptions().map_bytes);
  if (!environment) return std::unexpected(environment.error());
  auto txn = (*environment)->read();
  if (!txn) return std::unexpected(txn.error());
  Catalogue catalogue;
  if (auto refreshed = catalogue.refresh(*txn); !refreshed) return std::unexpected(refreshed.error());
  return Snapshot{std::move(*environment), std::move(*txn), std::move(catalogue)};
}

}  // namespace m31::store
