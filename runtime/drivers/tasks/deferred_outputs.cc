#include "runtime/drivers/tasks/deferred_outputs.h"

namespace m31::runtime {

DeferredOutputs& DeferredOutputs::of_process() {
  static DeferredOutputs outputs;
  return outputs;
}

void DeferredOutputs::set(const std::string& path, std::string note) {
  const std::lock_guard lock(mutex_);
  if (note.empty())
    notes_.erase(path);
  else
    notes_[path] = std::move(note);
}

auto DeferredOutputs::overlapping(const std::string& path) const -> Notes {
  const std::lock_guard lock(mutex_);
  Notes found(notes_.lower_bound(path + '/'), notes_.lower_bound(path + static_cast<char>('/' + 1)));
  for (std::size_t size = path.size(); size > 0 && size != path.npos; size = path.rfind('/', size - 1))
    if (const auto note = notes_.find(path.substr(0, size)); note != notes_.end()) found.insert(*note);
  return found;
}

}  // namespace m31::runtime
