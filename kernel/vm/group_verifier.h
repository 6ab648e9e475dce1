// GroupVerifier: checks the states and the messages of fibrils that were on an agent together (verify.h).
//
// They have exchanged messages and spawned others there, so each may have any code and any handle that one of them, or
// a message in one of their channels, could reach before. These rules keep the channels typed:
//
//   new channels   Each names the call that has made it, which gives the types of its ends.
//   messages       Each has the type that a sender of its channel sends.
//   PARENT         A fibril only has frames whose uses of PARENT fit its own two channels.
//
// All that left has to be added before `explore`, and must not run or be collected while this exists. Functions that
// return a string return what is wrong, or "".
#pragma once

#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "kernel/vm/reach.h"
#include "kernel/vm/value_verifier.h"

namespace m31::vm {

// Returns whether a turn may make the call of this site without the shell. That excludes a spawn with options or into
// a sandbox.
bool is_plain_spawn(const code::FnCode::CallSite& site);
// Any receiver may be given this type in a group, because no message is read through it.
inline bool is_untyped_receiver(const types::Type* type) {
  return type->kind == types::TypeKind::receiver && type->args[0]->kind == types::TypeKind::none;
}

class GroupVerifier {
 public:
  struct Ends {
    const HostObject *sender = nullptr, *receiver = nullptr;
  };
  explicit GroupVerifier(const HostObject& closed_sender) : reach_(closed_sender) {}

  // `parent` is empty for a fibril without one.
  void add_fibril(Fibril& fibril, const core::FnInstance& function, Ends parent);
  void add_messages(const HostObject& receiver, std::vector<Slot> references);
  void explore();

  // `is_output` says that a spawn has made the channel, and that it leads from the child to the parent.
  std::string_view add_channel(const code::FnCode& code, std::uint32_t site, bool is_output, Ends ends);
  bool has_call_site(const std::function<bool(const code::FnCode::CallSite&)>& matches) {
    return reach_.has_call_site(matches);
  }
  const types::Type* sent_type(const HostObject& sender) const;  // It is null if nobody could send.
  std::string_view verify_fibril(Fibril& restored, const types::Type* result, Ends parent);
  ValueVerifier values_in(Fibril& restored) { return {heap_of(restored), &reach_}; }

 private:
  using Sites = std::vector<const code::FnCode::CallSite*>;
  const Sites& uses_of_parent(const code::FnCode& code);
  void allow_parent(const code::FnCode& code, Ends parent);
  void allow(const HostObject* end, const types::Type* type);

  Reach reach_;
  std::unordered_map<const HostObject*, std::vector<Slot>> messages_;
  std::unordered_map<const HostObject*, const types::Type*> sent_types_;
  std::unordered_map<const code::FnCode*, Sites> uses_of_parent_;
};

}  // namespace m31::vm
