// Shows a Viewer on the terminal's alternate screen, and refreshes it every second until it is over.
#pragma once

#include "shell/top/viewer.h"

namespace m31::shell {

void show_on_full_screen(Viewer& viewer);

}  // namespace m31::shell
