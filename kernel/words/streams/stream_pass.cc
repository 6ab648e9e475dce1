#include "kernel/words/streams/stream_pass.h"

#include <algorithm>

namespace m31::words {

// False: call again.
bool StreamPass::end_text(NativeCall& call) {
  while (!pipeline_->end_text(quantum_bytes)) {
    if (spent(call, quantum_bytes)) return false;
  }
  return true;
}

NativeStatus StreamPass::run(NativeCall& call) {
  for (;;) {
    switch (reader_.next(call.fibril)) {
      case ChunkReader::Step::some: break;
      case ChunkReader::Step::wait: return NativeStatus::blocked;
      case ChunkReader::Step::again: return NativeStatus::again;
      case ChunkReader::Step::failed: return call.raise(reader_.failure());
      case ChunkReader::Step::text_end:
        if (!end_text(call)) return NativeStatus::again;
        reader_.end_text();
        continue;
      case ChunkReader::Step::end:
        return reader_.gives_items() || end_text(call) ? NativeStatus::done : NativeStatus::again;
    }
    const std::size_t used = pipeline_->feed(reader_.left(), quantum_bytes);
    reader_.advance(used);
    if (spent(call, std::max(used, std::size_t{1}))) return NativeStatus::again;
  }
}

}  // namespace m31::words
