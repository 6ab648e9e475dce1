// Variants: the typed functions that this process has derived from the function of one flow. They are never sent, saved
// or found by their identity. They live as long as that function, because results may hold their string constants.
//
// Thread: any.
#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "kernel/code/code.h"
#include "kernel/code/typed/cell_words.h"

namespace m31::code {

bool are_typed_loops_on();  // M31_TYPED=off turns them off.

class Variants {
 public:
  static Variants* of(const FnCode& flow);  // Returns null if that function cannot be typed.
  ~Variants();

  // Returns code for rows of this type, or null. It was made for other kinds if there are too many variants.
  const FnCode* code_for(const RowLayout& layout);
  void drop_machine_code();  // REQUIRES: no fibril runs any of this.

 private:
  struct Variant;
  explicit Variants(const FnCode& flow);

  const FnCode& flow_;
  bool can_be_typed_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<Variant>> variants_;
};

}  // namespace m31::code
