#include "runtime/drivers/objects/aws_profile.h"

#include <fmt/format.h>

#include <cstdlib>

#include "kernel/base/utf8.h"
#include "kernel/data/query_text.h"
#include "kernel/data/rows.h"
#include "runtime/base/io/fd.h"
#include "runtime/drivers/environment_variables.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/or_throw.h"

namespace m31::runtime {

std::string aws_variable(const char* name, const std::string& otherwise) {
  const std::string value(words::trim(environment_variable(name).value_or("")));
  return value.empty() ? otherwise : value;
}

std::string aws_setting(const AwsSection& section, const std::string& name, const std::string& otherwise) {
  const auto found = section.find(name);
  return found == section.end() || found->second.empty() ? otherwise : found->second;
}

void refuse_aws_settings(std::string message) { throw Failure{ErrorKind::value_error, std::move(message)}; }

std::string read_aws_file(const std::string& path) {
  constexpr std::size_t bytes_max = std::size_t{4} << 20;
  const auto file = open_to_read(path);
  if (!file && file.error().kind == ErrorKind::not_found) return {};
  if (!file) throw Failure(file.error());
  const Fd closes(file->fd);
  if (file->may_wait) return {};  // People turn a file off by naming /dev/null.
  if (file->size_bytes > bytes_max) refuse_aws_settings(path + " is too large to be a file of AWS settings");
  const auto text = or_throw(read_whole(*file, path));
  if (text.view().contains('\0')) refuse_aws_settings(path + " is not UTF-8 text: save it in that encoding");
  return std::string(text.view());
}

AwsProfile AwsProfile::read(const std::string& name, const std::string& named_by) {
  AwsProfile profile{name, with_home(aws_variable("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials")),
                     with_home(aws_variable("AWS_CONFIG_FILE", "~/.aws/config")), true};
  const auto keys = find_aws_section(read_aws_file(profile.credentials_path), "profile", name);
  const std::string config_text = read_aws_file(profile.config_path);
  const auto settings = find_aws_section(config_text, "profile", name);
  if (!keys && !settings && name != "default")
    refuse_aws_settings(fmt::format("{} names the profile `{}`, but neither {} nor {} has it", named_by,
                                    data::without_controls(name.substr(0, 200)), profile.credentials_path,
                                    profile.config_path));
  profile.merged = profile.credentials = keys.value_or(AwsSection());
  profile.config = settings.value_or(AwsSection());
  profile.merged.insert(profile.config.begin(), profile.config.end());
  profile.services = find_aws_section(config_text, "services", profile.setting("services")).value_or(AwsSection());
  return profile;
}

AwsProfile AwsProfile::select(const std::string& option) {
  if (!option.empty()) return read(option, "`profile:`");
  const char* const variable = aws_variable("AWS_PROFILE").empty() ? "AWS_DEFAULT_PROFILE" : "AWS_PROFILE";
  AwsProfile profile = read(aws_variable(variable, "default"), variable);
  profile.overrides_variables = false;
  return profile;
}

std::string AwsProfile::choose(const std::string& of_variable, const std::string& of_profile) const {
  return of_variable.empty() || (overrides_variables && !of_profile.empty()) ? of_profile : of_variable;
}

bool AwsProfile::is_on(const char* variable, const char* name) const {
  return data::equal_in_any_case(aws_variable(variable, setting(name)), "true");
}

std::string AwsProfile::endpoint(const std::string& service, const char* variable) const {
  if (is_on("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "ignore_configured_endpoint_urls")) return {};
  return choose(aws_variable(variable, aws_variable("AWS_ENDPOINT_URL")),
                aws_setting(services, service + ".endpoint_url", setting("endpoint_url")));
}

}  // namespace m31::runtime
