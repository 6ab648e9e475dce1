// Summary: a service as `m31sh sessions` and `top` show it. An agent of a later build may read it.
#pragma once

#include "store/sessions/session.h"

namespace m31::runtime::services {

struct Summary {
  store::ServiceOffer offer;
  std::uint64_t calls = 0, errors = 0, waiting = 0;  // The first two count from the start of the process.
  auto fields() { return std::tie(offer, calls, errors, waiting); }
};

}  // namespace m31::runtime::services
