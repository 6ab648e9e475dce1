// The coordinator's side of a turn: a fibril into an order, and a result into a fibril.
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kernel/vm/fibril.h"
#include "kernel/vm/reach.h"
#include "runtime/cluster/offload/messages.h"
#include "runtime/drivers/driver.h"

namespace m31::runtime {

// What `box.load` asks for: the function `name` of a module, with this type, for a sandbox with these rights.
struct PluginRequest {
  std::string path, text, name;
  const types::Type* type = nullptr;
  std::vector<std::string> grants;
  std::vector<std::pair<std::string, const types::Type*>> functions;
};

// The code of a session. Thread: any.
class CodeSource {
 public:
  virtual const code::FnCode* find(std::string_view identity) = 0;
  virtual std::string listing(std::string_view name) = 0;  // bytecode of every instance of this name, as text
  virtual std::optional<std::string> exported_cell(std::size_t index) = 0;  // kept for M31_TORMENT_PEER only
  // Returns the code of a function without parameters and captures, which returns the requested one.
  virtual std::expected<const code::FnCode*, Failure> load_plugin(const PluginRequest& /*request*/) {
    return std::unexpected(
        Failure{ErrorKind::denied, "box.load cannot be used in a call on another node; load the plug-in in the shell"});
  }

  static const code::FnCode* find_in(void* source, std::string_view identity, std::uint64_t) {  // a vm::FindCode
    return static_cast<CodeSource*>(source)->find(identity);
  }

 protected:
  ~CodeSource() = default;
};

struct DestroyFibril {
  void operator()(vm::Fibril* fibril) const { vm::destroy(fibril); }
};
using OwnedState = std::unique_ptr<vm::Fibril, DestroyFibril>;

// Sets state and handles. Those of the fibril are appended to `handles`, uncounted: it holds them while it stays as it
// is.
std::expected<void, TurnEnd> write_state(vm::Fibril& fibril, std::vector<vm::HostObject*>& handles, TurnOrder& order);
std::expected<void, TurnEnd> describe_handles(const std::vector<vm::HostObject*>& handles, TurnOrder& order);
bool buffers_write(const code::FnCode::CallSite& site);
// Restores and verifies the state of a result, or returns what is wrong with it. `earlier` is the state that left.
std::expected<vm::Fibril*, std::string> read_state(const TurnResult& result,
                                                   const std::vector<vm::HostObject*>& handles, CodeSource& code,
                                                   vm::Reach& earlier);

inline TurnEnd end_of(vm::Immobile why) {
  return why == vm::Immobile::holds_stream ? TurnEnd::holds_stream : TurnEnd::too_large;
}

}  // namespace m31::runtime
