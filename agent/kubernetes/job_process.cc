#include "agent/kubernetes/job_process.h"

#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>

#include <algorithm>
#include <optional>
#include <set>

#include "agent/kubernetes/job_manifest.h"
#include "agent/kubernetes/kubectl.h"
#include "agent/kubernetes/pod_state.h"
#include "kernel/data/codec.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/base/processes/blocked_signals.h"

namespace m31::agent {
namespace {

using runtime::PodNews;
using Words = std::vector<std::string>;
using Answer = std::expected<std::string, std::string>;

constexpr std::chrono::seconds answer_limit{12}, deletion_limit{5};
constexpr std::uint64_t first_pause_ms = 1000, look_pause_ms_max = 8000, watch_ms_max = 600'000;
constexpr unsigned failed_watches_max = 5;
constexpr const char* role_advice = ": docs/operating/kubernetes.md has the Role that is needed";

// This clock goes on while the machine sleeps, as the cluster's does.
std::uint64_t now_ms() { return runtime::time_of(CLOCK_BOOTTIME) / 1'000'000; }

std::string with_advice(const std::string& complaint) {
  return is_refusal(complaint) && complaint.contains(" cannot ") ? complaint + role_advice : complaint;
}

class JobProcess {
 public:
  JobProcess(std::size_t pods, runtime::KubernetesOptions options) : options_(std::move(options)), slots_(pods) {
    const sigset_t signals = runtime::signal_set({SIGHUP, SIGINT, SIGTERM});
    ::sigprocmask(SIG_BLOCK, &signals, nullptr);
    signals_.reset(::signalfd(-1, &signals, SFD_CLOEXEC));
  }

  void run() {
    Answer done = prepare();
    if (done) done = create();
    while (done && await_work()) done = work();
    if (!done) fail_all(done.error());
    watcher_.reset();
    remove();
  }

 private:
  struct Slot {
    std::string pod;  // It is empty unless the index has a pod that has not ended.
    PodNews told;
    bool may_have_event = false;
  };

  Words command(const Words& more) const {
    Words words = options_.kubectl();
    words.insert(words.end(), more.begin(), more.end());
    return words;
  }
  Answer ask(const Words& more) const {
    return Kubectl(command(more)).finish(answer_limit, {STDIN_FILENO, signals_.get()});
  }
  Words set_deadline(std::uint64_t seconds) const {
    return {"patch",         "job",
            name_,           "--type=merge",
            "--output=json", fmt::format(R"(--patch={{"spec": {{"activeDeadlineSeconds": {}}}}})", seconds)};
  }

  void tell(std::size_t index, PodNews news) {
    news.index = static_cast<std::uint32_t>(index);
    if (std::exchange(slots_[index].told, news) != news) runtime::write_frame(STDOUT_FILENO, codec::encode(news));
  }
  void fail_all(const std::string& why) {
    for (std::size_t index = 0; index < slots_.size(); ++index) tell(index, {PodNews::Kind::fails, why});
  }

  Answer prepare() {
    // Inside a pod there is no context, and kubectl uses the pod's service account.
    if (options_.context.empty()) options_.context = ask({"config", "current-context"}).value_or("");
    if (options_.context.ends_with('\n')) options_.context.pop_back();
    if (options_.pod_file.empty()) return {};
    const Answer pod =
        ask({"patch", "--local", "--filename=" + options_.pod_file, "--type=merge", "--patch={}", "--output=json"});
    pod_ = pod.value_or("");
    return pod ? Answer() : std::unexpected("cannot read the file of --pod: " + pod.error());
  }

  // A plug-in for signing in prints what a person has to do, and waits for that.
  void show_sign_in(const std::string& request) {
    for (std::size_t index = 0; index < slots_.size(); ++index)
      tell(index, {PodNews::Kind::waits, "kubectl is waiting (" + request + ")"});
  }

  // Except for signing in, it cannot be interrupted, because the Job could then appear after the attempt to delete it.
  Answer create() {
    const std::string name = fmt::format("m31-{:010x}", runtime::random_word() >> 24);
    const Answer manifest = job_manifest(name, slots_.size(), options_, pod_);
    if (!manifest) return manifest;
    created_ms_ = renewed_ms_ = now_ms();
    const Answer job = Kubectl(command({"create", "--filename=-", "--output=json",
                                        pod_.empty() ? "--validate=ignore" : "--validate=strict"}),
                               *manifest)
                           .finish(answer_limit, {STDIN_FILENO, signals_.get()},
                                   [this](const std::string& request) { show_sign_in(request); });
    if (!job) return std::unexpected(with_advice(job.error()));
    name_ = name;
    if (const std::string in_namespace = state_of_job(*job).in_namespace; !in_namespace.empty())
      options_.in_namespace = in_namespace;
    for (Slot& slot : slots_) slot.pod.clear();
    watcher_.reset();
    watch_at_ms_ = renew_at_ms_ = 0;
    look_soon();
    return {};
  }

  void remove() const {
    if (name_.empty()) return;
    const Answer deleted =
        Kubectl(command({"delete", "job", name_, "--wait=false", "--ignore-not-found"})).finish(deletion_limit);
    if (!deleted && is_refusal(deleted.error())) std::ignore = Kubectl(command(set_deadline(1))).finish(deletion_limit);
  }

  // Returns false if the process is to end.
  bool await_work() const {
    std::vector<pollfd> all{{.fd = STDIN_FILENO, .events = POLLIN}, {.fd = signals_.get(), .events = POLLIN}};
    if (watcher_) std::ranges::copy(watcher_->watched(), std::back_inserter(all));
    const std::uint64_t due_ms = std::min({renew_at_ms_, look_at_ms_, watch_at_ms_});
    // The timeout of poll stands still while the machine sleeps.
    ::poll(all.data(), all.size(), static_cast<int>(std::min(due_ms - std::min(due_ms, now_ms()), look_pause_ms_max)));
    return all[0].revents == 0 && all[1].revents == 0;
  }

  Answer work() {
    Answer done;
    // A connection may die silently. With --request-timeout, kubectl would ignore the service account of its pod.
    if (now_ms() >= watch_at_ms_) {
      watcher_.emplace(command({"get", "pods", fmt::format("--selector={}={}", job_label, name_), "--watch",
                                "--output-watch-events", "--output=json"}));
      watch_at_ms_ = now_ms() + watch_ms_max;
    }
    if (watcher_) done = follow_pods(*watcher_);
    if (done && now_ms() >= renew_at_ms_) done = renew();
    if (done && now_ms() >= look_at_ms_) look_for_causes();
    return done;
  }

  Answer follow_pods(Kubectl& watcher) {
    const bool goes_on = watcher.read_some();
    while (const std::optional<std::string> event = take_object(watcher.output)) {
      has_watched_ = true;
      if (const auto pod = state_of_pod(*event); pod && pod->news.index < slots_.size()) take(*pod);
    }
    if (goes_on) return {};
    failed_watches_ = watcher.end() ? 0 : failed_watches_ + 1;
    const std::string complaint = watcher.complaint();
    watcher_.reset();
    watch_at_ms_ = now_ms() + first_pause_ms;
    // An API server that has just restarted may refuse for a moment.
    if (has_watched_) return {};
    if (is_refusal(complaint)) return std::unexpected(with_advice(complaint));
    return failed_watches_ < failed_watches_max ? Answer() : std::unexpected("cannot watch the pods: " + complaint);
  }

  void take(const PodState& pod) {
    const std::size_t index = pod.news.index;
    Slot& slot = slots_[index];
    if (ended_pods_.contains(pod.name)) return;
    if (pod.has_ended) {
      ended_pods_.insert(pod.name);
      if (!slot.pod.empty() && slot.pod != pod.name) return;
    }
    slot.pod = pod.has_ended ? "" : pod.name;
    slot.may_have_event = pod.may_have_event;
    PodNews news = pod.news;
    if (news.kind == PodNews::Kind::runs)
      news.command =
          command({"exec", "--stdin", "--quiet", pod.name, std::string("--container=") + agent_container, "--"});
    // The Job only replaces a pod once all of its containers have ended.
    if (pod.is_kept_running)
      if (const Answer deleted = ask({"delete", "pod", pod.name, "--wait=false", "--ignore-not-found"}); !deleted)
        news = {PodNews::Kind::fails, news.text + ", and its other containers keep it from being replaced (" +
                                          with_advice(deleted.error()) + ")"};
    tell(index, std::move(news));
    if (pod.has_ended) renew_at_ms_ = std::min(renew_at_ms_, now_ms() + first_pause_ms);  // The Job may be gone too.
    if (pod.has_ended || pod.may_have_event) look_soon();
  }

  Answer renew() {
    const std::uint64_t asked_ms = now_ms(), lease_ms = options_.lease_s * 1000;
    const Answer job = ask(set_deadline((asked_ms - created_ms_) / 1000 + options_.lease_s));
    renew_at_ms_ = now_ms() + (job ? lease_ms / 3 : 2 * first_pause_ms);
    if (job ? !state_of_job(*job).has_ended : !job.error().contains("(NotFound)")) {
      if (job) renewed_ms_ = asked_ms;
      has_renewed_ |= job.has_value();
      return has_renewed_ || job || !is_refusal(job.error()) ? Answer() : std::unexpected(with_advice(job.error()));
    }
    if (now_ms() + first_pause_ms >= renewed_ms_ + lease_ms) return create();
    // Whoever has deleted the Job does not want another. The process stays, so that the shell starts none.
    fail_all("the Job " + name_ + " was deleted");
    watcher_.reset();
    renew_at_ms_ = watch_at_ms_ = look_at_ms_ = UINT64_MAX;
    return {};
  }

  void look_soon() {
    look_pause_ms_ = first_pause_ms;
    look_at_ms_ = std::min(look_at_ms_, now_ms() + 2 * first_pause_ms);
  }

  Answer latest_warning(const std::string& about) const {
    const Answer events =
        ask({"get", "events", "--field-selector=type=Warning,involvedObject.name=" + about, "--output=json"});
    return events ? latest_message(*events) : events;
  }

  void look_for_causes() {
    const auto lacks_pod = [](const Slot& slot) { return slot.pod.empty(); };
    const auto starting = std::ranges::find_if(slots_, &Slot::may_have_event);
    const bool any_lacks_pod = std::ranges::any_of(slots_, lacks_pod);
    const Answer of_job = any_lacks_pod ? latest_warning(name_) : Answer();
    const Answer of_pod = starting != slots_.end() ? latest_warning(starting->pod) : Answer();
    for (std::size_t index = 0; index < slots_.size(); ++index) {
      const Slot& slot = slots_[index];
      // A pod that was lost is replaced after a delay, during which an old refusal says nothing.
      const bool is_awaited = lacks_pod(slot) && slot.told.kind != PodNews::Kind::was_lost;
      if (is_awaited && of_job && !of_job->empty())
        tell(index, {PodNews::Kind::fails,
                     "the cluster refuses a pod (" +
                         of_job->substr(of_job->contains("forbidden: ") ? of_job->find("forbidden: ") : 0) + ")"});
      else if (is_awaited && !of_job)
        tell(index, {PodNews::Kind::waits, "the cluster has not created its pod, and the reason is not known (" +
                                               with_advice(of_job.error()) + ")"});
      else if (slot.may_have_event && of_pod && !of_pod->empty())
        tell(index, {PodNews::Kind::waits, "the pod is starting (" + *of_pod + ")"});
    }
    look_pause_ms_ = std::min(2 * look_pause_ms_, look_pause_ms_max);
    look_at_ms_ = any_lacks_pod || starting != slots_.end() ? now_ms() + look_pause_ms_ : UINT64_MAX;
  }

  runtime::KubernetesOptions options_;
  std::vector<Slot> slots_;
  runtime::Fd signals_;
  std::string name_, pod_;
  std::optional<Kubectl> watcher_;
  std::set<std::string> ended_pods_;
  std::uint64_t created_ms_ = 0, renewed_ms_ = 0, look_pause_ms_ = 0;
  std::uint64_t watch_at_ms_ = 0, renew_at_ms_ = 0, look_at_ms_ = UINT64_MAX;
  unsigned failed_watches_ = 0;
  bool has_watched_ = false, has_renewed_ = false;
};

}  // namespace

void kubernetes_job_main(char** arguments) {
  ::prctl(PR_SET_NAME, "m31d-k8s-job");
  std::signal(SIGPIPE, SIG_IGN);
  Words words;
  for (char** each = arguments + 1; *each; ++each) words.emplace_back(*each);
  auto options = runtime::KubernetesOptions::parse(words);
  if (options) JobProcess(std::strtoul(arguments[0], nullptr, 10), std::move(*options)).run();
  ::_exit(options ? 0 : 2);
}

}  // namespace m31::agent
