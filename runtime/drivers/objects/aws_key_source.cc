#include "runtime/drivers/objects/aws_key_source.h"

#include <fmt/format.h>

#include "kernel/base/strings.h"
#include "kernel/data/query_text.h"
#include "runtime/base/addresses/command_words.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/objects/aws_addresses.h"

namespace m31::runtime {
namespace {

using KeyChoice = std::optional<AwsKeySource>;
constexpr unsigned chained_roles_max = 8;

[[noreturn]] void refuse_profile(const AwsProfile& profile, std::string_view why) {
  refuse_aws_settings(fmt::format("the AWS profile `{}` {}", profile.name, why));
}

KeyChoice written_keys(const AwsCredentials& keys, const std::string& origin) {
  if (keys.key_id.empty() != keys.secret_key.empty())
    refuse_aws_settings(fmt::format("the credentials from {} lack the {}", origin,
                                    keys.key_id.empty() ? "access key ID" : "secret access key"));
  return keys.key_id.empty() ? KeyChoice() : AwsKeySource{keys, origin};
}

KeyChoice keys_of_variables() {
  return written_keys({aws_variable("AWS_ACCESS_KEY_ID"), aws_variable("AWS_SECRET_ACCESS_KEY"),
                       aws_variable("AWS_SESSION_TOKEN", aws_variable("AWS_SECURITY_TOKEN"))},
                      "the AWS_* variables");
}

KeyChoice keys_of_file(const AwsSection& section, const std::string& name, const std::string& path) {
  return written_keys({aws_setting(section, "aws_access_key_id"), aws_setting(section, "aws_secret_access_key"),
                       aws_setting(section, "aws_session_token", aws_setting(section, "aws_security_token"))},
                      fmt::format("the profile `{}` in {}", name, path));
}

KeyChoice keys_of_web_identity(const AwsProfile& profile) {
  const auto value = [&](const char* variable, const char* setting) {
    return profile.overrides_variables ? profile.setting(setting) : aws_variable(variable, profile.setting(setting));
  };
  const std::string path = value("AWS_WEB_IDENTITY_TOKEN_FILE", "web_identity_token_file");
  if (path.empty()) return std::nullopt;
  const AwsKeySource::Role role{value("AWS_ROLE_ARN", "role_arn"), value("AWS_ROLE_SESSION_NAME", "role_session_name")};
  if (role.arn.empty())
    refuse_aws_settings("a web identity token needs a role: set AWS_ROLE_ARN or the profile's `role_arn`");
  return AwsKeySource{AwsKeySource::WebIdentity{role, with_home(path)}, "the role " + role.arn};
}

KeyChoice keys_of_session(const AwsProfile& profile, const char* command, const char* name) {
  return AwsKeySource{AwsKeySource::Program{
                          {"aws", "configure", "export-credentials", "--profile", profile.name, "--format", "process"},
                          fmt::format("`aws configure export-credentials` needs version 2 of the AWS command line, and "
                                      "a session from `{} --profile {}`",
                                      command, profile.name)},
                      fmt::format("the {} of the profile `{}`", name, profile.name)};
}

// A profile with keys may use its sso_session for other purposes.
KeyChoice keys_of_sign_on(const AwsProfile& profile) {
  const auto has = [&](const char* name) { return profile.merged.contains(name); };
  if (!has("sso_session") && !has("sso_start_url")) return std::nullopt;
  if ((has("aws_access_key_id") || has("credential_process")) && !has("sso_account_id") && !has("sso_role_name"))
    return std::nullopt;
  return keys_of_session(profile, "aws sso login", "single sign-on");
}

KeyChoice keys_of_program(const AwsProfile& profile) {
  const auto command = split_words(profile.setting("credential_process"));
  if (!command) refuse_profile(profile, "has a `credential_process` that is not a valid command: check its quotes");
  if (command->empty()) return std::nullopt;
  return AwsKeySource{AwsKeySource::Program{*command, "run the command yourself to see its messages"},
                      fmt::format("the credential_process of the profile `{}`", profile.name)};
}

KeyChoice keys_of_container() {
  const std::string relative = aws_variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  const std::string full = aws_variable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
  if (relative.empty() && full.empty()) return std::nullopt;
  const std::optional<Url> url = container_service_address(relative, full);
  if (!url)
    refuse_aws_settings(relative.empty()
                            ? "AWS_CONTAINER_CREDENTIALS_FULL_URI must be an HTTPS URL, or name a loopback address or "
                              "that of ECS or EKS"
                            : "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must be a path that begins with a slash");
  return AwsKeySource{AwsKeySource::Container{url->text(), aws_variable("AWS_CONTAINER_AUTHORIZATION_TOKEN"),
                                              aws_variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")},
                      "the container's role"};
}

KeyChoice keys_of_instance(const AwsProfile& profile) {
  if (data::equal_in_any_case(aws_variable("AWS_EC2_METADATA_DISABLED"), "true")) return std::nullopt;
  const std::optional<Url> url = instance_service_address(
      aws_variable("AWS_EC2_METADATA_SERVICE_ENDPOINT", profile.setting("ec2_metadata_service_endpoint")),
      aws_variable("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE", profile.setting("ec2_metadata_service_endpoint_mode")));
  if (!url)
    refuse_aws_settings(
        "AWS_EC2_METADATA_SERVICE_ENDPOINT must be an address like http://HOST, and its mode must be IPv4 or IPv6");
  const auto count = [&](const char* variable, const char* setting) {
    constexpr std::uint64_t count_max = 1000;
    const auto given =
        whole_number(aws_variable(variable, profile.setting(setting).empty() ? "1" : profile.setting(setting)));
    if (!given || *given == 0 || *given > count_max)
      refuse_aws_settings(fmt::format("{} must be a whole number from 1 to {}", variable, count_max));
    return *given;
  };
  return AwsKeySource{
      AwsKeySource::Instance{url->text(), count("AWS_METADATA_SERVICE_TIMEOUT", "metadata_service_timeout"),
                             count("AWS_METADATA_SERVICE_NUM_ATTEMPTS", "metadata_service_num_attempts"),
                             profile.is_on("AWS_EC2_METADATA_V1_DISABLED", "ec2_metadata_v1_disabled")},
      "the instance's role"};
}

KeyChoice own_keys_of(const AwsProfile& profile) {
  KeyChoice choice = keys_of_web_identity(profile);
  if (!choice) choice = keys_of_sign_on(profile);
  if (!choice) choice = keys_of_file(profile.credentials, profile.name, profile.credentials_path);
  if (!choice && profile.merged.contains("login_session")) choice = keys_of_session(profile, "aws login", "login");
  if (!choice) choice = keys_of_program(profile);
  return choice ? choice : keys_of_file(profile.config, profile.name, profile.config_path);
}

KeyChoice keys_of_credential_source(const AwsProfile& profile) {
  const std::string name = profile.setting("credential_source");
  if (data::equal_in_any_case(name, "Environment")) return keys_of_variables();
  if (data::equal_in_any_case(name, "EcsContainer")) return keys_of_container();
  if (data::equal_in_any_case(name, "Ec2InstanceMetadata")) return keys_of_instance(profile);
  refuse_profile(profile, "has an unknown `credential_source`: write Environment, EcsContainer or Ec2InstanceMetadata");
}

KeyChoice keys_of_assumed_role(const AwsProfile& profile, unsigned depth);

// The keys of a source profile come before its role, so a profile can be its own source.
KeyChoice keys_of_source_profile(const AwsProfile& profile, unsigned depth) {
  if (depth == chained_roles_max)
    refuse_profile(profile,
                   fmt::format("is part of a loop, or of a chain of more than {} roles: check `source_profile`",
                               chained_roles_max));
  const AwsProfile source =
      AwsProfile::read(profile.setting("source_profile"), "the source_profile of `" + profile.name + "`");
  const KeyChoice role =
      source.merged.contains("aws_access_key_id") ? KeyChoice() : keys_of_assumed_role(source, depth + 1);
  return role ? role : own_keys_of(source);
}

KeyChoice keys_of_assumed_role(const AwsProfile& profile, unsigned depth) {
  const auto has = [&](const char* name) { return !profile.setting(name).empty(); };
  if (!has("role_arn") || has("web_identity_token_file")) return std::nullopt;
  if (has("source_profile") == has("credential_source"))
    refuse_profile(profile, "has `role_arn`, so it needs exactly one of `source_profile` and `credential_source`");
  if (has("mfa_serial"))
    refuse_profile(profile,
                   "has `mfa_serial`, which is not supported: run  "
                   "eval \"$(aws configure export-credentials --format env)\"  before you start the shell");
  KeyChoice choice =
      has("source_profile") ? keys_of_source_profile(profile, depth) : keys_of_credential_source(profile);
  if (!choice)
    refuse_profile(profile,
                   "cannot assume its role, because its `source_profile` or `credential_source` has no credentials");
  choice->roles.push_back({profile.setting("role_arn"), profile.setting("role_session_name"),
                           profile.setting("external_id"), profile.setting("duration_seconds")});
  choice->origin = fmt::format("the role {} (assumed with {})", profile.setting("role_arn"), choice->origin);
  return choice;
}

}  // namespace

AwsKeySource AwsKeySource::of(const AwsProfile& profile) {
  KeyChoice choice = profile.overrides_variables ? KeyChoice() : keys_of_variables();
  if (!choice) choice = keys_of_assumed_role(profile, 0);
  if (!choice) choice = own_keys_of(profile);
  if (!choice) choice = keys_of_container();
  if (!choice) choice = keys_of_instance(profile);
  return choice.value_or(AwsKeySource{.origin = no_aws_keys});
}

}  // namespace m31::runtime
