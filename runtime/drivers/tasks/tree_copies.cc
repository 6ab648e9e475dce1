#include "runtime/drivers/tasks/tree_copies.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include <ranges>
#include <set>

#include "runtime/drivers/host_files.h"

namespace m31::runtime {
namespace {

namespace fs = std::filesystem;

// Such a link would lead elsewhere from the new path.
bool is_relative_link_out_of(const fs::path& root, const FileTree::Entry& entry) {
  if (entry.link.empty() || entry.link.starts_with('/')) return false;
  return *(entry.path.parent_path().lexically_relative(root) / entry.link).lexically_normal().begin() == "..";
}

fs::path counterpart(const FileTree::Entry& entry, const fs::path& from, const fs::path& to) {
  return entry.path == from ? to : to / entry.path.lexically_relative(from);
}

bool share_blocks(const FileTree::Entry& entry, const fs::path& to) {
  const Fd source(::open(entry.path.c_str(), O_RDONLY | O_CLOEXEC));
  const Fd copy(::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (::ioctl(copy.get(), FICLONE, source.get()) == 0) return ::fchmod(copy.get(), entry.mode & 0777) == 0;
  ::unlink(to.c_str());
  return false;
}

std::error_code copy_one_file(const FileTree::Entry& entry, const fs::path& to, const FileTree& tree) {
  std::error_code error;
  if (!tree.is_large() || !share_blocks(entry, to)) {
    if (tree.is_huge() && ::linkat(AT_FDCWD, entry.path.c_str(), AT_FDCWD, to.c_str(), AT_SYMLINK_FOLLOW) == 0)
      return {};
    fs::copy_file(entry.path, to, error);
  }
  if (!error) fs::last_write_time(to, fs::last_write_time(entry.path, error), error);
  return error;
}

}  // namespace

std::expected<void, Failure> copy_tree(const fs::path& from, const fs::path& to) {
  const auto tree = FileTree::at(from, FileTree::Links::listed);
  if (!tree) return std::unexpected(tree.error());
  std::error_code error;
  for (const FileTree::Entry& entry : tree->entries) {
    const fs::path path = counterpart(entry, from, to);
    if (!entry.link.empty())
      fs::create_symlink(is_relative_link_out_of(from, entry) ? entry.path : fs::path(entry.link), path, error);
    else if (S_ISDIR(entry.mode))
      fs::create_directory(path, error);
    else
      error = copy_one_file(entry, path, *tree);
    if (error) return std::unexpected(file_failure("copy", entry.path.native(), error.value()));
  }
  for (const FileTree::Entry& entry : tree->entries | std::views::reverse) {
    if (!entry.link.empty() || !S_ISDIR(entry.mode)) continue;
    fs::last_write_time(counterpart(entry, from, to), fs::last_write_time(entry.path, error), error);
    ::chmod(counterpart(entry, from, to).c_str(), entry.mode & 0777);
  }
  return {};
}

// A folder cannot be mounted whole if it has a relative link that leaves the tree.
std::expected<void, Failure> link_for_jail(const fs::path& from, const fs::path& to) {
  const auto entries = entries_below(from);
  if (!entries) return std::unexpected(entries.error());
  std::set<fs::path> opened{from.parent_path()};
  for (const FileTree::Entry& entry : *entries)
    if (is_relative_link_out_of(from, entry))
      for (fs::path parent = entry.path.parent_path(); opened.insert(parent).second;) parent = parent.parent_path();
  for (const FileTree::Entry& entry : *entries) {
    std::error_code error;
    if (opened.contains(entry.path))
      fs::create_directory(counterpart(entry, from, to), error);
    else if (opened.contains(entry.path.parent_path()) && (entry.link.empty() || fs::exists(entry.path, error)))
      fs::create_symlink(entry.path, counterpart(entry, from, to), error);
    if (error) return std::unexpected(file_failure("link to", entry.path.native(), error.value()));
  }
  return {};
}

}  // namespace m31::runtime
