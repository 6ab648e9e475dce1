#include "runtime/drivers/tasks/task_folder.h"

#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <set>

#include "kernel/syntax/fingerprint.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/tasks/tree_copies.h"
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

}  // namespace

fs::path work_folder_of(const PrivateFolder& folder) { return folder.path() / task_work_folder; }

std::expected<void, Failure> prepare_task(const PrivateFolder& folder, std::span<const TaskInput> inputs,
                                          std::span<const std::string> outputs, bool in_jail) {
  std::vector<std::string> names;
  for (const TaskInput& input : inputs) names.push_back(input.name);
  names.insert(names.end(), outputs.begin(), outputs.end());
  if (auto checked = check_task_names(names); !checked) return checked;
  std::error_code error;
  fs::create_directory(folder.path() / task_scratch_folder, error);
  for (std::size_t i = 0; i < names.size(); ++i) {
    const fs::path path = work_folder_of(folder) / names[i];
    fs::create_directories(path.parent_path(), error);
    if (error) return std::unexpected(file_failure("make", path.native(), error.value()));
    if (i >= inputs.size()) continue;
    if (auto placed = (in_jail ? link_for_jail : copy_tree)(inputs[i].place, path); !placed) return placed;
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
  auto tree = FileTree::at(path, FileTree::Links::listed);
  if (!tree) return tree;
  for (const FileTree::Entry& entry : tree->entries) {
    if (!entry.link.empty() && !stays_inside(entry.link)) return wrong_task_file(name, is_link);
    // A jailed program must not leave one behind that runs with the rights of its user.
    if (entry.link.empty() && S_ISREG(entry.mode) && (entry.mode & (S_ISUID | S_ISGID)))
      ::chmod(entry.path.c_str(), entry.mode & 0777);
  }
  return tree;
}

// The names come from another node.
std::expected<void, Failure> set_times_in_order(const PrivateFolder& folder, std::span<const std::string> names) {
  constexpr std::chrono::microseconds step{1};
  std::error_code error;
  auto time = fs::last_write_time(folder.path(), error);
  for (const std::string& name : names) {
    const fs::path path = work_folder_of(folder) / name;
    if (!stays_inside(name) || fs::canonical(path, error) != path) continue;
    fs::last_write_time(path, time += step, error);
    if (error) return std::unexpected(file_failure("set the time of", name, error.value()));
  }
  return {};
}

// An agent removes those entries of its cache that are old and do not begin with a dot.
fs::path place_for_failure(const fs::path& parent, const std::string& output, bool is_on_agent) {
  constexpr std::size_t name_bytes_max = 100;
  std::string name = output.size() > name_bytes_max ? "task" : output;
  std::ranges::replace(name, '/', '-');
  if (name != output) name += "-" + syntax::hash_bytes(output).hex().substr(0, 8);
  return parent / ((is_on_agent ? "failed-" : ".m31-failed-") + name);
}

bool keep_failed_task(const PrivateFolder& folder, const fs::path& place, std::span<const TaskInput> inputs,
                      std::string_view output, std::string_view errors) {
  remove_whole(place);
  // Nobody else may enter it, because a jailed program can leave one there that runs with the rights of its user.
  const fs::path work = place / task_work_folder;
  if (::mkdir(place.c_str(), 0700) != 0 || ::rename(work_folder_of(folder).c_str(), work.c_str()) != 0) return false;
  std::ofstream(place / "stdout") << output;
  std::ofstream(place / "stderr") << errors;
  for (const TaskInput& input : inputs) {
    const fs::path path = work / input.name;
    if (std::error_code error; fs::canonical(path.parent_path(), error) == path.parent_path()) remove_whole(path);
  }
  return true;
}

}  // namespace m31::runtime
