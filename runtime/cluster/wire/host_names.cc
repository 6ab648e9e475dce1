#include "runtime/cluster/wire/host_names.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <ranges>
#include <vector>

#include "runtime/base/addresses/address.h"
#include "runtime/base/io/local_sockets.h"

namespace m31::runtime {

namespace {

// An IPv6 address is written in brackets.
std::string text_of(const sockaddr* address) {
  char text[INET6_ADDRSTRLEN] = {};
  if (address->sa_family == AF_INET)
    return ::inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in*>(address)->sin_addr, text, sizeof text);
  ::inet_ntop(AF_INET6, &reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr, text, sizeof text);
  return "[" + std::string(text) + "]";
}

bool is_loopback_address(const std::string& address) { return address.starts_with("127.") || address == "[::1]"; }

// It prefers IPv4, as dialling does.
std::string resolve_host(const std::string& host) {
  for (const int family : {AF_INET, AF_INET6}) {
    const addrinfo wanted{.ai_family = family, .ai_socktype = SOCK_STREAM};
    addrinfo* found = nullptr;
    if (::getaddrinfo(host.c_str(), nullptr, &wanted, &found) != 0) continue;
    std::string text = text_of(found->ai_addr);
    ::freeaddrinfo(found);
    return text;
  }
  return {};
}

std::string default_interface() {
  std::ifstream routes("/proc/net/route");
  for (std::string name, destination, rest; routes >> name >> destination; std::getline(routes, rest))
    if (destination == "00000000") return name;
  return {};
}

// Returns the addresses at which others may reach this machine: IPv4 before IPv6, and those of the default route first.
std::vector<std::string> own_addresses() {
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return {};
  const std::string preferred = default_interface();
  std::multimap<int, std::string> ranked;
  for (const ifaddrs* each = all; each; each = each->ifa_next) {
    const int family = each->ifa_addr ? each->ifa_addr->sa_family : AF_UNSPEC;
    if ((family != AF_INET && family != AF_INET6) || (each->ifa_flags & (IFF_UP | IFF_LOOPBACK)) != IFF_UP) continue;
    if (std::string text = text_of(each->ifa_addr); !text.starts_with("[fe80:"))
      ranked.emplace(2 * (family == AF_INET6) + (each->ifa_name != preferred), std::move(text));
  }
  ::freeifaddrs(all);
  const auto texts = std::views::values(ranked);
  return {texts.begin(), texts.end()};
}

}  // namespace

std::string advice_on_host(const std::string& host) {
  if (host.starts_with('[') || host == "localhost") return {};
  const std::string address = resolve_host(host);
  if (address.empty()) return "`" + host + "` cannot be resolved on this machine: write its IP address";
  if (address == host || !is_loopback_address(address)) return {};
  return "`" + host + "` resolves to " + address +
         ", this machine's loopback address (/etc/hosts): write its IP address";
}

std::string reachable_host() {
  std::string host = machine_name();
  if (host != "localhost" && advice_on_host(host).empty()) return host;
  const std::vector<std::string> addresses = own_addresses();
  return addresses.empty() ? "127.0.0.1" : addresses[0];
}

bool is_outdated_address(const std::string& host) {
  if (in_addr ignored{}; !host.starts_with('[') && ::inet_pton(AF_INET, host.c_str(), &ignored) != 1) return false;
  const std::vector<std::string> addresses = own_addresses();
  return !addresses.empty() && !std::ranges::count(addresses, host);
}

bool needs_ipv6(const std::string& advertised) {
  const auto told = parse_host_and_port(advertised);
  const std::string host = told ? told->host : reachable_host();
  return host.starts_with('[') || resolve_host(host).starts_with('[');
}

const std::string& machine_identity() {
  static const std::string identity = [] {
    std::string boot;
    std::ifstream("/proc/sys/kernel/random/boot_id") >> boot;
    return boot.empty() ? boot : machine_name() + " " + boot;
  }();
  return identity;
}

}  // namespace m31::runtime
