#include "runtime/wire/host_names.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>

#include <fstream>

#include "runtime/wire/local_sockets.h"

namespace m31::runtime {

namespace {

std::string ipv4_text(const sockaddr* address) {
  char text[INET_ADDRSTRLEN] = {};
  ::inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in*>(address)->sin_addr, text, sizeof text);
  return text;
}

std::string resolve_host(const std::string& host) {
  const addrinfo wanted{.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &wanted, &found) != 0) return {};
  std::string text = ipv4_text(found->ai_addr);
  ::freeaddrinfo(found);
  return text;
}

std::string default_interface() {
  std::ifstream routes("/proc/net/route");
  for (std::string name, destination, rest; routes >> name >> destination; std::getline(routes, rest))
    if (destination == "00000000") return name;
  return {};
}

}  // namespace

std::string advice_on_host(const std::string& host) {
  if (host.starts_with('[') || host == "localhost") return {};
  const std::string address = resolve_host(host);
  if (address.empty()) return "`" + host + "` is no known host here: write its IP address";
  if (address == host || !address.starts_with("127.")) return {};
  return "`" + host + "` is " + address + " here, which is this machine's loopback (/etc/hosts): write its IP address";
}

std::string reachable_host() {
  std::string host = machine_name();
  ifaddrs* all = nullptr;
  if ((host != "localhost" && advice_on_host(host).empty()) || ::getifaddrs(&all) != 0) return host;
  const std::string preferred = default_interface();
  std::string address;
  for (const ifaddrs* each = all; each; each = each->ifa_next) {
    if (!each->ifa_addr || each->ifa_addr->sa_family != AF_INET ||
        (each->ifa_flags & (IFF_UP | IFF_LOOPBACK)) != IFF_UP)
      continue;
    if (address.empty() || each->ifa_name == preferred) address = ipv4_text(each->ifa_addr);
    if (each->ifa_name == preferred) break;
  }
  ::freeifaddrs(all);
  return address.empty() ? "127.0.0.1" : address;
}

}  // namespace m31::runtime
