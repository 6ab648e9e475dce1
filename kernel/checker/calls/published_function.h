// A function that `net.serve` publishes: its parameters as a request names them, and the call with such arguments.
#pragma once

#include <expected>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

struct PublishedFunction {
  struct Refusal {
    std::string why, advice;
  };
  static std::expected<PublishedFunction, Refusal> of(Inference& in, const Type* type);

  // `arguments` is a Map[String, Any] that lacks the parameters which take their default.
  Expr* call(Inference& in, Expr* callee, const Access& arguments) const;

  const FnDef* def = nullptr;  // null for a lambda
  std::string doc;
  std::vector<std::string_view> names;
  std::vector<const Type*> types;
  std::vector<std::string> defaults;  // as they are written; empty for a parameter without one
};

// Returns null if JSON can express all of the type.
const Type* part_without_json(const Type* type);

}  // namespace m31::types
