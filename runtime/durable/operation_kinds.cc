#include "runtime/durable/operation_kinds.h"

#include <algorithm>
#include <array>

#include "kernel/vm/heap.h"
#include "runtime/fibrils/host_saving.h"

namespace m31::runtime {
namespace {

struct KnownOperation {
  std::string_view name;
  OperationKind kind;
};

constexpr auto known_operations = [] {
  using enum OperationKind;
  return std::to_array<KnownOperation>({
      {"copy.place", at_most_once},
      {"copy.write", at_most_once},
      {"fs.alterSpace", idempotent},
      {"fs.branch", idempotent},
      {"fs.dropBranch", at_most_once},
      {"fs.label", idempotent},
      {"fs.labelAny", idempotent},
      {"fs.labelFile", idempotent},
      {"fs.merge", at_most_once},
      {"fs.setDefaults", idempotent},
      {"fs.tag", at_most_once},
      {"fs.unlabel", at_most_once},
      {"fs.unlabelAny", at_most_once},
      {"fs.unlabelFile", at_most_once},
      {"fs.untag", at_most_once},
      {"host.append", at_most_once},
      {"host.files", opens_stream},
      {"host.filesOf", opens_stream},
      {"host.follow", at_most_once},
      {"host.mkdir", idempotent},
      {"host.read", download},
      {"host.readBytes", download},
      {"host.remove", at_most_once},
      {"host.write", at_most_once},
      {"http.files", opens_stream},
      {"http.req", download},
      {"net.alias", internal},
      {"net.aliased", repeatable},
      {"net.aliases", repeatable},
      {"net.format", repeatable},
      {"net.incarnation", repeatable},
      {"net.lookup", repeatable},
      {"net.select", repeatable},
      {"net.unalias", internal},
      {"remote.start", at_most_once},
      {"remote.startFunction", at_most_once},
      {"remote.startResident", at_most_once},
      {"resident.offerError", internal},
      {"sh.flow", at_most_once},
      {"sh.keep", internal},
      {"sh.run", at_most_once},
      {"sh.runFor", at_most_once},
      {"sh.runWith", at_most_once},
      {"sh.start", at_most_once},
      {"sh.text", at_most_once},
      {"shell.cd", internal},
      {"stdin", opens_stream},
      {"stored.files", opens_stream},
      {"stored.import", idempotent},
      {"stored.place", idempotent},
      {"stored.read", download},
      {"stored.readBytes", download},
      {"stored.remove", at_most_once},
      {"stored.unplace", at_most_once},
      {"stored.write", idempotent},
      {"sys.clone", internal},
      {"sys.kill", internal},
      {"sys.pause", internal},
      {"sys.resume", internal},
  });
}();
static_assert(std::ranges::is_sorted(known_operations, {}, &KnownOperation::name));

}  // namespace

OperationKind kind_of_operation(std::string_view name, const vm::HostCall& call) {
  const auto known = std::ranges::lower_bound(known_operations, name, {}, &KnownOperation::name);
  if (known != known_operations.end() && known->name == name) return known->kind;
  if (name.starts_with("sandbox.")) return OperationKind::internal;
  if (name.starts_with("net.")) return OperationKind::at_most_once;  // A server does not survive a restart.
  // The checkpoint before the first part stays the fibril's last one, because it holds the unfinished file from then
  // on.
  if (name == "host.writePart" && vm::list_count(call.args[2]) == 0) return OperationKind::at_most_once;
  if (is_save(name) && vm::list_count(call.args[saved_job]) == 0) return OperationKind::at_most_once;
  if (!name.starts_with("http.send")) return OperationKind::repeatable;
  const std::string_view method = vm::text_of(vm::field_slot(call.args[1], 0));
  return method == "GET" || method == "HEAD" ? OperationKind::download : OperationKind::at_most_once;
}

bool uses_own_machine(std::string_view name) {
  if (name == "sh.keep") return false;
  return (name.starts_with("host.") && name != "host.zone") || name.starts_with("sh.") || name.starts_with("copy.");
}

}  // namespace m31::runtime
