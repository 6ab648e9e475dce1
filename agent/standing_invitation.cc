#include "agent/standing_invitation.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <thread>

#include "agent/commands.h"
#include "runtime/cluster/constellation/key_files.h"

namespace m31::agent {

using namespace runtime;

namespace {

constexpr std::size_t secret_bytes_min = 32, secret_bytes_max = 4096;
constexpr std::chrono::seconds between_rounds{2};
constexpr std::string_view used_file = "shared-secret";

}  // namespace

std::expected<StandingInvitation, std::string> StandingInvitation::read(const std::string& file,
                                                                        const std::vector<std::string>& peers) {
  StandingInvitation invitation;
  std::string& secret = invitation.secret_;
  secret.resize(secret_bytes_max);
  std::ifstream stream(file, std::ios::binary);
  if (!stream) return std::unexpected("cannot read " + printable(file) + ": " + system_message(errno));
  secret.resize(static_cast<std::size_t>(stream.read(secret.data(), secret_bytes_max).gcount()));
  secret.erase(secret.find_last_not_of(" \r\n") + 1);
  if (secret.size() < secret_bytes_min)
    return std::unexpected(printable(file) +
                           " has fewer than 32 bytes: fill it with the output of `openssl rand -hex 32`");
  for (const std::string& peer : peers) {
    const std::optional<Address> address = parse_host_and_port(peer);
    const std::string name = address ? address->host.substr(0, address->host.find('.')) : "";
    if (!address || !is_agent_name(name) || name.find_first_not_of("0123456789") == std::string::npos)
      return std::unexpected("`" + printable(peer) +
                             "` in --peers is not a host name that begins with a member's name, such as m31-0.m31");
    invitation.peers_.push_back({.key = invitation.keys_for(name).public_key,
                                 .name = name,
                                 .roles = all_roles,
                                 .address = address->host_and_port(),
                                 .has_agent = true});
  }
  return invitation;
}

bool StandingInvitation::was_used() { return state_file_version(used_file) != FileVersion(); }

KeyPair StandingInvitation::keys_for(std::string_view name) const { return key_pair_of(derived_key(secret_, name)); }

// Kubernetes may have given the group access to all files of the volume.
std::expected<void, std::string> StandingInvitation::adopt_key(const std::string& name) const {
  const std::string key = key_text(keys_for(name).secret_key) + "\n", before = read_state_file("key");
  if (before == key) ::chmod(state_path("key").c_str(), 0600);
  if (before == key) return {};
  if (!before.empty() && !MemberFile().list().all().empty())
    return std::unexpected(
        "this machine has become a member with another name or secret: start it with those, or remove " +
        state_path(""));
  return write_state_file("key", key);
}

std::expected<void, std::string> StandingInvitation::join(const std::string& name) const {
  if (auto adopted = adopt_key(name); !adopted) return adopted;
  if (auto noted = was_used() ? Done() : write_state_file(used_file, ""); !noted) return noted;
  MemberFile members;
  if (members.self()) return {};
  if (members.list().all().empty() && std::ranges::count(peers_, name, &Member::name) > 0) {
    Membership list;
    for (const Member& peer : peers_)
      if (auto added = list.join(peer); !added) return added;
    return members.update([&](Membership& kept) { kept = list; });
  }
  for (std::string told;; std::this_thread::sleep_for(between_rounds)) {
    std::string why = "it is the only peer";
    for (const Member& peer : peers_) {
      std::optional<Address> address = parse_host_and_port(peer.address);
      if (!address || peer.name == name) continue;
      address->key = peer.key;
      const Member self{.key = keys_for(name).public_key, .name = name, .has_agent = true};
      const auto list = ask_to_join({.addresses = {*address}, .keys = keys(), .accepts_other_builds = true}, self);
      if (list) return members.update([&](Membership& kept) { kept = *list; });
      why = list.error() == invitation_is_over ? peer.name + " has another secret" : list.error();
    }
    if (std::exchange(told, why) != why)
      fmt::print(stderr, "m31d: waiting for a peer that lets {} join: {}\n", name, why);
  }
}

}  // namespace m31::agent
