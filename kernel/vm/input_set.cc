#include "kernel/vm/input_set.h"

namespace m31::vm {
namespace {

class EmptyInputSet final : public InputSet {
 public:
  std::size_t count() const override { return 0; }
  std::string_view name_of(std::size_t) const override { return {}; }
  std::uint64_t bytes_of(std::size_t) const override { return 0; }
  bool can_seek(std::size_t) const override { return false; }
  ChunkSource* open(const TextRange&, const std::function<void()>&) const override { return nullptr; }
};

}  // namespace

const InputSet& InputSet::empty() {
  static constexpr EmptyInputSet set;
  return set;
}

}  // namespace m31::vm
