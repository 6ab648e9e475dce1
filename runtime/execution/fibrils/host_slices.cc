// sys.slice checks that the nodes exist within the caller's own slice, and makes the Slice of the new sandbox.
#include <fmt/format.h>

#include "runtime/cluster/constellation/constellation.h"
#include "runtime/cluster/offload/slice.h"
#include "runtime/execution/fibrils/host_steering.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

std::vector<std::string> node_names_in(const types::Type* type, vm::Slot value) {
  if (type->kind == types::TypeKind::string) return {std::string(vm::text_of(value))};
  std::vector<std::string> names;
  names.reserve(vm::list_count(value));
  for (std::size_t i = 0; i < vm::list_count(value); ++i) names.emplace_back(vm::text_of(vm::list_at(value, i)));
  return names;
}

}  // namespace

std::expected<std::shared_ptr<Slice>, Failure> make_slice(const vm::HostCall& call) {
  const FibrilRecord& maker = record_of(call.fibril);
  if (std::string why = maker.sandbox ? maker.sandbox->refusal("sys") : ""; !why.empty())
    return std::unexpected(Failure{ErrorKind::denied, std::move(why)});
  const std::shared_ptr<Slice> outer = maker.sandbox ? maker.sandbox->slice() : nullptr;
  Constellation* const agents = node_of(maker).constellation();
  const auto size_of = [agents](Slice& slice) { return agents ? agents->names_in(slice).size() : 0; };
  const types::Type* const type = call.types.back();
  const vm::Slot nodes = call.args[call.arg_count - 1];
  if (type->kind == types::TypeKind::int_) {
    if (static_cast<std::int64_t>(nodes) < 0)
      return std::unexpected(Failure{ErrorKind::value_error, "sys.slice: the number of nodes cannot be negative"});
    auto slice = std::make_shared<Slice>(outer, std::size_t{nodes});
    const std::size_t found = size_of(*slice);
    if (found == nodes) return slice;
    return std::unexpected(Failure{
        ErrorKind::value_error,
        fmt::format("sys.slice asks for {} of the agents, but can only use {}: see `sys.agents()`", nodes, found)});
  }
  const std::vector<std::string> names = node_names_in(type, nodes);
  for (const std::string& name : names)
    if (Slice one(outer, std::vector{name}); name != own_node_name && size_of(one) == 0)
      return std::unexpected(Failure{ErrorKind::value_error, "sys.slice: no node has the name or label `" +
                                                                 printable(name) + "`: see `sys.nodes()`"});
  return std::make_shared<Slice>(outer, names);
}

}  // namespace m31::runtime
