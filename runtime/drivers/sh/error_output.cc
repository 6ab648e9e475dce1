#include "runtime/drivers/sh/error_output.h"

#include <algorithm>
#include <utility>

namespace m31::runtime {

void ErrorOutput::append(std::string_view more, bool is_last) {
  const std::size_t before = kept_.size();
  mask_.add(more, kept_, is_last);
  unshown_bytes_ += kept_.size() - before;
  if (kept_.size() > 2 * shown_bytes_max) kept_.erase(0, kept_.size() - shown_bytes_max);
}

std::string ErrorOutput::last(std::size_t bytes) const {
  const std::string end = kept_.substr(kept_.size() - std::min(kept_.size(), bytes)) + mask_.held();
  return end.substr(end.size() - std::min(end.size(), bytes));
}

std::string ErrorOutput::take() {
  const std::size_t bytes = std::exchange(unshown_bytes_, 0);
  if (bytes <= shown_bytes_max) return kept_.substr(kept_.size() - bytes);
  return "[the first " + std::to_string(bytes - shown_bytes_max) + " bytes of standard error are not shown]\n" +
         kept_.substr(kept_.size() - shown_bytes_max);
}

std::string ErrorOutput::take_rest() {
  append({}, true);
  return take() + (kept_.empty() || kept_.ends_with('\n') ? "" : "\n");
}

}  // namespace m31::runtime
