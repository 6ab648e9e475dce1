// Returns a large result of a native function as Bytes, without a copy.
#pragma once

#include <string>
#include <utility>

#include "kernel/words/streams/native_state.h"

namespace m31::words {

inline NativeStatus done_with_bytes(NativeCall& call, std::string bytes) {
  data::Buffer* const buffer = data::Buffer::adopt(std::move(bytes));
  spent(call, buffer->size_bytes);
  return done(call, vm::make_string(call.heap, data::Text(buffer, {buffer->bytes, buffer->size_bytes}), true));
}

}  // namespace m31::words
