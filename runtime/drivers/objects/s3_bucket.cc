#include "runtime/drivers/objects/s3_bucket.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/base/strings.h"
#include "kernel/base/utf8.h"
#include "kernel/data/query_text.h"
#include "kernel/data/rows.h"
#include "runtime/drivers/objects/aws_addresses.h"
#include "runtime/drivers/objects/s3_signature.h"

namespace m31::runtime {
namespace {

bool consists_of(std::string_view text, std::string_view letters) {
  return text.find_first_not_of(letters) == std::string_view::npos;
}

constexpr std::string_view host_letters = "abcdefghijklmnopqrstuvwxyz0123456789-";

}  // namespace

std::string s3_field(const HttpResponse& response, std::string_view name, std::size_t size_max) {
  const std::string tag = fmt::format("<{}>", name);
  const std::string_view body = response.body.view().substr(0, 16384 + size_max);
  const std::size_t at = body.find(tag);
  if (at == std::string_view::npos) return {};
  const std::string_view rest = body.substr(at + tag.size(), size_max);
  return data::without_controls(rest.substr(0, rest.find('<')));
}

std::optional<S3Address> S3Address::of(std::string_view address) {
  constexpr std::string_view scheme = "s3://";
  if (words::lower(address.substr(0, scheme.size())) != scheme) return std::nullopt;
  address.remove_prefix(scheme.size());
  const std::string bucket(address.substr(0, address.find('/')));
  return S3Address{bucket, std::string(address.substr(std::min(address.size(), bucket.size() + 1)))};
}

std::string S3Address::shown() const { return fmt::format("s3://{}/{}", bucket, data::without_controls(key)); }

// Clients and proxies remove dots from a URL, which would then name another object.
std::expected<std::string, Failure> S3Address::target(std::string_view verb) const {
  if (const std::string path = fmt::format("/{}/", key); path.contains("/./") || path.contains("/../"))
    return std::unexpected(Failure{
        ErrorKind::value_error, fmt::format("cannot {} {}: a key cannot have `.` or `..` as a part", verb, shown())});
  return data::percent_encoded(key, "/");
}

std::expected<S3Bucket, Failure> S3Bucket::open(std::string name, AwsSettings settings, std::shared_ptr<AwsKeys> keys) {
  if (consists_of(name, ".") || name.size() > 255 || data::percent_encoded(name) != name)
    return std::unexpected(Failure{
        ErrorKind::value_error,
        fmt::format("`{}` is not the name of a bucket: write s3://BUCKET/KEY, with wildcards only in the key", name)});
  if (name.ends_with("--x-s3") && settings.endpoint.empty())
    return std::unexpected(
        Failure{ErrorKind::value_error, fmt::format("`{}` is a directory bucket of S3 Express, which M31 does not "
                                                    "support: copy its objects to an ordinary bucket",
                                                    name)});
  S3Bucket bucket(std::move(name), std::move(settings));
  bucket.keys_ = std::move(keys);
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

// Certificates do not cover a bucket with a dot as part of the host name, and an IP address has no subdomains.
bool S3Bucket::is_in_host_name() const {
  if (settings_.addressing == AddressingStyle::path || !consists_of(name_, host_letters)) return false;
  const std::string& host = endpoint_.host;
  return host.empty() || (settings_.addressing == AddressingStyle::virtual_host && !host.starts_with('[') &&
                          !consists_of(host, "0123456789."));
}

Url S3Bucket::url_of(std::string_view target) const {
  Url url = endpoint_;
  if (url.host.empty())
    url = {.scheme = "https", .host = amazon_host("s3", settings_.region, settings_.variant), .path = "/"};
  const bool is_in_host = is_in_host_name();
  if (is_in_host) url.host.insert(0, name_ + ".");
  const bool is_query = target.starts_with('?');
  if (!is_in_host) url.path += is_query ? name_ : name_ + "/";
  const std::string_view key = target.substr(0, target.find('?'));
  url.path += key;
  url.query = target.substr(key.size());
  return url;
}

void S3Bucket::authorise(HttpRequest& request, const Url& url, const std::string& body_hash) const {
  if (!keys_->current().key_id.empty())
    sign_s3_request(request, url, body_hash, keys_->current(), settings_.region, std::time(nullptr));
}

Url S3Bucket::presigned(std::string_view method, const Url& url, std::chrono::seconds valid_for,
                        const HttpHeaders& headers) const {
  keys_->renew_if_due();
  if (keys_->current().key_id.empty()) return url;
  return presign_s3_request(method, url, keys_->current(), settings_.region, std::time(nullptr), valid_for, headers);
}

bool S3Bucket::follows_region(const HttpResponse& response) {
  std::string region = response.header("x-amz-bucket-region");
  if (region.empty()) region = s3_field(response, "Region");
  if (has_moved_ || region == settings_.region || !is_region_name(region)) return false;
  settings_.region = std::move(region);
  has_moved_ = true;
  return true;
}

bool S3Bucket::asks_for_patience(const HttpResponse& response) {
  const std::string code = s3_field(response, "Code");
  return code == "RequestTimeout" || code == "SlowDown" || code.starts_with("Throttling");
}

// The response to HEAD has no body. MinIO forgets a temporary key when it expires.
bool S3Bucket::reports_expiry(std::string_view method, const HttpResponse& response) {
  const std::string code = s3_field(response, "Code");
  return code.contains("Token") || code == "InvalidAccessKeyId" ||
         s3_field(response, "Message") == "Request has expired" || (method == "HEAD" && response.status == 400);
}

Failure S3Bucket::explain(const std::string& what, std::string_view target, const HttpResponse& response) const {
  const std::string code = s3_field(response, "Code"), message = s3_field(response, "Message");
  const auto failure = [&](ErrorKind kind, const std::string& why) {
    return Failure{kind, fmt::format("{}: {}", what, why), response.status};
  };
  const auto denied = [&](const std::string& why) { return failure(ErrorKind::denied, why); };
  const std::string server = url_of("").host, origin = keys_->origin();
  if (code == "NoSuchBucket") return failure(ErrorKind::not_found, fmt::format("{} has no bucket `{}`", server, name_));
  if (code == "NoSuchKey") return failure(ErrorKind::not_found, "there is no such object");
  // A signature is valid for one URL, and the session token must not go to any server that a response names.
  const auto asked = parse_request_url(url_of(target).text()), reached = parse_request_url(response.url);
  if (response.status == 403 && !keys_->current().key_id.empty() && asked && reached &&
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
  if (response.status == 403 && keys_->current().key_id.empty()) return denied("it is not public, and " + origin);
  const std::string said = fmt::format("{} answered {}{}", server, response.status,
                                       code.empty() ? "" : fmt::format(" ({}: {})", code, message));
  if (response.status == 403) return denied(fmt::format("{} to the credentials from {}", said, origin));
  return failure(response.status == 404 ? ErrorKind::not_found : ErrorKind::http_error, said);
}

}  // namespace m31::runtime
