#include "runtime/drivers/sh/error_output.h"

#include <algorithm>
#include <utility>

namespace m31::runtime {

void ErrorOutput::append(std::string_view more) {
  unshown_bytes_ += more.size();
  kept_ += more;
  if (kept_.size() > 2 * shown_bytes_max) kept_.erase(0, kept_.size() - shown_bytes_max);
}

std::string ErrorOutput::last(std::size_t bytes) const {
  return kept_.substr(kept_.size() - std::min(kept_.size(), bytes));
}

std::string ErrorOutput::take() {
  const std::size_t bytes = std::exchange(unshown_bytes_, 0);
  if (bytes <= shown_bytes_max) return last(bytes);
  return "[the first " + std::to_string(bytes - shown_bytes_max) + " bytes of standard error are not shown]\n" +
         last(shown_bytes_max);
}

std::string ErrorOutput::take_rest() { return take() + (kept_.empty() || kept_.ends_with('\n') ? "" : "\n"); }

}  // namespace m31::runtime
