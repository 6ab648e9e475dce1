#include "runtime/drivers/objects/aws_addresses.h"

#include "kernel/data/query_text.h"

namespace m31::runtime {
namespace {

std::optional<Url> url_without_user(const std::string& text) {
  auto url = parse_url(text, nullptr);
  return url && url->user.empty() ? std::optional(std::move(*url)) : std::nullopt;
}

}  // namespace

std::string amazon_host(const std::string& service, const std::string& region, AmazonVariant variant) {
  const bool is_in_china = region.starts_with("cn-");
  // In GovCloud, the usual server of STS meets FIPS.
  const bool has_fips_name =
      variant.is_fips && (service != "sts" || !region.starts_with("us-gov-") || variant.is_dual_stack);
  const std::string name = service + (has_fips_name ? "-fips." : ".");
  if (variant.is_dual_stack && service != "s3")
    return name + region + (is_in_china ? ".api.amazonwebservices.com.cn" : ".api.aws");
  return name + (variant.is_dual_stack ? "dualstack." : "") + region +
         (is_in_china ? ".amazonaws.com.cn" : ".amazonaws.com");
}

std::optional<Url> sts_address(const std::string& endpoint, const std::string& region, AmazonVariant variant) {
  return url_without_user(endpoint.empty() ? "https://" + amazon_host("sts", region, variant) : endpoint);
}

std::optional<Url> container_service_address(const std::string& relative_uri, const std::string& full_uri) {
  if (!relative_uri.empty())
    return relative_uri.starts_with('/') ? url_without_user("http://169.254.170.2" + relative_uri) : std::nullopt;
  std::optional<Url> url = url_without_user(full_uri);
  if (!url || url->scheme == "https" || is_loopback(url->host)) return url;
  for (const char* const host : {"169.254.170.2", "169.254.170.23", "[fd00:ec2::23]"})
    if (url->host == host) return url;
  return std::nullopt;
}

std::optional<Url> instance_service_address(const std::string& endpoint, const std::string& mode) {
  if (!endpoint.empty()) return url_without_user(endpoint.ends_with('/') ? endpoint : endpoint + "/");
  if (mode.empty() || data::equal_in_any_case(mode, "IPv4")) return url_without_user("http://169.254.169.254/");
  return data::equal_in_any_case(mode, "IPv6") ? url_without_user("http://[fd00:ec2::254]/") : std::nullopt;
}

}  // namespace m31::runtime
