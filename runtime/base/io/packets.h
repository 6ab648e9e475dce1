// Packets between an agent and its helper processes, on a socket of the type SOCK_SEQPACKET. Each may carry a
// descriptor.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "runtime/base/io/fd.h"

namespace m31::runtime {

// These never block. A packet has at most 8 KiB.
bool send_packet(int socket, std::string_view bytes, const Fd& passed = {});
struct Packet {
  std::string bytes;  // It is empty once the other side is gone.
  Fd passed;
};
std::optional<Packet> receive_packet(int socket);

}  // namespace m31::runtime
