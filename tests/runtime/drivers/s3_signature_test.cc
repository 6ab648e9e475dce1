#include "runtime/drivers/objects/s3_signature.h"

#include <catch2/catch.hpp>

#include "kernel/data/query_text.h"
#include "runtime/drivers/objects/s3_bucket.h"

using namespace m31::runtime;

namespace {

// The keys, the time and the signatures are those of the examples in Amazon's S3 API reference, on the page "Signature
// Calculations for the Authorization Header".
const AwsCredentials example{"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
constexpr std::time_t example_time = 1369353600;

std::string signature_of(std::string_view address) {
  HttpRequest request;
  sign_s3_request(request, parse_url(address, nullptr).value(), s3_body_hash(""), example, "us-east-1", example_time);
  return request.headers.back().second;
}

std::string url_in(std::string bucket, AwsSettings settings, std::string_view target) {
  return S3Bucket::open(std::move(bucket), std::move(settings)).value().url_of(target).text();
}

}  // namespace

TEST_CASE("signatures equal the published examples") {
  const std::string start =
      "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request,"
      "SignedHeaders=host;x-amz-content-sha256;x-amz-date,Signature=";
  CHECK(signature_of("https://examplebucket.s3.amazonaws.com/?lifecycle") ==
        start + "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
  CHECK(signature_of("https://examplebucket.s3.amazonaws.com/?prefix=J&max-keys=2") ==
        start + "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

// This example is on the page "Authenticating Requests: Using Query Parameters".
TEST_CASE("a presigned URL equals the published example") {
  const Url url = parse_url("https://examplebucket.s3.amazonaws.com/test.txt", nullptr).value();
  CHECK(presign_s3_request("GET", url, example, "us-east-1", example_time, std::chrono::hours(24)).query ==
        "?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=AKIAIOSFODNN7EXAMPLE%2F20130524%2Fus-east-1%2Fs3%2Faws4_"
        "request"
        "&X-Amz-Date=20130524T000000Z&X-Amz-Expires=86400&X-Amz-SignedHeaders=host"
        "&X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404");
}

TEST_CASE("keys are encoded once, in upper case") {
  CHECK(m31::data::percent_encoded("a b/c+d=\xc3\xbc~%", "/") == "a%20b/c%2Bd%3D%C3%BC~%25");
}

TEST_CASE("a bucket is part of the host name only where Amazon's certificate covers that") {
  CHECK(url_in("logs", {.region = "eu-west-1"}, "a") == "https://logs.s3.eu-west-1.amazonaws.com/a");
  CHECK(url_in("logs", {.region = "cn-north-1"}, "?b") == "https://logs.s3.cn-north-1.amazonaws.com.cn/?b");
  CHECK(url_in("my.logs", {.region = "eu-west-1"}, "a") == "https://s3.eu-west-1.amazonaws.com/my.logs/a");
  CHECK(url_in("logs", {.endpoint = "http://127.0.0.1:9000/s3"}, "?b") == "http://127.0.0.1:9000/s3/logs?b");
  for (const char* name : {"", "..", "a@b", "log*"}) CHECK_FALSE(S3Bucket::open(name, {}));
}
