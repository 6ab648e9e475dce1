// What m31-jail tells its starter, on descriptor 3, about the program that it is to run: reports, then the end of the file.
//
//   | verdict u32 | number i32 | text, of no_jail only, up to the end |
//   running   the jail stands; the program starts
//   ended     the program has ended; number: its wait status. Others that it started may still run, until their jail goes.
//   emptied   nothing runs in the jail any more. It follows `ended` or replaces it, and has the same number.
//   used      what the programs in the jail use up, now and then, and before `ended` and `emptied`; a JailUse follows. Of a jail that is measured only.
//   no_jail   instead of all: nothing ran; number: errno, text: what could not be done.
//
// No `ended`: the jail was killed from outside.
//
// It is started as `m31-jail PARENT MEMORY COMMAND FOLDER`: the process that starts it, how many bytes the programs may take together (0: nobody asks,
// and nothing is measured), what /bin/sh is to run, and in which folder (empty: the present one). For a task, `--task FOLDER MEMORY` comes first,
// and for a worker, `--worker`. Before those, each `--hide PATH` names a file or folder that the programs cannot read.
#pragma once

#include <cstddef>
#include <cstdint>

namespace m31::runtime {

inline constexpr int jail_report_fd = 3;
// A checked command reports its steps on a higher descriptor, which /bin/sh can only name with one digit.
inline constexpr int step_report_fd_max = 9;
inline constexpr std::size_t jail_report_bytes_max = 512;
inline constexpr std::uint64_t jail_memory_unlimited = std::uint64_t{1} << 40;   // only the processor time matters
// Where programs in a jail may write; TMPDIR says so.
inline constexpr const char* jail_scratch = "/dev/shm";
inline constexpr const char* jail_task_flag = "--task";
inline constexpr const char* jail_hide_flag = "--hide";
inline constexpr const char* jail_worker_flag = "--worker";
// These lie in the folder of a task.
inline constexpr const char *task_work_folder = "work", *task_scratch_folder = "tmp";
// The text of no_jail for the steps whose failures have causes of their own.
inline constexpr const char* jail_step_namespaces = "create namespaces";
inline constexpr const char* jail_step_proc = "mount /proc";
inline constexpr const char* jail_step_folder = "enter its folder";
// The variables of `env:` have this prefix until the jail is complete. Otherwise LD_PRELOAD could run code outside of it.
inline constexpr const char* jail_variable_prefix = "M31_JAILED_";

enum class JailVerdict : std::uint32_t { running = 1, ended = 2, no_jail = 3, used = 4, emptied = 5 };

struct JailReportHead {
  JailVerdict verdict;
  std::int32_t number;
};

// Of all programs in a jail together: processor time since its beginning, memory now.
struct JailUse {
  std::uint64_t time_ns = 0;
  std::uint64_t memory_bytes = 0;
  bool operator==(const JailUse&) const = default;
};

}  // namespace m31::runtime
