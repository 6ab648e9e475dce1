// The address of a database: postgresql://USER@HOST:PORT/NAME?OPTION=VALUE, the same with mysql://, or sqlite:PATH.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace m31::runtime {

struct DatabaseAddress {
  enum class System : std::uint8_t { postgres, mysql, sqlite, last = sqlite };
  struct Option {
    std::string name, value;
    auto fields() { return std::tie(name, value); }
  };

  // The error does not quote the text, which may have a password.
  static std::expected<DatabaseAddress, std::string> parse(std::string_view text);
  // It has no password. Addresses with the same result mean the same database and user.
  std::string shown() const;
  bool has_password() const;

  System system = System::postgres;
  std::string user, password;
  std::string hosts, ports;     // PostgreSQL takes several, with commas between them.
  std::string name;             // For SQLite, this is a resolved path, or ":memory:".
  std::vector<Option> options;  // They are sorted by name.
  auto fields() { return std::tie(system, user, password, hosts, ports, name, options); }
};

}  // namespace m31::runtime
