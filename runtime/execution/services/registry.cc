#include "runtime/execution/services/registry.h"

#include <fmt/format.h>

#include "kernel/data/codec.h"
#include "runtime/drivers/store/fs_call.h"
#include "runtime/execution/services/sockets.h"
#include "runtime/shared_store/client/remote_store.h"

namespace m31::runtime::services {
namespace {

bool is_running(const store::NamedService& service) { return service.lease != 0; }

}  // namespace

Registry::Registry(std::shared_ptr<StoreSource> local, std::unique_ptr<replication::Routes> routes)
    : searches_shared_(!local || MemberFile().self()),
      routes_(*routes),
      local_{std::move(local)},
      shared_{replication::shared_store_source(std::move(routes), false)} {}

store::Result<std::vector<store::NamedService>> Registry::read(Place& place, const std::string& name) {
  if (!place.source || !place.source->may_exist()) return {};
  if (!place.store) {
    auto opened = place.source->open();
    if (!opened) return std::unexpected(opened.error());
    const std::lock_guard lock(mutex_);
    place.store = std::move(*opened);
  }
  return place.store->services(name);
}

store::Result<std::vector<store::NamedService>> Registry::read_both(const std::string& name) {
  auto found = read(local_, name);
  if (!found || (!name.empty() && std::ranges::any_of(*found, is_running))) return found;
  if (!searches_shared_) return found;
  auto shared = read(shared_, name);
  if (!shared) {
    const bool is_absent = local_.source && shared.error().message.contains(replication::no_store_yet);
    return is_absent || !found->empty() ? found : shared;
  }
  std::ranges::move(*shared, std::back_inserter(*found));
  return found;
}

std::expected<store::NamedService, Failure> Registry::find(const std::string& name) {
  const auto found = name.empty() ? std::vector<store::NamedService>() : read_both(name);
  const std::string uri = std::string(uri_prefix) + printable(name);
  if (!found) {
    Failure failure = failure_of(found.error());
    failure.message.insert(0, uri + " cannot be looked up: ");
    return std::unexpected(std::move(failure));
  }
  if (found->empty())
    return std::unexpected(
        Failure{ErrorKind::not_found,
                fmt::format("there is no {}; net.get(\"/service\") lists the services{}", uri,
                            searches_shared_ ? "" : ", and those of a shared store need `--store shared`")});
  if (is_running(found->back())) return found->back();
  return std::unexpected(
      Failure{ErrorKind::stale, fmt::format("{} has ended; it ran in the session {}", uri, found->back().session)});
}

std::expected<std::vector<store::NamedService>, Failure> Registry::running() {
  auto all = read_both({});
  if (!all) return std::unexpected(failure_of(all.error()));
  std::erase_if(*all, std::not_fn(is_running));
  return std::move(*all);
}

TunnelEnd Registry::connect(const store::NamedService& service) {
  const Destination to{service.session, service.agent, service.lease};
  if (Fd socket = visit(to, {}); socket.is_open()) return {std::move(socket)};
  Constellation& agents = routes_.agents();
  // A shell that has only launched an agent knows no member, and that agent passes the tunnel on.
  return agents.open(agents.candidates(to.agent) ? to.agent : "", Service::questions, codec::encode(to));
}

void Registry::interrupt() {
  const std::lock_guard lock(mutex_);
  if (shared_.store) shared_.store->interrupt();
}

}  // namespace m31::runtime::services
