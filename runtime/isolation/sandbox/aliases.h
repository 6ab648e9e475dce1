// The names that `net.alias` gives to values, in one sandbox or in the session itself.
//
// Thread: any processor. Each value is kept in the heap of a fibril that never runs, and is copied from there under a
// lock, so that a lookup gets either the old value or the new one.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "kernel/vm/value.h"

namespace m31::code {
struct FnCode;
}
namespace m31::vm {
class Heap;
}

namespace m31::runtime {

class Sandbox;

class Aliases {
 public:
  static constexpr std::size_t count_max = 10'000, name_bytes_max = 200;

  // The memory of the values is charged to `owner`, unless that is null.
  explicit Aliases(Sandbox* owner) : owner_(owner) {}

  struct Row {
    std::string name, type;
    std::string target;  // the URI that the value is or has; empty if there is none
    bool is_data;        // It holds no end of a channel and no sandbox.
  };

  // `value` is an Any, and `code` is that of any function. Returns false if there are too many aliases.
  bool set(const std::string& name, vm::Heap& from, vm::Slot value, const code::FnCode* code);
  bool remove(const std::string& name);
  void clear();
  // With `only_data`, it returns nothing for a value that would give authority.
  std::optional<vm::Slot> copy(const std::string& name, vm::Heap& to, bool only_data);
  std::optional<Row> row(const std::string& name);
  std::vector<Row> rows();

 private:
  class Kept;

  Sandbox* const owner_;
  std::mutex mutex_;  // guards:
  std::map<std::string, std::shared_ptr<Kept>> kept_;
};

}  // namespace m31::runtime
