// Which local files a sandbox may use, judged by where a path leads and not by how it is written.
//
// A call is first checked by its path. That path could lead elsewhere a moment later, so whatever reads or writes the
// file also checks the descriptor that it has opened. Any thread may call these functions.
#pragma once

#include <fcntl.h>
#include <sys/stat.h>

#include <string>
#include <vector>

#include "runtime/base/io/fd.h"

namespace m31::runtime {

class Sandbox;

// Returns the absolute path without links. Its end need not exist.
std::string resolved_path(const std::string& path, bool follows_last = true);

// Hides a store outside the usual folder from jails and sandboxes, also from those of the user's other processes. A
// final `*` matches the rest of a name.
void keep_private(const std::string& path);
// Returns M31's own folders and files, resolved. `with_credentials` adds those of other tools, such as ~/.ssh.
std::vector<std::string> private_paths(bool with_credentials);
// These take a resolved path. The environment and the memory of processes are private too.
bool is_private_path(const std::string& real);
bool has_private_path_below(const std::string& real);

// Returns false for null, and for slices and quotas, which have the rights of their session.
bool is_guarded(const Sandbox* sandbox);
bool names_its_files(const Sandbox* sandbox);  // Returns whether `host.only` applies.

inline constexpr const char* not_granted_text = "it leads to a file that the sandbox does not grant";

// The sandbox of these functions may be null.
bool may_use_resolved(const Sandbox* sandbox, const std::string& real);
bool may_use_open(const Sandbox* sandbox, int fd);
std::string path_of_open(int fd);  // It is empty if Linux does not tell.

// Like stat or lstat, for a file that the sandbox grants. Returns 0 or the error number.
int granted_status(const Sandbox* sandbox, const std::string& path, bool follows_last, struct stat& status);
// Removes the results of a listing that are not in a granted place. Returns whether there were any.
bool erase_not_granted(const Sandbox* sandbox, std::vector<std::string>& paths);

std::string link_to_descriptor(int fd);  // Returns a path that leads to the open file, whatever is renamed later.
// Opens a folder, and optionally creates it and its parents. It fails at any link on the way, and sets errno.
Fd open_folder_without_links(const std::string& path, bool creates, int from = AT_FDCWD);

// A name in a folder that is held open, so that no link on the way can be changed after the check.
class PinnedPath {
 public:
  // Without `host.only`, it is the path as it was given.
  PinnedPath(const Sandbox* sandbox, const std::string& path, bool follows_last);

  const std::string& path() const { return path_; }
  // The result is empty, or ends in a slash.
  std::string folder() const { return path_.substr(0, path_.rfind('/') + 1); }
  bool is_pinned() const { return folder_.is_open(); }  // Then a link at the end of the path must not be followed.
  int error() const { return error_; }                  // Unless it is 0, the path must not be used.

 private:
  Fd folder_;
  std::string path_;
  int error_ = 0;
};

// Like create_directories, but it makes no folder that the sandbox does not grant. Returns 0 or the error number.
int make_granted_folders(const Sandbox* sandbox, const std::string& path);
// Creates the folders that contain a file, if the sandbox grants that file. Returns 0 or the error number.
int make_folders_for(const Sandbox* sandbox, const std::string& file);

}  // namespace m31::runtime
