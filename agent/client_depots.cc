#include "agent/client_depots.h"

#include <sys/epoll.h>

#include <algorithm>

#include "runtime/base/io/packets.h"

namespace m31::agent {

using namespace runtime;

Fd ClientDepots::make_inlet(std::string flow) {
  SocketPair sockets = make_socket_pair();
  if (sockets.ours.is_open()) inlets_.push_back({std::move(flow), std::move(sockets.ours)});
  pass_inlets();
  return std::move(sockets.theirs);
}

void ClientDepots::pass_inlets() {
  inlets_.remove_if([&](const Inlet& inlet) {
    const auto found =
        std::ranges::find_if(depots_, [&](const Depot& each) { return each.opening.flow == inlet.flow; });
    return found != depots_.end() && send_packet(found->control.get(), depot::from_mapper, inlet.socket);
  });
}

std::expected<Fd, int> ClientDepots::start(EventLoop& loop, depot::Opening opening, const depot::Means& means,
                                           Dial dial) {
  SocketPair control = make_socket_pair(SOCK_SEQPACKET);
  if (!control.ours.is_open()) return std::unexpected(control.error);
  HelperCommand command = depot::command("/proc/self/exe", means);
  command.process.descriptors[depot::agent_fd] = control.theirs.get();
  Depot& made = depots_.emplace_front(loop, std::move(opening), std::move(control.ours));
  auto socket = made.process.start(std::move(command));
  if (!socket) {
    depots_.pop_front();
    return socket;
  }
  loop.watch(made.control.get(), EPOLLIN, [&made, dial = std::move(dial)](std::uint32_t) {
    const std::optional<Packet> asked = receive_packet(made.control.get());
    if (asked && asked->bytes.empty())
      made.loop.unwatch(made.control.get());
    else if (asked)
      send_packet(asked->passed.get(), depot::from_peer, dial(asked->bytes, made.opening.token));
  });
  pass_inlets();
  return socket;
}

void ClientDepots::admit(std::string_view token, const Fd& peer) const {
  const auto found = std::ranges::find_if(depots_, [&](const Depot& each) { return each.opening.token == token; });
  if (found != depots_.end()) send_packet(found->control.get(), depot::from_peer, peer);
}

// Without events to wait for, poll only reports that the mapper has ended.
void ClientDepots::reap() {
  depots_.remove_if([](Depot& each) { return each.process.has_ended(); });
  inlets_.remove_if([](const Inlet& inlet) { return await_descriptor(inlet.socket.get(), 0, {}); });
  pass_inlets();
}

}  // namespace m31::agent
