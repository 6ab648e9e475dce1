// Parses the syntax of ~/.aws/config and ~/.aws/credentials, as botocore does. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace m31::runtime {

// Names are in lower case. A setting that is indented under `s3 =` has a name such as "s3.endpoint_url".
using AwsSection = std::map<std::string, std::string>;

// `kind` is "profile" or "services". The heading of a profile may omit its kind.
std::optional<AwsSection> find_aws_section(std::string_view text, std::string_view kind, std::string_view name);

}  // namespace m31::runtime
