#include "runtime/drivers/sh/jail_refusal.h"

#include <catch2/catch.hpp>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>

#include "runtime/sidecars/jail/jail_report.h"

namespace m31::runtime {
namespace {

using MachineFiles = std::map<std::string, std::string>;

// Returns the explanation on a machine that has these files, and is otherwise an ordinary one.
std::string explained_on(MachineFiles files, std::string_view step, int error) {
  files.merge(
      MachineFiles{{"proc/self/status", "Seccomp:\t0"},
                   {"proc/self/mountinfo", "23 28 0:21 / /proc rw - proc proc rw\n28 1 8:1 / / rw - ext4 /dev/sda1 rw"},
                   {"proc/self/attr/current", "unconfined"},
                   {"proc/sys/kernel/osrelease", "6.8.0-31-generic"}});
  std::string root = std::filesystem::temp_directory_path() / "m31-machine-XXXXXX";
  REQUIRE(::mkdtemp(root.data()));
  for (const auto& [name, text] : files) {
    const std::filesystem::path path = std::filesystem::path(root) / name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << '\n';
  }
  std::string explanation = explain_jail_refusal({step, error, "/opt/my m31/m31-jail"}, root);
  std::filesystem::remove_all(root);
  return explanation;
}

}  // namespace

TEST_CASE("Ubuntu's restriction is named with the command that installs the profile") {
  const MachineFiles ubuntu{{"proc/sys/kernel/apparmor_restrict_unprivileged_userns", "1"},
                            {"proc/sys/kernel/unprivileged_userns_clone", "1"}};
  for (const char* step : {jail_step_namespaces, "map its user and group IDs", "make its mounts private"})
    for (const int error : {EPERM, EACCES})
      CHECK_THAT(explained_on(ubuntu, step, error),
                 Catch::StartsWith("AppArmor allows") &&
                     Catch::Contains("`'/opt/my m31/m31-jail' --apparmor-profile | sudo tee"));
}

TEST_CASE("each obstacle of a container is named, also if its host is Ubuntu") {
  const MachineFiles::value_type host{"proc/sys/kernel/apparmor_restrict_unprivileged_userns", "1"};
  const MachineFiles::value_type filter{"proc/self/status", "Seccomp:\t2"};
  const MachineFiles::value_type profile{"proc/self/attr/current", "docker-default (enforce)"};
  const MachineFiles::value_type docker{".dockerenv", ""};
  const auto remedy =
      Catch::Contains("seccomp=unconfined --security-opt apparmor=unconfined --security-opt systempaths=unconfined");
  CHECK_THAT(explained_on({host, docker, filter, profile}, jail_step_namespaces, EPERM),
             Catch::StartsWith("a seccomp filter") && remedy);
  CHECK_THAT(explained_on({host, docker, profile}, "make its mounts private", EACCES),
             Catch::StartsWith("the AppArmor profile docker-default forbids") && remedy);
  CHECK_THAT(explained_on({host, docker}, jail_step_proc, EPERM),
             Catch::StartsWith("parts of /proc are masked") && remedy);
  CHECK_THAT(explained_on({{"run/.containerenv", ""}}, jail_step_proc, EPERM), Catch::Contains("unmask=ALL"));
  CHECK_THAT(explained_on({filter}, jail_step_namespaces, EPERM), Catch::Contains("container or service"));
}

TEST_CASE("the setting that forbids namespaces is named, and no other") {
  CHECK_THAT(explained_on({{"proc/sys/kernel/unprivileged_userns_clone", "0"}}, jail_step_namespaces, EPERM),
             Catch::EndsWith("`sudo sysctl kernel.unprivileged_userns_clone=1`"));
  CHECK_THAT(explained_on({{"proc/sys/user/max_net_namespaces", "0"}}, jail_step_namespaces, ENOSPC),
             Catch::Contains("sysctl user.max_net_namespaces="));
  CHECK_THAT(explained_on({}, jail_step_namespaces, ENOSPC), Catch::Contains("has been reached"));
  CHECK(explained_on({}, jail_step_namespaces, EPERM).empty());
  CHECK(explained_on({}, "start a process", EAGAIN).empty());
}

TEST_CASE("the kernel's version is only blamed if it is too old") {
  CHECK(explained_on({{"proc/sys/kernel/osrelease", "5.4.0-150"}}, "make files read-only", ENOSYS) ==
        "the jail needs Linux 5.12 or later");
  CHECK_THAT(explained_on({}, "filter system calls", EINVAL), Catch::Contains("emulator"));
  CHECK_THAT(explained_on({{"proc/self/mountinfo", "23 28 0:21 / /proc rw - proc proc rw"}}, "make its mounts private",
                          EINVAL),
             Catch::StartsWith("m31 runs in a chroot"));
}

}  // namespace m31::runtime
