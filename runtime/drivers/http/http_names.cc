#include "runtime/drivers/http/http_names.h"

#include <netdb.h>

#include <algorithm>
#include <deque>
#include <mutex>
#include <vector>

namespace m31::runtime {

namespace {

constexpr std::size_t names_kept_max = 1000;

HostNames::Found look_up(const std::string& host) {
  HostNames::Found found;
  addrinfo hints{}, *all = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (const int failed = ::getaddrinfo(host.c_str(), nullptr, &hints, &all); failed != 0) {
    found.why = ::gai_strerror(failed);
    return found;
  }
  for (const addrinfo* each = all; each; each = each->ai_next) {
    char text[NI_MAXHOST];
    if (::getnameinfo(each->ai_addr, each->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST) != 0) continue;
    if (!found.addresses.empty()) found.addresses += ',';
    found.addresses += each->ai_family == AF_INET6 ? "[" + std::string(text) + "]" : std::string(text);
  }
  ::freeaddrinfo(all);
  if (!found.addresses.empty()) found.outcome = HostNames::Found::Outcome::found;
  return found;
}

}  // namespace

struct HostNames::Work {
  std::mutex mutex;            // guards all below
  HostNames* names = nullptr;  // null: nobody wants to know any more
  std::deque<std::string> hosts;
  unsigned threads = 0;
};

struct HostNames::Asked {
  std::vector<NativeFibril*> waiting;
  bool is_known = false;
  Found found;
  SteadyTime until;  // good for so long
};

HostNames::HostNames(IoThread& io) : io_(io), work_(std::make_shared<Work>()) { work_->names = this; }

HostNames::~HostNames() {
  const std::lock_guard lock(work_->mutex);
  work_->names = nullptr;
  work_->hosts.clear();
}

HostNames::Found HostNames::find(NativeFibril& self, const std::string& host, SteadyTime deadline) {
  const SteadyTime now = std::chrono::steady_clock::now();
  std::shared_ptr<Asked>& known = steal_pending_[host];
  if (known && known->is_known && known->until <= now) known = nullptr;
  if (!known) {
    known = std::make_shared<Asked>();
    const std::lock_guard lock(work_->mutex);
    work_->hosts.push_back(host);
    if (work_->threads < threads_max) {
      ++work_->threads;
      start_quiet_thread([work = work_] {
        std::unique_lock held(work->mutex);
        while (!work->hosts.empty()) {
          const std::string wanted = std::move(work->hosts.front());
          work->hosts.pop_front();
          held.unlock();
          Found found = look_up(wanted);
          held.lock();
          if (HostNames* names = work->names)
            names->io_.post(
                [names, wanted, found = std::move(found)]() mutable { names->finish(wanted, std::move(found)); });
        }
        --work->threads;
      }).detach();
    }
  }
  const std::shared_ptr<Asked> asked = known;  // the table may change while this one waits
  Wake wake = Wake::ready;
  if (!asked->is_known) asked->waiting.push_back(&self);
  while (!asked->is_known && wake == Wake::ready) wake = self.park(deadline);
  if (asked->is_known) return asked->found;
  std::erase(asked->waiting, &self);
  if (asked->waiting.empty()) {  // nobody wants to know: it need not be looked up, if that has not begun
    const std::lock_guard lock(work_->mutex);
    if (std::erase(work_->hosts, host) > 0) steal_pending_.erase(host);
  }
  return {wake == Wake::cancelled ? Found::Outcome::cancelled : Found::Outcome::timed_out, {}, {}};
}

// On the I/O thread. What is not found is asked anew the next time.
void HostNames::finish(const std::string& host, Found found) {
  const auto at = steal_pending_.find(host);
  if (at == steal_pending_.end()) return;
  const std::shared_ptr<Asked> asked = at->second;
  asked->is_known = true;
  asked->found = std::move(found);
  asked->until = std::chrono::steady_clock::now() + found_for;
  if (asked->found.outcome != Found::Outcome::found) steal_pending_.erase(at);
  for (NativeFibril* waiting : asked->waiting) waiting->wake();
  if (steal_pending_.size() > names_kept_max)
    std::erase_if(steal_pending_, [](const auto& each) { return each.second->is_known; });
}

}  // namespace m31::runtime
