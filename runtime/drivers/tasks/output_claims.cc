#include "runtime/drivers/tasks/output_claims.h"

#include <fcntl.h>

#include "kernel/syntax/fingerprint.h"
#include "runtime/drivers/sh/private_folder.h"

namespace m31::runtime {

// Where locks are not available, two shells may do the same work.
bool OutputClaims::set_lock(const std::string& path, short type) {
  if (!locks_) {
    const auto folder = folder_for_sent_files();
    locks_.emplace(folder ? ::open((*folder / ".claims").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600) : -1);
  }
  struct flock range {};
  range.l_type = type;
  range.l_start = static_cast<off_t>(syntax::hash_bytes(path).low >> 2);
  range.l_len = 1;
  return ::fcntl(locks_->get(), F_OFD_SETLK, &range) == 0 || (errno != EAGAIN && errno != EACCES);
}

const std::string* OutputClaims::try_to_take(std::span<const std::string> paths) {
  for (std::size_t i = 0; i < paths.size(); ++i)
    if (taken_.contains(paths[i]) || !set_lock(paths[i], F_WRLCK)) return release(paths.first(i)), &paths[i];
  taken_.insert(paths.begin(), paths.end());
  return nullptr;
}

void OutputClaims::release(std::span<const std::string> paths) {
  for (const std::string& path : paths) {
    taken_.erase(path);
    set_lock(path, F_UNLCK);
  }
}

}  // namespace m31::runtime
