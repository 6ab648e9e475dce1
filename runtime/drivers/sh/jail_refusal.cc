#include "runtime/drivers/sh/jail_refusal.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <sstream>
#include <utility>

#include "runtime/base/addresses/command_words.h"
#include "runtime/sidecars/jail/jail_report.h"

namespace m31::runtime {
namespace {

class MachineSettings {
 public:
  explicit MachineSettings(std::string root) : root_(std::move(root)) {}

  std::string text_of(const std::string& path) const {
    std::ostringstream text;
    text << std::ifstream(root_ + path).rdbuf();
    return text.str();
  }

  bool sysctl_is(const std::string& path, const std::string& value) const {
    return text_of("/proc/sys/" + path) == value + "\n";
  }

  bool exists(const std::string& path) const { return ::access((root_ + path).c_str(), F_OK) == 0; }

  bool filters_system_calls() const { return text_of("/proc/self/status").contains("Seccomp:\t2"); }

  // The mounts are listed relative to the process's root, which is missing from them if it is an ordinary folder.
  bool is_in_chroot() const {
    std::istringstream mounts(text_of("/proc/self/mountinfo"));
    bool has_mounts = false;
    for (std::string word, mount_point, rest;
         mounts >> word >> word >> word >> word >> mount_point && std::getline(mounts, rest); has_mounts = true)
      if (mount_point == "/") return false;
    return has_mounts;
  }

  bool kernel_is_older_than(std::pair<int, int> wanted) const {
    std::istringstream release(text_of("/proc/sys/kernel/osrelease"));
    std::pair<int, int> version;
    char dot = 0;
    return release >> version.first >> dot >> version.second && version < wanted;
  }

 private:
  std::string root_;
};

// A container refuses one step after the other, so the remedy names all options at once.
std::string in_container(std::string_view cause, const MachineSettings& machine) {
  if (machine.exists("/run/.containerenv"))
    return fmt::format(
        "{}; start the container with `--security-opt seccomp=unconfined --security-opt apparmor=unconfined "
        "--security-opt unmask=ALL`, which weakens its isolation",
        cause);
  if (machine.exists("/.dockerenv"))
    return fmt::format(
        "{}; start the container with `--security-opt seccomp=unconfined --security-opt apparmor=unconfined "
        "--security-opt systempaths=unconfined`, which weakens its isolation",
        cause);
  return fmt::format("{}; allow that in the settings of the container or service in which m31 runs", cause);
}

std::string explain_exhausted_namespaces(const MachineSettings& machine) {
  for (const std::string kind : {"user", "mnt", "pid", "net", "ipc", "uts"})
    if (machine.sysctl_is("user/max_" + kind + "_namespaces", "0"))
      return fmt::format("namespaces are switched off; run `sudo sysctl user.max_{}_namespaces=15000`", kind);
  return "a limit on the number of namespaces has been reached; `sysctl user` lists the limits";
}

std::string explain_denial(const JailRefusal& refusal, const MachineSettings& machine) {
  const bool creates = refusal.step == jail_step_namespaces;
  if (creates && machine.sysctl_is("kernel/unprivileged_userns_clone", "0"))
    return "only root may create user namespaces here; run `sudo sysctl kernel.unprivileged_userns_clone=1`";
  if (creates && machine.filters_system_calls())
    return in_container("a seccomp filter forbids this process to create namespaces", machine);
  const std::string profile = machine.text_of("/proc/self/attr/current");
  if (const std::size_t end = profile.find(" (enforce)"); end != std::string::npos)
    return in_container(fmt::format("the AppArmor profile {} forbids it", profile.substr(0, end)), machine);
  // Ubuntu lets the namespace be created, but then denies every capability in it. The first step that needs one fails.
  if (refusal.step != jail_step_proc && machine.sysctl_is("kernel/apparmor_restrict_unprivileged_userns", "1"))
    return fmt::format(
        "AppArmor allows user namespaces only to programs that have a profile; install one with "
        "`{} --apparmor-profile | sudo tee /etc/apparmor.d/m31-jail && sudo apparmor_parser -r "
        "/etc/apparmor.d/m31-jail`",
        quoted_words({std::string(refusal.jail_path)}));
  if (refusal.step == jail_step_proc)
    return in_container("parts of /proc are masked, so Linux refuses to mount it again", machine);
  return "";
}

}  // namespace

std::string explain_jail_refusal(const JailRefusal& refusal, const std::string& root) {
  const MachineSettings machine(root);
  const int error = refusal.error;
  if (refusal.step == jail_step_namespaces && (error == ENOSPC || error == EUSERS))
    return explain_exhausted_namespaces(machine);
  if ((error == EPERM || error == EINVAL) && machine.is_in_chroot())
    return "m31 runs in a chroot; enter that folder with `systemd-nspawn` or `bwrap` instead";
  if (error == EPERM || error == EACCES) return explain_denial(refusal, machine);
  if (error != ENOSYS && error != EINVAL) return "";
  if (machine.kernel_is_older_than({5, 12})) return "the jail needs Linux 5.12 or later";
  if (error == ENOSYS && machine.filters_system_calls())
    return in_container("a seccomp filter hides a system call that the jail needs", machine);
  return "the kernel was built without this feature, or m31 runs under an emulator such as qemu-user";
}

}  // namespace m31::runtime
