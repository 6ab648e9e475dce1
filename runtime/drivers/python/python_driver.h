// The driver `python`: keeps the workers of Python functions, and passes each request to one that is free.
//
//   sh.python(module, interpreter, setup, request, workers, jail) -> reply
//
// Calls share workers if they agree in all but the request, and in their options, folder, session and sandbox. With
// `workers` 0, they wait for a single worker, which keeps its state. Otherwise up to so many are started, and each ends
// when it has been idle for a while. If a worker dies, the call fails with a ShellError that says how.
//
// An empty request reaches no worker. Its reply is a new stamp, which `python.function` puts into its requests. A
// worker that meets a new stamp checks the files that it has imported, and is replaced if one of them was edited.
#pragma once

#include "runtime/base/io/io_thread.h"
#include "runtime/drivers/driver.h"

namespace m31::runtime {

std::unique_ptr<Driver> make_python_driver(IoThread& io, std::string jail_path, EndSandbox end_sandbox);

}  // namespace m31::runtime
