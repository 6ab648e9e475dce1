// The connection file in which Jupyter tells a kernel where to listen, and how to sign its messages.
#pragma once

#include <expected>
#include <iosfwd>
#include <string>

namespace m31::jupyter {

struct ConnectionFile {
  std::string transport;  // "tcp" or "ipc"
  std::string ip;         // For "ipc", this is the beginning of the sockets' paths.
  int shell_port = 0;
  int control_port = 0;
  int stdin_port = 0;
  int iopub_port = 0;
  int hb_port = 0;
  std::string signature_scheme;
  std::string key;  // Without a key, messages are not signed.

  // The error says what is wrong with the text.
  static std::expected<ConnectionFile, std::string> parse(std::istream& text);

  // Returns the ZeroMQ address of one of the ports.
  std::string end_point(int port) const;
};

}  // namespace m31::jupyter
