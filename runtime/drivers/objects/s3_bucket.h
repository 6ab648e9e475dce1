// S3Bucket: knows the addresses in one bucket, signs requests to it, and explains its errors.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "runtime/base/addresses/url.h"
#include "runtime/drivers/http/http_message.h"
#include "runtime/drivers/objects/aws_settings.h"

namespace m31::runtime {

class S3Bucket {
 public:
  static std::expected<S3Bucket, Failure> open(std::string name, AwsSettings settings);

  const std::string& name() const { return name_; }
  const std::string& ca_bundle() const { return settings_.ca_bundle; }
  const std::string& ca_bundle_fault() const { return settings_.ca_bundle_fault; }
  // `target` is an encoded key, or a query with its question mark.
  Url url_of(std::string_view target) const;
  HttpHeaders authorisation(const Url& url) const;
  Url presigned(const Url& url) const;  // Anybody can get the object with the result, for 15 minutes.
  // Returns true if the response says that the bucket is in another region, to which later requests then go.
  bool follows_region(const HttpResponse& response);
  // `what` is the address of the object, or the pattern that was being listed.
  Failure explain(const std::string& what, std::string_view target, const HttpResponse& response) const;
  // S3 reports some passing troubles with the status 400.
  static bool asks_for_patience(const HttpResponse& response);

 private:
  S3Bucket(std::string name, AwsSettings settings) : name_(std::move(name)), settings_(std::move(settings)) {}

  std::string name_;
  AwsSettings settings_;
  Url endpoint_;  // Its host is empty for Amazon's own servers.
  bool has_moved_ = false;
};

}  // namespace m31::runtime
