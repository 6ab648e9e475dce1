// S3Bucket: knows the addresses in one bucket, signs requests to it, and explains its errors.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "runtime/base/addresses/url.h"
#include "runtime/drivers/http/http_message.h"
#include "runtime/drivers/objects/aws_keys.h"

namespace m31::runtime {

// Returns the text of an element in a response that is flat and short enough to need no XML parser.
std::string s3_field(const HttpResponse& response, std::string_view name, std::size_t size_max = 200);

// The parts of s3://BUCKET/KEY.
struct S3Address {
  std::string bucket, key;

  static std::optional<S3Address> of(std::string_view address);
  std::string shown() const;
  // Returns the encoded key. `verb` is for the message, as in "cannot read".
  std::expected<std::string, Failure> target(std::string_view verb) const;
};

class S3Bucket {
 public:
  // Without `keys`, it can only compute addresses.
  static std::expected<S3Bucket, Failure> open(std::string name, AwsSettings settings,
                                               std::shared_ptr<AwsKeys> keys = nullptr);

  const std::string& name() const { return name_; }
  AwsKeys& keys() const { return *keys_; }
  const std::string& certificates() const { return settings_.certificates; }
  const std::string& ca_bundle() const { return settings_.ca_bundle; }
  const std::string& ca_bundle_fault() const { return settings_.ca_bundle_fault; }
  // `target` is an encoded key, a query with its question mark, or both.
  Url url_of(std::string_view target) const;
  void authorise(HttpRequest& request, const Url& url, const std::string& body_hash) const;
  // Anybody can make this request with the result.
  Url presigned(std::string_view method, const Url& url, std::chrono::seconds valid_for,
                const HttpHeaders& headers) const;
  // Returns true if the response says that the bucket is in another region, to which later requests then go.
  bool follows_region(const HttpResponse& response);
  // `what` begins the message, as in "cannot read s3://a/b".
  Failure explain(const std::string& what, std::string_view target, const HttpResponse& response) const;
  // S3 reports some passing troubles with the status 400.
  static bool asks_for_patience(const HttpResponse& response);
  // Returns whether new credentials or a new signed URL may be accepted.
  static bool reports_expiry(std::string_view method, const HttpResponse& response);

 private:
  S3Bucket(std::string name, AwsSettings settings) : name_(std::move(name)), settings_(std::move(settings)) {}
  bool is_in_host_name() const;

  std::string name_;
  AwsSettings settings_;
  std::shared_ptr<AwsKeys> keys_;
  Url endpoint_;  // Its host is empty for Amazon's own servers.
  bool has_moved_ = false;
};

}  // namespace m31::runtime
