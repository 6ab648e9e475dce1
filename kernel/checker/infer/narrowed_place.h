// A place in what a test has narrowed: `if node != None: node.left = x`, where `node` is declared as a Node?. The part that is known better is taken
// out as what it is, changed under a hidden name, and put back.
#pragma once

#include <functional>
#include <optional>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

struct HiddenVariable {
  Var* var;
  const syntax::Node* name;
};

// Declares a local that no program can name, because `name` contains an `@`.
HiddenVariable hidden_variable(Inference& in, std::string name, const Type* type, syntax::Span at);

struct NarrowedPlace {
  const syntax::Node* place = nullptr;     // the same one in the part that was taken out
  Expr* take = nullptr;                    // run before it is changed
  std::function<Expr*()> put_back;         // and after
};

// Nothing: no test told anything of the parts of `target`.
std::optional<NarrowedPlace> narrowed_place(Inference& in, const syntax::Node& target);
Expr* assign_narrowed(Inference& in, const NarrowedPlace& narrowed, const syntax::Node& target, std::string_view op, const syntax::Node& value_node);

}  // namespace m31::types
