// A thread for the process that touches slabs (kernel/base/slab.h) and large memory (prefault.h) before they are
// wanted. It begins when they are likely to be.
#pragma once

namespace m31::runtime {

void enable_prefaulting();  // any thread, any number of times

}  // namespace m31::runtime
