// Lists of addresses, as `--connect` takes them. Commas or line ends separate the addresses. Empty items are skipped.
//
//   ssh:web[1-20]   a range, or several with commas between them; leading zeros are kept
//   @FILE           a file with one address on each line, where a plain host name means ssh:HOST
//   slurm:N         N agents, named slurm-1 and so on; `slurm:` alone stands for the tasks of this allocation
//   k8s:N           N agents in the pods of a new Job, named k8s-1 and so on
//   k8s:pod/NAME    an agent in a pod that is running; the name may have a range
//
// `exec:NAME=COMMAND`, and `slurm:N` and `k8s:` with options after a blank, take the rest of their line.
#pragma once

#include <expected>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/base/addresses/address.h"

namespace m31::runtime {

// Says whether a name is that of a member or of an agent on this machine. Only host files need it.
using IsKnownAgent = std::function<bool(const std::string& name)>;

std::expected<std::vector<Address>, std::string> parse_addresses(std::string_view list,
                                                                 const IsKnownAgent& is_known = nullptr);

// Returns whether the list has only separators and white space. Such a list counts as if it had not been given.
bool is_blank_list(std::string_view list);
inline constexpr const char* blank_list_warning =
    "warning: --connect was given an empty list, so it is ignored: name at least one agent, or omit the option";

// Returns a list that parse_addresses reads as these addresses on any machine.
std::string list_of(std::span<const Address> addresses);

}  // namespace m31::runtime
