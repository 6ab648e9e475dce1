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

std::vector<std::size_t> surveyed_inputs(std::size_t count) {
  constexpr std::size_t surveyed_max = 32;
  std::vector<std::size_t> numbers(std::min(count, surveyed_max));
  for (std::size_t i = 1; i < numbers.size(); ++i) numbers[i] = i * (count - 1) / (numbers.size() - 1);
  return numbers;
}

}  // namespace m31::vm
