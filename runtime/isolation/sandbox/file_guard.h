// Which local files a sandbox may use, judged by where a path leads and not by how it is written.
//
// A call is first checked by its path. That path could lead elsewhere a moment later, so whatever reads or writes the
// file also checks the descriptor that it has opened. Any thread may call these functions.
#pragma once

#include <string>
#include <vector>

#include "runtime/base/io/fd.h"

namespace m31::runtime {

class Sandbox;

// Returns the absolute path without links. Its end need not exist.
std::string resolved_path(const std::string& path, bool follows_last = true);

// Hides one more file from jails and sandboxes, such as that of a store outside of the usual folder.
void keep_private(const std::string& path);
// Returns M31's own folders and files, resolved. `with_credentials` adds ~/.ssh and ~/.aws.
std::vector<std::string> private_paths(bool with_credentials);
// These take a resolved path. The environment and the memory of processes are private too.
bool is_private_path(const std::string& real);
bool has_private_path_below(const std::string& real);

// Returns false for null, and for slices and quotas, which have the rights of their session.
bool is_guarded(const Sandbox* sandbox);

inline constexpr const char* not_granted_text = "it leads to a file that the sandbox does not grant";

// The sandbox of these functions may be null.
bool may_use_resolved(const Sandbox* sandbox, const std::string& real);
bool may_use_open(const Sandbox* sandbox, int fd);
std::string path_of_open(int fd);  // It is empty if Linux does not tell.

// A name in a folder that is held open, so that no link on the way can be changed after the check.
class PinnedPath {
 public:
  // Without `host.only`, it is the path as it was given.
  PinnedPath(const Sandbox* sandbox, const std::string& path, bool follows_last);

  const std::string& path() const { return path_; }
  bool is_pinned() const { return folder_.is_open(); }  // Then a link at the end of the path must not be followed.
  int error() const { return error_; }                  // Unless it is 0, the path must not be used.

 private:
  Fd folder_;
  std::string path_;
  int error_ = 0;
};

// Like create_directories, but it makes no folder that the sandbox does not grant. Returns 0 or the error number.
int make_granted_folders(const Sandbox* sandbox, const std::string& path);

}  // namespace m31::runtime
