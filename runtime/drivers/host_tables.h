// The files and processes of this machine as rows, whose types share/m31/host.m31 declares. These functions block.
#pragma once

#include <sys/types.h>

#include <string>

#include "runtime/drivers/driver.h"

namespace m31::runtime {

Reply file_table(const std::string& pattern, const Sandbox* sandbox);  // It omits what the sandbox does not grant.
Reply process_table();
std::string user_name(uid_t user);  // Returns the number if the user has no name.

}  // namespace m31::runtime
