#include "runtime/drivers/objects/aws_config_file.h"

#include <algorithm>

#include "kernel/base/utf8.h"

namespace m31::runtime {
namespace {

constexpr std::size_t npos = std::string_view::npos;

std::string_view unquoted(std::string_view name) {
  const bool is_quoted = name.size() >= 2 && (name[0] == '"' || name[0] == '\'') && name.back() == name[0];
  return is_quoted ? name.substr(1, name.size() - 2) : name;
}

// `heading` is what the brackets contain, such as `work` or `profile "my work"`.
bool is_heading_of(std::string_view heading, std::string_view kind, std::string_view name) {
  const std::size_t space = heading.find_first_of(" \t");
  if (space != npos && heading.substr(0, space) == kind) return unquoted(words::trim(heading.substr(space))) == name;
  return kind == "profile" && heading == name;
}

}  // namespace

std::optional<AwsSection> find_aws_section(std::string_view text, std::string_view kind, std::string_view name) {
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  AwsSection found, inherited;
  AwsSection* current = nullptr;
  bool is_found = false;
  std::string group;
  std::size_t indentation = npos;
  while (!text.empty()) {
    const std::string_view whole = text.substr(0, text.find_first_of("\r\n")), line = words::trim(whole);
    text.remove_prefix(std::min(text.size(), whole.size() + 1));
    if (line.empty() || line.starts_with('#') || line.starts_with(';')) continue;
    if (line.starts_with('[')) {
      const std::string_view heading = words::trim(line.substr(1, line.find(']') - 1));
      current = heading == "DEFAULT" ? &inherited : nullptr;
      if (is_heading_of(heading, kind, name)) current = &found;
      is_found = is_found || current == &found;
      indentation = npos;
      continue;
    }
    const std::size_t separator = line.find_first_of("=:"), own_indentation = whole.find_first_not_of(" \t");
    if (!current || separator == npos) continue;
    std::string setting = words::lower(words::trim(line.substr(0, separator)));
    if (own_indentation > indentation) {
      setting.insert(0, group);
    } else {
      indentation = own_indentation;
      group = setting + ".";
    }
    (*current)[setting] = words::trim(line.substr(separator + 1));
  }
  if (!is_found) return std::nullopt;
  found.merge(inherited);
  return found;
}

}  // namespace m31::runtime
