#include "runtime/execution/scheduler/prefault_thread.h"

#include <mutex>
#include <system_error>

#include "kernel/base/prefault.h"
#include "kernel/base/slab.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/io/blocking_pool.h"

namespace m31::runtime {

namespace {

EventCount& toucher = *new EventCount;           // lives as long as its thread, which never ends

void touch() {
  for (;;) {
    while (touch_slab_ahead() || prefault_some()) {}
    toucher.prepare();
    if (touch_slab_ahead() || prefault_some())
      toucher.cancel();
    else
      toucher.sleep(0);
  }
}

void call_toucher() {
  static std::once_flag begun;
  std::call_once(begun, [] {
    try {
      start_quiet_thread(touch).detach();
    } catch (const std::system_error&) {         // there can be no more threads: whoever takes a slab touches it
    }
  });
  toucher.wake();
}

}  // namespace

void enable_prefaulting() {
  call_for_slabs_with(call_toucher);
  call_for_prefaults_with(call_toucher);
}

}  // namespace m31::runtime
