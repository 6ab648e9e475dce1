// The structures of Arrow's C data interface and C stream interface, whose layouts are fixed by their specifications.
#pragma once

#include <cstdint>

namespace m31::duck {

struct ArrowSchema {
  static constexpr std::int64_t is_nullable = 2;

  const char *format = nullptr, *name = nullptr, *metadata = nullptr;
  std::int64_t flags = 0, child_count = 0;
  ArrowSchema** children = nullptr;
  ArrowSchema* dictionary = nullptr;
  void (*release)(ArrowSchema*) = nullptr;
  void* owner = nullptr;
};

struct ArrowArray {
  std::int64_t length = 0, null_count = 0, offset = 0, buffer_count = 0, child_count = 0;
  const void** buffers = nullptr;
  ArrowArray** children = nullptr;
  ArrowArray* dictionary = nullptr;
  void (*release)(ArrowArray*) = nullptr;  // It is null at the end of a stream.
  void* owner = nullptr;
};

// The first two functions return 0 or an error number.
struct ArrowArrayStream {
  int (*get_schema)(ArrowArrayStream*, ArrowSchema*) = nullptr;
  int (*get_next)(ArrowArrayStream*, ArrowArray*) = nullptr;
  const char* (*get_last_error)(ArrowArrayStream*) = nullptr;
  void (*release)(ArrowArrayStream*) = nullptr;
  void* owner = nullptr;
};

}  // namespace m31::duck
