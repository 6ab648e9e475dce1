// The restrictions of a jail: what a program in it sees of the machine, and what it may ask of the kernel.
//
//   files      all that its user may read, except for the hidden paths; nothing can be written but the scratch directory, which is memory, bounded, and goes with the jail
//   devices    null, zero, full, random, urandom, tty
//   processes  its own
//   network    a loopback interface of its own; Unix sockets only if Landlock can keep it from those of the machine
//   rights     none, whoever the user is; root still reads what root reads
//   limits     of each process: memory, size of a file, time; and how many there are
//   terminal   none
//
// Two steps, in two processes: `leave_namespaces` in the one that then forks, `raise_walls` in its child, which is process 1
// of the jail. Both give nothing when they are done, or what could not be done, with its errno.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace m31::runtime {

struct JailTrouble {
  std::string what;
  int error;
};

// A task may also write in its folder. It has no limit on its time or on the size of its files.
struct JailTask {
  const char* folder = nullptr;        // It is null for any other program.
  std::uint64_t memory_bytes = 0;      // 0 means that there is no limit.
  bool is_worker = false;              // It has the limits of a task, but no folder.
  std::span<const char* const> hidden; // These paths are absolute, and have no links.
};

std::optional<JailTrouble> leave_namespaces();
// `memory_bytes`: what the programs in it may take together, as far as the kernel holds a process to that; 0: as much as in any jail.
std::optional<JailTrouble> confine_jail(std::uint64_t memory_bytes, JailTask task);

// Of confine_jail: every system call that reaches out of a jail fails; so does opening anything for writing outside of /dev. errno, or 0.
int refuse_calls_that_reach_out(bool counts_memory);      // counts_memory: also those that take memory which no process is seen to have
int refuse_writes_elsewhere(const std::vector<std::string>& writable_folders);
// Returns whether refuse_writes_elsewhere also refuses the Unix sockets that were made outside of the jail.
bool can_refuse_foreign_sockets();
std::optional<JailTrouble> hide_paths(JailTask task);
// `writable_mount` is a copy of the folder from before all mounts became read-only.
std::optional<JailTrouble> mount_task_folder(int writable_mount, const char* folder);

}  // namespace m31::runtime
