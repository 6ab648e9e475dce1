// The addresses of the services that issue credentials. These functions are pure, so that tests can check the default
// addresses without contacting them. Each returns nothing for a setting that must not be used.
#pragma once

#include <optional>
#include <string>

#include "runtime/base/addresses/url.h"

namespace m31::runtime {

struct AmazonVariant {
  bool is_fips = false, is_dual_stack = false;
  bool operator==(const AmazonVariant&) const = default;
};
std::string amazon_host(const std::string& service, const std::string& region, AmazonVariant variant);
std::optional<Url> sts_address(const std::string& endpoint, const std::string& region, AmazonVariant variant = {});
// Without TLS, the container's token may only go to this machine or to the addresses of ECS and EKS.
std::optional<Url> container_service_address(const std::string& relative_uri, const std::string& full_uri);
// The result ends in a slash. `mode` is empty, IPv4 or IPv6.
std::optional<Url> instance_service_address(const std::string& endpoint, const std::string& mode);

}  // namespace m31::runtime
