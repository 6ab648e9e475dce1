// Reads the connection file, in which Jupyter specifies where a kernel listens and how it signs its messages.
#pragma once

#include <expected>
#include <iosfwd>
#include <string>
#include <xeus/xkernel_configuration.hpp>

namespace m31::jupyter {

// The error describes what is wrong with the file.
std::expected<xeus::xconfiguration, std::string> read_connection_file(std::istream& text);

// Returns the ZeroMQ address of one of the ports.
std::string end_point(const xeus::xconfiguration& config, const std::string& port);

}  // namespace m31::jupyter
