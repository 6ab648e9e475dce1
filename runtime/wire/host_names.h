// What the names of hosts stand for. These ask the resolver, which may take seconds.
#pragma once

#include <string>

namespace m31::runtime {

// What to try when `host` is a name that is unknown or stands for loopback, as Debian's 127.0.1.1 does. Else empty.
std::string advice_on_host(const std::string& host);
// How others reach this machine: its name, or, where that leads nowhere else, the address of its default route.
std::string reachable_host();

}  // namespace m31::runtime
