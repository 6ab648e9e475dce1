// AwsKeySource: describes where credentials come from. It is chosen from the variables and the profiles alone, in the
// order of botocore, so a source that fails later is never replaced by the next one.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "runtime/drivers/objects/aws_credentials.h"
#include "runtime/drivers/objects/aws_profile.h"

namespace m31::runtime {

struct AwsKeySource {
  struct Role {
    std::string arn, session_name, external_id, duration_s;
    bool operator==(const Role&) const = default;
  };
  struct WebIdentity {
    Role role;
    std::string token_path;
    bool operator==(const WebIdentity&) const = default;
  };
  struct Program {
    std::vector<std::string> words;
    std::string advice;  // This ends the message if the program fails.
    bool operator==(const Program&) const = default;
  };
  struct Container {
    std::string url, token, token_path;
    bool operator==(const Container&) const = default;
  };
  struct Instance {
    std::string url;
    std::uint64_t timeout_s = 1, attempts = 1;  // They apply to each request.
    bool needs_token = false;                   // Otherwise version 1 of the service will do.
    bool operator==(const Instance&) const = default;
  };

  std::variant<AwsCredentials, WebIdentity, Program, Container, Instance> first;
  std::string origin;       // Messages call the source so. If there are no credentials, it says why.
  std::vector<Role> roles;  // Each is assumed with the credentials of the previous step.

  static AwsKeySource of(const AwsProfile& profile);  // It blocks, and throws a Failure.
  bool operator==(const AwsKeySource&) const = default;
};

inline constexpr const char* no_aws_keys =
    "no credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE";

}  // namespace m31::runtime
