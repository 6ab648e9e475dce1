#include "runtime/drivers/objects/aws_key_lookup.h"

#include <fmt/format.h>

#include "kernel/base/utf8.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/objects/aws_addresses.h"
#include "runtime/drivers/objects/aws_key_program.h"
#include "runtime/drivers/objects/s3_bucket.h"
#include "runtime/drivers/objects/s3_signature.h"
#include "runtime/drivers/or_throw.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::seconds key_service_time_max{20};
constexpr std::chrono::milliseconds key_service_pause{100};
constexpr unsigned key_service_tries_max = 3;

bool is_key_service_busy(const std::expected<HttpResponse, Failure>& outcome) {
  if (!outcome) return outcome.error().kind == ErrorKind::http_error || outcome.error().code == ECONNRESET;
  return outcome->status >= 500 || outcome->status == 429 || S3Bucket::asks_for_patience(*outcome) ||
         s3_field(*outcome, "Code") == "IDPCommunicationError";
}

// On ECS, the path is what authorises a request, so messages only name the server.
Failure key_service_failure(const std::string& address, const std::expected<HttpResponse, Failure>& outcome) {
  const Url url = parse_url(address, nullptr).value_or(Url());
  const std::string server = url.port.empty() ? url.host : url.host + ":" + url.port, whole = without_secrets(url);
  if (outcome) {
    const std::string code = s3_field(*outcome, "Code", 60);
    return {ErrorKind::denied,
            fmt::format("{} answered {}{}; check that the role exists and that you may use it", server, outcome->status,
                        code.empty() ? "" : " (" + code + ")"),
            outcome->status};
  }
  std::string message = outcome.error().message;
  if (const std::size_t at = message.find(whole); at != std::string::npos) message.replace(at, whole.size(), server);
  return {ErrorKind::denied, message};
}

}  // namespace

AwsCredentials AwsKeyLookup::run(const AwsKeySource& source, bool may_be_absent) {
  AwsCredentials keys = std::visit([&](const auto& first) { return this->get(first); }, source.first);
  if (keys.key_id.empty() && (!may_be_absent || !source.roles.empty()))
    throw Failure{ErrorKind::denied,
                  "the metadata service did not name a role in time; check that the instance has one, or raise "
                  "AWS_METADATA_SERVICE_TIMEOUT"};
  for (const AwsKeySource::Role& role : source.roles) keys = ask_sts("Action=AssumeRole", role, keys);
  return keys;
}

AwsCredentials AwsKeyLookup::get(const AwsKeySource::WebIdentity& source) {
  return ask_sts(
      "Action=AssumeRoleWithWebIdentity&WebIdentityToken=" + data::percent_encoded(read_token(source.token_path)),
      source.role, {});
}

AwsCredentials AwsKeyLookup::get(const AwsKeySource::Program& source) {
  const std::string output = run_key_program(self_, io_, source);
  return parse([&] { return AwsCredentials::from_json(output, true); });
}

AwsCredentials AwsKeyLookup::get(const AwsKeySource::Container& source) {
  HttpRequest request{.avoids_proxy = true};
  const std::string token = source.token_path.empty() ? source.token : read_token(source.token_path);
  if (!token.empty()) request.headers = {{"Authorization", token}};
  const HttpResponse response = ask(source.url, request, deadline_after(key_service_time_max));
  return parse([&] { return AwsCredentials::from_json(std::string(response.body.view()), false); });
}

// Other clouds have other services at this address, so any failure of the first request means that there is no role.
AwsCredentials AwsKeyLookup::get(const AwsKeySource::Instance& source) {
  or_throw(client_.load(self_));
  const auto text_at = [&](const std::string& path, const char* method, const HttpHeaders& headers) {
    const HttpRequest request{.method = method, .headers = headers, .avoids_proxy = true};
    for (std::uint64_t attempt = 1;; ++attempt) {
      const SteadyTime deadline = deadline_after(std::chrono::seconds(source.timeout_s));
      auto text =
          or_failure([&] { return std::string(words::trim(ask(source.url + path, request, deadline).body.view())); });
      if (text || text.error().code / 100 == 4 || attempt == source.attempts || self_.cancelled()) return text;
    }
  };
  const auto token = text_at("latest/api/token", "PUT", {{"X-aws-ec2-metadata-token-ttl-seconds", "60"}});
  const bool is_version_1 = !token && token.error().code >= 403 && token.error().code <= 405 && !source.needs_token;
  if (token ? token->contains('\n') : !is_version_1) return {};
  const HttpHeaders headers = token ? HttpHeaders{{"X-aws-ec2-metadata-token", *token}} : HttpHeaders();
  const std::string roles = "latest/meta-data/iam/security-credentials/";
  const auto role = text_at(roles, "GET", headers);
  if (role ? role->empty() : role.error().code == 404 || is_version_1) return {};
  const std::string text = or_throw(text_at(roles + data::percent_encoded(or_throw(role), "+=,@"), "GET", headers));
  return parse([&] { return AwsCredentials::from_json(text, false); });
}

AwsCredentials AwsKeyLookup::ask_sts(std::string form, const AwsKeySource::Role& role, const AwsCredentials& keys) {
  const std::optional<Url> url = sts_address(settings_.sts_endpoint, settings_.region, settings_.variant);
  if (!url)
    refuse_aws_settings(
        "AWS_ENDPOINT_URL_STS or the profile's endpoint_url is not a server's address like https://HOST:PORT");
  const auto add = [&](const char* name, const std::string& value) {
    if (!value.empty()) form += fmt::format("&{}={}", name, data::percent_encoded(value));
  };
  const std::time_t now = std::time(nullptr);
  add("Version", "2011-06-15");
  add("RoleArn", role.arn);
  add("RoleSessionName", role.session_name.empty() ? fmt::format("m31-{}", now) : role.session_name);
  add("ExternalId", role.external_id);
  add("DurationSeconds", role.duration_s);
  HttpRequest request{.method = "POST",
                      .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                      .body = data::Text(std::move(form))};
  if (!keys.key_id.empty())
    sign_s3_request(request, *url, s3_body_hash(request.body.view()), keys, settings_.region, now, "sts");
  const HttpResponse response = ask(url->text(), request, deadline_after(key_service_time_max));
  return parse([&] { return AwsCredentials::from_xml(response); });
}

HttpResponse AwsKeyLookup::ask(const std::string& url, const HttpRequest& request, SteadyTime deadline) {
  for (unsigned tries = 1;; ++tries) {
    auto outcome = try_once(url, request, deadline);
    if (outcome && outcome->status == 200) return std::move(*outcome);
    const SteadyTime next = deadline_after(key_service_pause * tries * tries);
    if (tries == key_service_tries_max || !is_key_service_busy(outcome) || next >= deadline ||
        self_.sleep_until(next) == Wake::cancelled)
      throw key_service_failure(url, outcome);
  }
}

std::expected<HttpResponse, Failure> AwsKeyLookup::try_once(const std::string& url, HttpRequest request,
                                                            SteadyTime deadline) {
  std::string body;
  request.sink = [&](const HttpResponse&, std::string_view bytes) {
    return body.append(bytes).size() > AwsCredentials::text_bytes_max ? BodyWish::stop : BodyWish::more;
  };
  request.timeout_ms =
      std::max<std::int64_t>(1, (deadline - std::chrono::steady_clock::now()) / std::chrono::milliseconds(1));
  request.checks_status = request.follows_redirects = false;
  request.ca_bundle = settings_.ca_bundle;
  auto outcome = client_.fetch(self_, url, std::move(request), nullptr);
  if (body.size() > AwsCredentials::text_bytes_max)
    return std::unexpected(Failure{ErrorKind::denied, "the response has more than 64 KiB"});
  if (outcome && outcome->status < 300) outcome->body = data::Text(std::move(body));
  return outcome;
}

std::string AwsKeyLookup::read_token(const std::string& path) {
  std::string token;
  self_.run_blocking(io_.pool(), [&] { token = words::trim(read_aws_file(path)); });
  if (token.empty() || token.size() > AwsCredentials::text_bytes_max)
    throw Failure{ErrorKind::denied, "the token file " + path + " is missing, empty or larger than 64 KiB"};
  return token;
}

AwsCredentials AwsKeyLookup::parse(const std::function<AwsCredentials()>& reader) {
  AwsCredentials keys;
  if (!self_.run_blocking(io_.pool(), [&] { keys = reader(); })) throw node_is_stopping();
  return keys;
}

}  // namespace m31::runtime
