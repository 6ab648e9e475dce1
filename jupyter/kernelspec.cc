#include "jupyter/kernelspec.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <span>
#include <string_view>

#include <nlohmann/json.hpp>

namespace m31::jupyter {

struct SpecFile {
  std::string_view name, bytes;
};
std::span<const SpecFile> spec_files();           // share/jupyter, embedded: generated when CMake runs

std::string kernels_directory(const std::string& prefix) {
  if (!prefix.empty()) return prefix + "/share/jupyter/kernels";
  const auto set = [](const char* name) {
    const char* value = std::getenv(name);
    return value && *value ? std::string(value) : std::string();
  };
  if (const std::string data = set("JUPYTER_DATA_DIR"); !data.empty()) return data + "/kernels";
  if (const std::string data = set("XDG_DATA_HOME"); !data.empty()) return data + "/jupyter/kernels";
  return set("HOME") + "/.local/share/jupyter/kernels";
}

std::expected<std::string, std::string> install_kernelspec(const std::string& directory, const std::string& executable, const Agents& agents) {
  const std::filesystem::path folder = std::filesystem::path(directory) / (agents.attach.empty() ? "m31" : "m31-" + agents.attach);
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) return std::unexpected("cannot create " + folder.string() + ": " + error.message());
  std::vector<std::string> command = {executable, "-f", "{connection_file}"};
  if (!agents.connect.empty()) command.insert(command.end(), {"--connect", agents.connect});
  if (!agents.slurm_options.empty()) command.insert(command.end(), {"--slurm-args", agents.slurm_options});
  if (!agents.attach.empty()) command.insert(command.end(), {"--attach", agents.attach});
  const nlohmann::json spec = {{"argv", command},
                               {"display_name", agents.attach.empty() ? "M31" : "M31 (" + agents.attach + ")"},
                               {"language", "m31"},
                               {"interrupt_mode", "message"},
                               {"metadata", {{"debugger", false}}}};
  const auto write = [&](std::string_view name, std::string_view bytes) {
    std::ofstream file(folder / name, std::ios::binary | std::ios::trunc);
    file.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
    return static_cast<bool>(file.flush());
  };
  bool is_well = write("kernel.json", spec.dump(2) + "\n");
  for (const SpecFile& each : spec_files()) is_well = write(each.name, each.bytes) && is_well;
  if (!is_well) return std::unexpected("cannot write to " + folder.string());
  return folder.string();
}

}  // namespace m31::jupyter
