// SpawnOptions: checks the options of a spawn, which are named arguments or the fields of a record.
#pragma once

#include <string_view>
#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

class SpawnOptions {
 public:
  // A spawn in a sandbox takes no options.
  SpawnOptions(Inference& in, bool is_in_sandbox) : in_(in), is_in_sandbox_(is_in_sandbox) {}

  static bool is_known(std::string_view name);
  void add(Arg& option);
  // Returns the extra first argument of the spawn. It is null without options, the String if there is only `on`, and
  // otherwise a record, in which `near` is a list of nodes.
  Expr* value(syntax::Span span);
  // Returns the option `on` in such an argument, or null.
  static const Expr* node_in(const Expr& value);

 private:
  void add(std::string_view name, Expr* value, const Arg& option);
  Expr* nodes_near(Expr* value, const Arg& option);

  Inference& in_;
  const bool is_in_sandbox_;
  std::vector<Expr*> steps_, values_;  // The steps keep records in temporaries.
  std::vector<std::string_view> names_;
};

}  // namespace m31::types
