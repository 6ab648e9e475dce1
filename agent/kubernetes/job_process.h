// The process that looks after the Job of one `k8s:N` address (README.md).
#pragma once

namespace m31::agent {

// `arguments` are those after the flag. It writes PodNews in frames to standard output, until its input ends or it gets
// SIGTERM.
[[noreturn]] void kubernetes_job_main(char** arguments);

}  // namespace m31::agent
