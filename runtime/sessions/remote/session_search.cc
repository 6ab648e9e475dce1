#include "runtime/sessions/remote/session_search.h"

#include <algorithm>
#include <utility>

namespace m31::runtime {

void SessionSearch::add(const std::string& agent) {
  if (std::ranges::find(agents_, agent) == agents_.end()) agents_.push_back(agent);
}

void SessionSearch::go_on(const std::string& owner, const std::function<bool(const std::string&)>& answers) {
  if (!owner.empty() && std::exchange(silent_, {}) != owner && answers(owner)) {
    add(owner);
    present_ = static_cast<std::size_t>(std::ranges::find(agents_, owner) - agents_.begin());
    return;
  }
  for (std::size_t tried = 0; tried < agents_.size(); ++tried) {
    present_ = (present_ + 1) % agents_.size();
    if (answers(agent())) return;
  }
}

bool SessionSearch::was_refused() {
  refusing_.insert(agent());
  return refusing_.size() == agents_.size();
}

void SessionSearch::was_found() {
  silent_.clear();
  refusing_.clear();
}

}  // namespace m31::runtime
