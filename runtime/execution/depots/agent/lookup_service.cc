#include "runtime/execution/depots/agent/lookup_service.h"

#include <algorithm>

#include "kernel/data/codec.h"

namespace m31::runtime::depot {
namespace {

// With many depots, a mapper would otherwise spend most of its time on round trips.
constexpr std::size_t askers_max = 8, queries_per_asker = 2;
// A mapper needs this much beside its copies of tables.
constexpr std::uint64_t mapper_base_bytes = std::uint64_t{128} << 20;

class LookupRun {
 public:
  LookupRun(Depot& depot, const Lookup& lookup) : depot_(depot), lookup_(lookup) {}

  std::string run() {
    // A whole shard is too large to be copied without need.
    std::string answer = lookup_.parts.size() == 1
                             ? depot_.peers.ask(lookup_.parts[0].source, lookup_.parts[0].query, moved_)
                             : ask_all();
    if (moved_.direct_bytes + moved_.relayed_bytes > 0) depot_.shell.report({lookup_.stage, moved_});
    return answer;
  }

 private:
  std::string ask_all() {
    std::vector<std::future<void>> askers(
        std::clamp<std::size_t>(lookup_.parts.size() / queries_per_asker, 1, askers_max) - 1);
    for (std::future<void>& asker : askers) asker = std::async(std::launch::async, [this] { ask(); });
    ask();
    for (std::future<void>& asker : askers) asker.get();
    return is_lost_ ? "" : codec::encode(are_too_many_ ? Found{true} : Found{false, records_});
  }

  // Each depot begins with another one, so that they do not all ask the same at once.
  void ask() {
    std::unique_lock lock(mutex_);
    while (asked_count_ < lookup_.parts.size() && !is_lost_ && !are_too_many_) {
      const auto& [source, query] = lookup_.parts[(depot_.setup.id + asked_count_++) % lookup_.parts.size()];
      lock.unlock();
      Gathered moved;
      const std::string answer = depot_.peers.ask(source, query, moved);
      const std::optional<Found> found = codec::decode<Found>(answer);
      lock.lock();
      moved_ = {moved_.direct_bytes + moved.direct_bytes, moved_.relayed_bytes + moved.relayed_bytes};
      if (!found)
        is_lost_ = true;
      else if (found->are_too_many ||
               records_.size() + found->records.size() > std::min(query.bytes_max, message_bytes_max / 2))
        are_too_many_ = true;
      else
        records_ += found->records;
    }
  }

  Depot& depot_;
  const Lookup& lookup_;
  std::mutex mutex_;  // It guards the rest.
  std::size_t asked_count_ = 0;
  std::string records_;
  Gathered moved_;
  bool is_lost_ = false, are_too_many_ = false;
};

}  // namespace

std::string answer_lookup(Depot& depot, std::string_view lookup) {
  const std::optional<Lookup> asked = codec::decode<Lookup>(lookup);
  if (!asked) return "";
  if (Gathered moved; asked->parcel) return depot.peers.ask(asked->parcel->source, *asked->parcel, moved);
  if (asked->memory_bytes > 0 && asked->memory_bytes + mapper_base_bytes > depot.means.memory_bytes / depot.means.cores)
    return codec::encode(Found{true});
  return LookupRun(depot, *asked).run();
}

}  // namespace m31::runtime::depot
