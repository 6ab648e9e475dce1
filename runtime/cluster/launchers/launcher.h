// Launcher: a command whose standard input and output reach an agent on another machine: ssh, srun, kubectl, or
// that of an `exec:` address. It runs the script of bootstrap.h there, and gives that the files which it asks for.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "runtime/base/addresses/address.h"
#include "runtime/cluster/launchers/keeper.h"
#include "runtime/cluster/launchers/kubernetes_jobs.h"
#include "runtime/cluster/launchers/slurm_queue.h"

namespace m31::runtime {

class Launcher {
 public:
  // What the launchers of a process have in common. It outlives them.
  struct Shared {
    explicit Shared(EventLoop& of) : loop(of), slurm_queue(of) {}
    EventLoop& loop;
    EndingKeepers keepers;
    SlurmQueue slurm_queue;
    KubernetesJobs kubernetes_jobs{loop, keepers};
  };
  // The loop calls these.
  struct Handlers {
    // This is called once, with a socket to the agent. It may destroy the launcher.
    std::function<void(std::expected<Fd, std::string>)> finished;
    std::function<void(const std::string& why)> waits;
  };

  Launcher(Shared& shared, Address address, Handlers handlers)
      : shared_(shared), loop_(shared.loop), address_(std::move(address)), handlers_(std::move(handlers)) {}
  ~Launcher();
  Launcher(const Launcher&) = delete;

  std::expected<void, std::string> start();
  void read_errors();             // It does not wait, and may call `waits`.
  std::string last_error_line();  // The launcher or the agent has written it.

 private:
  std::expected<void, std::string> run(const Address& address);
  void on_pod_news(const PodNews& news);
  void give_up(std::string why);
  void end();
  void watch_socket(bool uploads);
  void probe();
  void end_probing();
  void read_requests();
  void upload();
  void on_error_line(const std::string& line);
  void finish();
  void fail();

  Shared& shared_;
  EventLoop& loop_;
  const Address address_;
  Handlers handlers_;
  std::optional<Keeper> keeper_;
  Fd socket_, errors_;
  std::size_t next_file_ = 0;
  off_t uploaded_bytes_ = 0;
  std::string output_, error_line_;
  std::vector<std::string> said_;  // These are the last lines of standard error.
  std::string pending_job_;
  std::string entered_pod_;
  bool is_probing_ = false;
  unsigned retries_ = 0, probes_ = 0;
  EventLoop::TimerId retry_timer_;
};

}  // namespace m31::runtime
