#include "runtime/cluster/launchers/slurm_step.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>
#include <optional>
#include <ranges>
#include <string_view>

namespace m31::runtime {
namespace {

constexpr std::size_t job_nodes_max = 65536;

struct StepPlace {
  std::size_t node = 0, cores = 0;
  std::size_t sharing = 0, earlier = 0;  // So many agents use that node, and so many of them precede this one.
};

// By default a step takes all GPUs of its node, and the next one waits. No variable has the `--gres` of salloc, so this
// asks squeue. The arguments are `sharing`, or 0 if that is unknown, `earlier`, and the node if one is chosen.
constexpr const char* run_srun_with_gpus = R"sh(
command -v srun >/dev/null || { echo "cannot run srun: No such file or directory" >&2; exit 127; }
sharing=$1 earlier=$2 node=$3; shift 3
gres=$(squeue -h -j "$SLURM_JOB_ID" -o %b 2>/dev/null </dev/null)
[ -z "$SLURM_GPUS" ] || { [ "$SLURM_JOB_NUM_NODES" = 1 ] && gres=gpu:$SLURM_GPUS || gres=gpu; }
case $gres in *gpu*) ;; *) exec srun "$@" ;; esac
unset SLURM_GPUS SLURM_GPUS_PER_NODE
gres=${gres#gres?}; count=${gres##*[:=]}; share=--overlap
case $gres in *,*) count=0 ;; esac
[ "$sharing" -gt 1 ] && [ "$count" -ge "$sharing" ] 2>/dev/null &&
  share=--gres=${gres%[:=]*}:$((count / sharing + (earlier < count % sharing)))
exec srun "$share" ${node:+"--relative=$node"} "$@")sh";

// Returns 0 if `text` does not start with a number.
std::size_t leading_number(std::string_view text) {
  std::size_t number = 0;
  std::from_chars(text.begin(), text.end(), number);
  return number;
}

std::string_view slurm_variable(const char* name) {
  const char* const value = std::getenv(name);
  return value ? value : "";
}

// Slurm writes the cores of three nodes as in "4(x2),8".
std::vector<std::size_t> cores_of_job_nodes() {
  std::vector<std::size_t> cores;
  for (const auto& part : std::views::split(slurm_variable("SLURM_JOB_CPUS_PER_NODE"), ',')) {
    const std::string_view group(part.begin(), part.end());
    const std::size_t repeat = group.find("(x");
    const std::size_t count = repeat == std::string_view::npos ? 1 : leading_number(group.substr(repeat + 2));
    cores.insert(cores.end(), std::min(count, job_nodes_max - cores.size()), leading_number(group));
  }
  return cores;
}

// Assigns agents to the nodes in turn, and returns the node of each. The result is shorter if not all agents fit.
std::vector<std::size_t> assign_nodes(std::vector<std::size_t> free_cores, std::size_t agents, std::size_t cores_each) {
  std::vector<std::size_t> nodes;
  const auto has_room = [&](std::size_t cores) { return cores >= cores_each; };
  while (nodes.size() < agents && std::ranges::any_of(free_cores, has_room))
    for (std::size_t node = 0; node < free_cores.size() && nodes.size() < agents; ++node) {
      if (!has_room(free_cores[node])) continue;
      free_cores[node] -= cores_each;
      nodes.push_back(node);
    }
  return nodes;
}

std::size_t cores_of_task() { return std::max<std::size_t>(leading_number(slurm_variable("SLURM_CPUS_PER_TASK")), 1); }

// A job may have more cores than tasks, as with `--exclusive`. With one of these variables, it has chosen the size of
// its tasks, or may not use all the hardware threads that it holds.
bool divides_all_cores(const Address& address) {
  constexpr std::array variables = {"SLURM_CPUS_PER_TASK", "SLURM_THREADS_PER_CORE", "SLURM_HINT"};
  return address.job_shares > 0 && std::ranges::all_of(variables, &std::string_view::empty, slurm_variable);
}

// Each launcher computes the same assignment, and takes the place of its own agent from it.
std::optional<StepPlace> place_of_agent(const Address& address, std::size_t cores_per_task) {
  const std::size_t number = leading_number(std::string_view(address.host).substr(address.host.find('-') + 1));
  const std::vector<std::size_t> cores = cores_of_job_nodes();
  const bool divides = divides_all_cores(address);
  const auto nodes = assign_nodes(cores, std::max(number, address.job_shares), divides ? 1 : cores_per_task);
  if (number == 0 || number > nodes.size()) return std::nullopt;
  const std::size_t node = nodes[number - 1];
  const auto sharing = static_cast<std::size_t>(std::ranges::count(nodes, node));
  const auto earlier = static_cast<std::size_t>(std::ranges::count(nodes | std::views::take(number - 1), node));
  const std::size_t share = cores[node] / sharing + (earlier < cores[node] % sharing ? 1 : 0);
  return StepPlace{node, divides ? share : cores_per_task, sharing, earlier};
}

// A node chosen here could contradict such an option, or lack what it asks for.
bool affects_placement(const std::string& option) {
  constexpr std::array prefixes = {"-w",         "-x",        "-r",     "-c",     "-C",     "-G",    "--nodelist",
                                   "--nodefile", "--exclude", "--rela", "--cpus", "--cons", "--gpu", "--gres"};
  return std::ranges::any_of(prefixes, [&](const char* prefix) { return option.starts_with(prefix); });
}

}  // namespace

std::vector<std::string> step_options(const Address& address) {
  const std::size_t cores_per_task = cores_of_task();
  const bool is_in_step = !slurm_variable("SLURM_STEP_ID").empty();
  // Slurm spreads steps over the nodes by itself only if they are of one size and do not overlap.
  const bool chooses_node =
      (is_in_step || divides_all_cores(address)) && std::ranges::none_of(address.words, affects_placement);
  const auto place = chooses_node ? place_of_agent(address, cores_per_task) : std::nullopt;

  // By default a step takes all the cores and memory that the job has on its node, and the next one waits.
  std::vector<std::string> options{"--exact",
                                   "--cpus-per-task=" + std::to_string(place ? place->cores : cores_per_task)};
  if (std::getenv("SLURM_MEM_PER_NODE")) options.emplace_back("--mem=0");
  if (place) options.push_back("--relative=" + std::to_string(place->node));
  // The step of this process, such as `srun --pty bash`, holds the job's cores until it ends.
  if (is_in_step) options.emplace_back("--overlap");
  // Steps inherit `sbatch --export=NONE`, which would leave the agent without PATH and HOME.
  if (std::getenv("SLURM_EXPORT_ENV")) options.emplace_back("--export=ALL");
  return options;
}

std::vector<std::string> step_program(const Address& address) {
  const auto names_gpus = [](const std::string& option) {
    return option.starts_with("-G") || option.starts_with("--gpu") || option.starts_with("--gres");
  };
  if (!slurm_variable("SLURM_STEP_ID").empty() || !slurm_variable("SLURM_GPUS_PER_TASK").empty() ||
      std::ranges::any_of(address.words, names_gpus))
    return {"srun"};
  const auto place =
      std::ranges::none_of(address.words, affects_placement) ? place_of_agent(address, cores_of_task()) : std::nullopt;
  if (!place) return {"/bin/sh", "-c", run_srun_with_gpus, "sh", "0", "0", ""};
  return {"/bin/sh",
          "-c",
          run_srun_with_gpus,
          "sh",
          std::to_string(address.job_shares > 0 ? place->sharing : 0),
          std::to_string(place->earlier),
          std::to_string(place->node)};
}

}  // namespace m31::runtime
