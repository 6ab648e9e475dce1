#include "runtime/execution/fibrils/told_warnings.h"

namespace m31::runtime {

ToldWarnings::Answer ToldWarnings::ask(std::uint32_t generation, std::string_view message) {
  const std::lock_guard lock(mutex_);
  if (generation_ != generation) {
    generation_ = generation;
    told_.clear();
  }
  if (told_.size() > told_max || !told_.emplace(message).second) return Answer::keep;
  return told_.size() > told_max ? Answer::tell_that_more_follow : Answer::tell;
}

}  // namespace m31::runtime
