#include "runtime/drivers/objects/aws_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>

#include "kernel/base/utf8.h"
#include "runtime/drivers/host_files.h"
#include "runtime/io/fd.h"

namespace m31::runtime {
namespace {

constexpr std::size_t settings_bytes_max = std::size_t{4} << 20;

using Profile = std::map<std::string, std::string>;

std::string variable(const char* name, const std::string& otherwise = {}) {
  const char* const value = std::getenv(name);
  return value && !words::trim(value).empty() ? std::string(words::trim(value)) : otherwise;
}

std::string setting(const Profile& profile, const char* name, const char* otherwise = "") {
  const auto found = profile.find(name);
  return found == profile.end() || found->second.empty() ? otherwise : found->second;
}

std::unexpected<Failure> bad_settings(std::string message) {
  return std::unexpected(Failure{ErrorKind::value_error, std::move(message)});
}

// Returns the name in a line such as "[work]" or "[profile work]".
std::string_view section_name(std::string_view line) {
  const std::string_view name = words::trim(line.substr(1, line.find(']') - 1));
  return name.starts_with("profile ") ? words::trim(name.substr(8)) : name;
}

std::optional<Profile> find_section(std::string_view text, std::string_view name) {
  std::optional<Profile> profile;
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  bool is_inside = false;
  std::size_t indentation = std::string_view::npos;
  while (!text.empty()) {
    const std::string_view whole = text.substr(0, text.find_first_of("\r\n")), line = words::trim(whole);
    text.remove_prefix(std::min(text.size(), whole.size() + 1));
    if (line.empty() || line.starts_with('#') || line.starts_with(';')) continue;
    if (line.starts_with('[')) {
      is_inside = section_name(line) == name;
      if (is_inside && !profile) profile.emplace();
      indentation = std::string_view::npos;
      continue;
    }
    // A line that is indented further belongs to a group of settings for one service.
    const std::size_t equals = line.find('='), own_indentation = whole.find_first_not_of(" \t");
    if (!is_inside || !profile || equals == std::string_view::npos || own_indentation > indentation) continue;
    indentation = own_indentation;
    (*profile)[words::lower(words::trim(line.substr(0, equals)))] = words::trim(line.substr(equals + 1));
  }
  return profile;
}

std::expected<std::optional<Profile>, Failure> read_profile(const std::string& path, std::string_view name) {
  const auto file = open_to_read(path);
  if (!file && file.error().kind == ErrorKind::not_found) return std::nullopt;
  if (!file) return std::unexpected(file.error());
  const Fd closes(file->fd);
  if (file->may_wait) return std::nullopt;  // People turn a file off by naming /dev/null.
  if (file->size_bytes > settings_bytes_max) return bad_settings(path + " is too large to be a file of AWS settings");
  const auto text = read_whole(*file, path);
  if (!text) return std::unexpected(text.error());
  if (text->view().contains('\0')) return bad_settings(path + " is not UTF-8 text: save it in that encoding");
  return find_section(text->view(), name);
}

AwsCredentials credentials_in(const Profile& profile) {
  return {setting(profile, "aws_access_key_id"), setting(profile, "aws_secret_access_key"),
          setting(profile, "aws_session_token")};
}

struct Profiles {
  std::string name = variable("AWS_PROFILE", "default");
  std::string credentials_path = with_home(variable("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials"));
  std::string config_path = with_home(variable("AWS_CONFIG_FILE", "~/.aws/config"));
  Profile credentials, config;
};

std::expected<Profiles, Failure> read_profiles() {
  Profiles profiles;
  const auto credentials = read_profile(profiles.credentials_path, profiles.name);
  const auto config = read_profile(profiles.config_path, profiles.name);
  if (!credentials || !config) return std::unexpected(credentials ? config.error() : credentials.error());
  if (!*credentials && !*config && profiles.name != "default")
    return bad_settings(fmt::format("AWS_PROFILE names the profile `{}`, but neither {} nor {} has it", profiles.name,
                                    profiles.credentials_path, profiles.config_path));
  profiles.credentials = credentials->value_or(Profile());
  profiles.config = config->value_or(Profile());
  return profiles;
}

std::expected<void, Failure> choose_credentials(const Profiles& profiles, AwsSettings& settings) {
  AwsCredentials& chosen = settings.credentials;
  const auto takes = [&](AwsCredentials credentials, std::string origin) {
    chosen = std::move(credentials);
    settings.origin = std::move(origin);
    return !chosen.key_id.empty() || !chosen.secret_key.empty();
  };
  if (!takes({variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"), variable("AWS_SESSION_TOKEN")},
             "the AWS_* variables")) {
    // The keys of such a profile, if it has any, are only the first step to its real credentials.
    for (const char* way : {"role_arn", "sso_session", "sso_start_url", "credential_process"})
      if (profiles.config.contains(way) || profiles.credentials.contains(way))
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

std::expected<AwsSettings, Failure> find_aws_settings(bool wants_credentials) {
  const auto profiles = read_profiles();
  if (!profiles) return std::unexpected(profiles.error());
  AwsSettings settings;
  settings.region =
      variable("AWS_REGION", variable("AWS_DEFAULT_REGION", setting(profiles->config, "region", "us-east-1")));
  if (!is_region_name(settings.region))
    return bad_settings("`" + settings.region + "` is not the name of a region: set AWS_REGION to one like eu-west-1");
  settings.endpoint =
      variable("AWS_ENDPOINT_URL_S3", variable("AWS_ENDPOINT_URL", setting(profiles->config, "endpoint_url")));
  settings.origin = "code in a sandbox gets no credentials";
  if (wants_credentials)
    if (const auto chosen = choose_credentials(*profiles, settings); !chosen) return std::unexpected(chosen.error());
  return settings;
}

}  // namespace m31::runtime
