#include "runtime/drivers/http/http_proxy.h"

#include <catch2/catch.hpp>

#include <cstdlib>
#include <initializer_list>
#include <utility>

using namespace m31::runtime;

namespace {

// The environment's names of proxies are these alone, until it goes.
class Proxies {
 public:
  explicit Proxies(std::initializer_list<std::pair<const char*, const char*>> set) {
    clear();
    for (const auto& [name, value] : set) ::setenv(name, value, 1);
  }
  ~Proxies() { clear(); }

 private:
  static void clear() {
    for (const char* name :
         {"http_proxy", "https_proxy", "all_proxy", "no_proxy", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"})
      ::unsetenv(name);
  }
};

std::string peer(const char* address) {
  const Peer peer = peer_of(*parse_url(address, nullptr));
  return peer.host + ":" + peer.port + (peer.is_proxy ? " proxy" : "");
}

}  // namespace

TEST_CASE("a list of hosts names domains, too, and nothing that only ends alike") {
  CHECK(is_listed("localhost, example.org", "example.org"));
  CHECK(is_listed("localhost,.example.org.", "www.Example.org."));
  CHECK(is_listed("*", "anything"));
  CHECK_FALSE(is_listed("localhost example.org", "badexample.org"));
  CHECK_FALSE(is_listed("", "example.org"));
  CHECK_FALSE(is_listed(" , .", "example.org"));
}

TEST_CASE("whose address a request needs") {
  {
    const Proxies none({});
    CHECK(peer("http://a.test/x") == "a.test:80");
    CHECK(peer("https://a.test:8443/x") == "a.test:8443");
  }
  {
    const Proxies both(
        {{"http_proxy", "http://me:secret@Proxy.test:3128/"}, {"HTTPS_PROXY", "other.test"}, {"no_proxy", "a.test"}});
    CHECK(peer("http://b.test/") == "proxy.test:3128 proxy");
    CHECK(peer("https://b.test/") == "other.test:1080 proxy");
    CHECK(peer("http://www.a.test/") == "www.a.test:80");
    CHECK(peer("http://localhost:81/") == "localhost:81");
  }
  {
    // A header of a request to a CGI program would be this.
    const Proxies upper({{"HTTP_PROXY", "http://proxy.test:1"}});
    CHECK(peer("http://b.test/") == "b.test:80");
  }
  {
    const Proxies all({{"ALL_PROXY", "socks5://proxy.test:1"}, {"https_proxy", "https://[::1]"}});
    CHECK(peer("http://b.test/") == ": proxy");
    CHECK(peer("https://b.test/") == "[::1]:443 proxy");
  }
}
