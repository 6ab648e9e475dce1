// Terms: what a call of `net.service` has said about a service. This is a stored format.
#pragma once

#include "kernel/vm/host.h"
#include "runtime/drivers/driver.h"
#include "runtime/execution/services/protocol.h"

namespace m31::runtime::services {

struct Terms {
  static std::expected<Terms, Failure> of(const vm::HostCall& open);  // The call is `service.open`.
  std::optional<Failure> refusal_of(const Visitor& visitor) const;
  std::string cell_that_starts_it(std::uint64_t limit_ns) const;  // It is empty if the function has no name.

  store::ServiceOffer offer;
  std::optional<std::vector<std::string>> allowed_keys;  // By default, members that run and work are allowed.
  std::string arguments;  // This is the name of the function, and an option if it has a state.
  std::uint64_t fibril = 0;
  auto fields() { return std::tie(offer, allowed_keys, arguments, fibril); }
};

}  // namespace m31::runtime::services
