#include "jupyter/connection_file.h"

#include <istream>
#include <nlohmann/json.hpp>

namespace m31::jupyter {

// xeus::load_configuration is not used, because it discards the key of a file that names no signature scheme. The
// kernel would then run unsigned requests. Its errors also do not name a missing field.
std::expected<xeus::xconfiguration, std::string> read_connection_file(std::istream& text) try {
  const nlohmann::json fields = nlohmann::json::parse(text);
  const auto port = [&](const char* name) { return std::to_string(fields.at(name).get<int>()); };
  return xeus::xconfiguration{.m_transport = fields.at("transport"),
                              .m_ip = fields.at("ip"),
                              .m_control_port = port("control_port"),
                              .m_shell_port = port("shell_port"),
                              .m_stdin_port = port("stdin_port"),
                              .m_iopub_port = port("iopub_port"),
                              .m_hb_port = port("hb_port"),
                              .m_signature_scheme = fields.value("signature_scheme", "hmac-sha256"),
                              .m_key = fields.value("key", "")};
} catch (const nlohmann::json::exception& error) {
  return std::unexpected(error.what());
}

std::string end_point(const xeus::xconfiguration& config, const std::string& port) {
  return config.m_transport + "://" + config.m_ip + (config.m_transport == "tcp" ? ":" : "-") + port;
}

}  // namespace m31::jupyter
