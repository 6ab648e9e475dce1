// Explains why this machine has refused a jail. The system call only reports "Operation not permitted", so the cause is
// inferred from the step that failed and from the machine's settings.
#pragma once

#include <string>
#include <string_view>

namespace m31::runtime {

struct JailRefusal {
  std::string_view step;  // What m31-jail could not do (jail_report.h).
  int error = 0;
  std::string_view jail_path;
};

// Returns the cause and the remedy, or an empty string if the settings show none. They are read from /proc and from the
// marks of containers, below `root`.
std::string explain_jail_refusal(const JailRefusal& refusal, const std::string& root = "");

}  // namespace m31::runtime
