// The properties of the host's operations, which operations.def declares. None of them has a default.
#pragma once

#include <cstdint>
#include <string_view>

namespace m31::code {

// FibrilHost has a case for each. `driver` is the driver with the first part of the operation's name, and an
// `instruction` reaches the host by a function of its own.
// clang-format off
enum class OperationHandler : std::uint8_t {
  driver, instruction, args, begin, bytecode, cd, clock_now, clock_ticks, clone, duck, existed, exit, fibril, files,
  flush, follow, info, inspect, move, net, objects, observe, pause, policy, print, progress, random_float, random_int,
  records, remote, resident, sandbox, save, scope, script, seal, secret, sh_close, sh_flow, sh_keep, sh_lines, sh_map,
  sh_output, sh_start, sh_status, sh_stop, sh_write, show, sleep, snapshot, stdin_, stop, stored_files, stored_import,
  task, trace, variable, write, write_part
};
// clang-format on

// What a restricted capability, such as `fs.readonly()`, has to allow. No restriction applies to an unlimited one.
// A policy can restrict any capability, so all operations of those other than `fs`, `host` and `http` count as writes.
enum class OperationAccess : std::uint8_t { unlimited, reads, writes, requests };

// What the first argument names. `only` refuses an operation with none, which could reach anything. For instance, a
// rule of `fs.place` could override the rule for other files.
enum class OperationSubject : std::uint8_t {
  none,
  space,
  file,    // This may be a pattern.
  files,   // This is a list of them.
  prefix,  // This is a pattern, or the beginning of paths.
  url,
  program,   // The last argument specifies whether it runs in a jail.
  database,  // Its address is the last argument.
};

// What the restart of a durable session means for it.
enum class AfterRestart : std::uint8_t {
  repeatable,    // Making it again does no harm, or it needs a handle that does not survive the restart.
  committed,     // It writes records, in the same transaction as a checkpoint.
  download,      // It is repeatable, and its result is often large, and goes to native functions that cannot be saved.
  opens_stream,  // It is repeatable, and its result may go to native functions that cannot be saved for a long time.
  internal,      // It changes another fibril or a sandbox, which have to be saved together with the caller.
  idempotent,    // It waits for a checkpoint, and is made again after a restart, with the same arguments.
  at_most_once,  // It waits for a checkpoint, and raises Unknown after a restart.
};

struct HostOperation {
  std::string_view name;
  OperationHandler handler;
  std::string_view capability;  // If it is empty, the operation needs none, or its handler checks the sandbox.
  OperationAccess access;
  OperationSubject subject;
  bool works_in_view;  // A view of the store from `fs.at` or `fs.branch` can serve it.
  AfterRestart restart;
  bool is_harmless;  // It is safe with forged arguments, and acts on nothing but the fibril's own channels.
};

const HostOperation* find_operation(std::string_view name);  // Returns null if it is not declared.

}  // namespace m31::code
