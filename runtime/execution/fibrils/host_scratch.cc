// What a sort, a grouping or a join may use if its items do not fit in the heap (kernel/vm/scratch.h).
#include <fcntl.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <map>
#include <mutex>
#include <vector>

#include "kernel/vm/scratch.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/saving/save_context.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/host_streams.h"
#include "runtime/execution/node/free_memory.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

constexpr std::size_t sort_bytes_min = std::size_t{256} << 10, sort_bytes_max = std::size_t{4} << 30;
constexpr std::uint64_t scratch_page_bytes = 4096;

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

class LentScratch final : public vm::Scratch {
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
    return memory_bytes_ = std::clamp<std::uint64_t>(free_bytes() / 2, sort_bytes_min, sort_bytes_max);
  }
  std::size_t free_bytes() const override {
    const std::int64_t allowed = sandbox_ ? std::max<std::int64_t>(sandbox_->left(Resource::memory), 0) : INT64_MAX;
    return std::min<std::uint64_t>(free_memory_bytes(), allowed);
  }
  unsigned thread_count() const override { return sandbox_ ? 1 : threads_.count(); }
  std::size_t forced_table_keys() const override {
    const char* const set = std::getenv("M31_TABLE_KEYS");
    return set ? std::strtoull(set, nullptr, 10) : 0;
  }
  std::function<void()> wake_of(vm::Fibril& fibril) override { return make_wake(fibril); }

  void show_progress(vm::Fibril& fibril, std::string_view activity, std::uint64_t done_bytes,
                     std::uint64_t total_bytes) override {
    if (!progress_ || progress_->total != total_bytes) {
      if (progress_) progress_->has_ended = true;
      progress_ = std::make_shared<Flow>();
      progress_->paths = {activity == "sorting" ? "the sorted items" : "the partitions"};
      progress_->activity = activity;
      progress_->total = total_bytes;
      progress_->has_begun = true;
      const AttachedSection attached;
      record_of(fibril).part->session->watch(progress_);
    }
    progress_->done = done_bytes;
    progress_->has_ended = done_bytes == total_bytes;
  }

  void submit(std::function<void()> job) override {
    threads_.submit([sandbox = sandbox_, job = std::move(job)] {
      const ChargedTime charged(sandbox.get());
      job();
    });
  }

  void charge_memory(std::size_t bytes) override {
    if (!sandbox_) return;
    const auto now = static_cast<std::int64_t>(bytes);
    sandbox_->refund(Resource::memory, charged_bytes_.exchange(now));
    sandbox_->charge(Resource::memory, now);
  }

  std::uint64_t written_bytes() const override { return end_; }

  // Each write begins at a page, so that `discard` can free all of its pages.
  std::expected<std::uint64_t, std::string> write(std::string_view bytes) override {
    std::call_once(is_opened_, [this] { file_ = open_scratch_file(); });
    if (!file_) return std::unexpected(file_.error().message);
    const std::uint64_t offset = room_for(in_whole_pages(bytes.size()));
    for (std::size_t done = 0; done < bytes.size();) {
      const ssize_t put =
          ::pwrite(file_->get(), bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
      if (put < 0) return std::unexpected(scratch_failure(errno).message);
      done += static_cast<std::size_t>(put);
    }
    return offset;
  }

  std::expected<void, std::string> read(std::uint64_t offset, std::span<char> to) override {
    for (std::size_t done = 0; done < to.size();) {
      const ssize_t got = ::pread(file_->get(), to.data() + done, to.size() - done, static_cast<off_t>(offset + done));
      if (got <= 0) return std::unexpected(scratch_failure(got == 0 ? EIO : errno).message);
      done += static_cast<std::size_t>(got);
    }
    return {};
  }

  // Giving space back to the file system takes much longer than writing it, so that is only done if it is scarce.
  void discard(std::uint64_t offset, std::uint64_t size) override {
    if (struct statvfs disk{}; ::fstatvfs(file_->get(), &disk) != 0 || disk.f_bavail * disk.f_frsize < 2 * end_)
      (void)::fallocate(file_->get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, static_cast<off_t>(offset),
                        static_cast<off_t>(in_whole_pages(size)));
    const std::lock_guard lock(free_mutex_);
    free_offsets_[in_whole_pages(size)].push_back(offset);
  }

 private:
  std::uint64_t room_for(std::uint64_t size) {
    const std::lock_guard lock(free_mutex_);
    const auto found = free_offsets_.find(size);
    if (found == free_offsets_.end() || found->second.empty()) return end_.fetch_add(size);
    const std::uint64_t offset = found->second.back();
    found->second.pop_back();
    return offset;
  }
  static std::uint64_t in_whole_pages(std::uint64_t bytes) {
    return (bytes + scratch_page_bytes - 1) / scratch_page_bytes * scratch_page_bytes;
  }

  vm::FlowThreads& threads_;
  const std::shared_ptr<Sandbox> sandbox_;
  std::size_t memory_bytes_ = 0;
  std::shared_ptr<Flow> progress_;
  std::atomic<std::int64_t> charged_bytes_{0};
  std::once_flag is_opened_;
  std::expected<Fd, Failure> file_;
  std::atomic<std::uint64_t> end_{0};
  std::mutex free_mutex_;
  std::map<std::uint64_t, std::vector<std::uint64_t>> free_offsets_;  // The key is their size.
};

}  // namespace

std::shared_ptr<vm::Scratch> FibrilHost::scratch(vm::Fibril& vm) {
  const AttachedSection attached;
  const FibrilRecord& fibril = record_of(vm);
  if (fibril.sandbox && !may_write_any_file(*fibril.sandbox)) return nullptr;
  if (!std::ranges::binary_search(fibril.part->session->capabilities, "host")) return nullptr;
  return std::make_shared<LentScratch>(node_of(fibril).mapper_threads(),
                                       fibril.sandbox ? hold(*fibril.sandbox) : nullptr);
}

}  // namespace m31::runtime
