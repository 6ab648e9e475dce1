// The files and processes of this machine as rows, whose types share/m31/host.m31 declares. These functions block.
#pragma once

#include <string>

#include "runtime/drivers/driver.h"

namespace m31::runtime {

Reply file_table(const std::string& pattern);
Reply process_table();

}  // namespace m31::runtime
