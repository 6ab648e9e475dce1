#include "kernel/vm/state_code.h"

#include "kernel/data/codec.h"

namespace m31::vm {
namespace {

struct StateHead {
  struct Code {
    std::string_view identity;
    std::uint64_t hash = 0;
    auto fields() { return std::tie(identity, hash); }
  };
  std::uint64_t version = 0, state = 0, completion = 0, select_arm = 0;
  std::vector<std::string_view> encoded_types;
  std::vector<Code> codes;
  auto fields() { return std::tie(version, state, completion, select_arm, encoded_types, codes); }
};

}  // namespace

std::vector<std::string> identities_in_state(std::string_view state) {
  std::vector<std::string> identities;
  if (StateHead head; codec::read(state, head))
    for (const StateHead::Code& each : head.codes) identities.emplace_back(each.identity);
  return identities;
}

}  // namespace m31::vm
