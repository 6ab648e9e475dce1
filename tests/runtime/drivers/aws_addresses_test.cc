// These addresses are only compared as strings. No test may contact them.
#include "runtime/drivers/objects/aws_addresses.h"

#include <catch2/catch.hpp>

using namespace m31::runtime;

namespace {

std::string text_or_refusal(const std::optional<Url>& url) { return url ? url->text() : "refused"; }

}  // namespace

TEST_CASE("the services for credentials have Amazon's default addresses") {
  CHECK(text_or_refusal(sts_address("", "eu-west-1")) == "https://sts.eu-west-1.amazonaws.com/");
  CHECK(text_or_refusal(sts_address("", "cn-north-1")) == "https://sts.cn-north-1.amazonaws.com.cn/");
  CHECK(text_or_refusal(instance_service_address("", "")) == "http://169.254.169.254/");
  CHECK(text_or_refusal(instance_service_address("", "ipv6")) == "http://[fd00:ec2::254]/");
  CHECK(text_or_refusal(container_service_address("/v2/a", "https://b.example")) == "http://169.254.170.2/v2/a");
}

TEST_CASE("the servers for FIPS and IPv6 have their own names") {
  CHECK(amazon_host("s3", "us-east-1", {.is_fips = true}) == "s3-fips.us-east-1.amazonaws.com");
  CHECK(amazon_host("s3", "us-east-1", {true, true}) == "s3-fips.dualstack.us-east-1.amazonaws.com");
  CHECK(amazon_host("sts", "eu-west-1", {.is_dual_stack = true}) == "sts.eu-west-1.api.aws");
  CHECK(amazon_host("sts", "us-gov-west-1", {.is_fips = true}) == "sts.us-gov-west-1.amazonaws.com");
}

TEST_CASE("a wrong setting does not lead to the default address") {
  CHECK_FALSE(sts_address("127.0.0.1:9", "eu-west-1"));
  CHECK_FALSE(instance_service_address("127.0.0.1:9", ""));
  CHECK_FALSE(instance_service_address("", "IPv5"));
}

TEST_CASE("a container's token is only sent in plain text to known addresses") {
  for (const char* url : {"http://127.0.0.1:9/a", "http://[::1]/a", "http://169.254.170.2/a", "http://169.254.170.23/a",
                          "http://[fd00:ec2::23]/a", "https://a.example/"})
    CHECK(text_or_refusal(container_service_address("", url)) == url);
  for (const char* url : {"http://a.example/", "http://169.254.169.254/", "http://169.254.170.2.example/",
                          "http://127.0.0.1.example/", "http://127.0.0.1@a.example/", "file:///a"})
    CHECK_FALSE(container_service_address("", url));
  for (const char* path : {"@a.example/", ".example/", "3/a"}) CHECK_FALSE(container_service_address(path, ""));
}
