// Which system calls a program in a jail may not make: those that reach what is in no namespace (keys, BPF, modules, the clock), those with
// which a jail could be left or another be made inside, and sockets.
#include <errno.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <vector>

#include "runtime/sidecars/jail/namespaces.h"

namespace m31::runtime {
namespace {

#if defined(__x86_64__)
constexpr unsigned own_architecture = AUDIT_ARCH_X86_64;
constexpr unsigned foreign_bit = 0x40000000;              // the x32 calls
#elif defined(__aarch64__)
constexpr unsigned own_architecture = AUDIT_ARCH_AARCH64;
constexpr unsigned foreign_bit = 0;
#else
constexpr unsigned own_architecture = 0;
constexpr unsigned foreign_bit = 0;
#endif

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

constexpr sock_filter load(unsigned offset) { return BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset); }
constexpr sock_filter give(unsigned verdict) { return BPF_STMT(BPF_RET | BPF_K, verdict); }
// Goes on when it holds, else passes over the next `otherwise` lines.
constexpr sock_filter equal(unsigned value, unsigned char otherwise) { return BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, otherwise); }
constexpr sock_filter any_bit(unsigned bits, unsigned char otherwise) { return BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, bits, 0, otherwise); }

constexpr unsigned number_at = offsetof(seccomp_data, nr);
constexpr unsigned argument_at(unsigned i) { return offsetof(seccomp_data, args) + i * 8; }   // its lower half, little-endian

}  // namespace

int refuse_calls_that_reach_out(bool counts_memory) {
  if (own_architecture == 0) return ENOSYS;
  constexpr unsigned refusal = SECCOMP_RET_ERRNO | EPERM, unknown = SECCOMP_RET_ERRNO | ENOSYS;
  std::vector<sock_filter> program = {load(offsetof(seccomp_data, arch)), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, own_architecture, 1, 0),
                                      give(SECCOMP_RET_KILL_PROCESS), load(number_at)};
  const auto add = [&](std::initializer_list<sock_filter> lines) { program.insert(program.end(), lines); };
  if (foreign_bit) add({any_bit(foreign_bit, 1), give(unknown)});
  for (int call : refused) add({equal(static_cast<unsigned>(call), 1), give(refusal)});
  if (counts_memory)
    for (int call : unseen_memory) add({equal(static_cast<unsigned>(call), 1), give(unknown)});
  // Its flags stand in memory, which a filter cannot read: whoever gets ENOSYS takes clone.
  add({equal(SYS_clone3, 1), give(unknown)});
  add({equal(SYS_clone, 4), load(argument_at(0)), any_bit(new_namespaces, 1), give(refusal), load(number_at)});
  // Typing into a terminal that somehow is at hand.
  add({equal(SYS_ioctl, 5), load(argument_at(1)), equal(TIOCSTI, 1), give(refusal), equal(TIOCLINUX, 1), give(refusal)});
  add({give(SECCOMP_RET_ALLOW)});
  sock_fprog filter{static_cast<unsigned short>(program.size()), program.data()};
  return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0 ? 0 : errno;
}

}  // namespace m31::runtime
