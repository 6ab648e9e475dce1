// Where an agent is, as people write it:
//
//   local, local:NAME      the agents of this user on this machine, or one of them
//   ssh:[USER@]HOST[:PORT] one that is started there for as long as the connection lasts; also ssh://..
//   exec:NAME=COMMAND      likewise, by any command that runs `sh -c SCRIPT` elsewhere
//   slurm:N                likewise, by srun (address_list.h)
//   k8s:N, k8s:pod/NAME    likewise, in new pods or in one that runs (address_list.h)
//   m31://HOST[:PORT]/KEY  one that listens there, and its public key
//   NAME                   a member of this machine's constellation, and with it all others
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace m31::runtime {

using Key = std::array<std::uint8_t, 32>;  // of Curve25519
struct KeyPair {
  Key public_key{}, secret_key{};
};
std::string key_text(const Key& key);  // 64 hexadecimal digits
std::optional<Key> parse_key(std::string_view text);

inline constexpr std::uint16_t default_port = 3131;

struct Address {
  enum class Kind : std::uint8_t { local, ssh, exec, slurm, k8s, curve, member, relay } kind = Kind::local;
  std::string host;  // This is the agent's name, or empty, except for ssh and curve. A relay has its own.
  std::uint16_t port = default_port;  // For ssh, 0 leaves it to the configuration.
  Key key{};
  std::size_t via = 0;             // relay: which worker that is
  std::vector<std::string> words;  // These are the command of exec, or the options of srun or k8s.
  std::size_t job_shares = 0;      // slurm: the number of agents that divide all cores of the current job, or 0
  // For k8s, `job_shares` counts the pods of its Job, and `first_of_job` is the number in the name of the first agent.
  std::size_t first_of_job = 0, index_in_job = 0;

  std::string host_and_port() const { return host + ":" + std::to_string(port); }
  bool is_launched() const {
    return kind == Kind::ssh || kind == Kind::exec || kind == Kind::slurm || kind == Kind::k8s;
  }
  std::string text() const;  // without its key
  bool operator==(const Address&) const = default;
};

std::expected<Address, std::string> parse_address(std::string_view text);
std::optional<Address> parse_host_and_port(std::string_view text,
                                           std::uint16_t port = default_port);  // IPv6 in brackets
bool is_agent_name(std::string_view text);  // up to 64 letters, digits, `.`, `-` and `_`

// What another machine said, fit for a terminal or a log: one line of ASCII, cut short.
std::string printable(std::string_view text);

}  // namespace m31::runtime
