// SessionSearch: which agent a front end asks next for a session that may have moved. It goes round those that have the
// session's key, and follows what they say about its owner.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

namespace m31::runtime {

class SessionSearch {
 public:
  explicit SessionSearch(std::string first) : agents_{std::move(first)} {}

  const std::string& agent() const { return agents_[present_]; }
  void add(const std::string& agent);
  bool has_others() const { return agents_.size() > 1; }
  // Goes to `owner` if that answers and has not just been tried in vain, and otherwise to the next agent that answers.
  void go_on(const std::string& owner, const std::function<bool(const std::string&)>& answers);
  // These report the answer of the present agent.
  void was_silent() { silent_ = agent(); }
  bool was_refused();  // Returns whether all agents have refused by now.
  void was_found();

 private:
  std::vector<std::string> agents_;
  std::size_t present_ = 0;
  std::string silent_;
  std::set<std::string> refusing_;
};

}  // namespace m31::runtime
