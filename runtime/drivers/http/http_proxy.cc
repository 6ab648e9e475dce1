#include "runtime/drivers/http/http_proxy.h"

#include <algorithm>
#include <cstdlib>

namespace m31::runtime {

namespace {

std::string_view environment(const char* name) {
  const char* value = std::getenv(name);
  return value ? value : "";
}

std::string_view first_of(std::initializer_list<const char*> names) {
  for (const char* name : names)
    if (std::string_view value = environment(name); !value.empty()) return value;
  return {};
}

// HTTP_PROXY is not asked for: to a CGI program it is a header of who called it.
std::string_view proxy_for(std::string_view scheme) {
  return scheme == "http" ? first_of({"http_proxy", "all_proxy", "ALL_PROXY"})
                          : first_of({"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"});
}

std::string_view without_dots_around(std::string_view name) {
  if (name.starts_with('.')) name.remove_prefix(1);
  if (name.ends_with('.')) name.remove_suffix(1);
  return name;
}

std::string lower(std::string_view text) {
  std::string all(text);
  for (char& c : all)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c + 32);
  return all;
}

}  // namespace

bool is_listed(std::string_view no_proxy, std::string_view host) {
  if (no_proxy == "*") return true;
  const std::string wanted = lower(host.ends_with('.') ? host.substr(0, host.size() - 1) : host);
  constexpr std::string_view between = ", \t";
  while (!no_proxy.empty()) {
    const std::size_t begin = no_proxy.find_first_not_of(between);
    if (begin == no_proxy.npos) return false;
    no_proxy.remove_prefix(begin);
    const std::string name = lower(without_dots_around(no_proxy.substr(0, no_proxy.find_first_of(between))));
    no_proxy.remove_prefix(std::min(no_proxy.find_first_of(between), no_proxy.size()));
    if (name.empty() || !wanted.ends_with(name)) continue;
    if (wanted.size() == name.size() || wanted[wanted.size() - name.size() - 1] == '.') return true;
  }
  return false;
}

Peer peer_of(const Url& url) {
  const std::string port = !url.port.empty() ? url.port : url.scheme == "http" ? "80" : "443";
  const std::string_view proxy = is_loopback(url.host) ? std::string_view() : proxy_for(url.scheme);
  if (proxy.empty() || is_listed(first_of({"no_proxy", "NO_PROXY"}), url.host)) return {url.host, port, false};
  const std::size_t slashes = proxy.find("://");
  const std::string scheme = slashes == proxy.npos ? "http" : lower(proxy.substr(0, slashes));
  if (scheme != "http" && scheme != "https") return {{}, {}, true};
  std::string_view at = slashes == proxy.npos ? proxy : proxy.substr(slashes + 3);
  at = at.substr(0, at.find('/'));
  at.remove_prefix(at.rfind('@') + 1);  // npos + 1 is 0
  const std::size_t colon = at.find(':', at.starts_with('[') ? std::min(at.find(']'), at.size()) : 0);
  const std::string_view written = colon == at.npos ? std::string_view() : at.substr(colon + 1);
  return {lower(at.substr(0, colon)),
          !written.empty()    ? std::string(written)
          : scheme == "https" ? "443"
                              : "1080",
          true};
}

}  // namespace m31::runtime
