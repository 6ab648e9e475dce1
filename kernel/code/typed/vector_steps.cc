#include "kernel/code/typed/vector_steps.h"

#include <algorithm>

namespace m31::code {
namespace {

template <class Item>
std::size_t place_among(std::vector<Item>& items, const Item& item) {
  const auto place = static_cast<std::size_t>(std::ranges::find(items, item) - items.begin());
  if (place == items.size()) items.push_back(item);
  return place;
}

}  // namespace

StepNumber VectorSteps::add(const VectorStep& step) { return static_cast<StepNumber>(place_among(steps_, step)); }
std::size_t VectorSteps::add_output(const VectorOutput& output) { return place_among(outputs_, output); }

StepNumber VectorSteps::both(StepNumber a, StepNumber b) {
  if (a > b) std::swap(a, b);
  return a == no_rows || a == b ? a : a == all_rows ? b : add({.kind = Kind::both, .inputs = {a, b}});
}

StepNumber VectorSteps::either(StepNumber a, StepNumber b) {
  if (a > b) std::swap(a, b);
  return a == all_rows || a == b ? a : a == no_rows ? b : add({.kind = Kind::either, .inputs = {a, b}});
}

StepNumber VectorSteps::first_only(StepNumber a, StepNumber b) {
  if (a == no_rows || b == all_rows || a == b) return no_rows;
  return b == no_rows ? a : add({.kind = Kind::first_only, .inputs = {a, b}});
}

const VectorPlan* VectorSteps::finish(StepNumber left_rows, Arena& arena) && {
  std::vector<bool> is_used(steps_.size());
  is_used[no_rows] = is_used[left_rows] = true;
  for (const VectorOutput& output : outputs_) is_used[output.rows] = is_used[output.words] = true;
  for (std::size_t i = steps_.size(); i-- > 0;)
    for (const StepNumber input : steps_[i].inputs) is_used[input] = is_used[input] || is_used[i];
  std::vector<VectorStep> used;
  std::vector<StepNumber> numbers(steps_.size());
  for (std::size_t i = 0; i < steps_.size(); ++i) {
    if (!is_used[i]) continue;
    numbers[i] = static_cast<StepNumber>(used.size());
    for (StepNumber& input : used.emplace_back(steps_[i]).inputs) input = numbers[input];
  }
  for (VectorOutput& output : outputs_) {
    output.rows = numbers[output.rows];
    output.words = numbers[output.words];
  }
  return arena.make<VectorPlan>(arena.copy(used), arena.copy(outputs_), numbers[left_rows]);
}

}  // namespace m31::code
