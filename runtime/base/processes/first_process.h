// The first process of a container gets no signal for which it has no handler, and has to reap all orphans.
#pragma once

namespace m31::runtime {

// If this is that process, it stays behind to do both, and the call returns in a child, with whose status it later
// ends. REQUIRES: there is only one thread.
void leave_first_process_behind();

}  // namespace m31::runtime
