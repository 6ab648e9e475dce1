// The frames on the standard input and output of m31-duck.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "runtime/base/io/fd.h"
#include "runtime/sidecars/plugins/duck/duck_frames.h"

namespace m31::duck {

using runtime::DuckFrame;

struct Frame {
  DuckFrame tag;
  std::string contents;
};

std::optional<Frame> next_frame();       // Returns nothing at the end of the input.
void send(std::string_view bytes);       // Exits if nobody reads them. Thread: any.
std::optional<std::string> next_data();  // Returns the next bytes of a file, or nothing at `end_of_data`.

}  // namespace m31::duck
