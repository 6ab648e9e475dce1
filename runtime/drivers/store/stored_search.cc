#include "runtime/drivers/store/stored_search.h"

#include "runtime/drivers/store/stored_or_throw.h"
#include "runtime/drivers/tables/table_folder.h"
#include "store/files/files.h"

namespace m31::runtime {
namespace {

class StoredStorage final : public TableStorage {
 public:
  explicit StoredStorage(const StoredSearch& search) : search_(search) {}

  std::vector<store::FileRecord> records;  // These are those of the last listing.

 private:
  TableListing list() override {
    const PathPattern& pattern = search_.pattern;
    TableListing listing{.folder = std::string(folder_in(pattern.prefix())), .searched = {pattern.prefix()}};
    records = stored_or_throw(stored_matches(search_.files, pattern, &listing));
    listing.is_single_file = records.size() == 1 && records[0].path() == pattern.literal();
    const std::string folder = pattern.literal() + "/";
    if (records.empty() && pattern.is_plain() && folder.size() < store::path_bytes_max &&
        search_.may_enter(pattern.literal())) {
      listing = {.folder = folder, .is_whole_folder = !search_.narrow, .searched = {folder}};
      records = stored_or_throw(search_.files.list(folder, [&](std::string_view path) {
        listing.note(path);
        return is_data_of_folder(path.substr(folder.size()));
      }));
    }
    if (search_.narrow && !records.empty()) search_.narrow(records);
    for (const store::FileRecord& file : records) listing.paths.emplace_back(file.path());
    return listing;
  }

  std::vector<Names> names_with(const Names& prefixes) override {
    std::vector<Names> all;
    for (const std::string& prefix : prefixes) {
      TableListing::Folders names;
      stored_or_throw(search_.files.list(prefix, [&](std::string_view path) {
        path.remove_prefix(folder_in(prefix).size());
        names.emplace(path.substr(0, std::min(path.find('/'), path.size()) + 1));
        return false;
      }));
      all.emplace_back(names.begin(), names.end());
    }
    return all;
  }

  std::vector<std::string> read(const Names& paths) override {
    std::vector<std::string> contents;
    std::size_t total_bytes = 0;
    for (const std::string& path : paths) {
      require_grant(search_.may_enter, path);
      const std::optional<store::FileRecord> file = stored_or_throw(search_.files.find(path));
      if (!file) throw Failure{ErrorKind::not_found, "there is no stored file " + path};
      count_read(total_bytes, file->size_bytes);
      stored_or_throw(search_.files.read(*file, 0, contents.emplace_back(file->size_bytes, '\0')));
    }
    return contents;
  }

  const StoredSearch& search_;
};

}  // namespace

store::Result<std::vector<store::FileRecord>> stored_matches(store::FileStore& files, const PathPattern& pattern,
                                                             TableListing* seen) {
  // A name that a listing has returned must mean that file, whatever characters it has.
  if (!pattern.is_plain() && pattern.literal().size() <= store::path_bytes_max) {
    auto exact = files.find(pattern.literal());
    if (!exact) return std::unexpected(exact.error());
    if (auto& file = *exact) return std::vector{std::move(*file)};
  }
  return files.list(pattern.prefix(), [&](std::string_view path) {
    if (seen) seen->note(path);
    return pattern.matches(path);
  });
}

FoundRecords find_stored_files(const StoredSearch& search) {
  StoredStorage storage(search);
  FoundRecords found{.chosen = choose_files(storage)};
  found.records = found.chosen.among(std::move(storage.records));
  return found;
}

}  // namespace m31::runtime
