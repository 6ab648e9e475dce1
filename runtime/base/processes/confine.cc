#include "runtime/base/processes/confine.h"

#include <errno.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <vector>

namespace m31::runtime {
namespace {

void limit(int resource, rlim_t value) {
  rlimit both{value, value};
  setrlimit(static_cast<__rlimit_resource>(resource), &both);
}

void give_up_files_and_processes() {
  prctl(PR_SET_DUMPABLE, 0);
  limit(RLIMIT_FSIZE, 0);
  limit(RLIMIT_NPROC, 0);
}

// The sanitizers reserve terabytes of addresses and make system calls of their own.
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr bool sanitized = true;
#else
constexpr bool sanitized = false;
#endif

#if defined(__x86_64__)
constexpr unsigned own_architecture = AUDIT_ARCH_X86_64;
#elif defined(__aarch64__)
constexpr unsigned own_architecture = AUDIT_ARCH_AARCH64;
#else
constexpr unsigned own_architecture = 0;
#endif

// The program has the number of the call in its accumulator.
void allow_with_first_argument(std::vector<sock_filter>& program, unsigned call, unsigned argument) {
  program.insert(program.end(), {
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 4),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, args[0])),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, argument, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
  });
}

// With MSG_FASTOPEN, a socket that has been shut down could be connected to any address.
void allow_sending(std::vector<sock_filter>& program, unsigned call, unsigned flags_argument) {
  program.insert(program.end(), {
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 4),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, static_cast<unsigned>(offsetof(seccomp_data, args) + 8 * flags_argument)),
      BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, MSG_FASTOPEN, 1, 0),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
  });
}

void allow_call(std::vector<sock_filter>& program, int call) {
  program.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, static_cast<unsigned>(call), 0, 1));
  program.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW));
}

void allow_serving(std::vector<sock_filter>& program) {
  allow_sending(program, SYS_sendto, 3);
  allow_sending(program, SYS_sendmsg, 2);
  for (int call : {SYS_recvfrom, SYS_epoll_ctl, SYS_epoll_pwait, SYS_accept4, SYS_close, SYS_shutdown, SYS_setsockopt,
                   SYS_getsockopt, SYS_getsockname, SYS_epoll_create1, SYS_eventfd2, SYS_fcntl, SYS_gettimeofday})
    allow_call(program, call);
#ifdef SYS_epoll_wait
  allow_call(program, SYS_epoll_wait);
#endif
}

// All other calls fail with EPERM: libraries cope (no time zone file, say), and nothing leaves.
bool allow_only_bytes_and_memory(int lender, bool serves = false) {
  if (own_architecture == 0) return false;
  static constexpr int allowed[] = {
      SYS_read, SYS_write, SYS_readv, SYS_writev, SYS_mmap, SYS_munmap, SYS_mremap, SYS_mprotect, SYS_madvise, SYS_brk,
      SYS_exit, SYS_exit_group, SYS_rt_sigreturn, SYS_rt_sigprocmask, SYS_futex, SYS_clock_gettime, SYS_getrusage,
      SYS_getpid, SYS_gettid, SYS_getrandom, SYS_ppoll,
  };
  std::vector<sock_filter> program = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, arch)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, own_architecture, 1, 0),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
  };
  allow_with_first_argument(program, SYS_prlimit64, 0);  // of this process only
  if (lender >= 0) {
    allow_with_first_argument(program, SYS_recvmsg, static_cast<unsigned>(lender));
    allow_with_first_argument(program, SYS_pread64, 0);
    allow_with_first_argument(program, SYS_close, 0);
  }
  if (serves) allow_serving(program);
  for (int call : allowed) allow_call(program, call);
  program.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM));
  sock_fprog filter{static_cast<unsigned short>(program.size()), program.data()};
  return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
}

}  // namespace

bool has_seccomp() { return own_architecture != 0 && prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, nullptr) != 0 && errno == EFAULT; }

Confined bind_to_parent(int parent_pid, std::size_t memory_bytes_max) {
  if (parent_pid != 0) prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (parent_pid != 0 && getppid() != parent_pid) return Confined::orphaned;
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  limit(RLIMIT_CORE, 0);
  if (!sanitized) limit(RLIMIT_AS, memory_bytes_max);
  return Confined::without_seccomp;
}

Confined confine_process(int parent_pid, std::size_t memory_bytes_max, int lender) {
  if (bind_to_parent(parent_pid, memory_bytes_max) == Confined::orphaned) return Confined::orphaned;
  give_up_files_and_processes();
  if (sanitized) return Confined::wholly;
  if (lender >= 0) close(0);
  limit(RLIMIT_NOFILE, 1);                               // those that are open stay; ppoll takes no more than this
  return allow_only_bytes_and_memory(lender) ? Confined::wholly : Confined::without_seccomp;
}

Confined confine_server(int parent_pid, unsigned descriptors_max) {
  if (bind_to_parent(parent_pid) == Confined::orphaned) return Confined::orphaned;
  give_up_files_and_processes();
  rlimit descriptors{};
  getrlimit(RLIMIT_NOFILE, &descriptors);
  limit(RLIMIT_NOFILE, std::min<rlim_t>(descriptors.rlim_max, descriptors_max));
  return sanitized || allow_only_bytes_and_memory(-1, true) ? Confined::wholly : Confined::without_seccomp;
}

void limit_processor_time(unsigned seconds) {
  rusage used{};
  getrusage(RUSAGE_SELF, &used);
  rlimit bound{};
  getrlimit(RLIMIT_CPU, &bound);
  bound.rlim_cur = static_cast<rlim_t>(used.ru_utime.tv_sec + used.ru_stime.tv_sec) + seconds + 1;
  setrlimit(RLIMIT_CPU, &bound);                         // SIGXCPU ends the process
}

}  // namespace m31::runtime
