// The kernelspec: how Jupyter finds the kernel. A folder `m31` with kernel.json, the logo and kernel.js (how Notebook 6 colours cells).
#pragma once

#include <expected>
#include <string>

namespace m31::jupyter {

struct Agents {                                   // the options of these names; empty: not given
  std::string connect, attach, slurm_options;
};

// PREFIX/share/jupyter/kernels; the user's own without a prefix, which Jupyter looks into.
std::string kernels_directory(const std::string& prefix);
// Writes or replaces the folder below `directory`; `executable` is this program. The folder, or what could not be done.
std::expected<std::string, std::string> install_kernelspec(const std::string& directory, const std::string& executable, const Agents& agents);

}  // namespace m31::jupyter
