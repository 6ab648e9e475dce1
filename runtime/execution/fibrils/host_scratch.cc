// What a sort, a grouping or a join may use if its items do not fit in the heap (kernel/vm/scratch.h).
#include <algorithm>
#include <cstdlib>
#include <semaphore>

#include "kernel/vm/column_source.h"
#include "kernel/vm/scratch.h"
#include "runtime/drivers/saving/save_context.h"
#include "runtime/drivers/scratch_file.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/host_streams.h"
#include "runtime/execution/node/free_memory.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

constexpr std::size_t sort_bytes_min = std::size_t{256} << 10, sort_bytes_max = std::size_t{4} << 30;

std::size_t forced_sort_bytes() {
#ifdef M31_TORMENT
  constexpr std::size_t unless_set = 4096;
#else
  constexpr std::size_t unless_set = 0;
#endif
  const char* const set = std::getenv("M31_SORT_BYTES");
  return set ? std::strtoull(set, nullptr, 10) : unless_set;
}

// Code that can write any file of the machine gains nothing by a scratch file. Any other code would.
bool may_write_any_file(const Sandbox& innermost) {
  if (!innermost.refusal("host").empty() || !innermost.attenuations("host").empty()) return false;
  for (const Sandbox* sandbox = &innermost; sandbox; sandbox = sandbox->parent())
    if (sandbox->tape() || sandbox->callback("host.write")) return false;
  return true;
}

class LentSignal final : public vm::Signal {
 public:
  void raise() override { raised_.release(); }
  void await_briefly() override { raised_.try_acquire_for(std::chrono::milliseconds(5)); }

 private:
  std::counting_semaphore<> raised_{0};
};

class LentScratch final : public vm::Scratch, public UnnamedScratchFile {
 public:
  LentScratch(vm::FlowThreads& threads, std::shared_ptr<Sandbox> sandbox)
      : threads_(threads), sandbox_(std::move(sandbox)) {}
  ~LentScratch() override {
    if (sandbox_) sandbox_->refund(Resource::memory, charged_bytes_);
    if (progress_) progress_->has_ended = true;
  }

  // The other half is for the rest of the flow, and for other sorts.
  std::size_t memory_bytes() override {
    if (memory_bytes_ == 0) memory_bytes_ = forced_sort_bytes();
    if (memory_bytes_ > 0) return memory_bytes_;
    return memory_bytes_ = std::clamp<std::uint64_t>(std::min(share_of_free_memory(), allowed_bytes() / 2),
                                                     sort_bytes_min, sort_bytes_max);
  }
  std::size_t free_bytes() const override { return std::min(free_memory_bytes(), allowed_bytes()); }
  bool has_folder() const override { return has_scratch_folder(); }
  unsigned thread_count() const override { return sandbox_ ? 1 : threads_.count(); }
  vm::TableSizes sizes() const override {
    const char* const set = std::getenv("M31_TABLE_KEYS");
    return vm::TableSizes::for_tests(set ? std::strtoull(set, nullptr, 10) : 0);
  }
  std::function<void()> wake_of(vm::Fibril& fibril) override { return make_wake(fibril); }

  void show_progress(vm::Fibril& fibril, std::string_view activity, std::uint64_t done_bytes,
                     std::uint64_t total_bytes) override {
    if (!progress_ || progress_->total != total_bytes) {
      if (progress_) progress_->has_ended = true;
      progress_ = std::make_shared<Flow>();
      progress_->paths = {activity == "sorting" ? "the sorted items" : "the partitions"};
      progress_->activity = activity;
      progress_->stage = stage;
      progress_->total = total_bytes;
      progress_->has_begun = true;
      const AttachedSection attached;
      record_of(fibril).part->session->watch(progress_);
    }
    progress_->done = done_bytes;
    progress_->has_ended = done_bytes == total_bytes;
  }

  // It never begins, so the progress bar ignores it.
  void show_as_kept(vm::Fibril& fibril, const vm::ChunkSource& source) override {
    dynamic_cast<const FlowSource&>(vm::files_behind(source)).flow()->has_ended = true;
    progress_ = std::make_shared<Flow>();
    progress_->stage = stage;
    const AttachedSection attached;
    record_of(fibril).part->session->watch(progress_);
  }

  void submit(std::function<void()> job) override {
    threads_.submit([sandbox = sandbox_, job = std::move(job)] {
      const ChargedTime charged(sandbox.get());
      job();
    });
  }

  std::shared_ptr<vm::Signal> make_signal() override { return std::make_shared<LentSignal>(); }

  void charge_memory(std::size_t bytes) override {
    if (!sandbox_) return;
    const auto now = static_cast<std::int64_t>(bytes);
    sandbox_->refund(Resource::memory, charged_bytes_.exchange(now));
    sandbox_->charge(Resource::memory, now);
  }

 private:
  std::size_t allowed_bytes() const {
    return sandbox_ ? std::max<std::int64_t>(sandbox_->left(Resource::memory), 0) : INT64_MAX;
  }

  vm::FlowThreads& threads_;
  const std::shared_ptr<Sandbox> sandbox_;
  std::size_t memory_bytes_ = 0;
  std::shared_ptr<Flow> progress_;
  std::atomic<std::int64_t> charged_bytes_{0};
};

}  // namespace

std::shared_ptr<vm::Scratch> FibrilHost::scratch(vm::Fibril& vm) {
  const AttachedSection attached;
  const FibrilRecord& fibril = record_of(vm);
  if (fibril.sandbox && !may_write_any_file(*fibril.sandbox)) return nullptr;
  const SessionState& session = *fibril.part->session;
  if (!session.runs_program_of_login && !std::ranges::binary_search(session.capabilities, "host")) return nullptr;
  return std::make_shared<LentScratch>(node_of(fibril).mapper_threads(),
                                       fibril.sandbox ? hold(*fibril.sandbox) : nullptr);
}

}  // namespace m31::runtime
