#include "runtime/sessions/durable/server_rows.h"

#include "kernel/data/codec.h"
#include "runtime/cluster/wire/value_codec.h"
#include "runtime/drivers/publish/net_driver.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

struct ServerRow {
  struct SavedRoute {
    publish::Route route;
    std::string value;
    auto fields() {
      return std::tie(route.kind, route.name, route.doc, route.parameters, route.type, route.links, route.has_ended,
                      route.may_need_post, value);
    }
  };
  struct Token {
    std::string name, hash;
    auto fields() { return std::tie(name, hash); }
  };
  publish::ServerPlan plan;
  std::vector<SavedRoute> routes;
  std::vector<Token> tokens;
  auto fields() {
    publish::ServerOptions& options = plan.options;
    return std::tie(options.port, options.address, options.is_public, options.waives_tls, options.certificate_path,
                    options.key_path, options.origins, plan.origin, plan.has_started, routes, tokens);
  }
};

std::string row_of_server(const publish::ServerPlan& plan) {
  ServerRow row{plan};
  for (const publish::Route& route : plan.routes) row.routes.push_back({route, encode_value(*route.value)});
  for (const auto& [name, hash] : plan.options.token_hashes) row.tokens.push_back({name, hash});
  return codec::encode(row);
}

std::optional<publish::ServerPlan> plan_in(std::string_view bytes) {
  auto row = codec::decode<ServerRow>(bytes);
  if (!row) return std::nullopt;
  for (auto& [route, value] : row->routes) {
    const auto restored = std::make_shared<data::Datum>();
    if (!ValueReader(value).read(*restored)) return std::nullopt;
    row->plan.routes.emplace_back(std::move(route)).value = restored;
  }
  for (const auto& [name, hash] : row->tokens) row->plan.options.token_hashes[name] = hash;
  return std::move(row->plan);
}

}  // namespace

void write_changed_servers(SessionState& session, Rows& rows) {
  if (auto* const driver = static_cast<publish::NetDriver*>(session.node->driver_if_made("net")))
    for (const auto& [id, plan] : driver->take_changed_plans())
      rows[{RowKind::server, static_cast<std::uint64_t>(id)}] = plan ? row_of_server(*plan) : "";
}

void restore_servers(SessionState& session, const Rows& rows, std::uint64_t epoch,
                     const std::function<void(const std::string&)>& tell) {
  const auto started = [tell](const Reply& url) {
    tell(url ? "serving " + std::string(url->text.view()) + "/ again"
             : "a server could not be started again: " + url.error().message);
  };
  for (const auto& [key, bytes] : rows_of_kind(rows, RowKind::server))
    if (auto plan = plan_in(bytes))
      static_cast<publish::NetDriver&>(*session.node->driver("net"))
          .restore(static_cast<std::int64_t>(key.id), std::move(*plan), session.id(), epoch, started);
    else
      started(std::unexpected(Failure{.message = "a value that it publishes cannot be read"}));
}

}  // namespace m31::runtime
