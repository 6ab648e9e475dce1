// ObjectDriver: opens the flows of `http.files`. It has connections of its own, so that a flow holds up no request.
//
// Any thread may use it.
#pragma once

#include <memory>
#include <unordered_map>

#include "runtime/drivers/driver.h"
#include "runtime/drivers/http/http_client.h"
#include "runtime/drivers/objects/bucket_access.h"
#include "runtime/drivers/parse_client.h"
#include "runtime/drivers/sources/stream_source.h"
#include "runtime/session.h"

namespace m31::runtime {

class ObjectDriver final : public Driver {
 public:
  ObjectDriver(IoThread& io, const NodeOptions& options, std::shared_ptr<ParseClient> parsers)
      : io_(io), parsers_(std::move(parsers)), client_(make_http_client(io, options)) {}
  ~ObjectDriver() override { io_.stop(); }

  std::string_view name() const override { return "objects"; }
  void call(Call call, Answer answer) override;
  void cancel(std::uint64_t fibril) override;
  // The address is the first argument of `call`. `opened` is called once, on any thread.
  void open_flow(Call call, const FlowOpened& opened);
  // `http.save` uses the same connections and credentials. The options follow the first argument of `call`.
  BucketAccess access_for(const Call& call);
  ParseClient& parsers() { return *parsers_; }

 private:
  std::expected<OpenedFlow, Failure> open(NativeFibril& self, const Call& call);

  IoThread& io_;
  const std::shared_ptr<ParseClient> parsers_;
  const std::unique_ptr<HttpClient> client_;
  AwsKeysByProfile keys_;
  std::unordered_multimap<std::uint64_t, NativeFibril*> opening_;  // The key is the fibril that asked.
};

}  // namespace m31::runtime
