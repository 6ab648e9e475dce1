// m31-serve PARENT: speaks HTTP for one `net.serve`. It gets a socket to the session and the listening socket
// (runtime/sidecars/serve/frames.h), and confines itself before it reads from either.
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "runtime/base/processes/confine.h"
#include "runtime/sidecars/serve/http_server.h"

int main(int count, char** arguments) {
  using namespace m31::runtime;
  if (count != 2) {
    std::fputs("m31-serve is started by net.serve, and has no use by itself\n", stderr);
    return 2;
  }
  std::signal(SIGPIPE, SIG_IGN);
  const auto parent = static_cast<int>(std::strtol(arguments[1], nullptr, 10));
  if (confine_process(parent, {.accepted_max = serve::HttpServer::accepted_max}) == Confined::orphaned) return 1;
  EventLoop loop;
  serve::HttpServer server(loop);
  loop.run_until([&] { return !server.run(); });
  // libmicrohttpd cannot be stopped while connections are suspended, and the kernel closes them anyway.
  ::_exit(0);
}
