#include "jupyter/connection_file.h"

#include <istream>
#include <nlohmann/json.hpp>

namespace m31::jupyter {

std::expected<ConnectionFile, std::string> ConnectionFile::parse(std::istream& text) try {
  const nlohmann::json fields = nlohmann::json::parse(text);
  return ConnectionFile{.transport = fields.at("transport"),
                        .ip = fields.at("ip"),
                        .shell_port = fields.at("shell_port"),
                        .control_port = fields.at("control_port"),
                        .stdin_port = fields.at("stdin_port"),
                        .iopub_port = fields.at("iopub_port"),
                        .hb_port = fields.at("hb_port"),
                        .signature_scheme = fields.value("signature_scheme", "hmac-sha256"),
                        .key = fields.value("key", "")};
} catch (const nlohmann::json::exception& error) {
  return std::unexpected(error.what());
}

std::string ConnectionFile::end_point(int port) const {
  return transport + "://" + ip + (transport == "tcp" ? ":" : "-") + std::to_string(port);
}

}  // namespace m31::jupyter
