// Which system calls a program in a jail may not make: those that reach what is in no namespace (keys, BPF, modules, the clock), those with
// which a jail could be left or another be made inside, and sockets that its network namespace does not confine.
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include "runtime/base/processes/seccomp_program.h"
#include "runtime/sidecars/jail/namespaces.h"

namespace m31::runtime {
namespace {

constexpr int refused[] = {
    SYS_socket,                                           // a pair of sockets of one's own is fine: socketpair
    SYS_mount, SYS_umount2, SYS_pivot_root, SYS_chroot, SYS_setns, SYS_unshare,
    SYS_open_tree, SYS_move_mount, SYS_fsopen, SYS_fsconfig, SYS_fsmount, SYS_fspick, SYS_mount_setattr,
    SYS_open_by_handle_at, SYS_name_to_handle_at, SYS_quotactl, SYS_swapon, SYS_swapoff, SYS_acct,
    SYS_keyctl, SYS_add_key, SYS_request_key,
    SYS_bpf, SYS_perf_event_open, SYS_userfaultfd, SYS_fanotify_init, SYS_lookup_dcookie,
    SYS_io_uring_setup, SYS_io_uring_enter, SYS_io_uring_register,   // whose operations nobody filters
    SYS_init_module, SYS_finit_module, SYS_delete_module, SYS_kexec_load, SYS_reboot, SYS_syslog,
    SYS_clock_settime, SYS_settimeofday, SYS_adjtimex, SYS_clock_adjtime, SYS_sethostname, SYS_setdomainname, SYS_vhangup,
#if defined(__x86_64__)
    SYS_iopl, SYS_ioperm, SYS_kexec_file_load,
#endif
};

// Memory that belongs to no process until it is mapped.
constexpr int unseen_memory[] = {SYS_memfd_create, SYS_memfd_secret, SYS_shmget};

constexpr unsigned new_namespaces = CLONE_NEWNS | CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWIPC | CLONE_NEWUTS | CLONE_NEWCGROUP;

}  // namespace

int refuse_calls_that_reach_out(bool counts_memory) {
  SeccompProgram program;
  for (int family : {AF_INET, AF_INET6}) program.add(SYS_socket, 0, SeccompProgram::equals, family, SeccompProgram::allow);
  if (can_refuse_foreign_sockets()) {
    program.add(SYS_socket, 0, SeccompProgram::equals, AF_UNIX, SeccompProgram::allow);
  } else {
    // One of a pair of datagram sockets can send to any path. SOCK_RAW, which is the same there, also has this bit.
    program.add(SYS_socketpair, 1, SeccompProgram::has_any_bit, SOCK_DGRAM, SeccompProgram::refuse);
  }
  for (int call : refused) program.add(call, SeccompProgram::refuse);
  if (counts_memory)
    for (int call : unseen_memory) program.add(call, SeccompProgram::unknown);
  // Its flags stand in memory, which a filter cannot read: whoever gets ENOSYS takes clone.
  program.add(SYS_clone3, SeccompProgram::unknown);
  program.add(SYS_clone, 0, SeccompProgram::has_any_bit, new_namespaces, SeccompProgram::refuse);
  // Typing into a terminal that somehow is at hand.
  for (int request : {TIOCSTI, TIOCLINUX}) program.add(SYS_ioctl, 1, SeccompProgram::equals, request, SeccompProgram::refuse);
  return program.install(SeccompProgram::allow);
}

}  // namespace m31::runtime
