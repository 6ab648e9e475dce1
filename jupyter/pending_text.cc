#include "jupyter/pending_text.h"

#include <utility>

namespace m31::jupyter {

void PendingText::add(std::string_view stream, std::string_view text) {
  if (text.empty()) return;
  if (runs_.empty() || runs_.back().stream != stream) runs_.push_back({std::string(stream), {}});
  runs_.back().text += text;
  bytes_ += text.size();
}

std::vector<PendingText::Run> PendingText::take() {
  if (runs_.size() > ordered_runs_max) {
    // There are two streams, so their runs alternate.
    for (std::size_t i = 2; i < runs_.size(); ++i) runs_[i % 2].text += runs_[i].text;
    runs_.resize(2);
  }
  bytes_ = 0;
  return std::exchange(runs_, {});
}

}  // namespace m31::jupyter
