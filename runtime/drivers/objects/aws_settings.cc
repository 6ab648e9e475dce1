#include "runtime/drivers/objects/aws_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "kernel/base/utf8.h"
#include "runtime/base/io/fd.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/objects/aws_config_file.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

constexpr std::size_t settings_bytes_max = std::size_t{4} << 20;

std::string variable(const char* name, const std::string& otherwise = {}) {
  const char* const value = std::getenv(name);
  return value && !words::trim(value).empty() ? std::string(words::trim(value)) : otherwise;
}

std::string aws_setting(const AwsSection& profile, const char* name, const std::string& otherwise = {}) {
  const auto found = profile.find(name);
  return found == profile.end() || found->second.empty() ? otherwise : found->second;
}

std::unexpected<Failure> bad_settings(std::string message) {
  return std::unexpected(Failure{ErrorKind::value_error, std::move(message)});
}

// A file that does not exist counts as empty.
std::expected<std::string, Failure> read_settings_file(const std::string& path) {
  const auto file = open_to_read(path);
  if (!file && file.error().kind == ErrorKind::not_found) return {};
  if (!file) return std::unexpected(file.error());
  const Fd closes(file->fd);
  if (file->may_wait) return {};  // People turn a file off by naming /dev/null.
  if (file->size_bytes > settings_bytes_max) return bad_settings(path + " is too large to be a file of AWS settings");
  const auto text = read_whole(*file, path);
  if (!text) return std::unexpected(text.error());
  if (text->view().contains('\0')) return bad_settings(path + " is not UTF-8 text: save it in that encoding");
  return std::string(text->view());
}

AwsCredentials credentials_in(const AwsSection& profile) {
  return {aws_setting(profile, "aws_access_key_id"), aws_setting(profile, "aws_secret_access_key"),
          aws_setting(profile, "aws_session_token", aws_setting(profile, "aws_security_token"))};
}

struct Profiles {
  const char* name_variable = variable("AWS_PROFILE").empty() ? "AWS_DEFAULT_PROFILE" : "AWS_PROFILE";
  std::string name = variable(name_variable, "default");
  std::string credentials_path = with_home(variable("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials"));
  std::string config_path = with_home(variable("AWS_CONFIG_FILE", "~/.aws/config"));
  AwsSection credentials, config;
  AwsSection merged;    // Where both files have a setting, this has the one from the credentials file.
  AwsSection services;  // This is the section that the profile names in its setting `services`.
};

std::expected<Profiles, Failure> read_profiles() {
  Profiles profiles;
  const auto credentials_text = read_settings_file(profiles.credentials_path);
  if (!credentials_text) return std::unexpected(credentials_text.error());
  const auto config_text = read_settings_file(profiles.config_path);
  if (!config_text) return std::unexpected(config_text.error());
  const auto credentials = find_aws_section(*credentials_text, "profile", profiles.name);
  const auto config = find_aws_section(*config_text, "profile", profiles.name);
  if (!credentials && !config && profiles.name != "default")
    return bad_settings(fmt::format("{} names the profile `{}`, but neither {} nor {} has it", profiles.name_variable,
                                    profiles.name, profiles.credentials_path, profiles.config_path));
  profiles.merged = profiles.credentials = credentials.value_or(AwsSection());
  profiles.config = config.value_or(AwsSection());
  profiles.merged.insert(profiles.config.begin(), profiles.config.end());
  profiles.services =
      find_aws_section(*config_text, "services", aws_setting(profiles.merged, "services")).value_or(AwsSection());
  return profiles;
}

// Returns the setting through which botocore would get the profile's credentials instead of using its keys, or null.
const char* unsupported_source(const Profiles& profiles) {
  const auto has = [&](const char* name) { return profiles.merged.contains(name); };
  if (has("role_arn")) return "role_arn";
  const bool has_keys = profiles.credentials.contains("aws_access_key_id");
  for (const char* way : {"sso_session", "sso_start_url"})
    if (has(way) && (!has_keys || has("sso_account_id") || has("sso_role_name"))) return way;
  return has("credential_process") && !has_keys ? "credential_process" : nullptr;
}

// A bundle that cannot be read is only reported if the connection fails, since the server may not need it.
void choose_ca_bundle(const Profiles& profiles, AwsSettings& settings) {
  const std::string path = with_home(variable("AWS_CA_BUNDLE", aws_setting(profiles.merged, "ca_bundle")));
  if (path.empty()) return;
  const auto text = read_settings_file(path);
  if (text && text->contains("CERTIFICATE-----"))
    settings.ca_bundle = path;
  else
    settings.ca_bundle_fault =
        "AWS_CA_BUNDLE or the profile's ca_bundle names " + path + ", which is not a readable file of PEM certificates";
}

std::expected<void, Failure> choose_credentials(const Profiles& profiles, AwsSettings& settings) {
  AwsCredentials& chosen = settings.credentials;
  const auto takes = [&](AwsCredentials credentials, std::string origin) {
    chosen = std::move(credentials);
    settings.origin = std::move(origin);
    return !chosen.key_id.empty() || !chosen.secret_key.empty();
  };
  if (!takes({variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"),
              variable("AWS_SESSION_TOKEN", variable("AWS_SECURITY_TOKEN"))},
             "the AWS_* variables")) {
    if (const char* const way = unsupported_source(profiles))
      return bad_settings(
          fmt::format("the AWS profile `{}` gets its credentials through `{}`, which is not supported: run  "
                      "eval \"$(aws configure export-credentials --format env)\"  before you start the shell",
                      profiles.name, way));
    const std::string profile = fmt::format("the profile `{}` in ", profiles.name);
    if (!takes(credentials_in(profiles.credentials), profile + profiles.credentials_path) &&
        !takes(credentials_in(profiles.config), profile + profiles.config_path))
      settings.origin = "no credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE";
  }
  if (chosen.key_id.empty() == chosen.secret_key.empty()) return {};
  return bad_settings(fmt::format("the credentials from {} lack the {}", settings.origin,
                                  chosen.key_id.empty() ? "access key ID" : "secret access key"));
}

}  // namespace

bool is_region_name(std::string_view text) {
  return !text.empty() && text.size() < 64 &&
         std::ranges::all_of(text, [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; });
}

std::expected<AwsSettings, Failure> find_aws_settings(const Sandbox* sandbox) {
  const bool wants_credentials = !sandbox || sandbox->only_slices();
  const auto profiles = read_profiles();
  if (!profiles) return std::unexpected(profiles.error());
  AwsSettings settings;
  settings.region =
      variable("AWS_REGION", variable("AWS_DEFAULT_REGION", aws_setting(profiles->merged, "region", "us-east-1")));
  if (!is_region_name(settings.region))
    return bad_settings("`" + settings.region + "` is not the name of a region: set AWS_REGION to one like eu-west-1");
  const std::string configured =
      aws_setting(profiles->services, "s3.endpoint_url", aws_setting(profiles->merged, "endpoint_url"));
  settings.endpoint = variable("AWS_ENDPOINT_URL_S3", variable("AWS_ENDPOINT_URL", configured));
  choose_ca_bundle(*profiles, settings);
  settings.origin = "code in a sandbox gets no credentials";
  if (wants_credentials)
    if (const auto chosen = choose_credentials(*profiles, settings); !chosen) return std::unexpected(chosen.error());
  return settings;
}

}  // namespace m31::runtime
