// CodeCache: the code of one session in a turn process. No bytecode travels: each cell comes once, and is checked and
// compiled here, in the order in which the session did it.
#pragma once

#include "kernel/checker/program.h"
#include "kernel/code/code.h"

namespace m31::runtime {

class CodeCache {
 public:
  // The code of a cell that is refused is never found, so its fibrils run at the coordinator.
  void add(std::string_view cell) {
    if (const auto checked = program_.import_cell(cell)) code_.generate(checked->cell);
  }
  static const code::FnCode* find_in(void* cache, std::string_view identity, std::uint64_t) {  // a vm::FindCode
    return static_cast<CodeCache*>(cache)->code_.find(identity);
  }

 private:
  types::Program program_;
  code::Code code_;
};

}  // namespace m31::runtime
