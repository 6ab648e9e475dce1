// m31-serve reads what anybody sends, so the session must survive any frame from it. M31_TEST_ROUNDS sets the number
// of frames for a long run.
#include <fmt/format.h>

#include <catch2/catch.hpp>
#include <future>

#include "kernel/data/exchange.h"
#include "kernel/data/query_text.h"
#include "runtime/drivers/publish/server.h"
#include "tests/kernel/data/random_data.h"
#include "tests/support/seed.h"

namespace m31::runtime::publish {
namespace {

// It plays both neighbours of a Server: the process that sends the frames, and the fibrils that take the requests.
class FrameFuzzer {
 public:
  static constexpr std::size_t routes = 140;
  std::size_t malformed = 0, calls = 0, ill_typed = 0;

  explicit FrameFuzzer(IoThread& io)
      : server_(std::make_shared<Server>(
            io, ServerOptions(), [](Sandbox&) {}, [] {})) {
    for (std::size_t i = 0; i < routes; ++i) {
      const types::Type* const type = types_.emplace_back(i % 2 ? random_.type() : types::list_of(random_.type()));
      server_->add({.kind = static_cast<Route::Kind>(i % 7),
                    .name = fmt::format("r{}", i),
                    .parameters = {{"x", type, {}}, {"n", types::basic(types::TypeKind::int_), "1"}},
                    .type = type,
                    .value = std::make_shared<const data::Datum>(data::Datum::of_box(type, random_.value(type)))});
    }
  }

  void send_frame() {
    const std::size_t route = random_.below(routes);
    const std::uint64_t id = first_request_id + random_.below(100);
    std::string frame;
    codec::write(ToSession(request_for(route, id)), frame);
    if (random_.below(8) == 0) codec::write(ToSession(Drained{id}), frame);
    if (random_.below(8) == 0) codec::write(ToSession(Left{id}), frame);
    if (random_.below(2)) random_.mutate(frame);
    if (auto messages = messages_in<ToSession>(frame))
      for (ToSession& each : *messages) server_->take(std::move(each));
    else
      ++malformed;
    server_->await_requests(route, [this, route](Reply requests) {
      if (!requests) return;
      for (const data::Datum& each : requests->items) answer(route, each);
    });
  }

 private:
  Request request_for(std::size_t route, std::uint64_t id) {
    constexpr std::array queries{"fmt=csv", "fmt=HTML&limit=2", "word.ge=1&after=1", "freq=7&fmt=m31", "since=2014"};
    constexpr std::array accepted{"", "text/html", "text/event-stream", "text/csv;q=0.5, */*"};
    std::string json = data::to_json(types_[route], random_.value(types_[route])).value_or("null");
    if (random_.below(3) == 0) random_.mutate(json);
    Request request{id, random_.below(2) == 0, fmt::format("/r{}", route)};
    request.accept = accepted[random_.below(accepted.size())];
    if (request.is_post)
      request.body = kind_of(route) == Route::Kind::messages ? json : "{\"x\":" + json + "}";
    else
      request.query = kind_of(route) == Route::Kind::value ? queries[random_.below(queries.size())]
                                                           : "x=" + data::percent_encoded(json);
    if (random_.below(3) == 0) random_.mutate(request.query);
    if (random_.below(1000) == 0) request.path = random_.below(2) ? "/" : "/openapi.json";
    return request;
  }

  static Route::Kind kind_of(std::size_t route) { return static_cast<Route::Kind>(route % 7); }

  // The arguments go into a heap without another check, so each must really have the type that its box claims.
  void answer(std::size_t route, const data::Datum& request) {
    ++calls;
    const auto id = static_cast<std::uint64_t>(request.items[0].integer);
    const types::Type* const any = types::basic(types::TypeKind::any);
    const types::Type* const type = types::map_of(types::basic(types::TypeKind::string), any);
    std::string bytes;
    data::encode(type, request.items.back(), bytes);
    std::string_view rest = bytes;
    const auto back = data::decode(type, rest, std::size_t{1} << 30);
    ill_typed += !back || !data::equal(*back, request.items.back());
    if (kind_of(route) != Route::Kind::stream)
      return server_->reply(id, data::Datum::of_box(type, request.items.back()), {});
    server_->emit(id, {type, &request.items.back()});
    server_->finish(id, types::list_of(types::basic(types::TypeKind::int_)));
  }

  tests::RandomData random_{static_cast<std::uint32_t>(tests::seed())};
  std::vector<const types::Type*> types_;
  const std::shared_ptr<Server> server_;
};

}  // namespace

TEST_CASE("No frame from m31-serve crashes the session, or gives a fibril an argument of another type") {
  IoThread io;
  io.post([] {});  // It makes the loop, which a Server needs.
  FrameFuzzer fuzzer(io);
  const std::uint64_t batches = tests::rounds(20'000) / 100;
  for (std::uint64_t batch = 0; batch < batches; ++batch) {
    std::promise<void> done;
    io.post([&] {
      for (int i = 0; i < 100; ++i) fuzzer.send_frame();
      done.set_value();
    });
    done.get_future().wait();
  }
  io.stop();
  CHECK(fuzzer.ill_typed == 0);
  CHECK(fuzzer.malformed > 10 * batches);
  CHECK(fuzzer.calls > 10 * batches);
}

}  // namespace m31::runtime::publish
