// The kernelspec: how Jupyter finds the kernel. A folder `m31` with kernel.json, the logo and kernel.js (how Notebook 6 colours cells).
// The extension for JupyterLab 4 and Notebook 7 is installed with it. Both are made from the files of share/jupyter.
#pragma once

#include <expected>
#include <string>

namespace m31::jupyter {

struct Agents {                                   // the options of these names; empty: not given
  std::string connect, attach, slurm_options, store;
  bool is_durable = false;
};

// PREFIX/share/jupyter; the user's own without a prefix, which Jupyter looks into.
std::string data_directory(const std::string& prefix);
// Writes or replaces the kernelspec and the extension below the data directory; `executable` is this program. Returns the folder of the
// kernelspec, or what could not be done.
std::expected<std::string, std::string> install_kernelspec(const std::string& directory, const std::string& executable, const Agents& agents);

}  // namespace m31::jupyter
