#include "runtime/drivers/publish/net_driver.h"

#include <fmt/format.h>
#include <sodium/randombytes.h>

#include <algorithm>

#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/publish/server.h"

namespace m31::runtime::publish {
namespace {

using data::Datum;

std::string text_in(const Datum& value) { return std::string(value.text.view()); }

std::vector<std::string> texts_in(const Datum& list) {
  std::vector<std::string> texts(list.items.size());
  std::ranges::transform(list.items, texts.begin(), text_in);
  return texts;
}

std::optional<std::string> optional_text_in(const Datum& value) {
  if (value.kind != data::DatumKind::boxed || value.items[0].kind != data::DatumKind::text) return std::nullopt;
  return text_in(value.items[0]);
}

std::string random_token() {
  std::array<std::uint64_t, 2> words{};
  randombytes_buf(words.data(), sizeof words);
  return fmt::format("{:016x}{:016x}", words[0], words[1]);
}

// The arguments are the server, the kind, (name, doc, defaults, parameters, type), the value and the links.
Route route_of(Call& call) {
  const Datum& about = call.args[2];
  const types::Type* const parameters = call.types[2]->args[3]->args[0];
  Route route{.kind = static_cast<Route::Kind>(call.args[1].integer),
              .name = text_in(about.items[0]),
              .doc = text_in(about.items[1]),
              .type = call.types[2]->args[4]->args[0],
              .value = std::make_shared<const Datum>(std::move(call.args[3])),
              .links = texts_in(call.args[4])};
  for (std::size_t i = 0; i < parameters->names.size(); ++i) {
    const std::string fallback = text_in(about.items[2].items[i]);
    route.parameters.push_back({std::string(parameters->names[i]), parameters->args[i],
                                fallback.empty() ? std::nullopt : std::optional(fallback)});
  }
  return route;
}

bool is_report(std::string_view operation) {
  constexpr std::array<std::string_view, 6> reports{"net.reply", "net.replies", "net.bind",
                                                    "net.emit",  "net.fail",    "net.finish"};
  return std::ranges::count(reports, operation) > 0;
}

void report(Server& server, Call& call) {
  if (call.operation == "net.replies") {
    for (Datum& result : call.args[1].items) server.reply(result.items[0].integer, std::move(result.items[1]), {});
    return;
  }
  const auto id = static_cast<std::uint64_t>(call.args[1].integer);
  if (call.operation == "net.reply") return server.reply(id, std::move(call.args[2]), optional_text_in(call.args[3]));
  if (call.operation == "net.bind") return server.bind(id, std::move(call.sandbox));
  if (call.operation == "net.emit") return server.emit(id, {call.types[2], &call.args[2]});
  if (call.operation == "net.finish") return server.finish(id, data::unboxed({call.types[2], &call.args[2]}).type);
  server.fail(problem(id, call.args[2].integer, call.args[3].text.view(), call.args[4].text.view()));
}

}  // namespace

NetDriver::~NetDriver() { io_.stop(); }

void NetDriver::call(Call call, Answer answer) {
  // A fibril does not wait for the I/O thread to take a report. It only waits, by net.drain, after so many bytes.
  if (is_report(call.operation))
    std::exchange(answer,
                  nullptr)(call.operation == "net.emit"
                               ? Datum::of_int(static_cast<std::int64_t>(estimated_bytes(call.args[2], body_bytes_max)))
                               : Datum());
  io_.post([this, call = std::move(call), answer = std::move(answer)]() mutable { perform(call, std::move(answer)); });
}

void NetDriver::cancel(std::uint64_t fibril) {
  io_.post([this, fibril] {
    for (auto& [id, entry] : servers_)
      if (entry.keepers.contains(fibril)) entry.server->process().stop();
  });
}

void NetDriver::retire(std::uint64_t session) {
  io_.post([this, session] {
    for (auto& [id, entry] : servers_)
      if (entry.session == session) entry.server->process().stop();
  });
}

void NetDriver::create(const Call& call, const Answer& answer) {
  const std::vector<Datum>& given = call.args;
  ServerOptions options{given[0].integer,  text_in(given[1]), given[2].integer != 0, given[3].integer != 0,
                        text_in(given[4]), text_in(given[5]), texts_in(given[6])};
  const auto id = static_cast<std::int64_t>(random_word() >> 1);
  const auto forget = [this, id] {
    io_.loop().defer([this, id] {
      if (auto gone = servers_.extract(id)) gone.mapped().server->release_waiters();
    });
  };
  servers_[id] = {std::make_shared<Server>(io_, std::move(options), end_call_, forget), call.session_high, {}};
  answer(Datum::of_int(id));
}

void NetDriver::perform(Call& call, Answer answer) {
  if (call.operation == "net.create") return create(call, answer);
  const auto found = servers_.find(call.args[0].integer);
  const bool exists = found != servers_.end() && found->second.session == call.session_high;
  if (!answer) return exists ? report(*found->second.server, call) : void();
  if (call.operation == "net.hasLeft")
    return answer(Datum::of_bool(!exists || !found->second.server->has_client(call.args[1].integer)));
  if (exists) return control(found->second, call, std::move(answer));
  if (call.operation == "net.next") return answer(Datum::of_items({}));
  if (call.result_type->kind == types::TypeKind::none) return answer(Datum());
  answer(std::unexpected(Failure{ErrorKind::stale, "this server has stopped"}));
}

void NetDriver::control(Entry& entry, Call& call, Answer answer) {
  Server& server = *entry.server;
  const std::string& operation = call.operation;
  if (operation == "net.next" || operation == "net.keep") entry.keepers.insert(call.fibril);
  if (operation == "net.next") return server.await_requests(call.args[1].integer, std::move(answer));
  if (operation == "net.drain") return server.await_drained(call.args[1].integer, std::move(answer));
  if (operation == "net.route") return answer(Datum::of_int(static_cast<std::int64_t>(server.add(route_of(call)))));
  if (operation == "net.requests") return answer(server.response_counts());
  if (operation == "net.start") return server.process().start(std::move(answer));
  if (operation == "net.token" || operation == "net.revoke") {
    if (server.process().is_public())
      return answer(std::unexpected(Failure{ErrorKind::value_error, "this server is public, so it has no tokens"}));
    if (operation == "net.revoke") return answer(Datum::of_bool(server.process().set_token(text_in(call.args[1]), {})));
    const std::string token = optional_text_in(call.args[2]).value_or(random_token());
    server.process().set_token(text_in(call.args[1]), token);
    return answer(Datum::of_text(token));
  }
  server.await_stop(std::move(answer));  // net.keep, net.wait and net.stop
  if (operation == "net.stop") server.process().stop();
}

}  // namespace m31::runtime::publish
