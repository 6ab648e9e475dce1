// What the names of hosts stand for. These ask the resolver, which may take seconds.
#pragma once

#include <string>

namespace m31::runtime {

// What to try when `host` is a name that is unknown or stands for loopback, as Debian's 127.0.1.1 does. Else empty.
std::string advice_on_host(const std::string& host);
// How others reach this machine: its name, or, where that leads nowhere else, the address of its default route.
std::string reachable_host();
// Returns whether `host` is an IP address that is of no use to others, while this machine has a better one. It is
// quick.
bool is_outdated_address(const std::string& host);
// Returns whether others can only reach this machine by IPv6. `advertised` is HOST[:PORT], or empty.
bool needs_ipv6(const std::string& advertised);
// Returns a string that differs between machines, and between the containers of one. It is quick.
const std::string& machine_identity();

}  // namespace m31::runtime
