// The driver `http`: requests, and the links of pages.
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/drivers.h"
#include "runtime/drivers/http/http_client.h"
#include "runtime/drivers/parse_client.h"

namespace m31::runtime {
namespace {

using data::Datum;
using data::DatumKind;

constexpr unsigned calls_at_once_max = 1000;     // most of them wait: for a name, or for their turn

// Fields of `type Response` (share/m31/http.m31), in order; an Answer has the headers behind them.
enum ResponseField : std::size_t { field_url, field_status, field_content_type, field_body, response_fields };

HttpRequest request_of(const Datum& value) {
  enum : std::size_t { method, headers, body, timeout, check };      // of `type Request`
  const std::vector<Datum>& fields = value.items;
  HttpRequest request{.method = std::string(fields[method].text.view()), .body = fields[body].text, .checks_status = fields[check].integer != 0};
  if (fields[timeout].integer > 0) request.timeout_ms = (fields[timeout].integer - 1) / 1'000'000 + 1;
  const std::vector<Datum>& entries = fields[headers].items;
  for (std::size_t i = 0; i + 1 < entries.size(); i += 2) request.headers.emplace_back(entries[i].text.view(), entries[i + 1].text.view());
  return request;
}

Datum map_of_headers(const HttpHeaders& headers) {
  std::vector<Datum> entries;
  for (const auto& [name, value] : headers)
    for (const std::string_view text : {std::string_view(name), std::string_view(value)}) entries.push_back(Datum::of_text(text));
  return Datum::of_pairs(std::move(entries));
}

class HttpDriver final : public Driver {
 public:
  HttpDriver(IoThread& io, const NodeOptions& options, std::shared_ptr<ParseClient> parsers)
      : io_(io),
        parsers_(std::move(parsers)),
        client_(make_http_client(io, options)),
        requests_(io, calls_at_once_max, [this](NativeFibril& self, const Call& call) { return request(self, call); }) {}
  ~HttpDriver() override { io_.stop(); }

  std::string_view name() const override { return "http"; }

  void call(Call call, Answer answer) override {
    if (call.operation == "http.req" || call.operation.starts_with("http.send")) return requests_.call(std::move(call), std::move(answer));
    if (!io_.post([this, call = std::move(call), answer]() mutable { find_links(std::move(call), std::move(answer)); }))
      answer(std::unexpected(node_is_stopping()));
  }

  bool has_failed() const override { return requests_.has_failed(); }
  void cancel(std::uint64_t fibril) override {
    requests_.cancel(fibril);
    io_.post([this, fibril] { parsers_->cancel(fibril); });
  }

 private:
  static Failure misused(const Call& call) {
    return {ErrorKind::unknown, call.operation + " is not an operation of http with these arguments"};
  }

  Reply request(NativeFibril& self, const Call& call) {
    const bool is_plain = call.operation == "http.req";
    if (call.args.size() != (is_plain ? 1 : 2) || call.args[0].kind != DatumKind::text) return std::unexpected(misused(call));
    HttpRequest asked = is_plain ? HttpRequest() : request_of(call.args[1]);
    asked.secret_headers = call.secret_headers;
    auto response = client_->fetch(self, call.args[0].text.view(), std::move(asked), call.allows);
    if (!response) return std::unexpected(std::move(response.error()));
    std::vector<Datum> fields(response_fields);
    fields[field_url] = Datum::of_text(std::string_view(response->url));
    fields[field_status] = Datum::of_int(response->status);
    fields[field_content_type] = Datum::of_text(std::string_view(response->content_type));
    fields[field_body] = Datum::of_text(std::move(response->body));
    if (!is_plain) fields.push_back(map_of_headers(response->headers()));
    Datum result = Datum::of_items(std::move(fields));
    if (is_plain) result.text = response->attachment();
    return result;
  }

  void find_links(Call call, Answer answer) {
    bool fits = call.operation == "http.urls" && call.args.size() == 1 && call.args[0].kind == DatumKind::items &&
                call.args[0].items.size() == response_fields;
    if (!fits) return answer(std::unexpected(misused(call)));
    const std::vector<Datum>& fields = call.args[0].items;
    parsers_->submit({ParseTask::links, fields[field_url].text, fields[field_body].text, call.fibril,
                      [answer = std::move(answer)](std::expected<data::Text, Failure> payload) {
                        if (!payload) return answer(std::unexpected(std::move(payload.error())));
                        auto links = items_of(*payload);
                        if (!links) return answer(std::unexpected(std::move(links.error())));
                        answer(Datum::of_items(std::move(*links)));
                      }});
  }

  IoThread& io_;
  std::shared_ptr<ParseClient> parsers_;
  std::unique_ptr<HttpClient> client_;
  CallQueue requests_;
};

}  // namespace

std::unique_ptr<Driver> make_http_driver(IoThread& io, const NodeOptions& options, std::shared_ptr<ParseClient> parsers) {
  return std::make_unique<HttpDriver>(io, options, std::move(parsers));
}

}  // namespace m31::runtime
