#include "runtime/drivers/objects/aws_settings.h"

#include <algorithm>

#include "runtime/drivers/host_files.h"
#include "runtime/drivers/or_throw.h"

namespace m31::runtime {
namespace {

// A PEM file may also contain a private key, which agents must not get.
std::string certificates_in_pem(std::string_view text) {
  std::string kept;
  for (bool is_inside = false; !text.empty();) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    if (line.contains("-----BEGIN")) is_inside = line.contains("CERTIFICATE-----");
    if (is_inside) kept.append(line).append("\n");
    if (line.contains("-----END")) is_inside = false;
  }
  return kept;
}

// A bundle that cannot be read is only reported if the connection fails, since the server may not need it.
void choose_ca_bundle(const AwsProfile& profile, AwsSettings& settings) {
  const std::string path = with_home(profile.choose(aws_variable("AWS_CA_BUNDLE"), profile.setting("ca_bundle")));
  if (path.empty()) return;
  settings.certificates = certificates_in_pem(or_failure([&] { return read_aws_file(path); }).value_or(""));
  if (!settings.certificates.empty())
    settings.ca_bundle = path;
  else
    settings.ca_bundle_fault =
        "AWS_CA_BUNDLE or the profile's ca_bundle names " + path + ", which is not a readable file of PEM certificates";
}

AddressingStyle addressing_style_of(const AwsProfile& profile) {
  const std::string style = profile.setting("s3.addressing_style");
  if (style.empty() || style == "auto") return AddressingStyle::automatic;
  if (style != "path" && style != "virtual")
    refuse_aws_settings("the addressing_style of the AWS profile `" + profile.name + "` must be auto, path or virtual");
  return style == "path" ? AddressingStyle::path : AddressingStyle::virtual_host;
}

}  // namespace

bool is_region_name(std::string_view text) {
  return !text.empty() && text.size() < 64 &&
         std::ranges::all_of(text, [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; });
}

AwsSettings find_aws_settings(const AwsProfile& profile) {
  AwsSettings settings{
      profile.choose(aws_variable("AWS_REGION", aws_variable("AWS_DEFAULT_REGION")), profile.setting("region")),
      profile.endpoint("s3", "AWS_ENDPOINT_URL_S3"),
      profile.endpoint("sts", "AWS_ENDPOINT_URL_STS"),
      addressing_style_of(profile),
      {profile.is_on("AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint"),
       profile.is_on("AWS_USE_DUALSTACK_ENDPOINT", "use_dualstack_endpoint") ||
           profile.is_on("AWS_USE_DUALSTACK_ENDPOINT", "s3.use_dualstack_endpoint")}};
  if (settings.region.empty()) settings.region = "us-east-1";
  if (!is_region_name(settings.region))
    refuse_aws_settings("`" + settings.region + "` is not the name of a region: set AWS_REGION to one like eu-west-1");
  choose_ca_bundle(profile, settings);
  return settings;
}

}  // namespace m31::runtime
