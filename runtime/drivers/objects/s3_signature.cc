#include "runtime/drivers/objects/s3_signature.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <sodium/crypto_auth_hmacsha256.h>
#include <sodium/crypto_hash_sha256.h>

#include <algorithm>
#include <array>
#include <vector>

#include "kernel/base/utf8.h"
#include "kernel/data/query_text.h"

namespace m31::runtime {
namespace {

using Digest = std::array<unsigned char, crypto_hash_sha256_BYTES>;

const unsigned char* bytes_of(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }
std::string hex(const Digest& digest) { return fmt::format("{:02x}", fmt::join(digest, "")); }

Digest sha256(std::string_view text) {
  Digest digest{};
  crypto_hash_sha256(digest.data(), bytes_of(text), text.size());
  return digest;
}

Digest hmac(const unsigned char* key, std::size_t key_bytes, std::string_view text) {
  crypto_auth_hmacsha256_state state;
  Digest digest{};
  crypto_auth_hmacsha256_init(&state, key, key_bytes);
  crypto_auth_hmacsha256_update(&state, bytes_of(text), text.size());
  crypto_auth_hmacsha256_final(&state, digest.data());
  return digest;
}

// `query` is empty or starts with a question mark.
std::string canonical_query(std::string_view query) {
  std::vector<std::pair<std::string_view, std::string_view>> parameters;
  while (query.size() > 1) {
    const std::string_view parameter = query.substr(1, query.find('&', 1) - 1);
    const std::size_t equals = std::min(parameter.find('='), parameter.size());
    parameters.emplace_back(parameter.substr(0, equals), parameter.substr(std::min(equals + 1, parameter.size())));
    query.remove_prefix(parameter.size() + 1);
  }
  std::ranges::sort(parameters);
  std::string canonical;
  for (const auto& [name, value] : parameters)
    canonical += fmt::format("{}{}={}", canonical.empty() ? "" : "&", name, value);
  return canonical;
}

HttpHeaders canonical_headers(const Url& url, const HttpHeaders& headers) {
  HttpHeaders canonical{{"host", url.port.empty() ? url.host : url.host + ":" + url.port}};
  for (const auto& [written, text] : headers) {
    std::string name = words::lower(written), value(words::trim(text));
    std::ranges::replace(value, '\t', ' ');
    value.erase(std::unique(value.begin(), value.end(), [](char a, char b) { return a == ' ' && b == ' '; }),
                value.end());
    if (name != "range" && !name.starts_with("if-")) canonical.emplace_back(std::move(name), std::move(value));
  }
  std::ranges::sort(canonical);
  return canonical;
}

class Signer {
 public:
  Signer(const AwsCredentials& credentials, std::string_view region, std::time_t now, std::string_view service)
      : credentials_(credentials),
        region_(region),
        service_(service),
        moment_(fmt::format("{:%Y%m%dT%H%M%SZ}", fmt::gmtime(now))),
        scope_(fmt::format("{}/{}/{}/aws4_request", moment_.substr(0, 8), region, service)) {}

  const std::string& moment() const { return moment_; }
  std::string credential() const { return credentials_.key_id + "/" + scope_; }

  // Both of these take canonical headers.
  static std::string names_of(const HttpHeaders& headers) {
    std::string names;
    for (const auto& [name, value] : headers) names += (names.empty() ? "" : ";") + name;
    return names;
  }

  std::string signature(std::string_view method, const Url& url, const HttpHeaders& headers,
                        std::string_view body_hash) const {
    std::string lines;
    for (const auto& [name, value] : headers) lines += fmt::format("{}:{}\n", name, value);
    const std::string request = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", method, url.path, canonical_query(url.query),
                                            lines, names_of(headers), body_hash);
    const std::string signed_text = fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", moment_, scope_, hex(sha256(request)));
    const std::string secret = "AWS4" + credentials_.secret_key;
    Digest digest = hmac(bytes_of(secret), secret.size(), moment_.substr(0, 8));
    for (const std::string_view step : std::array<std::string_view, 4>{region_, service_, "aws4_request", signed_text})
      digest = hmac(digest.data(), digest.size(), step);
    return hex(digest);
  }

 private:
  const AwsCredentials& credentials_;
  const std::string_view region_, service_;
  const std::string moment_, scope_;
};

}  // namespace

std::string s3_body_hash(std::string_view body) { return hex(sha256(body)); }

void sign_s3_request(HttpRequest& request, const Url& url, const std::string& body_hash,
                     const AwsCredentials& credentials, std::string_view region, std::time_t now,
                     std::string_view service) {
  const Signer signer(credentials, region, now, service);
  request.headers.insert(request.headers.end(), {{"x-amz-content-sha256", body_hash}, {"x-amz-date", signer.moment()}});
  if (!credentials.session_token.empty())
    request.headers.emplace_back("x-amz-security-token", credentials.session_token);
  const HttpHeaders headers = canonical_headers(url, request.headers);
  std::string authorisation =
      fmt::format("AWS4-HMAC-SHA256 Credential={},SignedHeaders={},Signature={}", signer.credential(),
                  Signer::names_of(headers), signer.signature(request.method, url, headers, body_hash));
  request.headers.emplace_back("authorization", std::move(authorisation));
}

Url presign_s3_request(std::string_view method, Url url, const AwsCredentials& credentials, std::string_view region,
                       std::time_t now, std::chrono::seconds valid_for, const HttpHeaders& headers) {
  const Signer signer(credentials, region, now, "s3");
  const HttpHeaders canonical = canonical_headers(url, headers);
  url.query += url.query.empty() ? '?' : '&';
  url.query += fmt::format("X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential={}&X-Amz-Date={}&X-Amz-Expires={}",
                           data::percent_encoded(signer.credential()), signer.moment(), valid_for.count());
  if (!credentials.session_token.empty())
    url.query += "&X-Amz-Security-Token=" + data::percent_encoded(credentials.session_token);
  url.query += "&X-Amz-SignedHeaders=" + data::percent_encoded(Signer::names_of(canonical));
  url.query += "&X-Amz-Signature=" + signer.signature(method, url, canonical, "UNSIGNED-PAYLOAD");
  return url;
}

}  // namespace m31::runtime
