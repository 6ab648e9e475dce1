// ServerPlan: all that is needed to start a server again under its number, for the fibrils that already serve it.
#pragma once

#include "runtime/drivers/publish/route.h"
#include "runtime/drivers/publish/server_process.h"

namespace m31::runtime::publish {

// The run of a notebook's cell or of an attached script that has created a server. The id is empty elsewhere.
struct ServerOrigin {
  std::string cell;
  std::int64_t run = 0;
  auto fields() { return std::tie(cell, run); }
};

struct ServerPlan {
  ServerOptions options;
  std::vector<Route> routes;
  ServerOrigin origin;
  bool has_started = false;
};

// A server that has stopped has no plan.
using ChangedPlans = std::map<std::int64_t, std::optional<ServerPlan>>;

}  // namespace m31::runtime::publish
