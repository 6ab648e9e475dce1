#include "runtime/drivers/publish/net_driver.h"

#include <fmt/format.h>
#include <sodium/randombytes.h>

#include <algorithm>
#include <future>

#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/publish/server.h"
#include "runtime/drivers/publish/token_form.h"
#include "runtime/drivers/sh/secret_mask.h"

namespace m31::runtime::publish {
namespace {

using data::Datum;

// The fibrils of a restored server may still answer earlier requests, so each epoch has ids of its own.
constexpr std::uint64_t ids_per_epoch = first_request_id << 12, epochs_with_own_ids = 2000;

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
  std::array<std::uint64_t, token_digits / 16> words{};
  randombytes_buf(words.data(), sizeof words);
  return fmt::format("{}{:016x}{:016x}", token_prefix, words[0], words[1]);
}

// The arguments are the server, the kind, (name, doc, defaults, parameters, type, may_need_post), the value and the
// links.
Route route_of(Call& call) {
  const Datum& about = call.args[2];
  const types::Type* const parameters = call.types[2]->args[3]->args[0];
  Route route{.kind = static_cast<Route::Kind>(call.args[1].integer),
              .name = text_in(about.items[0]),
              .doc = text_in(about.items[1]),
              .type = call.types[2]->args[4]->args[0],
              .value = std::make_shared<const Datum>(std::move(call.args[3])),
              .links = texts_in(call.args[4]),
              .may_need_post = about.items[5].integer != 0};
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
  if (const auto to = call.operation == "net.emit" ? static_cast<std::uint64_t>(call.args[1].integer) : 0;
      ids_after_ > 0 && to >= first_request_id && to - ids_after_ >= ids_per_epoch)
    return answer(std::unexpected(Failure{ErrorKind::killed, "the client was lost when the session was restarted"}));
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
      if (entry.keepers.contains(fibril)) stop(id);
  });
}

void NetDriver::retire(std::uint64_t session) {
  io_.post([this, session] {
    for (auto& [id, entry] : servers_)
      if (entry.session == session) stop(id);
  });
}

std::size_t NetDriver::stop_those_of(std::uint64_t session, std::string_view cell) {
  std::promise<std::vector<std::future<void>>> stopping;
  io_.post([&] {
    std::vector<std::future<void>> ends;
    for (auto& [id, entry] : servers_) {
      if (entry.session != session || entry.origin.cell != cell) continue;
      const auto ended = std::make_shared<std::promise<void>>();
      ends.push_back(ended->get_future());
      entry.server->await_stop([ended](const Reply&) { ended->set_value(); });
      stop(id);
    }
    stopping.set_value(std::move(ends));
  });
  const auto ends = stopping.get_future().get();
  for (const std::future<void>& each : ends) each.wait();
  return ends.size();
}

void NetDriver::stop(std::int64_t id) {
  servers_.at(id).server->process().stop();
  note_change(id);
}

void NetDriver::note_change(std::int64_t id) {
  if (!is_durable_) return;
  std::optional<ServerPlan> plan;
  if (const auto found = servers_.find(id); found != servers_.end() && !found->second.server->process().is_stopping()) {
    const Entry& entry = found->second;
    plan = {entry.server->process().options(), entry.server->routes(), entry.origin, entry.has_started};
  }
  const std::lock_guard lock(mutex_);
  changed_plans_[id] = std::move(plan);
}

ChangedPlans NetDriver::take_changed_plans() {
  const std::lock_guard lock(mutex_);
  return std::exchange(changed_plans_, {});
}

void NetDriver::restore(std::int64_t id, ServerPlan plan, std::uint64_t session, std::uint64_t epoch, Answer started) {
  ids_after_ = (epoch % epochs_with_own_ids + 1) * ids_per_epoch;
  plan.options.is_restored = true;
  io_.post([this, id, plan = std::move(plan), session, started = std::move(started)]() mutable {
    const Entry& entry = add(id, std::move(plan), session);
    if (!entry.has_started) return;
    entry.server->process().start([this, id, started](const Reply& url) {
      if (!url) unrestored_[id] = url.error();
      started(url);
    });
  });
}

Reply NetDriver::end_of(std::int64_t id) const {
  return unrestored_.contains(id) ? std::unexpected(unrestored_.at(id)) : Reply();
}

NetDriver::Entry& NetDriver::add(std::int64_t id, ServerPlan plan, std::uint64_t session) {
  const auto forget = [this, id] {
    io_.loop().defer([this, id] {
      const auto gone = servers_.extract(id);
      note_change(id);
      if (gone) gone.mapped().server->release_waiters(end_of(id));
    });
  };
  plan.options.ids_after = ids_after_;
  auto server = std::make_shared<Server>(io_, std::move(plan.options), end_call_, forget);
  for (Route& route : plan.routes) server->add(std::move(route));
  return servers_[id] = {std::move(server), session, {}, std::move(plan.origin), plan.has_started};
}

void NetDriver::create(const Call& call, const Answer& answer) {
  const std::vector<Datum>& given = call.args;
  const ServerOptions options{given[0].integer,  text_in(given[1]), given[2].integer != 0, given[3].integer != 0,
                              text_in(given[4]), text_in(given[5]), texts_in(given[6])};
  const ServerOrigin origin{text_in(given[7].items[0]), given[7].items[1].integer};
  // A cell that is run again takes over the port of its earlier run. Without a port, it ends all servers of that run.
  for (auto& [id, entry] : servers_)
    if (entry.session == call.session_high && !origin.cell.empty() && entry.origin.cell == origin.cell &&
        entry.origin.run < origin.run &&
        (options.port == 0 || entry.server->process().options().port == options.port)) {
      entry.server->await_stop([this, call, answer](const Reply&) { create(call, answer); });
      return stop(id);
    }
  const auto id = static_cast<std::int64_t>(random_word() >> 1);
  add(id, {.options = options, .origin = origin}, call.session_high);
  note_change(id);
  answer(Datum::of_int(id));
}

void NetDriver::perform(Call& call, Answer answer) {
  if (call.operation == "net.create") return create(call, answer);
  const auto found = servers_.find(call.args[0].integer);
  const bool exists = found != servers_.end() && found->second.session == call.session_high;
  if (!answer && exists) report(*found->second.server, call);
  // The events of a route have ended.
  if (call.operation == "net.finish" && std::cmp_less(call.args[1].integer, first_request_id))
    note_change(call.args[0].integer);
  if (!answer) return;
  if (call.operation == "net.hasLeft")
    return answer(Datum::of_bool(!exists || !found->second.server->has_client(call.args[1].integer)));
  if (exists) return control(found->second, call, std::move(answer));
  if (call.operation == "net.next") return answer(Datum::of_items({}));
  if (call.operation == "net.keep" || call.operation == "net.wait") return answer(end_of(call.args[0].integer));
  if (call.result_type->kind == types::TypeKind::none) return answer(Datum());
  answer(std::unexpected(Failure{ErrorKind::stale, "this server has stopped"}));
}

void NetDriver::control(Entry& entry, Call& call, Answer answer) {
  Server& server = *entry.server;
  const std::string& operation = call.operation;
  const std::int64_t id = call.args[0].integer;
  if (operation == "net.route" || operation == "net.start" || operation == "net.token" || operation == "net.revoke")
    answer = [this, id, then = std::move(answer)](Reply reply) {
      note_change(id);
      then(std::move(reply));
    };
  entry.has_started |= operation == "net.start";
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
    remember_token(token);
    server.process().set_token(text_in(call.args[1]), token);
    return answer(Datum::of_text(token));
  }
  server.await_stop(std::move(answer));  // net.keep, net.wait and net.stop
  if (operation == "net.stop") stop(id);
}

}  // namespace m31::runtime::publish
