#include "runtime/execution/services/service_driver.h"

#include "runtime/execution/services/messages.h"
#include "runtime/execution/services/service_link.h"

namespace m31::runtime::services {
namespace {

using data::Datum;

Datum row_of_service(const store::NamedService& service) {
  const auto& [name, question, answer] = service.offer;
  Datum row = Datum::of_items({});
  for (const std::string& text :
       {std::string(uri_prefix) + name, name, service.session, service.agent, question, answer})
    row.items.push_back(Datum::of_text(text));
  return row;
}

// The first argument is a Service[Question, Answer].
std::expected<store::ServiceOffer, Failure> expected_by(const Call& call) {
  return offer_of(call.args[0].items[0].text.view(), call.types[0]->args[0], call.types[0]->args[1]);
}

class ServiceDriver final : public Driver {
 public:
  ServiceDriver(IoThread& io, std::unique_ptr<Registry> registry) : io_(io), registry_(std::move(registry)) {}
  ~ServiceDriver() override {
    io_.stop();
    registry_->interrupt();
    finder_.stop();
  }
  std::string_view name() const override { return "service"; }

  void call(Call call, Answer answer) override {
    if (call.operation == "service.call") return ask(call, std::move(answer));
    finder_.submit([this, call = std::move(call), answer = std::move(answer)] { answer(look_up(call)); });
  }

  void cancel(std::uint64_t fibril) override {
    io_.post([this, fibril] {
      for (auto& [name, link] : links_) link.cancel(fibril);
    });
  }

 private:
  void ask(const Call& call, Answer answer) {
    auto expected = expected_by(call);
    if (!expected) return answer(std::unexpected(expected.error()));
    auto body = encode_body("question", call.types[1], call.args[1]);
    if (!body) return answer(std::unexpected(body.error()));
    ServiceLink::Order order{std::move(*expected), std::move(*body),
                             call.result_type,     std::chrono::nanoseconds(call.args[2].integer),
                             call.fibril,          std::move(answer)};
    io_.post([this, order = std::move(order)]() mutable {
      const std::string name = order.expected.name;
      links_.try_emplace(name, io_, finder_, *registry_, name).first->second.call(std::move(order));
    });
  }

  Reply look_up(const Call& call) {
    if (call.operation == "service.check") return check(call);
    if (call.operation == "service.row") {
      const auto found = registry_->find(std::string(call.args[0].text.view()));
      return found ? Reply(row_of_service(*found)) : std::unexpected(found.error());
    }
    if (call.operation == "service.rows") {
      const auto all = registry_->running();
      if (!all) return std::unexpected(all.error());
      Datum rows = Datum::of_items({});
      std::ranges::transform(*all, std::back_inserter(rows.items), row_of_service);
      return rows;
    }
    // A durable session answers the other operations itself.
    return std::unexpected(
        Failure{ErrorKind::denied,
                call.operation == "service.stop"
                    ? "only its own session can stop a service: `m31sh sessions` shows which one to attach to"
                    : "a service needs a durable session: start one with `m31sh --attach NAME --durable`"});
  }

  Reply check(const Call& call) {
    const auto expected = expected_by(call);
    if (!expected) return std::unexpected(expected.error());
    const auto found = registry_->find(expected->name);
    if (!found) return std::unexpected(found.error());
    if (hash_of_types(found->offer) == hash_of_types(*expected)) return {};
    return std::unexpected(wrong_types(found->offer, *expected));
  }

  IoThread& io_;
  const std::unique_ptr<Registry> registry_;
  BlockingPool finder_{1};
  std::map<std::string, ServiceLink> links_;  // They belong to the I/O thread.
};

}  // namespace

std::unique_ptr<Driver> make_service_driver(IoThread& io, std::unique_ptr<Registry> registry) {
  return std::make_unique<ServiceDriver>(io, std::move(registry));
}

}  // namespace m31::runtime::services
