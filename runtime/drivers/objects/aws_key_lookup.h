// AwsKeyLookup: gets credentials from their source once. It runs in a native fibril, and throws a Failure.
//
// A service may repeat a token in its error message, so only its status and its error code are reported.
#pragma once

#include "runtime/drivers/http/http_client.h"
#include "runtime/drivers/objects/aws_key_source.h"
#include "runtime/drivers/objects/aws_settings.h"

namespace m31::runtime {

class AwsKeyLookup {
 public:
  AwsKeyLookup(NativeFibril& self, IoThread& io, HttpClient& client, const AwsSettings& settings)
      : self_(self), io_(io), client_(client), settings_(settings) {}

  // With `may_be_absent`, the result is empty if this machine is not an instance with a role.
  AwsCredentials run(const AwsKeySource& source, bool may_be_absent);

 private:
  static AwsCredentials get(const AwsCredentials& written) { return written; }
  AwsCredentials get(const AwsKeySource::WebIdentity& source);
  AwsCredentials get(const AwsKeySource::Program& source);
  AwsCredentials get(const AwsKeySource::Container& source);
  AwsCredentials get(const AwsKeySource::Instance& source);
  // Without keys, the request is not signed.
  AwsCredentials ask_sts(std::string form, const AwsKeySource::Role& role, const AwsCredentials& keys);

  HttpResponse ask(const std::string& url, const HttpRequest& request, SteadyTime deadline);
  std::expected<HttpResponse, Failure> try_once(const std::string& url, HttpRequest request, SteadyTime deadline);
  std::string read_token(const std::string& path);
  AwsCredentials parse(const std::function<AwsCredentials()>& reader);

  NativeFibril& self_;
  IoThread& io_;
  HttpClient& client_;
  const AwsSettings& settings_;
};

}  // namespace m31::runtime
