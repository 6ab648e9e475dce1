// The driver `task`: the steps from which share/m31/sh_tasks.m31 builds `sh.task`.
//
// What a task holds, such as its folder and its cores, is kept under a random token from `task.begin` to `task.end`.
#pragma once

#include <memory>
#include <string>

#include "runtime/base/io/io_thread.h"
#include "runtime/drivers/driver.h"

namespace m31::runtime {

std::unique_ptr<Driver> make_task_driver(IoThread& io, std::string jail_path, EndSandbox end_sandbox);

}  // namespace m31::runtime
