#include "jupyter/kernelspec.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <span>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

namespace m31::jupyter {

struct SpecFile {
  std::string_view name, bytes;
};
std::span<const SpecFile> spec_files();           // share/jupyter, embedded: generated when CMake runs

namespace {

// Returns the files that are directly in a folder of share/jupyter, such as "lab/", named without that folder.
std::vector<SpecFile> files_in(std::string_view folder) {
  std::vector<SpecFile> files;
  for (const SpecFile& each : spec_files())
    if (each.name.starts_with(folder) && !each.name.substr(folder.size()).contains('/')) files.push_back({each.name.substr(folder.size()), each.bytes});
  return files;
}

std::expected<void, std::string> write_folder(const std::filesystem::path& folder, std::span<const SpecFile> files) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) return std::unexpected("cannot create " + folder.string() + ": " + error.message());
  for (const SpecFile& each : files) {
    std::ofstream file(folder / each.name, std::ios::binary | std::ios::trunc);
    file.write(each.bytes.data(), static_cast<std::streamsize>(each.bytes.size()));
    if (!file.flush()) return std::unexpected("cannot write to " + folder.string());
  }
  return {};
}

std::expected<void, std::string> install_lab_extension(const std::filesystem::path& directory) {
  constexpr const char* name = "jupyterlab-m31";   // share/jupyter/lab/remoteEntry.js registers itself under this name
  std::vector<SpecFile> files = files_in("lab/");
  for (const SpecFile& each : files_in(""))
    if (each.name == "mode.js") files.push_back(each);
  // Browsers cache the files, so their addresses have to change with their contents.
  std::size_t digest = 0;
  for (const SpecFile& each : files) digest = digest * 31 + std::hash<std::string_view>()(each.bytes);
  const nlohmann::json entry = {{"load", "remoteEntry.js?v=" + std::to_string(digest)}, {"extension", "./extension"}};
  const nlohmann::json package = {{"name", name},
                                  {"version", M31_VERSION},
                                  {"description", "Highlighting, indentation and plots for M31"},
                                  {"license", "Apache-2.0"},
                                  {"jupyterlab", {{"extension", true}, {"_build", entry}}}};
  const std::string package_text = package.dump(2) + "\n";
  files.push_back({"package.json", package_text});
  return write_folder(directory / "labextensions" / name, files);
}

}  // namespace

std::string data_directory(const std::string& prefix) {
  if (!prefix.empty()) return prefix + "/share/jupyter";
  const auto set = [](const char* name) {
    const char* value = std::getenv(name);
    return value && *value ? std::string(value) : std::string();
  };
  if (const std::string data = set("JUPYTER_DATA_DIR"); !data.empty()) return data;
  if (const std::string data = set("XDG_DATA_HOME"); !data.empty()) return data + "/jupyter";
  return set("HOME") + "/.local/share/jupyter";
}

std::expected<std::string, std::string> install_kernelspec(const std::string& directory, const std::string& executable, const Agents& agents) {
  const std::filesystem::path folder = std::filesystem::path(directory) / "kernels" / (agents.attach.empty() ? "m31" : "m31-" + agents.attach);
  std::vector<std::string> command = {executable, "-f", "{connection_file}"};
  if (!agents.connect.empty()) command.insert(command.end(), {"--connect", agents.connect});
  if (!agents.slurm_options.empty()) command.insert(command.end(), {"--slurm-args", agents.slurm_options});
  if (!agents.store.empty()) command.insert(command.end(), {"--store", agents.store});
  if (!agents.attach.empty()) command.insert(command.end(), {"--attach", agents.attach});
  if (agents.is_durable) command.emplace_back("--durable");
  const nlohmann::json spec = {{"argv", command},
                               {"display_name", agents.attach.empty() ? "M31" : "M31 (" + agents.attach + ")"},
                               {"language", "m31"},
                               {"interrupt_mode", "message"},
                               {"metadata", {{"debugger", false}}}};
  const std::string spec_text = spec.dump(2) + "\n";
  std::vector<SpecFile> files = files_in("");
  files.push_back({"kernel.json", spec_text});
  if (const auto written = write_folder(folder, files); !written) return std::unexpected(written.error());
  if (const auto written = install_lab_extension(directory); !written) return std::unexpected(written.error());
  return folder.string();
}

}  // namespace m31::jupyter
