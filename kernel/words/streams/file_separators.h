// A source of several files inserts a newline after each file that does not end with one. That keeps the lines of text
// files apart, but it would corrupt binary data, so FileSeparators removes it there.
#pragma once

#include <span>
#include <string_view>

#include "kernel/vm/native.h"

namespace m31::words {

// Returns whether the bytes include a control character that text does not use, such as NUL.
bool is_binary_data(std::string_view bytes);

class FileSeparators {
 public:
  // Takes each chunk of the source in turn. A separator is removed if any data before it is binary, or if the beginning
  // of the next file is.
  data::Text remove_from_binary(data::Text chunk, std::span<const vm::ChunkSource::TextBegin> begins);

 private:
  bool is_binary_ = false;
};

}  // namespace m31::words
