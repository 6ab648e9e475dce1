// ObjectServer: sends requests to a web server or an S3 bucket, and tries again when a trouble may pass.
//
// It is used by native fibrils on the I/O thread, any number at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "runtime/drivers/http/http_client.h"
#include "runtime/drivers/objects/s3_bucket.h"
#include "runtime/drivers/objects/url_terms.h"

namespace m31::runtime {

class ObjectServer {
 public:
  // `allows` is the grant of the sandbox around the program, or null if it has all of `http`.
  ObjectServer(HttpClient& client, std::function<bool(const Url&)> allows, std::optional<S3Bucket> bucket,
               UrlTerms terms = {})
      : client_(client), allows_(std::move(allows)), bucket_(std::move(bucket)), terms_(std::move(terms)) {}

  struct Request {
    std::string name;                         // Messages call it so.
    std::string target;                       // This is a URL, or what S3Bucket::url_of takes.
    std::function<HttpHeaders()> begin;       // It is called before each try, and returns its headers. It may be null.
    BodySink sink;                            // It may be null.
    const std::uint64_t* progress = nullptr;  // A try that has increased this number does not count as failed.
    // The rest is only for a bucket. The hash is that of s3_body_hash, and is computed here if it is empty.
    std::string verb = "read", method = "GET";
    data::Text body;
    std::string body_hash;
    std::string checksum;  // This is the content_md5 of a PUT, and is also computed here if it is empty.
  };
  // The response has a status below 300 other than 202, or 412 or 416, which only the caller can explain.
  std::expected<HttpResponse, Failure> ask(NativeFibril& self, const Request& what);
  // Returns a URL that lets an agent read only this target, or nothing if no such URL may be shared.
  std::optional<std::string> url_for_agent(const std::string& target, bool is_on_this_machine) const;
  // The URL allows a PUT for a day, or until the credentials expire.
  std::optional<std::string> url_for_upload(const std::string& target) const;
  UrlTerms terms_for_agents() const;
  AwsKeys* keys() const { return bucket_ ? &bucket_->keys() : nullptr; }
  bool has_met_expiry() const { return has_met_expiry_; }  // An agent then needs new URLs.

 private:
  HttpHeaders headers_for_content() const;
  std::expected<HttpResponse, Failure> try_with_valid_keys(NativeFibril& self, const Request& what);
  std::expected<HttpResponse, Failure> try_once(NativeFibril& self, const Request& what);
  std::expected<HttpResponse, Failure> try_to_write(NativeFibril& self, const Url& url, HttpRequest request);
  bool may_pass(const std::expected<HttpResponse, Failure>& outcome) const;
  Failure explain(const Request& what, const std::expected<HttpResponse, Failure>& outcome) const;

  HttpClient& client_;
  const std::function<bool(const Url&)> allows_;
  std::optional<S3Bucket> bucket_;
  UrlTerms terms_;
  bool has_answered_ = false, has_met_expiry_ = false;
};

}  // namespace m31::runtime
