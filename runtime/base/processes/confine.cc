#include "runtime/base/processes/confine.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>

#include "runtime/base/processes/seccomp_program.h"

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

void allow_serving(SeccompProgram& program) {
  // With MSG_FASTOPEN, a socket that has been shut down could be connected to any address.
  program.add(SYS_sendto, 3, SeccompProgram::has_any_bit, MSG_FASTOPEN, SeccompProgram::refuse);
  program.add(SYS_sendmsg, 2, SeccompProgram::has_any_bit, MSG_FASTOPEN, SeccompProgram::refuse);
  for (int call : {SYS_sendto, SYS_sendmsg, SYS_recvfrom, SYS_epoll_ctl, SYS_epoll_pwait, SYS_accept4, SYS_close, SYS_shutdown, SYS_setsockopt,
                   SYS_getsockopt, SYS_getsockname, SYS_epoll_create1, SYS_eventfd2, SYS_fcntl, SYS_gettimeofday})
    program.add(call, SeccompProgram::allow);
#ifdef SYS_epoll_wait
  program.add(SYS_epoll_wait, SeccompProgram::allow);
#endif
}

// All other calls fail with EPERM: libraries cope (no time zone file, say), and nothing leaves.
bool allow_only_bytes_and_memory(const Confinement& confinement) {
  static constexpr int allowed[] = {
      SYS_read, SYS_write, SYS_readv, SYS_writev, SYS_mmap, SYS_munmap, SYS_mremap, SYS_mprotect, SYS_madvise, SYS_brk,
      SYS_exit, SYS_exit_group, SYS_rt_sigreturn, SYS_rt_sigprocmask, SYS_futex, SYS_clock_gettime, SYS_getrusage,
      SYS_getpid, SYS_gettid, SYS_getrandom, SYS_ppoll,
  };
  SeccompProgram program;
  program.add(SYS_prlimit64, 0, SeccompProgram::equals, 0, SeccompProgram::allow);  // of this process only
  if (confinement.lender >= 0) {
    program.add(SYS_recvmsg, 0, SeccompProgram::equals, confinement.lender, SeccompProgram::allow);
    for (int call : {SYS_pread64, SYS_close}) program.add(call, 0, SeccompProgram::equals, 0, SeccompProgram::allow);
  }
  if (confinement.accepted_max > 0) allow_serving(program);
  for (int call : allowed) program.add(call, SeccompProgram::allow);
  return program.install(SeccompProgram::refuse) == 0;
}

}  // namespace

bool has_seccomp() { return SeccompProgram::is_available(); }

Confined confine_process(int parent_pid, const Confinement& confinement) {
  if (parent_pid != 0) prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (parent_pid != 0 && getppid() != parent_pid) return Confined::orphaned;
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  limit(RLIMIT_CORE, 0);
  if (!sanitized) limit(RLIMIT_AS, confinement.memory_bytes_max);
  if (confinement.opens_files) return Confined::without_seccomp;
  give_up_files_and_processes();
  if (rlimit descriptors{}; confinement.accepted_max > 0 && getrlimit(RLIMIT_NOFILE, &descriptors) == 0)
    limit(RLIMIT_NOFILE, std::min<rlim_t>(descriptors.rlim_max, confinement.accepted_max + 32));
  if (sanitized) return Confined::wholly;
  if (confinement.lender >= 0) close(0);
  if (confinement.accepted_max == 0) limit(RLIMIT_NOFILE, 1);   // those that are open stay; ppoll takes no more than this
  return allow_only_bytes_and_memory(confinement) ? Confined::wholly : Confined::without_seccomp;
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
