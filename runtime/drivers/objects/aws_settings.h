// Finds the region, the servers and the certificates where the AWS command line finds them: in the AWS_* variables,
// and in a profile of ~/.aws. For credentials, see aws_key_source.h.
#pragma once

#include <cstdint>
#include <string>

#include "runtime/drivers/objects/aws_addresses.h"
#include "runtime/drivers/objects/aws_profile.h"

namespace m31::runtime {

enum class AddressingStyle : std::uint8_t { automatic, path, virtual_host };

struct AwsSettings {
  std::string region;
  std::string endpoint, sts_endpoint;  // They are empty for Amazon's own servers.
  AddressingStyle addressing = AddressingStyle::automatic;
  AmazonVariant variant;
  // These are the path and the content of a PEM file. If it cannot be read, they are empty and the fault says why.
  std::string ca_bundle, certificates, ca_bundle_fault;

  bool operator==(const AwsSettings&) const = default;
};

AwsSettings find_aws_settings(const AwsProfile& profile);  // It blocks, and throws a Failure.

// A region becomes part of a host name.
bool is_region_name(std::string_view text);

}  // namespace m31::runtime
