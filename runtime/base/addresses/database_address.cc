#include "runtime/base/addresses/database_address.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "kernel/base/strings.h"
#include "kernel/data/query_text.h"

namespace m31::runtime {
namespace {

using ParsedAddress = std::expected<DatabaseAddress, std::string>;

ParsedAddress address_of_file(std::string path) {
  // Programs disagree on whether sqlite:///a.db is in the root or in the working folder.
  if (path.empty() || path.starts_with("//"))
    return std::unexpected("write the path directly after the colon, as in sqlite:shop.db or sqlite:/data/shop.db");
  if (const char* const home = std::getenv("HOME"); home && path.starts_with("~/")) path.replace(0, 1, home);
  std::error_code error;
  if (path != ":memory:") path = std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
  if (error) return std::unexpected("the path of the database cannot be resolved: " + error.message());
  return DatabaseAddress{.system = DatabaseAddress::System::sqlite, .name = std::move(path)};
}

// People rarely encode the `@`, `/` or `?` in a password, so the last `@` counts unless it is in an option.
std::size_t end_of_login(std::string_view text) {
  const std::size_t query = text.find('?', std::min(text.find('/'), text.size()));
  return text.substr(0, query == std::string_view::npos ? query : text.find('=', query)).rfind('@');
}

bool read_hosts(std::string_view hosts, DatabaseAddress& address) {
  for (const char* separator = ""; !hosts.empty(); separator = ",") {
    std::string_view port = take_part(hosts, ',');
    const bool is_ipv6 = port.starts_with('[');
    const std::string_view host = is_ipv6 ? take_part(port, ']').substr(1) : take_part(port, ':');
    if (is_ipv6) take_part(port, ':');
    if (!port.empty() && !whole_number<std::uint16_t>(port)) return false;
    address.hosts.append(separator) += percent_decoded(host);
    address.ports.append(separator) += port;
  }
  return true;
}

bool is_secret_option(const DatabaseAddress::Option& option) {
  return option.name.ends_with("password") || option.name.ends_with("secret") || option.name.starts_with("scram_");
}

}  // namespace

ParsedAddress DatabaseAddress::parse(std::string_view text) {
  if (text.contains('\0') || text.contains("%00")) return std::unexpected("an address cannot contain a NUL character");
  std::string_view scheme = take_part(text, ':');
  scheme = take_part(scheme, '+');  // SQLAlchemy adds the name of a driver.
  if (scheme == "sqlite") return address_of_file(std::string(text));
  const bool is_mysql = scheme == "mysql" || scheme == "mariadb";
  if (!text.starts_with("//") || (!is_mysql && scheme != "postgresql" && scheme != "postgres"))
    return std::unexpected(
        "this is not the address of a database; write postgresql://USER@HOST/NAME, mysql://USER@HOST/NAME or "
        "sqlite:PATH");
  text.remove_prefix(2);
  DatabaseAddress address{.system = is_mysql ? System::mysql : System::postgres};
  if (const std::size_t end = end_of_login(text); end != std::string_view::npos) {
    std::string_view login = text.substr(0, end);
    address.user = percent_decoded(take_part(login, ':'));
    address.password = percent_decoded(login);
    text.remove_prefix(end + 1);
  }
  std::string_view path = take_part(text, '?');
  if (!read_hosts(take_part(path, '/'), address))
    return std::unexpected("the port in this address is not a number; in a password, write `?` as %3F");
  address.name = percent_decoded(path);
  while (!text.empty()) {
    std::string_view value = take_part(text, '&');
    std::string name = percent_decoded(take_part(value, '='));
    if (name == "password" || name == "user")
      (name == "user" ? address.user : address.password) = percent_decoded(value);
    else
      address.options.push_back({std::move(name), percent_decoded(value)});
  }
  std::ranges::stable_sort(address.options, {}, &Option::name);
  return address;
}

std::string DatabaseAddress::shown() const {
  if (system == System::sqlite) return "sqlite:" + name;
  const auto encoded = [](std::string_view part) { return data::percent_encoded(part, ","); };
  std::string text = system == System::mysql ? "mysql://" : "postgresql://";
  if (!user.empty()) text += encoded(user) + '@';
  text += encoded(hosts) + (ports.empty() ? "" : ":" + ports) + '/' + encoded(name);
  for (char separator = '?'; const Option& option : options)
    if (!is_secret_option(option))
      text += std::exchange(separator, '&') + encoded(option.name) + '=' + data::percent_encoded(option.value, "/,");
  return text;
}

bool DatabaseAddress::has_password() const {
  return !password.empty() || std::ranges::any_of(options, is_secret_option);
}

}  // namespace m31::runtime
