#include "runtime/drivers/sources/file_search.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "runtime/drivers/host_files.h"

namespace m31::runtime {
namespace {

std::string as_literal(std::string_view text) {
  return data::show(types::basic(types::TypeKind::string), data::Datum::of_text(text));
}

std::string_view name_of(std::string_view path) {
  if (path.ends_with('/')) path.remove_suffix(1);
  return path.substr(path.rfind('/') + 1);
}

// Spark and Hadoop put files such as _SUCCESS next to the folders that have the data.
bool is_marker(const std::string& path) {
  struct stat status {};
  return name_of(path).starts_with('_') ||
         (stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode) && status.st_size == 0);
}

bool is_partition(const std::string& folder) { return name_of(folder).contains('='); }

std::string about_folders(const std::string& pattern, const std::vector<std::string>& folders) {
  return fmt::format("it matches {} {}, which `files` does not enter; {} matches the files in {}",
                     folders.size() == 1 ? "the folder" : "folders such as", std::ranges::min(folders),
                     as_literal(pattern + (pattern.ends_with('/') ? "**" : "/**")),
                     folders.size() == 1 ? "it" : "them");
}

std::expected<void, Failure> add_files_of(const std::string& pattern, FoundFiles& found) {
  std::vector<std::string> folders;
  const auto paths = list_files(pattern, &folders);
  if (!paths) return std::unexpected(paths.error());
  // With `**` the files in the folders are matched as well.
  if (pattern.ends_with("**") || pattern.ends_with("**/*")) folders.clear();
  if (paths->empty())
    return std::unexpected(Failure{
        ErrorKind::not_found,
        "no file matches " + as_literal(pattern) + (folders.empty() ? "" : ": " + about_folders(pattern, folders))});
  if (!folders.empty() && (std::ranges::any_of(folders, is_partition) || std::ranges::all_of(*paths, is_marker)))
    found.warnings.push_back("files(" + as_literal(pattern) + "): " + about_folders(pattern, folders));
  found.paths.insert(found.paths.end(), paths->begin(), paths->end());
  return {};
}

FoundFiles with_stamps(FoundFiles found) {
  for (const std::string& path : found.paths) {
    struct stat status {};
    if (stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) continue;
    found.bytes += found.stamps.emplace_back(FileStamp::of(status)).size_bytes;
    if (status.st_size > 0 && is_standard_output(status))
      found.warnings.push_back(path + " is also the output of this program; only its present contents are read");
  }
  if (found.stamps.size() < found.paths.size()) found.stamps.clear();
  return found;
}

}  // namespace

std::expected<FoundFiles, Failure> find_files(const std::string& pattern) {
  FoundFiles found;
  if (const auto added = add_files_of(pattern, found); !added) return std::unexpected(added.error());
  return with_stamps(std::move(found));
}

std::expected<FoundFiles, Failure> find_each_file(std::span<const std::string> names) {
  if (names.empty()) return std::unexpected(Failure{ErrorKind::not_found, "files: the list of paths is empty"});
  FoundFiles found;
  for (const std::string& name : names) {
    if (name.contains('\0')) return std::unexpected(Failure{ErrorKind::not_found, "a path cannot contain a NUL byte"});
    if (access(name.c_str(), F_OK) == 0)
      found.paths.push_back(name);
    else if (const auto added = add_files_of(name, found); !added)
      return std::unexpected(added.error());
  }
  return with_stamps(std::move(found));
}

}  // namespace m31::runtime
