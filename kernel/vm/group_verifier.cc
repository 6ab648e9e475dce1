#include "kernel/vm/group_verifier.h"

#include "kernel/vm/layout.h"
#include "kernel/vm/verify.h"

namespace m31::vm {

using code::FnCode;

bool is_plain_spawn(const FnCode::CallSite& site) {
  return site.callee && site.arg_count == site.callee->instance->parameter_count;
}

// A closure cannot use PARENT, so no message or spawn brings such code to another fibril.
const GroupVerifier::Sites& GroupVerifier::uses_of_parent(const FnCode& code) {
  const auto [known, is_new] = uses_of_parent_.try_emplace(&code);
  if (!is_new) return known->second;
  Reach(code).has_call_site([&sites = known->second](const FnCode::CallSite& site) {
    if (!site.native && site.name == "parent") sites.push_back(&site);
    return false;
  });
  return known->second;
}

void GroupVerifier::allow(const HostObject* end, const types::Type* type) {
  if (!end) return;
  reach_.add_handle(end, type);
  if (type->kind == types::TypeKind::sender) sent_types_.try_emplace(end, type->args[0]);
}

void GroupVerifier::allow_parent(const FnCode& code, Ends parent) {
  for (const FnCode::CallSite* site : uses_of_parent(code))
    allow(site->parent_receiver ? parent.receiver : parent.sender, site->result);
}

void GroupVerifier::add_fibril(Fibril& fibril, const core::FnInstance& function, Ends parent) {
  reach_.add_fibril(fibril);
  if (parent.sender && function.out) sent_types_.try_emplace(parent.sender, function.out);
  for_each_frame(fibril, [&](Slot*, const FnCode* code, std::uint32_t, bool) { allow_parent(*code, parent); });
}

void GroupVerifier::add_messages(const HostObject& receiver, std::vector<Slot> references) {
  messages_[&receiver] = std::move(references);
}

// Only the type of a receiver tells that of its messages, which may in turn hold receivers.
void GroupVerifier::explore() {
  for (std::size_t next = 0; const auto handle = reach_.handle(next); ++next) {
    const auto [end, type] = *handle;
    if (type->kind == types::TypeKind::sender) sent_types_.try_emplace(end, type->args[0]);
    if (const auto queued = messages_.find(end); queued != messages_.end() && type->kind == types::TypeKind::receiver)
      for (const Slot message : queued->second) reach_.add_value({type->args[0], message});
  }
}

std::string_view GroupVerifier::add_channel(const FnCode& code, std::uint32_t site_index, bool is_output, Ends ends) {
  if (!reach_.has_code(&code)) return "a channel from a function that the fibrils cannot reach";
  const FnCode::CallSite& site = code.call_sites.at(site_index);
  if (!site.callee || !is_output) allow(ends.sender, site.result->args[0]);
  if (!site.callee || is_output) allow(ends.receiver, site.result->args[1]);
  if (!site.callee) return {};
  if (is_output && site.callee->instance->out) sent_types_.try_emplace(ends.sender, site.callee->instance->out);
  allow_parent(*site.callee, is_output ? Ends{ends.sender, nullptr} : Ends{nullptr, ends.receiver});
  return {};
}

const types::Type* GroupVerifier::sent_type(const HostObject& sender) const {
  const auto found = sent_types_.find(&sender);
  return found == sent_types_.end() ? nullptr : found->second;
}

std::string_view GroupVerifier::verify_fibril(Fibril& restored, const types::Type* result, Ends parent) {
  if (const std::string_view problem = verify(restored, reach_, result); !problem.empty()) return problem;
  bool fits = true;
  for_each_frame(restored, [&](Slot*, const FnCode* code, std::uint32_t, bool) {
    for (const FnCode::CallSite* site : uses_of_parent(*code))
      fits = fits && reach_.has_handle(site->parent_receiver ? parent.receiver : parent.sender, site->result);
  });
  return fits ? "" : "a frame that uses PARENT with another type";
}

}  // namespace m31::vm
