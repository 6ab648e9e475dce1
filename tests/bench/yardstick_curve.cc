// The bare round trip of ZeroMQ with CURVE between two processes on loopback: prints its mean, in microseconds.
// With an argument, the server has a third process answer, as an agent does.
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <zmq.hpp>

namespace {

constexpr int warm_up_trips = 1000, trips = 10'000;

struct Keys {
  char open[41], secret[41];
  Keys() { zmq_curve_keypair(open, secret); }
};

int start_echo_process() {
  int ends[2];
  ::socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
  if (::fork() != 0) return ends[0];
  ::close(ends[0]);
  for (char bytes[8]; ::recv(ends[1], bytes, sizeof bytes, 0) > 0;) ::send(ends[1], bytes, sizeof bytes, 0);
  ::_exit(0);
}

[[noreturn]] void echo(const Keys& keys, int tells_endpoint, bool relays) {
  const int third = relays ? start_echo_process() : -1;
  zmq::context_t context;
  zmq::socket_t router(context, zmq::socket_type::router);
  router.set(zmq::sockopt::curve_server, true);
  router.set(zmq::sockopt::curve_secretkey, keys.secret);
  router.bind("tcp://127.0.0.1:*");
  ::dprintf(tells_endpoint, "%s", router.get(zmq::sockopt::last_endpoint).c_str());
  for (zmq::message_t part; router.recv(part);) {
    if (relays && !part.more()) {
      ::send(third, part.data(), part.size(), 0);
      ::recv(third, part.data(), part.size(), 0);
    }
    router.send(part, part.more() ? zmq::send_flags::sndmore : zmq::send_flags::none);
  }
  ::_exit(0);
}

}  // namespace

int main(int argc, char**) {
  const Keys server, client;
  int ends[2];
  char endpoint[64] = {};
  const pid_t child = ::pipe(ends) == 0 ? ::fork() : -1;
  if (child == 0) echo(server, ends[1], argc > 1);
  if (child < 0 || ::read(ends[0], endpoint, sizeof endpoint - 1) <= 0) return 1;
  zmq::context_t context;
  zmq::socket_t dealer(context, zmq::socket_type::dealer);
  dealer.set(zmq::sockopt::curve_serverkey, server.open);
  dealer.set(zmq::sockopt::curve_publickey, client.open);
  dealer.set(zmq::sockopt::curve_secretkey, client.secret);
  dealer.connect(endpoint);
  std::chrono::steady_clock::time_point began;
  for (int i = -warm_up_trips; i < trips; ++i) {
    if (i == 0) began = std::chrono::steady_clock::now();
    zmq::message_t answer;
    if (!dealer.send(zmq::str_buffer("8 bytes.")) || !dealer.recv(answer)) return 1;
  }
  std::printf("%.2f\n",
              std::chrono::duration<double, std::micro>(std::chrono::steady_clock::now() - began).count() / trips);
  ::kill(child, SIGKILL);
}
