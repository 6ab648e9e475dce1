// The frames on the standard input and output of m31-duck.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "runtime/base/io/fd.h"
#include "runtime/sidecars/plugins/duck/duck_frames.h"

namespace m31::duck {

using runtime::DuckFrame;
using runtime::Fd;

struct Frame {
  DuckFrame tag;
  std::string contents;
};

std::optional<Frame> next_frame();  // Returns nothing at the end of the input.
// Returns the contents of the next `bytes`, or nothing at `stop`. Other frames are kept for next_frame.
std::optional<std::string> next_reply();
void send(std::string_view bytes);  // Exits if nobody reads them. Thread: any.
int copy_data_to(const Fd& file);   // Writes the frames of one file. Returns 0 or an errno.

}  // namespace m31::duck
