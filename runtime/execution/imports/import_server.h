// The process in which an agent writes files into its shared store for a shell. It needs the role `login`.
#pragma once

namespace m31::runtime {

[[noreturn]] void serve_imports(int socket);

}  // namespace m31::runtime
