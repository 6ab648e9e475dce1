// Which host a request is sent to: that of its address, or a proxy that the environment names (http_proxy, https_proxy,
// all_proxy, no_proxy). libcurl decides that for itself when it sends the request; this tells, by the same rules, whose
// name it will need. Pure, but for the environment.
#pragma once

#include <string>
#include <string_view>

#include "runtime/base/addresses/url.h"

namespace m31::runtime {

struct Peer {
  std::string host, port;
  bool is_proxy = false;
};

// An empty host: libcurl looks for it itself, as of a SOCKS proxy.
Peer peer_of(const Url& url);

// Does a list like "localhost, .example.org" name the host, or a domain that it is in? "*" names all.
bool is_listed(std::string_view no_proxy, std::string_view host);

}  // namespace m31::runtime
