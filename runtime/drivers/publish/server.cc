#include "runtime/drivers/publish/server.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/base/strings.h"
#include "kernel/base/utf8.h"
#include "kernel/data/secret_text.h"
#include "runtime/drivers/publish/arguments.h"
#include "runtime/drivers/publish/openapi.h"
#include "runtime/drivers/publish/pages.h"

namespace m31::runtime::publish {
namespace {

using data::Datum;
using Kind = Route::Kind;

constexpr std::size_t inline_bytes_max = std::size_t{32} << 10, body_piece_bytes = std::size_t{256} << 10;

data::Typed as_any(const Datum& value) { return {types::basic(types::TypeKind::any), &value}; }

Response wrong_method(const Request& request) {
  const char* const other = request.is_post ? "GET" : "POST";
  Response refusal = problem(request.id, 405, "WrongMethod", fmt::format("this route only takes {}", other));
  refusal.headers.push_back({"Allow", other});
  return refusal;
}

// The comment tells the client at once that it will get all events from now on.
Response events_response(std::uint64_t id, std::uint64_t source) {
  return {
      id, 200,   {{"Content-Type", "text/event-stream"}, {"X-Accel-Buffering", "no"}}, ":\n\n", Response::Body::events,
      {}, source};
}

Response refusal_to_publish(std::uint64_t id, const Datum& secret) {
  return problem(id, 403, "Denied", data::refusal_of_secret(secret, "published"));
}

}  // namespace

Server::Server(IoThread& io, ServerOptions options, EndSandbox end_call, std::function<void()> stopped)
    : io_(io),
      end_call_(std::move(end_call)),
      process_(io.loop(), std::move(options),
               {[this](ToSession message) { take(std::move(message)); }, [this] { on_lost(); }, std::move(stopped)}) {}

void Server::release_waiters(const Reply& end) {
  for (Queue& queue : queues_)
    if (queue.waiter) queue.waiter(Datum::of_items({}));
  for (Answer& waiter : stop_waiters_) waiter(end);
}

std::size_t Server::add(Route route) {
  routes_.push_back(std::move(route));
  queues_.emplace_back();
  return routes_.size() - 1;
}

void Server::take(ToSession message) {
  if (auto* const request = std::get_if<Request>(&message)) return on_request(std::move(*request));
  if (const auto* const left = std::get_if<Left>(&message)) return on_left(left->id);
  if (const auto* const drained = std::get_if<Drained>(&message)) return on_drained(drained->id);
}

void Server::on_request(Request request) {
  if (request.id < first_request_id || exchanges_.contains(request.id) || !request.path.starts_with('/')) return;
  const std::size_t end = std::min(request.path.find('/', 1), request.path.size());
  const std::string first = percent_decoded(std::string_view(request.path).substr(1, end - 1));
  const auto route = std::ranges::find_if(routes_, [&](const Route& each) {
    return each.serves(first, end < request.path.size()) || each.has_report_at(request.path);
  });
  const Request head{.id = request.id, .path = request.path, .accept = request.accept, .token = request.token};
  const auto send = [&](Response response) {
    count_response(static_cast<std::size_t>(route - routes_.begin()), response.status);
    process_.send(with_page_for_browser(head, std::move(response)));
  };
  const bool is_index = request.path == "/", is_description = request.path == "/openapi.json";
  if (route == routes_.end() && !is_index && !is_description)
    return send(problem(request.id, 404, "NotFound", "nothing is published under this path; / lists the routes"));
  if (route == routes_.end() ? request.is_post : request.is_post ? !route->takes_post() : !route->takes_get())
    return send(wrong_method(request));
  if (is_index) return send(index_page(request, routes_));
  if (is_description)
    return send(Response{
        request.id, 200, {{"Content-Type", "application/json"}}, openapi_document(routes_, process_.is_public())});
  if (auto response = begin(static_cast<std::size_t>(route - routes_.begin()), std::move(request)))
    send(std::move(*response));
}

Datum Server::response_counts() const {
  std::vector<Datum> rows;
  for (const auto& [key, count] : response_counts_) {
    const auto [route, status] = key;
    rows.push_back(Datum::of_items({Datum::of_text(route < routes_.size() ? "/" + routes_[route].name : "/"),
                                    Datum::of_int(status), Datum::of_int(count)}));
  }
  return Datum::of_items(std::move(rows));
}

// Returns the response if it is known at once.
std::optional<Response> Server::begin(std::size_t index, Request request) {
  const Route& route = routes_[index];
  const std::uint64_t id = request.id;
  std::string body = std::exchange(request.body, {});
  Asked asked{std::move(request), {}, route.kind == Kind::store};
  data::QueryPairs pairs = data::read_query_pairs(asked.request.query);
  if (asked.request.is_post || std::ranges::count(route.parameters, "fmt", &Parameter::name) == 0) {
    const auto format = data::take_format(pairs);
    if (!format) return problem(id, 400, "BadData", format.error());
    asked.format = *format;
  }
  const bool wants_page = asked.wanted_format() == data::TextFormat::html && !accepts_events(asked.request.accept);
  if (route.kind == Kind::events && routes_[index].has_ended)
    return problem(id, 410, "Stale", "this channel has ended");
  if (route.kind == Kind::events) return wants_page ? events_page(asked.request) : events_response(id, index + 1);

  const bool is_call = route.kind == Kind::function || route.kind == Kind::stream;
  // A form has its fields in the body, in the syntax of a query.
  if (is_call && asked.is_of_browser() && pairs.empty() && !words::trim(body).starts_with('{'))
    pairs = data::read_query_pairs(std::exchange(body, {}));
  data::ReadValue arguments = route.kind == Kind::messages ? message_of_body(route, body)
                              : !is_call                   ? Datum::of_pairs({})
                              : asked.request.is_post && (!body.empty() || pairs.empty())
                                  ? arguments_of_body(route, body)
                                  : arguments_of_query(route, pairs, asked.is_of_browser());
  if (is_call && asked.request.is_post && !body.empty() && !pairs.empty())
    arguments = std::unexpected("the arguments must be either in the body or in the query");
  if (!arguments) return problem(id, 400, "BadData", arguments.error());
  if (route.kind == Kind::stream && wants_page && !asked.request.is_post) return events_page(asked.request);
  if (exchanges_.size() >= calls_max) {
    Response refusal = problem(id, 429, "TooManyCalls", fmt::format("{} calls are running; try again", calls_max));
    refusal.headers.push_back({"Retry-After", "1"});
    return refusal;
  }
  const Asked& kept = exchanges_.try_emplace(id, Exchange{std::move(asked), index}).first->second.asked;
  if (route.kind == Kind::value) {
    write(id, estimated_bytes(*route.value, inline_bytes_max) > inline_bytes_max,
          [value = route.value, kept] { return response_with_rows(kept, as_any(*value)); });
    return std::nullopt;
  }
  Datum made = Datum::of_items({Datum::of_int(static_cast<std::int64_t>(id)), Datum::of_bool(kept.request.is_post),
                                Datum::of_text(kept.request.path), Datum::of_text(kept.request.query),
                                Datum::of_text(kept.request.traceparent),
                                Datum::of_bool(kept.wanted_format() == data::TextFormat::html)});
  made.items.push_back(std::move(*arguments));
  Queue& queue = queues_[index];
  queue.requests.push_back(std::move(made));
  // The requests of one frame are handed over together.
  if (queue.requests.size() == 1)
    io_.loop().defer([weak = weak_from_this(), index] {
      if (const auto self = weak.lock()) self->hand_over(self->queues_[index]);
    });
  return std::nullopt;
}

void Server::hand_over(Queue& queue) {
  if (queue.waiter && !queue.requests.empty())
    std::exchange(queue.waiter, nullptr)(Datum::of_items(std::exchange(queue.requests, {})));
}

void Server::await_requests(std::size_t route, Answer answer) {
  queues_[route].waiter = std::move(answer);
  hand_over(queues_[route]);
}

Exchange* Server::exchange_of(std::uint64_t id) {
  const auto found = exchanges_.find(id);
  return found == exchanges_.end() ? nullptr : &found->second;
}

// An exchange counts as a call until its fibril has reported, also if the client has left.
void Server::on_left(std::uint64_t id) {
  if (Exchange* const exchange = exchange_of(id)) {
    exchange->has_left = true;
    if (exchange->sandbox) end_call_(*exchange->sandbox);
    if (!exchange->body.empty()) exchanges_.erase(id);
  }
  if (auto waiter = drain_waiters_.extract(id)) waiter.mapped()(Datum());
}

void Server::on_lost() {
  std::vector<std::uint64_t> ids;
  ids.reserve(exchanges_.size() + drain_waiters_.size());
  for (const auto& [id, exchange] : exchanges_) ids.push_back(id);
  for (const auto& [id, waiter] : drain_waiters_) ids.push_back(id);
  for (const std::uint64_t id : ids) on_left(id);
}

void Server::bind(std::uint64_t id, std::shared_ptr<Sandbox> sandbox) {
  Exchange* const exchange = exchange_of(id);
  if (!exchange || exchange->has_left) return end_call_(*sandbox);
  exchange->sandbox = std::move(sandbox);
}

void Server::reply(std::uint64_t id, Datum value, std::optional<std::string> next) {
  Exchange* const exchange = exchange_of(id);
  if (!exchange) return;
  exchange->sandbox.reset();
  const Route& route = routes_[exchange->route];
  const bool has_no_result =
      route.kind == Kind::messages || (route.kind == Kind::function && route.type->kind == types::TypeKind::none);
  if (has_no_result || exchange->has_left) return respond({.id = id, .status = 204});
  if (const Datum* const secret = data::secret_in(value)) return respond(refusal_to_publish(id, *secret));
  if (route.has_report_at(exchange->asked.request.path))
    return respond(report_response(exchange->asked.request, data::unboxed(as_any(value)).value->text.view()));
  const bool is_large = estimated_bytes(value, inline_bytes_max) > inline_bytes_max;
  write(id, is_large, [asked = exchange->asked, value = std::move(value), next = std::move(next)] {
    return response_with(asked, as_any(value), next);
  });
}

void Server::write(std::uint64_t id, bool is_large, std::function<Response()> make) {
  auto make_safely = [id, make = std::move(make)] {
    try {
      return make();
    } catch (const std::bad_alloc&) {
      return problem(id, 503, "LimitExceeded", "the server has no memory for this response; ask for fewer rows");
    }
  };
  if (!is_large) return respond(make_safely());
  io_.pool().submit([&io = io_, weak = weak_from_this(), make_safely = std::move(make_safely)] {
    io.post([weak, response = make_safely()]() mutable {
      if (const auto self = weak.lock()) self->respond(std::move(response));
    });
  });
}

void Server::respond(Response response) {
  const std::uint64_t id = response.id;
  Exchange* const exchange = exchange_of(id);
  if (exchange) count_response(exchange->route, response.status);
  if (exchange) response = with_page_for_browser(exchange->asked.request, std::move(response));
  if (!exchange || exchange->has_left || response.text.size() <= body_piece_bytes) {
    if (exchange && !exchange->has_left) process_.send(std::move(response));
    exchanges_.erase(id);
    return;
  }
  response.body = Response::Body::pieces;
  response.size_bytes = response.text.size();
  exchange->body = std::exchange(response.text, {});
  process_.send(std::move(response));
  on_drained(id);
}

void Server::on_drained(std::uint64_t id) {
  if (auto waiter = drain_waiters_.extract(id)) return waiter.mapped()(Datum());
  Exchange* const exchange = exchange_of(id);
  if (!exchange || exchange->body.empty()) return;
  Piece piece{id, exchange->body.substr(exchange->sent_bytes, body_piece_bytes)};
  exchange->sent_bytes += piece.bytes.size();
  const bool is_last = exchange->sent_bytes == exchange->body.size();
  if (is_last) piece.end = Piece::End::complete;
  process_.send(std::move(piece));
  if (is_last)
    exchanges_.erase(id);
  else
    process_.send(Drained{id});
}

void Server::await_drained(std::uint64_t id, Answer answer) {
  const Exchange* const exchange = exchange_of(id);
  const bool has_reader = id < first_request_id || (exchange && !exchange->has_left);
  if (!has_reader || !process_.is_running()) return answer(Datum());
  drain_waiters_[id] = std::move(answer);
  process_.send(Drained{id});
}

void Server::fail(Response problem) {
  Exchange* const exchange = exchange_of(problem.id);
  if (!exchange) return;
  if (problem.status == 405) problem.headers.push_back({"Allow", "POST"});
  if (!exchange->items) return respond(std::move(problem));
  // The status has been sent, so only an event or a broken connection can say that the stream is incomplete.
  const bool is_events = exchange->items->writes_events();
  process_.send(Piece{problem.id, is_events ? "event: failure\ndata: " + problem.text + "\n" : "",
                      is_events ? Piece::End::complete : Piece::End::broken});
  exchanges_.erase(problem.id);
}

ItemWriter& Server::begin_items(Exchange& exchange) {
  if (exchange.items) return *exchange.items;
  count_response(exchange.route, 200);
  const Asked& asked = exchange.asked;
  const bool is_events = accepts_events(asked.request.accept);
  const data::TextFormat format = asked.wanted_format().value_or(data::TextFormat::ndjson);
  ItemWriter& items = exchange.items.emplace(
      is_events ? std::nullopt : std::optional(format == data::TextFormat::html ? data::TextFormat::ndjson : format));
  process_.send(is_events ? events_response(asked.request.id, 0)
                          : Response{asked.request.id,
                                     200,
                                     {{"Content-Type", std::string(items.content_type())}},
                                     "",
                                     Response::Body::pieces});
  return items;
}

void Server::emit(std::uint64_t id, data::Typed item) {
  const Datum* const secret = data::secret_in(*item.value);
  const auto failure = [&](const Written& text) {
    return secret ? refusal_to_publish(id, *secret) : problem(id, 406, "WrongFormat", text.error());
  };
  if (id < first_request_id) {
    Written text = secret ? std::unexpected("") : event_text(item);
    return process_.send(Piece{id, text ? std::move(*text) : "event: failure\ndata: " + failure(text).text + "\n"});
  }
  Exchange* const exchange = exchange_of(id);
  if (!exchange || exchange->has_left) return;
  Written text = secret ? std::unexpected("") : begin_items(*exchange).item(item);
  if (text) return process_.send(Piece{id, std::move(*text)});
  if (exchange->sandbox) end_call_(*exchange->sandbox);
  fail(failure(text));
}

void Server::finish(std::uint64_t id, const types::Type* list) {
  if (id < first_request_id) {
    routes_[id - 1].has_ended = true;
    return process_.send(Piece{id, ItemWriter(std::nullopt).end(list), Piece::End::complete});
  }
  if (Exchange* const exchange = exchange_of(id))
    process_.send(Piece{id, begin_items(*exchange).end(list), Piece::End::complete});
  exchanges_.erase(id);
}

}  // namespace m31::runtime::publish
