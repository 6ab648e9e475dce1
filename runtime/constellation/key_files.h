// A user's keys on one machine, in $XDG_STATE_HOME/m31/constellation:
//
//   key    the secret key of the agent and the shells here, made at first use; mode 0600
//   keys   who may connect: a public key and a name on each line, as in authorized_keys; `#` begins a comment
#pragma once

#include <expected>
#include <string>

#include "runtime/wire/address.h"

namespace m31::runtime {

std::expected<KeyPair, std::string> load_own_keys();
bool is_admitted(const Key& key);                                                          // reads the file anew
std::expected<std::string, std::string> admit_key(const Key& key, std::string_view name);  // gives the file's path

}  // namespace m31::runtime
