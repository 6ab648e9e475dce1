#include "runtime/drivers/tables/table_search.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <thread>

#include "runtime/drivers/or_throw.h"
#include "runtime/drivers/tables/delta_log.h"
#include "runtime/drivers/tables/revoked_updates.h"
#include "runtime/drivers/tables/save_marks.h"
#include "runtime/drivers/tables/table_folder.h"

namespace m31::runtime {
namespace {

using Names = TableStorage::Names;
using Verdict = SaveMarks::Verdict;

constexpr unsigned table_listings_max = 8, growing_listings_max = 4;
constexpr std::chrono::milliseconds update_pause_step{50};

bool is_parquet_file(std::string_view path) { return path.ends_with(".parquet"); }

// Trino gives its files no ending.
bool may_be_table_file(std::string_view path) { return is_parquet_file(path) || !name_in(path).contains('.'); }

std::string_view ending_of(std::string_view path) { return name_in(path).substr(name_in(path).rfind('.') + 1); }

// Returns the folder that has this name in it, if the path passes through one.
std::optional<std::string_view> folder_with(std::string_view name, std::string_view path) {
  for (std::size_t at = path.find(name); at != std::string_view::npos; at = path.find(name, at + 1))
    if (at == 0 || path[at - 1] == '/') return path.substr(0, at);
  return std::nullopt;
}

// Hudi ends the name of each file with a write token and an instant, as in `_1-25-30_20260102150405123.parquet`.
bool is_named_by_hudi(std::string_view path) {
  std::string_view stem = path.substr(0, path.rfind('.'));
  const std::size_t instant_digits = stem.size() - stem.rfind('_') - 1;
  for (const char separator : {'_', '-', '-', '_'}) {
    const std::size_t at = stem.find_last_not_of("0123456789");
    if (at == std::string_view::npos || at + 1 == stem.size() || stem[at] != separator) return false;
    stem = stem.substr(0, at);
  }
  return (instant_digits == 14 || instant_digits == 17) && std::ranges::count(name_in(stem), '-') >= 4;
}

bool has_uuid(std::string_view name) {
  constexpr std::string_view shape = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
  const auto fits = [](unsigned char c, char wanted) { return wanted == '-' ? c == '-' : std::isxdigit(c) != 0; };
  return !std::ranges::search(name, shape, fits).empty();
}

class TableSearch {
 public:
  explicit TableSearch(TableStorage& storage) : storage_(storage) {}

  ChosenFiles run() {
    for (unsigned listings = 1, changes = 0;; ++listings) {
      const bool is_confirmation = listings > 1 && obstacle_.empty();
      const Names earlier_paths =
          std::exchange(listing_, is_confirmation ? storage_.list_after_update() : storage_.list()).paths;
      const bool was_being_updated = std::exchange(is_being_updated_, false);
      if (listing_.is_single_file) return {.numbers = {0}};
      chosen_ = {};
      obstacle_.clear();
      look_into_folders();
      for (std::size_t i = 0; i < listing_.paths.size(); ++i)
        if (is_current(listing_.paths[i]) && is_in_log(listing_.paths[i])) chosen_.numbers.push_back(i);
      for (auto& [folder, log] : logs_) check_log(folder, log);
      if (obstacle_.empty()) {
        // Other programs may add files to the folders of keys all the time.
        const bool is_confirmed =
            !was_being_updated && (listing_.paths == earlier_paths || ++changes >= growing_listings_max);
        if (!is_confirmed && may_lack_files_of_update()) continue;
        if (!storage_.replaces_folders_at_once()) refuse_late_writes();
        if (obstacle_.empty()) break;
      }
      if (listings >= table_listings_max) throw Failure{ErrorKind::io_error, obstacle_};
      if (is_being_updated_) storage_.pause(listings * update_pause_step);
    }
    refuse_foreign_tables();
    return std::move(chosen_);
  }

 private:
  struct Log {
    std::expected<DeltaSnapshot, std::string> snapshot;
    bool is_newer_than_listing = true;
    std::size_t schema = 0;
    std::vector<bool> is_listed;  // It has an item for each file of the snapshot.
  };

  std::string shown(std::string_view folder) const { return storage_.shown(std::string(folder)); }

  // An update may have ended between the listing and the search for its mark.
  bool may_lack_files_of_update() {
    return !storage_.replaces_folders_at_once() && std::ranges::any_of(listing_.paths, [&](const std::string& path) {
      return is_key_folder(folder_in(path)) && !version_of_part(path) && !log_of(path);
    });
  }

  bool was_searched(std::string_view folder) const {
    const auto after = listing_.searched.upper_bound(folder);
    return after != listing_.searched.begin() && folder.starts_with(*std::prev(after));
  }

  // The folder of a table may itself look like that of a key.
  TableListing::Folders possible_tables() const {
    TableListing::Folders folders;
    const auto add = [&](std::string_view folder) {
      if (!was_searched(folder)) folders.emplace(folder);
    };
    for (const std::string& path : listing_.paths) {
      const std::string_view top = table_folder_of(path);
      if (is_part_of_table(path) && !storage_.replaces_folders_at_once()) folders.emplace(top);
      const bool may_be_in_log = is_parquet_file(path) || (may_be_table_file(path) && has_uuid(name_in(path)));
      if (may_be_in_log) add(listing_.folder);
      for (std::string_view folder = folder_in(path);; folder = parent_of_folder(folder)) {
        if (listing_.marked.contains(folder)) folders.emplace(folder);
        if (folder.size() >= top.size() && (may_be_in_log || is_part_of_table(path))) add(folder);
        if (folder.empty()) break;
      }
    }
    if (listing_.is_whole_folder) folders.insert(listing_.marked.begin(), listing_.marked.end());
    return folders;
  }

  // A pattern that matches commits is meant to read or copy the log itself.
  bool wants_logs_themselves() const {
    const auto is_of_log = [](std::string_view path) { return folder_with(delta_log_folder, path).has_value(); };
    const auto has_rows = [&](std::string_view path) { return may_be_table_file(path) && !is_of_log(path); };
    return std::ranges::any_of(listing_.paths, [&](auto& path) { return is_of_log(path) && !is_parquet_file(path); }) ||
           (!listing_.is_whole_folder && std::ranges::none_of(listing_.paths, has_rows));
  }

  void look_into_folders() {
    Names prefixes;
    for (const std::string& folder : possible_tables()) prefixes.push_back(folder + "_");
    const std::vector<Names> entries = storage_.names_with(prefixes);
    const bool reads_logs = !wants_logs_themselves();
    earlier_marks_ = std::exchange(marks_, {});
    for (std::size_t i = 0; i < prefixes.size(); ++i) {
      const std::string folder(folder_in(prefixes[i]));
      marks_.emplace(folder, entries[i]);
      if (reads_logs && std::ranges::count(entries[i], delta_log_folder) > 0 && !logs_.contains(folder))
        logs_.emplace(folder, Log{read_log(folder + std::string(delta_log_folder))});
    }
    for (auto& [folder, log] : logs_) {
      if (!log.snapshot) continue;
      log.schema = chosen_.tables.schemas.size();
      chosen_.tables.schemas.push_back(log.snapshot->columns);
      log.is_listed.assign(log.snapshot->files.size(), false);
    }
  }

  std::expected<DeltaSnapshot, std::string> read_log(const std::string& folder) {
    const Names recent = storage_.recent_names_in_log(folder);
    const auto snapshot = recent.empty() ? std::nullopt : std::optional(replay(folder, recent));
    return snapshot && *snapshot ? *snapshot : replay(folder, storage_.names_with({folder})[0]);
  }

  std::expected<DeltaSnapshot, std::string> replay(const std::string& folder, Names all) {
    const auto names = files_to_replay(all);
    if (!names) return std::unexpected(names.error());
    Names paths = *names;
    for (std::string& path : paths) path.insert(0, folder);
    const auto contents = or_failure([&] { return storage_.read(paths); });
    if (!contents) return std::unexpected(contents.error().message);
    // A writer that has died may leave an empty checkpoint.
    for (std::size_t i = 0; i < names->size(); ++i)
      if ((*contents)[i].empty() && (*names)[i].contains(".checkpoint.")) {
        std::erase(all, (*names)[i]);
        return replay(folder, std::move(all));
      }
    std::expected<DeltaSnapshot, std::string> snapshot = std::unexpected("the program is ending");
    storage_.run_blocking([&] { snapshot = replay_log(*names, *contents); });
    if (!snapshot) return snapshot;
    return read_deletions(std::move(*snapshot), [&](Names vectors) {
      for (std::string& path : vectors) path.insert(0, folder, 0, folder.size() - delta_log_folder.size());
      return storage_.read(vectors);
    });
  }

  bool is_current(const std::string& path) {
    if (name_in(path).starts_with(SaveMarks::prefix)) return false;
    for (std::string_view folder = folder_in(path);; folder = parent_of_folder(folder)) {
      if (const auto marks = marks_.find(folder);
          marks != marks_.end() && !is_current_in(marks->first, marks->second, path))
        return false;
      if (!is_key_folder(folder)) return true;
    }
  }

  bool is_current_in(const std::string& folder, const SaveMarks& marks, const std::string& path) {
    const Verdict verdict = marks.verdict_on(path);
    if (verdict == Verdict::unfinished)
      throw Failure{ErrorKind::io_error,
                    fmt::format("cannot read {}: the table is incomplete, because a save is still running or was "
                                "interrupted; wait for it, or repeat it with `replace: True`",
                                shown(folder))};
    if (!is_being_updated_ && marks.is_being_updated(path)) {
      is_being_updated_ = true;
      obstacle_ = fmt::format(
          "cannot read {}: only some of the files {} are new, because a save is still running or was "
          "interrupted; wait for it, repeat it, or remove {}* to read them as they are",
          shown(folder), name_in(path), shown(folder + SaveMarks::updating(path)));
    }
    if (obstacle_.empty() && version_of_part(path) && !storage_.replaces_folders_at_once()) {
      const auto earlier = earlier_marks_.find(folder);
      if (earlier == earlier_marks_.end() || !marks.has_same_version(earlier->second))
        obstacle_ = fmt::format("cannot read {}: it was saved again each time that it was listed; run the flow again",
                                shown(folder));
    }
    return verdict == Verdict::current;
  }

  void refuse_late_writes() {
    std::map<std::string, std::vector<std::size_t>> files_by_mark;
    for (const std::size_t number : chosen_.numbers)
      for (std::string_view folder = folder_in(listing_.paths[number]); is_key_folder(folder);) {
        folder = parent_of_folder(folder);
        if (const auto marks = marks_.find(folder); marks != marks_.end())
          for (const std::string& name : marks->second.revocations_of(listing_.paths[number]))
            files_by_mark[marks->first + name].push_back(number);
      }
    for (auto& files : files_by_mark) {
      const auto checked = or_failure([&] { refuse_revoked_files(files.first, std::move(files.second)); });
      if (checked) continue;
      if (checked.error().kind == ErrorKind::not_found)
        obstacle_ = fmt::format("cannot read {}: it keeps changing; run the flow again", shown(folder_in(files.first)));
      else if (checked.error().kind == ErrorKind::denied)
        chosen_.warnings.push_back("the table was not checked for files of an interrupted save: " +
                                   checked.error().message);
      else
        throw Failure(checked.error());
    }
  }

  void refuse_revoked_files(const std::string& mark, std::vector<std::size_t> numbers) {
    const std::string_view folder = folder_in(mark);
    RevokedUpdates revoked;
    revoked.merge(storage_.read({mark})[0]);
    std::erase_if(numbers, [&](std::size_t number) {
      return !revoked.may_have_written(folder_in(listing_.paths[number]).substr(folder.size()),
                                       storage_.etag_of(number));
    });
    const Names writers = storage_.writers_of(numbers);
    for (std::size_t i = 0; i < numbers.size(); ++i)
      if (revoked.has_writer(writers[i]))
        throw Failure{
            ErrorKind::io_error,
            fmt::format("cannot read {}: an earlier save was interrupted, and its delayed write has replaced {}; "
                        "repeat the last save, or remove {} to read the files as they are",
                        shown(folder), shown(listing_.paths[numbers[i]]), shown(mark))};
  }

  // Returns the log of the innermost Delta table around the file.
  std::pair<const std::string, Log>* log_of(std::string_view path) {
    for (std::string_view folder = folder_in(path); !logs_.empty(); folder = parent_of_folder(folder)) {
      if (const auto found = logs_.find(folder); found != logs_.end()) return &*found;
      if (folder.empty()) break;
    }
    return nullptr;
  }

  // It also returns true if no log is responsible for the file.
  bool is_in_log(std::string_view path) {
    auto* const table = log_of(path);
    if (!table || !table->second.snapshot) return true;
    Log& log = table->second;
    const std::vector<DeltaSnapshot::File>& files = log.snapshot->files;
    const std::string_view relative = path.substr(table->first.size());
    const auto file = std::ranges::lower_bound(files, relative, {}, &DeltaSnapshot::File::path);
    if (file == files.end() || file->path != relative) {
      const bool is_like_data =
          may_be_table_file(path) || (!files.empty() && ending_of(path) == ending_of(files[0].path));
      if (!is_like_data && !(listing_.is_whole_folder && listing_.folder == table->first)) return true;
      // Writers of Delta tables put a UUID into each name. Such a file is outdated or not yet committed.
      if (chosen_.warnings.empty() && is_data_of_folder(relative) && !has_uuid(name_in(path)))
        chosen_.warnings.push_back(
            fmt::format("{} is not read, because the log of the Delta table {} does not list it; move it out of that "
                        "folder, or add its rows with a program that writes Delta tables",
                        shown(path), shown(table->first)));
      return false;
    }
    log.is_listed[file - files.begin()] = true;
    chosen_.tables.files.push_back({chosen_.numbers.size(), log.schema, file->keys, file->deleted_rows});
    return true;
  }

  // The files of a commit exist before it does, so a listing that is newer than the log has them all.
  void check_log(const std::string& folder, Log& log) {
    if (!log.snapshot) return refuse("Delta", folder, log.snapshot.error());
    for (std::size_t i = 0; i < log.is_listed.size(); ++i) {
      const std::string path = folder + log.snapshot->files[i].path;
      if (log.is_listed[i] || !path.starts_with(listing_.folder)) continue;
      if (log.is_newer_than_listing)
        obstacle_ = fmt::format("cannot read {}: it keeps changing; run the flow again", shown(folder));
      else if (listing_.is_whole_folder)
        refuse("Delta", folder, fmt::format("its log names {}, which is missing", shown(path)));
      break;
    }
    log.is_newer_than_listing = false;
  }

  // Only `parquet` raises the refusal, so the files can still be copied.
  void refuse(std::string_view format, std::string_view folder, const std::string& why) {
    const std::string table = fmt::format("the {} table {}", format, shown(folder));
    chosen_.warnings.push_back("the files of " + table + " may hold deleted and outdated rows");
    chosen_.tables.refusal = "cannot read " + table + ": " + why;
  }

  void refuse_foreign_tables() {
    constexpr std::string_view data_folder = "data/";
    TableListing::Folders unseen;
    for (const std::string& path : listing_.paths) {
      if (!is_parquet_file(path)) continue;
      const std::string_view top = table_folder_of(path), parent = parent_of_folder(top);
      if (top.substr(parent.size()) == data_folder && !was_searched(parent))
        unseen.insert(std::string(parent) + "metadata/");
      if (listing_.foreign.empty() && is_named_by_hudi(path)) listing_.foreign.emplace(top, "Hudi");
    }
    const Names folders(unseen.begin(), unseen.end());
    const std::vector<Names> entries = storage_.names_with(folders);
    for (std::size_t i = 0; i < folders.size(); ++i)
      for (const std::string& name : entries[i]) listing_.note(folders[i] + name);
    for (const auto& table : listing_.foreign) {
      const auto is_in_table = [&](const std::string& path) {
        return path.starts_with(table.first) && is_parquet_file(path) && !log_of(path);
      };
      if (std::ranges::any_of(listing_.paths, is_in_table))
        return refuse(table.second, table.first,
                      "M31 does not read its metadata, which says which rows are current; export the rows as plain "
                      "Parquet files");
    }
  }

  TableStorage& storage_;
  TableListing listing_;
  std::map<std::string, SaveMarks, std::less<>> marks_,
      earlier_marks_;  // These were read after and before the listing.
  std::map<std::string, Log, std::less<>> logs_;
  ChosenFiles chosen_;
  std::string obstacle_;  // Unless it is empty, the files have to be listed again.
  bool is_being_updated_ = false;
};

}  // namespace

void TableListing::note(std::string_view path) {
  if (const auto table = folder_with(delta_log_folder, path)) marked.emplace(*table);
  if (name_in(path).starts_with(SaveMarks::prefix)) marked.emplace(folder_in(path));
  if (const auto table = folder_with(".hoodie", path)) foreign.emplace(*table, "Hudi");
  // Iceberg names these files like v3.metadata.json or 00003-UUID.metadata.json.
  if (folder_in(path).ends_with("metadata/") && name_in(path).contains(".metadata.json") &&
      name_in(path).find_first_of("0123456789") <= 1)
    foreign.emplace(parent_of_folder(folder_in(path)), "Iceberg");
}

void TableStorage::pause(std::chrono::milliseconds duration) { std::this_thread::sleep_for(duration); }

void TableStorage::require_grant(const MayEnter& may_enter, const std::string& file_of_log) {
  if (!may_enter(file_of_log.substr(0, file_of_log.rfind('/'))))
    throw Failure{ErrorKind::denied, "the sandbox does not grant its log"};
}

void TableStorage::count_read(std::size_t& total_bytes, std::size_t more_bytes) {
  if (more_bytes > read_bytes_max - total_bytes)
    throw Failure{ErrorKind::limit_exceeded, "its last checkpoint and the later commits have more than 1 GiB"};
  total_bytes += more_bytes;
}

ChosenFiles choose_files(TableStorage& storage) { return TableSearch(storage).run(); }

}  // namespace m31::runtime
