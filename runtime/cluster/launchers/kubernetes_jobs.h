// KubernetesJobs: the shell's side of `k8s:N`. Each such address is one Job, with a pod for each agent. A process under
// a keeper creates, watches and deletes that Job (agent/kubernetes), and reports on its pods in frames.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "runtime/base/addresses/address.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/cluster/launchers/keeper.h"

namespace m31::runtime {

inline constexpr const char* kubernetes_job_flag = "--kubernetes-job";  // m31d --kubernetes-job PODS [OPTION..]

struct PodNews {
  enum class Kind : std::uint8_t { waits, runs, fails, was_lost, last = was_lost } kind = Kind::waits;
  std::string text{};                  // It is a phrase for the user, or the name of the pod that runs.
  std::vector<std::string> command{};  // If the pod runs, this command runs its further arguments there.
  std::uint32_t index = 0;
  auto fields() { return std::tie(kind, text, command, index); }
  bool operator==(const PodNews&) const = default;
};

class KubernetesJobs {
 public:
  using OnNews = std::function<void(const PodNews&)>;  // It may call `unwatch`.

  KubernetesJobs(EventLoop& loop, EndingKeepers& keepers) : loop_(loop), keepers_(keepers) {}
  KubernetesJobs(const KubernetesJobs&) = delete;

  // Creates the address's Job unless it exists. The loop then reports the state of its pod, and each change.
  void watch(const Address& address, OnNews on_news);
  void unwatch(const Address& address);
  // These say whether an agent has started in any pod of the address's Job.
  void note_entered(const Address& address);
  bool was_entered(const Address& address) const;

 private:
  struct Pod {
    PodNews state;
    std::string untold_loss;
    OnNews on_news;
  };
  struct Job {
    std::unique_ptr<Keeper> keeper;
    std::unique_ptr<FrameStream> news;  // It is null once the process has ended.
    SteadyTime may_start_at;
    std::vector<Pod> pods;
    bool was_entered = false;
  };
  void start(Job& job, const Address& address);
  static void take(Job& job, std::string_view frame);
  static void end(Job& job, const std::string& why);
  static void tell(Pod& pod);

  EventLoop& loop_;
  EndingKeepers& keepers_;
  std::map<std::tuple<std::vector<std::string>, std::size_t, std::size_t>, Job> jobs_;
};

}  // namespace m31::runtime
