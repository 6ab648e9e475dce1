// The one file that names folders of this machine, so that all others compile alike in every checkout.
#include "tests/support/places.h"

namespace m31::tests {

std::string source_path(std::string_view below) { return M31_SOURCE_DIR "/" + std::string(below); }
std::string build_path(std::string_view below) { return M31_BUILD_DIR "/" + std::string(below); }

}  // namespace m31::tests
