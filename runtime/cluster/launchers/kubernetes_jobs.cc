#include "runtime/cluster/launchers/kubernetes_jobs.h"

#include "kernel/data/codec.h"
#include "runtime/base/processes/beside.h"
#include "runtime/cluster/launchers/launch_command.h"

namespace m31::runtime {
namespace {

// The process may have to finish creating the Job before it can delete it.
constexpr std::chrono::seconds time_to_delete_job{25}, between_attempts{20};
constexpr std::size_t news_bytes_max = std::size_t{64} << 10;

auto key_of_job(const Address& address) { return std::tuple(address.words, address.first_of_job, address.job_shares); }

}  // namespace

void KubernetesJobs::watch(const Address& address, OnNews on_news) {
  Job& job = jobs_[key_of_job(address)];
  job.pods.resize(address.job_shares);
  if (!job.news && std::chrono::steady_clock::now() >= job.may_start_at) start(job, address);
  Pod& pod = job.pods.at(address.index_in_job);
  pod.on_news = std::move(on_news);
  loop_.post([&pod] { tell(pod); });
}

void KubernetesJobs::unwatch(const Address& address) {
  if (const auto job = jobs_.find(key_of_job(address)); job != jobs_.end())
    job->second.pods.at(address.index_in_job).on_news = nullptr;
}

void KubernetesJobs::note_entered(const Address& address) { jobs_.at(key_of_job(address)).was_entered = true; }

bool KubernetesJobs::was_entered(const Address& address) const { return jobs_.at(key_of_job(address)).was_entered; }

void KubernetesJobs::start(Job& job, const Address& address) {
  for (Pod& pod : job.pods) pod.state = {};
  KeptCommand command{{beside_executable("m31d"), kubernetes_job_flag, std::to_string(job.pods.size())},
                      launcher_environment(),
                      time_to_delete_job};
  command.words.insert(command.words.end(), address.words.begin(), address.words.end());
  SocketPair data = make_socket_pair();
  const SocketPair errors = make_socket_pair();
  if (!data.ours.is_open() || !errors.ours.is_open()) return end(job, system_message(errno));
  job.keeper = std::make_unique<Keeper>(keepers_);
  if (const auto started = job.keeper->start(command, data.theirs, errors); !started) return end(job, started.error());
  job.news = std::make_unique<FrameStream>(
      loop_, std::move(data.ours), Fd(), news_bytes_max,
      FrameStream::Handlers{[&job](std::string_view frame) { take(job, frame); },
                            [&job](const std::string&) { end(job, "the process that watches its Job has ended"); }});
}

void KubernetesJobs::take(Job& job, std::string_view frame) {
  const std::optional<PodNews> news = codec::decode<PodNews>(frame);
  if (!news || news->index >= job.pods.size()) return;
  Pod& pod = job.pods[news->index];
  const bool is_loss = news->kind == PodNews::Kind::was_lost;
  if (is_loss) pod.untold_loss = news->text;
  pod.state = is_loss ? PodNews{.text = "the cluster is replacing its pod"} : *news;
  tell(pod);
}

void KubernetesJobs::end(Job& job, const std::string& why) {
  job.news.reset();
  job.keeper.reset();
  job.may_start_at = deadline_after(between_attempts);
  for (Pod& pod : job.pods) {
    if (pod.state.kind == PodNews::Kind::fails) continue;
    pod.state = {PodNews::Kind::fails, why};
    tell(pod);
  }
}

// The handler is copied, because it may replace itself.
void KubernetesJobs::tell(Pod& pod) {
  if (pod.on_news && !pod.untold_loss.empty())
    OnNews(pod.on_news)({PodNews::Kind::was_lost, std::exchange(pod.untold_loss, {})});
  if (pod.on_news) OnNews(pod.on_news)(PodNews(pod.state));
}

}  // namespace m31::runtime
