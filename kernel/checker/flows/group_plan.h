// GroupPlan: what has to be computed for each group while the rows go by. It is a tree. The root is a row, a stage maps
// or filters the values of its parent, and an aggregate takes them in.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kernel/checker/flows/aggregates.h"
#include "kernel/syntax/ast.h"

namespace m31::types {

class GroupPlan {
 public:
  struct Step {
    const Aggregate* aggregate = nullptr;  // It is null for a stage.
    GroupStage stage = GroupStage::map;
    std::size_t parent = 0;
    const syntax::Node* argument = nullptr;  // This is the function of a stage, or the count of `top`.
    bool keeps_source = false;               // The parent has computed a mark, and its own input is what is kept.
  };

  explicit GroupPlan(bool has_one_group = false) : has_one_group_(has_one_group) {}
  // Returns the plan that maps each key to one aggregate, which gets the rows or the results of a function.
  static GroupPlan of_one(std::string_view aggregate, bool has_function);
  bool has_one_group() const { return has_one_group_; }

  // Returns the number of the step. An equal one is used again.
  std::size_t add(const Step& step);
  std::vector<const syntax::Node*> arguments() const;

  // Returns the source of an end that takes a stream, a key function, the arguments, and whether it may
  // use partitions. Its states are a record with the field field_of(n) for each step (share/m31/group_partitions.m31).
  // Without an `absorber`, it has no code for partitions. Errors name the function `written`.
  std::string end_named(std::string_view name, std::string_view absorber, std::string_view written) const;
  std::string absorber_named(std::string_view name) const;
  // Returns the source of a function that takes a group and the state, and returns the result.
  static std::string reader_named(std::string_view name, const Aggregate& aggregate);
  static std::string field_of(std::size_t step) { return "s" + std::to_string(step); }
  // Returns "min", "max" or "top" if all it does is to pick rows by one function. The arguments are that, and a count.
  std::optional<std::string_view> only_leader() const;
  // With so many groups, it is quicker to make the rows of each group of a packed list. It is 0 if that never is.
  std::int64_t groups_worth_making() const;
  std::string description() const;  // This is for `explain`.

 private:
  std::string expand(std::string_view pattern, std::size_t step) const;
  std::string for_each_state(std::string_view pattern) const;
  std::string statements_below(std::size_t parent, const std::string& indent) const;

  std::vector<Step> steps_{Step()};
  bool has_one_group_, is_of_one_ = false;
};

}  // namespace m31::types
