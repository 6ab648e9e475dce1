#include "runtime/drivers/sources/file_search.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "runtime/base/io/file_identity.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/tables/table_folder.h"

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
std::expected<void, Failure> add_folder(const std::string& folder, const MayEnter& may_enter, FoundFiles& found) {
  namespace fs = std::filesystem;
  if (!may_enter(folder))
    return std::unexpected(
        Failure{ErrorKind::denied, folder + " is a folder, and the sandbox does not grant all files below it"});
  std::vector<std::string> paths;
  std::error_code error, ignored;
  std::size_t entries = 0;
  for (fs::recursive_directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    if (++entries > folder_entries_max)
      return std::unexpected(
          Failure{ErrorKind::limit_exceeded,
                  fmt::format("the folder {} has more than {} files; use a pattern", folder, folder_entries_max)});
    const std::string name = at->path().filename();
    if (name == "_delta_log")
      found.warnings.push_back(
          folder + " has a Delta table, whose log is not read, so rows that were deleted or updated may appear");
    if (!is_data_of_folder(name))
      at.disable_recursion_pending();
    else if (at->is_regular_file(ignored))
      paths.push_back(at->path());
  }
  if (error) return std::unexpected(file_failure("list all files in", folder, error.value()));
  if (paths.empty())
    return std::unexpected(
        Failure{ErrorKind::not_found,
                "the folder " + folder + " has no files, apart from any whose names begin with `_` or `.`"});
  std::ranges::sort(paths);
  found.paths.insert(found.paths.end(), paths.begin(), paths.end());
  return {};
}

// `parquet` leaves such files out by itself.
void warn_of_unfinished_task(const std::string& pattern, const std::vector<std::string>& paths, FoundFiles& found) {
  const auto copy = std::ranges::find_if(paths, is_of_unfinished_task);
  if (copy != paths.end() && !copy->ends_with(".parquet") && !is_of_unfinished_task(pattern))
    found.warnings.push_back(fmt::format(
        "files({}) also reads {}, which an unfinished task has left; pass the table's folder itself to skip such files",
        as_literal(pattern), *copy));
}

std::expected<void, Failure> add_files_of(const std::string& pattern, const MayEnter& may_enter, FoundFiles& found) {
  std::vector<std::string> folders;
  const auto paths = list_files(pattern, &folders);
  if (!paths) return std::unexpected(paths.error());
  if (const std::string path = with_home(pattern); (paths->empty() || paths->front() == path) && is_folder_at(path))
    return add_folder(path, may_enter, found);
  // With `**` the files in the folders are matched as well.
  if (pattern.ends_with("**") || pattern.ends_with("**/*")) folders.clear();
  if (paths->empty())
    return std::unexpected(Failure{
        ErrorKind::not_found,
        "no file matches " + as_literal(pattern) + (folders.empty() ? "" : ": " + about_folders(pattern, folders))});
  if (!folders.empty() && (std::ranges::any_of(folders, is_partition) || std::ranges::all_of(*paths, is_marker)))
    found.warnings.push_back("files(" + as_literal(pattern) + "): " + about_folders(pattern, folders));
  warn_of_unfinished_task(pattern, *paths, found);
  found.paths.insert(found.paths.end(), paths->begin(), paths->end());
  return {};
}

// The identities come first. If a file still has its identity when it is opened, its stamp is that of the same file.
void add_stamps(FoundFiles& found) {
  found.identities = identities_of_parts(found.paths);
  for (const std::string& path : found.paths) {
    struct stat status {};
    if (stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) continue;
    found.bytes += found.stamps.emplace_back(FileStamp::of(status)).size_bytes;
    if (status.st_size > 0 && is_standard_output(status))
      found.warnings.push_back(path + " is also the output of this program; only its present contents are read");
  }
  if (found.stamps.size() < found.paths.size()) found.stamps.clear();
}

using Found = std::expected<FoundFiles, Failure>;

// A save may replace a table between the listing of its parts and the look at their identities. So the parts are listed
// again after that. If they are then opened with those identities, the second listing was of the same version.
Found one_version_of(const std::function<Found()>& search) {
  // The old version of a folder is removed, perhaps while it is being listed.
  const auto list = [&] {
    Found first = search();
    return first || first.error().kind != ErrorKind::not_found ? std::move(first) : search();
  };
  Found found = list();
  for (unsigned tries = 1; found; ++tries) {
    add_stamps(*found);
    if (found->identities.empty()) break;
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

Found find_files(const std::string& pattern, const MayEnter& may_enter) {
  Found result = one_version_of([&]() -> Found {
    FoundFiles found;
    if (const auto added = add_files_of(pattern, may_enter, found); !added) return std::unexpected(added.error());
    return found;
  });
  if (result && result->paths == std::vector{pattern}) result->identities.clear();  // It is not read as a table.
  return result;
}

Found find_each_file(std::span<const std::string> names, const MayEnter& may_enter) {
  if (names.empty()) return std::unexpected(Failure{ErrorKind::not_found, "files: the list of paths is empty"});
  return one_version_of([&]() -> Found {
    FoundFiles found;
    for (const std::string& name : names) {
      if (name.contains('\0'))
        return std::unexpected(Failure{ErrorKind::not_found, "a path cannot contain a NUL byte"});
      if (access(name.c_str(), F_OK) == 0 && !is_folder_at(name))
        found.paths.push_back(name);
      else if (const auto added = add_files_of(name, may_enter, found); !added)
        return std::unexpected(added.error());
    }
    return found;
  });
}

}  // namespace m31::runtime
