// ReceivedCode: the code of one session in a process on an agent. A cell is checked and compiled when a function is
// asked for that is not there yet. The functions of a cell that is malformed or ill-typed are never found.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

namespace m31::code {
struct FnCode;
}

namespace m31::shipping {

class ReceivedCode {
 public:
  ReceivedCode();
  ~ReceivedCode();
  ReceivedCode(const ReceivedCode&) = delete;
  ReceivedCode& operator=(const ReceivedCode&) = delete;

  void add(std::string_view bundle);
  void compile_all();  // Until the next `add`, several threads may then call `find`.
  const code::FnCode* find(std::string_view identity);
  static const code::FnCode* find_in(void* received, std::string_view identity, std::uint64_t) {  // a vm::FindCode
    return static_cast<ReceivedCode*>(received)->find(identity);
  }
  std::size_t checked_cells() const;

 private:
  class Implementation;
  std::unique_ptr<Implementation> implementation_;
};

}  // namespace m31::shipping
