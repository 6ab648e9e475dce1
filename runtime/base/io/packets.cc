#include "runtime/base/io/packets.h"

#include <cstring>

namespace m31::runtime {
namespace {

constexpr std::size_t packet_bytes_max = 8192;

struct Envelope {
  Envelope(const char* bytes, std::size_t size) : part{const_cast<char*>(bytes), size} {}
  iovec part;
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
  msghdr header{.msg_iov = &part, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
};

}  // namespace

bool send_packet(int socket, std::string_view bytes, const Fd& passed) {
  Envelope envelope(bytes.data(), bytes.size());
  const int fd = passed.get();
  cmsghdr* const rights = CMSG_FIRSTHDR(&envelope.header);
  rights->cmsg_len = CMSG_LEN(sizeof fd);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  std::memcpy(CMSG_DATA(rights), &fd, sizeof fd);
  if (!passed.is_open()) envelope.header.msg_controllen = 0;
  return bytes.size() <= packet_bytes_max && ::sendmsg(socket, &envelope.header, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0;
}

std::optional<Packet> receive_packet(int socket) {
  Packet packet{std::string(packet_bytes_max, '\0')};
  Envelope envelope(packet.bytes.data(), packet.bytes.size());
  const ssize_t size = ::recvmsg(socket, &envelope.header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
  if (size < 0 && (errno == EAGAIN || errno == EINTR)) return std::nullopt;
  packet.bytes.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  if (const cmsghdr* const rights = size > 0 ? CMSG_FIRSTHDR(&envelope.header) : nullptr) {
    int fd = -1;
    std::memcpy(&fd, CMSG_DATA(rights), sizeof fd);
    packet.passed.reset(fd);
  }
  return packet;
}

}  // namespace m31::runtime
