// Reads the AWS_* variables and the profiles in ~/.aws. The functions that read files block, and throw a Failure.
#pragma once

#include <string>

#include "runtime/drivers/objects/aws_config_file.h"

namespace m31::runtime {

// In both of these, an empty value counts as unset.
std::string aws_variable(const char* name, const std::string& otherwise = {});
std::string aws_setting(const AwsSection& section, const std::string& name, const std::string& otherwise = {});

std::string read_aws_file(const std::string& path);  // A file that does not exist counts as empty.
[[noreturn]] void refuse_aws_settings(std::string message);

struct AwsProfile {
  std::string name, credentials_path, config_path;
  bool overrides_variables = false;
  AwsSection credentials, config;
  AwsSection merged;    // Where both files have a setting, this has the one from the credentials file.
  AwsSection services;  // This is the section that the profile names in its setting `services`.

  // `option` is the value of `profile:`. If it is empty, the variables select the profile.
  static AwsProfile select(const std::string& option);
  // `named_by` is for the message if there is no such profile.
  static AwsProfile read(const std::string& name, const std::string& named_by);

  std::string setting(const char* key) const { return aws_setting(merged, key); }
  // Returns the value that takes precedence, or the other one if that is empty.
  std::string choose(const std::string& of_variable, const std::string& of_profile) const;
  std::string endpoint(const std::string& service, const char* variable) const;  // It is empty for Amazon's servers.
  bool is_on(const char* variable, const char* name) const;
};

}  // namespace m31::runtime
