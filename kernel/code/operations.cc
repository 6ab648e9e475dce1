#include "kernel/code/operations.h"

#include <algorithm>

#include "kernel/types/local_read.h"

namespace m31::code {
namespace {

constexpr HostOperation declared_operations[] = {
#define OPERATION(name, handler, capability, access, subject, view, restart, harmless)              \
  {name, OperationHandler::handler, capability, OperationAccess::access, OperationSubject::subject, \
   view, AfterRestart::restart,     harmless},
#include "kernel/code/operations.def"
#undef OPERATION
};
static_assert(std::ranges::is_sorted(declared_operations, {}, &HostOperation::name));

}  // namespace

const HostOperation* find_operation(std::string_view name) {
  name = name.starts_with("env.") ? "env" : core::without_consistency(name);
  const auto* const found = std::ranges::lower_bound(declared_operations, name, {}, &HostOperation::name);
  return found != std::end(declared_operations) && found->name == name ? found : nullptr;
}

}  // namespace m31::code
