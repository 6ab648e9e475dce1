// Keys, among the state files:
//
//   key    the secret key of the agent and the shells here, made at first use; mode 0600
//   keys   who may connect without being a member: `[login] KEY NAME` on each line; `#` begins a comment
#pragma once

#include <expected>
#include <string>

#include "runtime/cluster/constellation/membership.h"

namespace m31::runtime {

Key random_key();
// Members of different releases have to derive the same keys, so this must never change.
Key derived_key(std::string_view secret, std::string_view purpose);
KeyPair key_pair_of(const Key& secret);
std::expected<KeyPair, std::string> load_own_keys();

std::optional<Key> admitted_key(std::string_view name);
Roles admitted_roles(const Key& key);  // reads the file anew
std::expected<void, std::string> admit_key(const Key& key, std::string_view name, bool may_log_in);
std::expected<bool, std::string> remove_admitted(std::string_view key_or_name);  // false: there was none

}  // namespace m31::runtime
