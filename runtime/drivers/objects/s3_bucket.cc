#include "runtime/drivers/objects/s3_bucket.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/data/query_text.h"
#include "kernel/data/rows.h"
#include "runtime/drivers/objects/s3_signature.h"

namespace m31::runtime {
namespace {

// Returns the text of an element in an error response, which is flat and short enough to need no XML parser.
std::string error_field(const HttpResponse& response, std::string_view name) {
  const std::string tag = fmt::format("<{}>", name);
  const std::string_view body = response.body.view().substr(0, 4096);
  const std::size_t at = body.find(tag);
  if (at == std::string_view::npos) return {};
  const std::string_view rest = body.substr(at + tag.size(), 200);
  return data::without_controls(rest.substr(0, rest.find('<')));
}

bool consists_of(std::string_view text, std::string_view letters) {
  return text.find_first_not_of(letters) == std::string_view::npos;
}

constexpr std::string_view host_letters = "abcdefghijklmnopqrstuvwxyz0123456789-";

}  // namespace

std::expected<S3Bucket, Failure> S3Bucket::open(std::string name, AwsSettings settings) {
  if (consists_of(name, ".") || name.size() > 255 || data::percent_encoded(name) != name)
    return std::unexpected(Failure{
        ErrorKind::value_error,
        fmt::format("`{}` is not the name of a bucket: write s3://BUCKET/KEY, with wildcards only in the key", name)});
  S3Bucket bucket(std::move(name), std::move(settings));
  if (bucket.settings_.endpoint.empty()) return bucket;
  auto endpoint = parse_url(bucket.settings_.endpoint, nullptr);
  if (!endpoint || !endpoint->query.empty() || !endpoint->user.empty())
    return std::unexpected(
        Failure{ErrorKind::value_error,
                "AWS_ENDPOINT_URL or the profile's endpoint_url is not a server's address like https://HOST:PORT"});
  bucket.endpoint_ = std::move(*endpoint);
  if (!bucket.endpoint_.path.ends_with('/')) bucket.endpoint_.path += '/';
  return bucket;
}

Url S3Bucket::url_of(std::string_view target) const {
  Url url = endpoint_;
  // Amazon's certificates do not cover a bucket with a dot as part of the host name.
  const bool is_in_host = url.host.empty() && consists_of(name_, host_letters);
  if (url.host.empty()) {
    url = {.scheme = "https", .path = "/"};
    url.host = fmt::format("{}s3.{}.amazonaws.com{}", is_in_host ? name_ + "." : "", settings_.region,
                           settings_.region.starts_with("cn-") ? ".cn" : "");
  }
  const bool is_query = target.starts_with('?');
  if (!is_in_host) url.path += is_query ? name_ : name_ + "/";
  (is_query ? url.query : url.path) += target;
  return url;
}

HttpHeaders S3Bucket::authorisation(const Url& url) const {
  if (settings_.credentials.key_id.empty()) return {};
  return sign_s3_get(url, settings_.credentials, settings_.region, std::time(nullptr));
}

Url S3Bucket::presigned(const Url& url) const {
  if (settings_.credentials.key_id.empty()) return url;
  return presign_s3_get(url, settings_.credentials, settings_.region, std::time(nullptr), std::chrono::minutes(15));
}

bool S3Bucket::follows_region(const HttpResponse& response) {
  std::string region = response.header("x-amz-bucket-region");
  if (region.empty()) region = error_field(response, "Region");
  if (has_moved_ || region == settings_.region || !is_region_name(region)) return false;
  settings_.region = std::move(region);
  has_moved_ = true;
  return true;
}

bool S3Bucket::asks_for_patience(const HttpResponse& response) {
  const std::string code = error_field(response, "Code");
  return code == "RequestTimeout" || code == "SlowDown" || code.starts_with("Throttling");
}

Failure S3Bucket::explain(const std::string& what, std::string_view target, const HttpResponse& response) const {
  const std::string code = error_field(response, "Code"), message = error_field(response, "Message");
  const auto failure = [&](ErrorKind kind, const std::string& why) {
    return Failure{kind, fmt::format("cannot read {}: {}", what, why), response.status};
  };
  const auto denied = [&](const std::string& why) { return failure(ErrorKind::denied, why); };
  const std::string server = url_of("").host, &origin = settings_.origin;
  if (code == "NoSuchBucket") return failure(ErrorKind::not_found, fmt::format("{} has no bucket `{}`", server, name_));
  if (code == "NoSuchKey") return failure(ErrorKind::not_found, "there is no such object");
  // A signature is valid for one URL, and the session token must not go to any server that a response names.
  const auto asked = parse_request_url(url_of(target).text()), reached = parse_request_url(response.url);
  if (response.status == 403 && !settings_.credentials.key_id.empty() && asked && reached &&
      without_secrets(*asked) != without_secrets(*reached))
    return denied(
        fmt::format("{} redirected the request to {}, which answered 403; a redirected request is not signed "
                    "again, so set AWS_ENDPOINT_URL or AWS_REGION to reach that server directly",
                    server, without_secrets(*reached).substr(0, 300)));
  if (code == "InvalidAccessKeyId")
    return denied(fmt::format("{} does not know the access key from {}", server, origin));
  if (code == "SignatureDoesNotMatch") return denied(fmt::format("the secret key from {} is wrong", origin));
  if (code.contains("Token")) return denied(fmt::format("the session token from {} is wrong or has expired", origin));
  if (code == "RequestTimeTooSkewed") return denied("the clock of this machine differs too much from the server's");
  if (response.status == 403 && settings_.credentials.key_id.empty()) return denied("it is not public, and " + origin);
  const std::string said = fmt::format("{} answered {}{}", server, response.status,
                                       code.empty() ? "" : fmt::format(" ({}: {})", code, message));
  if (response.status == 403) return denied(fmt::format("{} to the credentials from {}", said, origin));
  return failure(response.status == 404 ? ErrorKind::not_found : ErrorKind::http_error, said);
}

}  // namespace m31::runtime
