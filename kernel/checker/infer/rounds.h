// Rounds: decides after each round over one instance (checker.h) whether another one is needed, and with what effort.
//
// Most code is accepted by plain rounds, in which a value whose type is not known yet stops the inference of what uses
// it. Only if those end with an error does the checker try harder, one Effort after the other, so that a guess never
// overrides what the program states. From then on an empty collection keeps its type variables from round to round.
#pragma once

#include <functional>
#include <string>
#include <unordered_map>
#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

class Rounds {
 public:
  // Forgets what the instance learned beyond plain rounds before, because that rested on older estimates.
  Rounds(Checker& checker, Instance& instance);

  void begin_round();
  bool needs_another(const Inference& round);
  // Call it after the last round. It removes the errors that only follow from another one.
  void drop_follow_up_errors(const Inference& round);

 private:
  void leave_plain_rounds();
  void widen_variables(const Inference& round);
  bool hint_for_functions(const Inference& round);
  bool try_harder(const Inference& round, Effort limit);
  std::vector<const Type*> hinted_types() const;

  Checker& checker_;
  Instance& instance_;
  std::unordered_map<std::string, const Type*> names_before_;
  std::unordered_map<const syntax::Node*, const Type*> literals_before_;  // With Never for what was not known.
  // The errors and the callees of the last round that made no guess.
  std::vector<syntax::Diagnostic> errors_before_guesses_;
  std::vector<Instance*> uses_before_guesses_;
};

// Returns whether a type has an unknown part, also among the values that a function captures.
bool holds_unknown(const Variables& vars, const Type* type);

// Returns a stand-in for a call that cannot be compiled yet, because the type of an argument is not fully known.
// `check` instantiates the callee with those types, so that its body may determine them.
Expr* probe_call(Inference& in, syntax::Span span, const std::function<Instance*()>& check);

}  // namespace m31::types
