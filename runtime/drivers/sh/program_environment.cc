#include "runtime/drivers/sh/program_environment.h"

#include <cctype>

#include "kernel/data/rows.h"
#include "runtime/drivers/environment_variables.h"
#include "runtime/sidecars/jail/jail_report.h"

namespace m31::runtime {
namespace {

constexpr std::size_t variable_name_bytes_max = 255;

bool is_basic_variable(std::string_view name) {
  constexpr std::string_view basic[] = {
      "HOME",       "LANG", "LANGUAGE", "LD_LIBRARY_PATH", "LOGNAME", "M31_DUCKDB", "OMP_NUM_THREADS", "PATH",
      "PYTHONPATH", "TZ",   "USER",     "XDG_CACHE_HOME"};
  return name.starts_with("LC_") || std::ranges::count(basic, name) > 0;
}

}  // namespace

bool is_variable_name(std::string_view name) {
  const auto is_allowed = [](unsigned char c) { return c == '_' || (c < 128 && std::isalnum(c)); };
  return !name.empty() && name.size() <= variable_name_bytes_max && std::ranges::all_of(name, is_allowed) &&
         !std::isdigit(name[0]);
}

std::string about_variable_name(std::string_view wrong_name) {
  return "`" + data::without_controls(wrong_name.substr(0, 60)) +
         "` cannot be the name of an environment variable: use letters, digits and `_`, and do not begin with a digit";
}

bool is_variable_value(std::string_view value) { return value.size() <= variable_bytes_max && !value.contains('\0'); }

std::vector<std::string> environment_for(const ProgramOptions& options, bool is_for_jail, bool is_in_sandbox) {
  std::vector<std::string> settings;
  for (std::string& setting : visible_environment()) {
    const std::string_view name = std::string_view(setting).substr(0, setting.find('='));
    if (!options.variables.contains(name) && (!is_in_sandbox || is_basic_variable(name)))
      settings.push_back(std::move(setting));
  }
  for (const auto& [name, value] : options.variables)
    if (value) settings.emplace_back(is_for_jail ? jail_variable_prefix : "").append(name).append("=").append(*value);
  return settings;
}

}  // namespace m31::runtime
