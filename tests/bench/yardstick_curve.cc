// The bare round trip of ZeroMQ with CURVE between two processes on loopback: prints its mean, in microseconds.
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

[[noreturn]] void echo(const Keys& keys, int tells_endpoint) {
  zmq::context_t context;
  zmq::socket_t router(context, zmq::socket_type::router);
  router.set(zmq::sockopt::curve_server, true);
  router.set(zmq::sockopt::curve_secretkey, keys.secret);
  router.bind("tcp://127.0.0.1:*");
  ::dprintf(tells_endpoint, "%s", router.get(zmq::sockopt::last_endpoint).c_str());
  for (zmq::message_t part; router.recv(part);)
    router.send(part, part.more() ? zmq::send_flags::sndmore : zmq::send_flags::none);
  ::_exit(0);
}

}  // namespace

int main() {
  const Keys server, client;
  int ends[2];
  char endpoint[64] = {};
  const pid_t child = ::pipe(ends) == 0 ? ::fork() : -1;
  if (child == 0) echo(server, ends[1]);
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
