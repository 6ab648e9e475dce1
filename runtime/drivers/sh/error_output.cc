#include "runtime/drivers/sh/error_output.h"

#include <algorithm>

namespace m31::runtime {

void ErrorOutput::append(std::string_view more) {
  total_bytes_ += more.size();
  kept_ += more;
  if (kept_.size() > 2 * shown_bytes_max) kept_.erase(0, kept_.size() - shown_bytes_max);
}

std::string ErrorOutput::last(std::size_t bytes) const {
  return kept_.substr(kept_.size() - std::min(kept_.size(), bytes));
}

std::string ErrorOutput::shown() const {
  if (total_bytes_ <= shown_bytes_max) return kept_;
  return "[the first " + std::to_string(total_bytes_ - shown_bytes_max) + " bytes of standard error are not shown]\n" +
         last(shown_bytes_max);
}

}  // namespace m31::runtime
