// SeccompProgram: assembles a filter for system calls from rules, of which the first that matches decides. We do not
// use libseccomp, because m31d would have to link it statically under the LGPL, and it slows the start of every jail.
#pragma once

#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace m31::runtime {

class SeccompProgram {
 public:
  static constexpr unsigned allow = SECCOMP_RET_ALLOW, refuse = SECCOMP_RET_ERRNO | EPERM,
                            unknown = SECCOMP_RET_ERRNO | ENOSYS;
  enum Test : std::uint8_t { equals = BPF_JEQ, has_any_bit = BPF_JSET };

  static bool is_available() {
    return architecture != 0 && prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, nullptr) != 0 && errno == EFAULT;
  }
  void add(unsigned call, unsigned verdict) {
    lines_.insert(lines_.end(), {skip_unless(equals, call, 1), decide(verdict)});
  }
  // The test applies to the lower 32 bits of the argument.
  void add(unsigned call, unsigned argument, Test test, unsigned value, unsigned verdict) {
    lines_.insert(lines_.end(),
                  {skip_unless(equals, call, 4), load(offsetof(seccomp_data, args) + sizeof(std::uint64_t) * argument),
                   skip_unless(test, value, 1), decide(verdict), load(offsetof(seccomp_data, nr))});
  }
  // Returns 0 or an errno.
  int install(unsigned verdict_for_others) {
    if (architecture == 0) return ENOSYS;
    lines_.push_back(decide(verdict_for_others));
    const sock_fprog filter{static_cast<unsigned short>(lines_.size()), lines_.data()};
    return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0 ? 0 : errno;
  }

 private:
#if defined(__x86_64__)
  static constexpr unsigned architecture = AUDIT_ARCH_X86_64, x32_bit = 0x40000000;
#elif defined(__aarch64__)
  static constexpr unsigned architecture = AUDIT_ARCH_AARCH64, x32_bit = 0;
#else
  static constexpr unsigned architecture = 0, x32_bit = 0;
#endif
  static sock_filter load(unsigned offset) { return BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset); }
  static sock_filter decide(unsigned verdict) { return BPF_STMT(BPF_RET | BPF_K, verdict); }
  static sock_filter skip_unless(Test test, unsigned value, unsigned char lines) {
    return BPF_JUMP(BPF_JMP | BPF_K | test, value, 0, lines);
  }

  // Other calling conventions number the calls differently, so they would get past the rules.
  std::vector<sock_filter> lines_{
      load(offsetof(seccomp_data, arch)),   BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, architecture, 1, 0),
      decide(SECCOMP_RET_KILL_PROCESS),     load(offsetof(seccomp_data, nr)),
      skip_unless(has_any_bit, x32_bit, 1), decide(unknown)};
};

}  // namespace m31::runtime
