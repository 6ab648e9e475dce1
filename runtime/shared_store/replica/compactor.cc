#include "runtime/shared_store/replica/compactor.h"

#include <algorithm>

namespace m31::runtime::replication {
namespace {

// Pages that are only free for a moment, as when a table is reloaded, are left alone.
constexpr std::uint64_t compacts_after_ns = 5 * second_ns;
constexpr std::uint64_t hand_over_patience_ns = 3 * second_ns, compaction_retry_ns = 600 * second_ns;

}  // namespace

Compactor::Step Compactor::tick(bool is_wanted) {
  const std::uint64_t now_ns = host_.now_ns();
  // If a leader closed its state, clients would have to wait for an election.
  if (copied_ns_)
    return consensus_.leads() && now_ns < *copied_ns_ + hand_over_patience_ns ? Step::hand_over : Step::install;
  if (!is_wanted) wanted_since_ns_ = now_ns;
  if (is_copying_ || now_ns < std::max(wanted_since_ns_ + compacts_after_ns, retries_ns_)) return Step::wait;
  is_copying_ = true;
  jobs_.run(
      Host::Thread::copies,
      [folder = folder_, from = consensus_.environment()] { return folder.write_compacted(*from); },
      [this](const store::Result<void>& written) {
        is_copying_ = false;
        if (!written) return fail(written.error());
        copied_ns_ = host_.now_ns();
      });
  return Step::wait;
}

void Compactor::fail(const store::Error& why) {
  folder_.remove_compacted();
  retries_ns_ = host_.now_ns() + compaction_retry_ns;
  host_.log("this replica could not be compacted: " + why.message);
}

}  // namespace m31::runtime::replication
