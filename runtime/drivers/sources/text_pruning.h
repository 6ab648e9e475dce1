// TextPruning: removes from a flow of CSV or JSON files those whose keys a filter rejects (kernel/vm/keyed_files.h).
#pragma once

#include "kernel/vm/keyed_files.h"
#include "runtime/drivers/sources/file_pruning.h"

namespace m31::runtime {

template <class Items>
Items items_at(const Items& all, const std::deque<std::size_t>& numbers) {
  Items chosen;
  for (const std::size_t number : numbers)
    if (number < all.size()) chosen.push_back(all[number]);
  return chosen;
}

class TextPruning {
 public:
  static bool applies_to(const FlowSource& source, const vm::Fibril& reader);
  TextPruning(const FlowSource& source, vm::KeyedFiles::Filter filter, const MakeWake& make_wake);

  vm::ChunkSource::State read_sample(vm::Fibril& fibril);  // It returns `end` when `apply` may be called.
  std::shared_ptr<ChunkProducer> apply() const;            // Returns the new producer, or null if all files remain.

 private:
  bool is_safe() const;

  const FlowSource& source_;
  const vm::KeyedFiles::Filter filter_;
  const FilePruning files_;
  words::Counted<vm::ChunkSource> sample_;
  std::string head_;  // The first file that remains begins with this.
};

}  // namespace m31::runtime
