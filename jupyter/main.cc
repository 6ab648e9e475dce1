// m31-kernel: wires connection file, node, session and kernel. Jupyter starts it; a person installs it once.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "jupyter/cell_history.h"
#include "jupyter/comms.h"
#include "jupyter/kernel.h"
#include "jupyter/kernelspec.h"
#include "jupyter/publisher.h"
#include "jupyter/questions.h"
#include "jupyter/server.h"
#include "jupyter/wire.h"
#include "runtime/base/addresses/address.h"
#include "runtime/drivers/driver.h"
#include "runtime/sessions/remote/remote_session.h"
#include "runtime/cluster/wire/address_list.h"

namespace {

using namespace m31;

constexpr const char* usage =
    "usage: m31-kernel --install [OPTIONS]\n"
    "       m31-kernel -f FILE [OPTIONS]\n"
    "\n"
    "Options:\n"
    "  -h,--help           print this help message and exit\n"
    "  --version           print the version and exit\n"
    "  --install           register the kernel `m31` and its JupyterLab extension with Jupyter\n"
    "  --user              install for the current user only (the default)\n"
    "  --prefix DIR        install into DIR/share/jupyter\n"
    "  -f FILE             run the kernel with the connection file FILE; Jupyter passes this option\n"
    "  --connect AGENTS    also run work on these agents (default: $M31_CONSTELLATION)\n"
    "  --slurm-args TEXT   extra srun options for each agent started by slurm:N\n"
    "  --store STORE       the store that `fs` uses: local (the default), shared, or a directory\n"
    "  --attach NAME       run cells in the session NAME on the first agent; the kernel is installed as `m31-NAME`\n"
    "  --durable           save that session in its store if it is new, so that it survives a crash or a reboot\n";
constexpr std::size_t text_bytes_default = std::size_t{2} << 20;

int wrong(const std::string& what) {
  std::fprintf(stderr, "m31-kernel: %s\n%s", what.c_str(), usage);
  return 2;
}

// Takes each `--name VALUE` out of the options, and returns the values as lines.
std::string take_option(std::vector<std::string>& options, std::string_view name) {
  std::string values;
  for (auto found = std::ranges::find(options, name); options.end() - found >= 2; found = std::ranges::find(options, name)) {
    values += (values.empty() ? "" : "\n") + found[1];
    options.erase(found, found + 2);
  }
  return values;
}

int install(const std::vector<std::string>& options, jupyter::Agents agents) {
  // The kernel starts in the folder of each notebook, where a relative path would lead nowhere.
  if (agents.connect.starts_with('@') && !agents.connect.starts_with("@~/")) agents.connect = "@" + std::filesystem::absolute(agents.connect.substr(1)).string();
  if (!agents.store.empty() && agents.store != "local" && agents.store != "shared") agents.store = std::filesystem::absolute(agents.store).string();
  std::string prefix;
  for (std::size_t i = 0; i < options.size(); ++i) {
    if (options[i] == "--user") continue;
    if (options[i] != "--prefix" || i + 1 == options.size()) return wrong("--install takes --user or --prefix DIR");
    prefix = options[++i];
  }
  std::error_code ignored;
  const std::string executable = std::filesystem::read_symlink("/proc/self/exe", ignored).string();
  const auto folder = jupyter::install_kernelspec(jupyter::data_directory(prefix), executable, agents);
  if (!folder) {
    std::fprintf(stderr, "m31-kernel: %s\n", folder.error().c_str());
    return 1;
  }
  std::printf("installed the kernel %s in %s\n", folder->substr(folder->rfind('/') + 1).c_str(), folder->c_str());
  return 0;
}

int serve(const std::string& connection_file, const jupyter::Agents& agents) {
  runtime::prepare_process();
  auto wire = jupyter::Wire::open(connection_file);
  if (!wire) {
    std::fprintf(stderr, "m31-kernel: %s\n", wire.error().c_str());
    return 1;
  }
  const char* said = std::getenv("M31_CELL_TEXT_BYTES");
  const std::size_t text_bytes = said && std::atoll(said) > 0 ? static_cast<std::size_t>(std::atoll(said)) : text_bytes_default;
  jupyter::Publisher publisher(**wire, text_bytes, std::filesystem::absolute(connection_file).parent_path());
  jupyter::Questions questions(**wire);
  jupyter::Comms comms(publisher);
  auto history = std::make_unique<jupyter::CellHistory>(runtime::history_path());
  auto interpreter = std::make_unique<jupyter::Kernel>(publisher, questions, *history);
  jupyter::Kernel& kernel = *interpreter;
  auto server = std::make_unique<jupyter::Server>(**wire, kernel, publisher, questions, comms);
  const auto xkernel = jupyter::make_xkernel((*wire)->configuration(), std::move(server), std::move(interpreter), std::move(history));
  const auto run = [&](runtime::Session& session) {
    kernel.use(session);
    xkernel->start();
    return static_cast<jupyter::Server&>(xkernel->get_server()).exit_status();
  };

  runtime::NodeOptions node_options;
  if (const auto chosen = runtime::choose_agents(agents.connect, {}, node_options, agents.slurm_options); !chosen) return wrong(chosen.error());
  if (const auto chosen = runtime::choose_fetcher({}, node_options); !chosen) return wrong(chosen.error());
  runtime::choose_store(agents.store, node_options);
  node_options.is_durable = agents.is_durable;
  node_options.tell = [&](const std::string& line) { kernel.tell(line); };
  node_options.make_driver = [&](std::string_view name, runtime::Node&) -> std::unique_ptr<runtime::Driver> {
    if (name == "stdin") return questions.make_driver();
    if (name == "comm") return comms.make_driver();
    return nullptr;
  };
  runtime::SessionOptions session_options;
  session_options.interactive = session_options.abridges = true;
  session_options.title = "notebook";
  session_options.between_cells = [&](const runtime::Event& event) { kernel.on_late_event(event); };
  // The stream `stdin` of a notebook is empty: whoever wants a line asks for it.
  session_options.stdin_fd = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (!agents.attach.empty()) {
    const auto attached = runtime::attach_session(node_options, agents.attach, session_options);
    if (!attached) std::fprintf(stderr, "m31-kernel: %s\n", attached.error().c_str());
    return attached ? run(**attached) : 1;
  }
  const auto node = runtime::make_node(node_options);
  for (const std::string& problem : runtime::await_agents(*node).problems) kernel.tell("warning: " + problem);
  const auto session = runtime::Session::make(node, session_options);
  return run(*session);
}

}  // namespace

int main(int argc, char** argv) {
  std::vector<std::string> options(argv + 1, argv + argc);
  const bool has_connect = std::ranges::count(options, "--connect") > 0;
  jupyter::Agents agents{take_option(options, "--connect"), take_option(options, "--attach"), take_option(options, "--slurm-args"), take_option(options, "--store")};
  agents.is_durable = std::erase(options, "--durable") > 0;
  if (agents.is_durable && agents.attach.empty()) return wrong("--durable needs a session with a name: add `--attach NAME`");
  if (has_connect && runtime::is_blank_list(agents.connect)) {
    std::fprintf(stderr, "m31-kernel: %s\n", runtime::blank_list_warning);
    agents.connect.clear();
  }
  if (!agents.attach.empty() && !runtime::is_agent_name(agents.attach)) return wrong("--attach takes up to 64 letters, digits, `.`, `-` and `_`");
  if (options.empty()) return wrong("this program is started by Jupyter: run `m31-kernel --install` once to register it");
  if (options[0] == "--help" || options[0] == "-h") return std::fputs(usage, stdout), 0;
  if (options[0] == "--version") return std::printf("m31-kernel %s\n", M31_VERSION), 0;
  if (options[0] == "--install") return install({options.begin() + 1, options.end()}, agents);
  if (options[0] == "-f" && options.size() >= 2) return serve(options[1], agents);
  return wrong("unknown option " + options[0]);
}
