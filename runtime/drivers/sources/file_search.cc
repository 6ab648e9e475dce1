#include "runtime/drivers/sources/file_search.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "runtime/base/io/file_identity.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/or_throw.h"
#include "runtime/drivers/tables/table_folder.h"
#include "runtime/isolation/sandbox/file_guard.h"

namespace m31::runtime {
namespace {

constexpr std::size_t folder_entries_max = 1'000'000;
constexpr unsigned listings_max = 4;

std::string as_literal(std::string_view text) {
  return data::show(types::basic(types::TypeKind::string), data::Datum::of_text(text));
}

std::string_view last_component(std::string_view path) {
  if (path.ends_with('/')) path.remove_suffix(1);
  return path.substr(path.rfind('/') + 1);
}

// Spark and Hadoop put files such as _SUCCESS next to the folders that have the data.
bool is_marker(const std::string& path) {
  struct stat status {};
  return last_component(path).starts_with('_') ||
         (stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode) && status.st_size == 0);
}

bool is_partition(const std::string& folder) { return last_component(folder).contains('='); }

std::string about_folders(const std::string& pattern, const std::vector<std::string>& folders) {
  return fmt::format("it matches {} {}, which `files` does not enter; {} matches the files in {}",
                     folders.size() == 1 ? "the folder" : "folders such as", std::ranges::min(folders),
                     as_literal(pattern + (pattern.ends_with('/') ? "**" : "/**")),
                     folders.size() == 1 ? "it" : "them");
}

bool is_folder_at(const std::string& path) {
  struct stat status {};
  return stat(path.c_str(), &status) == 0 && S_ISDIR(status.st_mode);
}

// As for `**`, a symbolic link to a folder is not followed.
TableListing list_folder(const std::string& folder, const MayEnter& may_enter) {
  namespace fs = std::filesystem;
  if (!may_enter(folder))
    throw Failure{ErrorKind::denied, folder + " is a folder, and the sandbox does not grant all files below it"};
  TableListing listing{.folder = fs::path(folder) / "", .is_whole_folder = true};
  listing.searched = {listing.folder};
  std::error_code error, ignored;
  std::size_t entries = 0;
  for (fs::recursive_directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    if (++entries > folder_entries_max)
      throw Failure{ErrorKind::limit_exceeded,
                    fmt::format("the folder {} has more than {} files; use a pattern", folder, folder_entries_max)};
    listing.note(at->path().native() + (at->is_directory(ignored) ? "/" : ""));
    if (!is_data_of_folder(name_in(at->path().native())))
      at.disable_recursion_pending();
    else if (at->is_regular_file(ignored))
      listing.paths.push_back(at->path());
  }
  if (error) throw file_failure("list all files in", folder, error.value());
  std::ranges::sort(listing.paths);
  return listing;
}

// The log of a Delta table is looked for along the paths of its files. So if those begin inside a partition, or pass
// through a link to one, they get the real path of their folder.
void spell_out_partition(TableListing& listing) {
  namespace fs = std::filesystem;
  std::error_code error;
  const std::string real = fs::canonical(listing.folder + ".", error) / "";
  const auto has_log = [&](std::string_view folder) {
    for (; !fs::exists(std::string(folder) + "_delta_log", error); folder = parent_of_folder(folder))
      if (!is_key_folder(folder)) return false;
    return true;
  };
  if (error || !is_key_folder(real) || !has_log(real) || has_log(listing.folder)) return;
  for (std::string& path : listing.paths)
    if (path.starts_with(listing.folder)) path.replace(0, listing.folder.size(), real);
  listing.folder = real;
  listing.searched.clear();
}

// `parquet` leaves such files out by itself.
void refuse_unfinished_task(const std::string& pattern, const std::vector<std::string>& paths) {
  const auto copy = std::ranges::find_if(paths, is_of_unfinished_task);
  if (copy != paths.end() && !copy->ends_with(".parquet") && !is_of_unfinished_task(pattern))
    throw Failure{ErrorKind::value_error, fmt::format("files({}) also matches {}, which an unfinished task has left; "
                                                      "pass the table's folder itself to skip such files",
                                                      as_literal(pattern), *copy)};
}

// Returns a descriptor that only names the file, and that is closed if there is none.
Fd granted_file(const Sandbox* sandbox, const std::string& path) {
  Fd file(::open(path.c_str(), O_PATH | O_CLOEXEC));
  if (file.is_open() && !may_use_open(sandbox, file.get()))
    throw Failure{ErrorKind::denied, "cannot read " + path + ": " + not_granted_text};
  return file;
}

class LocalStorage final : public TableStorage {
 public:
  LocalStorage(const std::string& pattern, const MayEnter& may_enter, const Sandbox* sandbox)
      : pattern_(pattern), path_(with_home(pattern)), may_enter_(may_enter), sandbox_(sandbox) {}

  void add_to(FoundFiles& found) {
    ChosenFiles chosen = choose_files(*this);
    const std::vector<std::string> paths = chosen.among(std::move(paths_));
    if (chosen.is_nothing()) throw Failure{ErrorKind::not_found, why_nothing_matches()};
    if (!folders_.empty() && (std::ranges::any_of(folders_, is_partition) || std::ranges::all_of(paths, is_marker)))
      found.warnings.push_back("files(" + as_literal(pattern_) + "): " + about_folders(pattern_, folders_));
    refuse_unfinished_task(pattern_, paths);
    found.warnings.insert(found.warnings.end(), chosen.warnings.begin(), chosen.warnings.end());
    found.tables.append(std::move(chosen.tables), found.paths.size());
    found.paths.insert(found.paths.end(), paths.begin(), paths.end());
  }

 private:
  std::string why_nothing_matches() const {
    if (is_folder_) return "the folder " + path_ + " has no files, apart from any whose names begin with `_` or `.`";
    return "no file matches " + as_literal(pattern_) +
           (folders_.empty() ? "" : ": " + about_folders(pattern_, folders_));
  }

  // The error does not name the file, because the sandbox may not list its folder either.
  void require_granted(Names& paths) const {
    std::erase_if(paths, [&](const std::string& path) {
      struct stat status {};
      const int error = granted_status(sandbox_, path, false, status);
      if (error == EACCES) throw Failure{ErrorKind::denied, "cannot read " + pattern_ + ": " + not_granted_text};
      return error != 0;
    });
  }

  TableListing list() override {
    folders_.clear();
    TableListing listing{or_throw(list_files(pattern_, &folders_)),
                         std::string(folder_in(path_.substr(0, path_.find_first_of("*?[{\\"))))};
    is_folder_ = (listing.paths.empty() || listing.paths.front() == path_) && is_folder_at(path_);
    if (is_folder_) listing = list_folder(path_, may_enter_);
    // With `**` the files in the folders are matched as well.
    if (is_folder_ || pattern_.ends_with("**") || pattern_.ends_with("**/*")) folders_.clear();
    if (is_guarded(sandbox_)) require_granted(listing.paths);
    erase_not_granted(sandbox_, folders_);
    listing.is_single_file = listing.paths == Names{path_};
    if (!listing.is_single_file) spell_out_partition(listing);
    paths_ = listing.paths;
    return listing;
  }

  std::vector<Names> names_with(const Names& prefixes) override {
    std::vector<Names> all;
    for (const std::string& prefix : prefixes) {
      Names& names = all.emplace_back();
      std::error_code error, ignored;
      for (std::filesystem::directory_iterator at(std::string(folder_in(prefix)) + ".", error), end;
           !error && at != end; at.increment(error))
        if (const std::string_view name = name_in(at->path().native()); name.starts_with(name_in(prefix)))
          names.push_back(std::string(name) + (at->is_directory(ignored) ? "/" : ""));
    }
    return all;
  }

  std::vector<std::string> read(const Names& paths) override {
    std::vector<std::string> contents;
    std::size_t total_bytes = 0;
    for (const std::string& path : paths) {
      require_grant(may_enter_, path);
      std::error_code error;
      const std::uintmax_t size = std::filesystem::file_size(path, error);  // It fails for a pipe, which could block.
      if (error) throw file_failure("read", path, error.value());
      count_read(total_bytes, size);
      const Fd granted = is_guarded(sandbox_) ? granted_file(sandbox_, path) : Fd();
      std::ifstream file(is_guarded(sandbox_) ? link_to_descriptor(granted.get()) : path);
      if (!file.read(contents.emplace_back(size, '\0').data(), static_cast<std::streamsize>(size)))
        throw file_failure("read", path, errno);
    }
    return contents;
  }

  const std::string pattern_, path_;
  const MayEnter& may_enter_;
  const Sandbox* const sandbox_;
  std::vector<std::string> paths_, folders_;  // The pattern has matched these.
  bool is_folder_ = false;
};

// The identities come first. If a file still has its identity when it is opened, its stamp is that of the same file.
// An agent only reads a file that has its stamp, so the stamp has to be of the very file that was checked.
void add_stamps(FoundFiles& found, const Sandbox* sandbox) {
  found.identities = identities_of_parts(found.paths);
  for (const std::string& path : found.paths) {
    struct stat status {};
    const int result =
        is_guarded(sandbox) ? fstat(granted_file(sandbox, path).get(), &status) : stat(path.c_str(), &status);
    if (result != 0 || !S_ISREG(status.st_mode)) continue;
    found.bytes += found.stamps.emplace_back(FileStamp::of(status)).size_bytes;
    if (status.st_size > 0 && is_standard_output(status))
      found.warnings.push_back(path + " is also the output of this program; only its present contents are read");
  }
  if (found.stamps.size() < found.paths.size()) found.stamps.clear();
}

using Found = std::expected<FoundFiles, Failure>;

// A save may replace a table between the listing of its parts and the look at their identities. So the parts are listed
// again after that. If they are then opened with those identities, the second listing was of the same version.
Found one_version_of(const Sandbox* sandbox, const std::function<FoundFiles()>& search) {
  // The old version of a folder is removed, perhaps while it is being listed.
  const auto list = [&] {
    Found first = or_failure(search);
    return first || first.error().kind != ErrorKind::not_found ? std::move(first) : or_failure(search);
  };
  Found found = list();
  for (unsigned tries = 1; found; ++tries) {
    if (const auto stamped = or_failure([&] { add_stamps(*found, sandbox); }); !stamped)
      return std::unexpected(stamped.error());
    if (found->identities.empty() || found->tables.files.size() == found->paths.size()) break;
    Found again = list();
    const bool has_all = std::ranges::count(found->identities, identity_of_missing_file) == 0;
    if (again && again->paths == found->paths && (has_all || tries == listings_max)) break;
    if (tries == listings_max) {
      // Other programs may add files to the folders of keys all the time.
      const auto part =
          std::ranges::find_if(found->paths, [](auto& path) { return version_of_part(path).has_value(); });
      if (part == found->paths.end()) break;
      return std::unexpected(
          Failure{ErrorKind::io_error, fmt::format("cannot read {}: {}", *part, table_was_replaced)});
    }
    found = std::move(again);
  }
  return found;
}

}  // namespace

Found find_files(const std::string& pattern, const MayEnter& may_enter, const Sandbox* sandbox) {
  Found result = one_version_of(sandbox, [&] {
    FoundFiles found;
    LocalStorage(pattern, may_enter, sandbox).add_to(found);
    return found;
  });
  if (result && result->paths == std::vector{pattern}) result->identities.clear();  // It is not read as a table.
  return result;
}

Found find_each_file(std::span<const std::string> names, const MayEnter& may_enter, const Sandbox* sandbox) {
  if (names.empty()) return std::unexpected(Failure{ErrorKind::not_found, "files: the list of paths is empty"});
  return one_version_of(sandbox, [&] {
    FoundFiles found;
    for (const std::string& name : names) {
      if (name.contains('\0')) throw Failure{ErrorKind::not_found, "a path cannot contain a NUL byte"};
      if (access(name.c_str(), F_OK) == 0 && !is_folder_at(name))
        found.paths.push_back(name);
      else
        LocalStorage(name, may_enter, sandbox).add_to(found);
    }
    return found;
  });
}

}  // namespace m31::runtime
