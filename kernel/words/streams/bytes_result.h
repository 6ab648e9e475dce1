// Returns a large result of a native function as Bytes, without a copy.
#pragma once

#include <string>
#include <utility>

#include "kernel/words/streams/native_state.h"

namespace m31::words {

inline data::Text adopted_text(std::string bytes) {
  data::Buffer* const buffer = data::Buffer::adopt(std::move(bytes));
  return {buffer, {buffer->bytes, buffer->size_bytes}};
}

inline NativeStatus done_with_bytes(NativeCall& call, std::string bytes) {
  spent(call, bytes.size());
  return done(call, vm::make_string(call.heap, adopted_text(std::move(bytes)), true));
}

}  // namespace m31::words
