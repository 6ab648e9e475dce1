#include "runtime/drivers/tasks/task_folder.h"

#include <sys/stat.h>

#include <set>

#include "runtime/drivers/host_files.h"
#include "runtime/sidecars/jail/jail_report.h"

namespace m31::runtime {
namespace {

namespace fs = std::filesystem;

std::unexpected<Failure> wrong_task_file(const std::string& name, std::string_view problem) {
  return std::unexpected(Failure{ErrorKind::value_error, "sh.task: " + name + " " + std::string(problem)});
}

// Otherwise a folder would be made through the link of an input.
std::expected<void, Failure> check_task_names(const std::vector<std::string>& names) {
  const std::multiset<fs::path> all(names.begin(), names.end());
  for (const fs::path& name : all) {
    if (!stays_inside(name) || name != name.lexically_normal() || !name.has_filename())
      return wrong_task_file(name, "is not a plain path inside the working folder");
    if (all.count(name) > 1) return wrong_task_file(name, "is both read and written: give the output another name");
    for (fs::path parent = name.parent_path(); !parent.empty(); parent = parent.parent_path())
      if (all.contains(parent))
        return wrong_task_file(name,
                               "lies in " + parent.native() + ", which the task also declares: name single files");
  }
  return {};
}

// Returns 0 or errno. Only a folder replaces a folder, and the old one ends up in `folder`.
int move_into_place(const PrivateFolder& folder, const fs::path& from, const fs::path& to) {
  if (::rename(from.c_str(), to.c_str()) == 0) return 0;
  if (errno != ENOTEMPTY && errno != EEXIST) return errno;
  std::string old = folder.path() / "old-XXXXXX";
  if (!::mkdtemp(old.data()) || ::rename(to.c_str(), old.c_str()) != 0) return errno;
  if (::rename(from.c_str(), to.c_str()) == 0) return 0;
  const int error = errno;
  return ::rename(old.c_str(), to.c_str()) == 0 ? error : errno;
}

std::expected<std::string, Failure> copy_to_other_disk(const fs::path& from, const fs::path& to) {
  const auto near = PrivateFolder::make_in(to.parent_path());
  if (!near) return std::unexpected(near.error());
  const fs::path copy = (*near)->path() / "copy";
  std::error_code error;
  fs::copy(from, copy, fs::copy_options::recursive | fs::copy_options::copy_symlinks, error);
  if (const auto tree = FileTree::at(copy); tree && !error)
    if (auto synced = tree->sync_if_large(); !synced) return std::unexpected(synced.error());
  if (const int code = error ? error.value() : move_into_place(**near, copy, to))
    return std::unexpected(file_failure("write", to.native(), code));
  return to;
}

}  // namespace

fs::path work_folder_of(const PrivateFolder& folder) { return folder.path() / task_work_folder; }

std::expected<void, Failure> prepare_task(const PrivateFolder& folder, std::span<const TaskInput> inputs,
                                          std::span<const std::string> outputs) {
  std::vector<std::string> names;
  for (const TaskInput& input : inputs) names.push_back(input.name);
  names.insert(names.end(), outputs.begin(), outputs.end());
  if (auto checked = check_task_names(names); !checked) return checked;
  std::error_code error;
  fs::create_directory(folder.path() / task_scratch_folder, error);
  for (std::size_t i = 0; i < names.size(); ++i) {
    const fs::path path = work_folder_of(folder) / names[i];
    fs::create_directories(path.parent_path(), error);
    if (!error && i < inputs.size()) fs::create_symlink(inputs[i].place, path, error);
    if (error) return std::unexpected(file_failure("make", path.native(), error.value()));
  }
  return {};
}

std::expected<FileTree, Failure> finished_output(const PrivateFolder& folder, const std::string& name) {
  const fs::path path = work_folder_of(folder) / name;
  std::error_code error;
  if (!stays_inside(name) || !fs::exists(fs::symlink_status(path, error)))
    return wrong_task_file(name, "was not written, although the command has succeeded: check `writes`");
  constexpr std::string_view is_link = "has a symbolic link that may lead out of it: write a copy instead";
  if (fs::canonical(path, error) != path) return wrong_task_file(name, is_link);
  auto tree = FileTree::at(path);
  if (!tree) return tree;
  for (const FileTree::Entry& entry : tree->entries) {
    if (!entry.link.empty() && !stays_inside(entry.link)) return wrong_task_file(name, is_link);
    // A jailed program must not leave one behind that runs with the rights of its user.
    if (entry.link.empty() && S_ISREG(entry.mode) && (entry.mode & (S_ISUID | S_ISGID)))
      ::chmod(entry.path.c_str(), entry.mode & 0777);
  }
  if (const auto synced = tree->sync_if_large(); !synced) return std::unexpected(synced.error());
  return tree;
}

std::expected<std::string, Failure> publish_output(const PrivateFolder& folder, const std::string& name) {
  const fs::path from = work_folder_of(folder) / name, to = folder.path().parent_path() / name;
  std::error_code ignored;
  fs::create_directories(to.parent_path(), ignored);
  const int error = move_into_place(folder, from, to);
  if (error == EXDEV) return copy_to_other_disk(from, to);
  if (error != 0) return std::unexpected(file_failure("write", name, error));
  return to.native();
}

}  // namespace m31::runtime
