// What a user's agents and shells on one machine keep, in $XDG_STATE_HOME/m31/constellation (mode 0700):
//
//   key, keys     key_files.h
//   members       member_file.h
//   listen        where the agent of a member listens when it is started without --listen
//   allow-login   while it exists, members with the role `login` may log in here
//   shared-secret while it exists, this machine is a member through `m31d --join-file`
//   dedicated     "yes" if the agent of a member only takes turns that ask for it
//   limits        the last --cores, --memory and --forget-after of that agent, with 0 for the default
//   data          the limit and the directory of the agent's replica of the shared store
//   constellation a random number that changes when the machine joins another constellation
//   sessions/     runtime/sessions/remote/session_folder.h
#pragma once

#include <expected>
#include <string>
#include <tuple>

#include "runtime/base/io/fd.h"

namespace m31::runtime {

std::string state_path(std::string_view name);  // empty: there is no home
std::expected<void, std::string> make_state_folder();

std::string read_state_file(std::string_view name);  // empty where there is none
// Whole or not at all, and durably. Without `replaces`, one that exists stays as it is.
std::expected<void, std::string> write_state_file(std::string_view name, std::string_view text, bool replaces = true);
// Held while the descriptor is open, which it is not when that fails.
Fd lock_state_file(std::string_view name, bool waits = true);

using FileVersion = std::tuple<ino_t, off_t, time_t, long>;  // all zero: there is no such file
FileVersion state_file_version(std::string_view name);

}  // namespace m31::runtime
