#include "runtime/cluster/launchers/launch_command.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include "runtime/base/addresses/command_words.h"
#include "runtime/cluster/launchers/slurm_step.h"
#include "runtime/drivers/environment_variables.h"

namespace m31::runtime {
namespace {

using Words = std::vector<std::string>;

constexpr std::chrono::seconds usual_time_to_end{2}, srun_time_to_end{10};
// This is set in a job that exists for one agent only. Further agents that are launched from there need jobs of their
// own.
constexpr const char* own_job_variable = "M31_OWN_JOB";

void append(Words& words, const Words& more) { words.insert(words.end(), more.begin(), more.end()); }

// An option on the command line would override the user's configuration, which `ssh -G` prints without connecting.
constexpr const char* run_ssh_with_timeout = R"sh(
command -v ssh >/dev/null || { echo "cannot run ssh: No such file or directory" >&2; exit 127; }
case $(eval "${M31_SSH:-ssh}" -G '"$@"' </dev/null 2>&1) in
  *"connecttimeout "[0-9]*) ;;
  *) set -- -o ConnectTimeout=10 "$@" ;;
esac
eval "exec ${M31_SSH:-ssh}" '"$@"')sh";
constexpr const char* run_other_than_ssh = R"(eval "exec $M31_SSH" -o ConnectTimeout=10 '"$@"')";

KeptCommand ssh_command(const Address& address, const std::string& script) {
  const char* const replacement = std::getenv("M31_SSH");
  const std::string_view command = replacement && *replacement ? replacement : "ssh";
  const std::string_view program = command.substr(0, command.find(' '));
  Words words{"/bin/sh", "-c",
              program == "ssh" || program == "/usr/bin/ssh" ? run_ssh_with_timeout : run_other_than_ssh, "sh", "-T"};
  // As a master, this ssh would take the user's other connections down with it.
  for (const char* option : {"BatchMode=yes", "ClearAllForwardings=yes", "ControlMaster=no", "RemoteCommand=none"})
    append(words, {"-o", option});
  if (address.port != 0) append(words, {"-p", std::to_string(address.port)});
  append(words, {"--", address.host, "sh -c '" + script + "'"});
  return {words, launcher_environment(), usual_time_to_end};
}

// srun reads these variables as options. They describe the enclosing step, or would alter the agent's input and output.
bool misleads_srun(const std::string& setting) {
  constexpr std::array prefixes = {"SLURM_CPU_BIND",   "SLURM_MEM_BIND",    "SLURM_NTASKS_PER_NODE=", "SLURM_LABELIO=",
                                   "SLURM_STDINMODE=", "SLURM_STDOUTMODE=", "SLURM_STDERRMODE="};
  return std::ranges::any_of(prefixes, [&](const char* prefix) { return setting.starts_with(prefix); });
}

KeptCommand srun_command(const Address& address, std::string script) {
  const bool is_step = std::getenv("SLURM_JOB_ID") && !std::getenv(own_job_variable);
  KeptCommand command{is_step ? step_program(address) : Words{"srun"}, launcher_environment(), srun_time_to_end};
  std::erase_if(command.environment, misleads_srun);
  if (std::getenv(own_job_variable)) {
    std::erase_if(command.environment, [](const std::string& setting) {
      return (setting.starts_with("SLURM") && !setting.starts_with("SLURM_CONF")) || setting.starts_with("SRUN_");
    });
  } else if (!is_step) {
    // The script sets it, because `--export` may keep the environment of srun from the job.
    script = "export " + std::string(own_job_variable) + "=1; " + script;
  }
  // Without -u, output waits for a line end.
  append(command.words, {"-u", "--nodes=1", "--ntasks=1", "--job-name=m31"});
  if (is_step) append(command.words, step_options(address));
  append(command.words, address.words);
  // With `--export=NONE` there is no PATH in which to find the shell.
  append(command.words, {"/bin/sh", "-c", script});
  return command;
}

std::string explain_srun(const Words& said) {
  const auto cause = std::ranges::find_if(said, [](const std::string& line) {
    return !line.starts_with("srun: job ") && !line.starts_with("srun: warning") && !line.starts_with("srun: Warning");
  });
  if (cause == said.end()) return "srun ended before the agent started: check the state of its job with `sacct`";
  if (cause->starts_with(cannot_run)) return *cause + ": run m31sh on a login node of the cluster";
  return *cause + ": compare --slurm-args with what `sinfo` lists";
}

// Commands such as kubectl and srun add a line of their own when the program that they ran has failed.
bool reports_exit_status(const std::string& line) {
  constexpr std::array signs = {"exit code", "exit status", "exited with"};
  return std::ranges::any_of(signs, [&](const char* sign) { return line.contains(sign); });
}

}  // namespace

Words launcher_environment() { return inherited_environment(); }

KeptCommand launch_command(const Address& address, const std::vector<AgentFile>& files) {
  const std::string script =
      bootstrap_script(files, address.kind == Address::Kind::exec || address.kind == Address::Kind::k8s);
  if (address.kind == Address::Kind::ssh) return ssh_command(address, script);
  if (address.kind == Address::Kind::slurm) return srun_command(address, script);
  Words words = address.words;
  const std::string await_shell =
      R"(while read -r l || exit 1; [ -z "$l" ]; do echo )" + std::string(script_is_listening) + "; done; ";
  append(words, {"sh", "-c", await_shell + script});
  return {words, launcher_environment(), usual_time_to_end};
}

std::string last_complaint(const Words& said) {
  if (said.empty()) return {};
  const auto cause = std::find_if_not(said.rbegin(), said.rend(), reports_exit_status);
  return cause == said.rbegin() || cause == said.rend() ? said.back() : *cause + "; " + said.back();
}

std::string explain_failed_launch(const Address& address, const Words& said) {
  if (address.kind == Address::Kind::slurm) return explain_srun(said);
  const bool is_ssh = address.kind == Address::Kind::ssh;
  const std::string last = !said.empty() ? last_complaint(said) : is_ssh ? "ssh ended" : "its command ended";
  if (last.starts_with(cannot_run))
    return last + (is_ssh ? ": install openssh-client" : ": install it, or give its full path");
  if (address.kind == Address::Kind::k8s)
    return last + (last.contains("(Forbidden)") ? ": docs/operating/kubernetes.md has the Role that is needed"
                                                : ": see what docs/operating/machines.md requires of a host");
  if (!is_ssh)
    return last + " (`" + printable(quoted_words(address.words)) + " sh -c cat` has to copy its input to its output)";
  const std::string port = address.port != 0 ? "-p " + std::to_string(address.port) + " " : "";
  return last + " (`ssh " + port + address.host + " true` has to work without prompting)";
}

// A status above 128 means that the pod was stopped meanwhile. An API server that has just restarted refuses everything
// until it has read the roles.
bool may_reach_pod_later(const Words& said, bool had_the_right) {
  return std::ranges::none_of(said, [&](const std::string& line) {
    const bool has_failed_there =
        line.contains("terminated with exit code") && !line.ends_with(" 137") && !line.ends_with(" 143");
    return has_failed_there || (line.contains("(Forbidden)") && !had_the_right) || line.starts_with(cannot_run);
  });
}

bool was_turned_away(const Words& said) {
  const auto mentions = [&](std::string_view sign) {
    return std::ranges::any_of(said, [&](const std::string& line) { return line.contains(sign); });
  };
  // A jump host that refuses the login, or cannot reach the host, closes the connection at the same point.
  return mentions("kex_exchange_identification") && !mentions("denied") && !mentions("failed");
}

}  // namespace m31::runtime
