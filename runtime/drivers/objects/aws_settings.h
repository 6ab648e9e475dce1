// Finds the credentials, the region and the server for S3, where the AWS command line finds them: in the AWS_*
// variables, and in a profile of ~/.aws. It asks no server, such as a metadata service, and runs no program.
#pragma once

#include <expected>
#include <string>

#include "runtime/drivers/driver.h"

namespace m31::runtime {

struct AwsCredentials {
  std::string key_id, secret_key, session_token;  // Without a key, requests are not signed.
};

struct AwsSettings {
  AwsCredentials credentials;
  // This says where the credentials are from, or else why there are none. It is for messages.
  std::string origin;
  std::string region;
  std::string endpoint;  // It is empty for Amazon's own servers.
  // This is the path of a file of trusted certificates. If it cannot be read, it is empty and the fault says why.
  std::string ca_bundle, ca_bundle_fault;
};

// Code in a sandbox other than a slice gets no credentials. It reads files, so it blocks.
std::expected<AwsSettings, Failure> find_aws_settings(const Sandbox* sandbox);

// A region becomes part of a host name.
bool is_region_name(std::string_view text);

}  // namespace m31::runtime
