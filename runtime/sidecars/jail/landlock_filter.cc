// A read-only mount does not keep anybody from writing into a named pipe, behind which another program listens. Landlock does, where the kernel has it.
#include <errno.h>
#include <fcntl.h>
#include <linux/landlock.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>

#include "runtime/sidecars/jail/jail_report.h"
#include "runtime/sidecars/jail/namespaces.h"

namespace m31::runtime {
namespace {

// This is LANDLOCK_ACCESS_FS_RESOLVE_UNIX, which older headers lack. It does not apply to the jail's own sockets.
constexpr std::uint64_t access_to_foreign_sockets = std::uint64_t{1} << 16;

long landlock_version() { return syscall(SYS_landlock_create_ruleset, nullptr, 0, LANDLOCK_CREATE_RULESET_VERSION); }

bool allow(int ruleset, const char* below, std::uint64_t rights) {
  const int folder = open(below, O_PATH | O_CLOEXEC);
  landlock_path_beneath_attr rule{};
  rule.allowed_access = rights;
  rule.parent_fd = folder;
  const bool done = folder >= 0 && syscall(SYS_landlock_add_rule, ruleset, LANDLOCK_RULE_PATH_BENEATH, &rule, 0) == 0;
  if (folder >= 0) close(folder);
  return done;
}

}  // namespace

bool can_refuse_foreign_sockets() { return landlock_version() >= 9; }

int refuse_writes_elsewhere(const std::vector<std::string>& writable_folders) {
  const long version = landlock_version();
  if (version < 0) return 0;                              // no Landlock here: the mounts remain
  // What moves files from folder to folder is refused by any ruleset that does not allow it.
  const std::uint64_t moves = version >= 2 ? LANDLOCK_ACCESS_FS_REFER : 0;
  landlock_ruleset_attr attributes{};
  attributes.handled_access_fs = LANDLOCK_ACCESS_FS_WRITE_FILE | moves | (can_refuse_foreign_sockets() ? access_to_foreign_sockets : 0);
  const int ruleset = static_cast<int>(syscall(SYS_landlock_create_ruleset, &attributes, sizeof attributes.handled_access_fs, 0));
  if (ruleset < 0) return errno;
  const bool done = allow(ruleset, "/dev", LANDLOCK_ACCESS_FS_WRITE_FILE) && allow(ruleset, jail_scratch, LANDLOCK_ACCESS_FS_WRITE_FILE | moves) &&
                    std::ranges::all_of(writable_folders, [&](const std::string& each) { return allow(ruleset, each.c_str(), LANDLOCK_ACCESS_FS_WRITE_FILE | moves); }) &&
                    syscall(SYS_landlock_restrict_self, ruleset, 0) == 0;
  const int error = done ? 0 : errno;
  close(ruleset);
  return error;
}

}  // namespace m31::runtime
