// ProgramOptions: how an external program is to be run, apart from its command and its jail.
#pragma once

namespace m31::runtime {

struct Cell;

struct ProgramOptions {
  const Cell* cell = nullptr;  // Interrupting this cell stops the program.
  bool may_clean_up = false;   // Otherwise it is killed at once when it is stopped, as it is in a sandbox.
  bool is_stream = false;      // It sees a closed pipe when its output is no longer read.
};

}  // namespace m31::runtime
