// The command line of m31d.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

namespace m31::agent {

struct Arguments {
  std::string command;  // empty: it serves
  std::string subject;  // of the command: a key or a name
  std::string store_command;
  std::string data, join_file;
  std::vector<std::string> peers;
  std::optional<std::uint64_t> disk_bytes, scratch_bytes;
  std::string name, listen, advertise, invitation, only;
  std::optional<std::vector<std::string>> labels;
  std::optional<bool> is_dedicated, opens_exchange_port;
  unsigned local = 0;
  std::optional<unsigned> cores;
  std::uint32_t seconds = 600;
  std::optional<std::uint32_t> forget_after_s;
  std::optional<std::size_t> memory_bytes;
  bool stdio = false, login = false, allow_login = false, undo = false, force = false, read_only = false,
       untrusted = false, only_ready = false;
};

// Else the exit status, after it has printed help or what is wrong.
std::expected<Arguments, int> parse_arguments(int argc, char** argv);

}  // namespace m31::agent
