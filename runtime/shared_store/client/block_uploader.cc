#include "runtime/shared_store/client/block_uploader.h"

#include <condition_variable>
#include <set>

#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/base/io/blocking_pool.h"
#include "runtime/shared_store/client/block_placing.h"
#include "store/result.h"

namespace m31::runtime::replication {
namespace {

using store::Result;

constexpr unsigned blocks_under_way_max = 8;
constexpr std::size_t bytes_under_way_max = 4 * store::block_bytes_max;
constexpr std::uint64_t visible_within_ns = 2 * second_ns, abandoning_patience_ns = second_ns;

// The file's record has not been written, so whatever has become of a request, the outcome is not in doubt.
store::Error without_doubt(store::Error error) {
  if (error.code != store::ErrorCode::unknown_outcome) return error;
  return {store::ErrorCode::unavailable,
          error.message.substr(0, error.message.rfind("; ")) + "; the file was not stored"};
}

class BlockUploader final : public store::BlockSink {
 public:
  BlockUploader(ConnectionPool& connections, std::span<const store::Label> labels)
      : connections_(connections), labels_(labels.begin(), labels.end()) {}

  ~BlockUploader() override {
    fail({store::ErrorCode::unavailable, "the upload was cancelled"});
    threads_.stop();
    if (unkept_.empty()) return;
    // If this fails, the store drops them once they have been idle for long enough.
    const std::vector<store::Change> changes{store::AbandonUploads{{unkept_.begin(), unkept_.end()}}};
    std::ignore = connections_.to_leader()->write(write_of(changes), abandoning_patience_ns);
  }

  Result<bool> wants(const store::FileRecord& file) override {
    // Among large files, a small one would interrupt their run. Many in a row are stored more quickly in the state.
    if (small_files_allowed_ > 0) {
      --small_files_allowed_;
      return true;
    }
    if (!may_be_confined_) {
      const auto rules = connections_.to_leader()->read(queries::Placements{}, Consistency::linearizable);
      if (!rules) return std::unexpected(rules.error());
      may_be_confined_ = std::ranges::any_of(*rules, [](const store::Placement& rule) { return !rule.on.empty(); });
    }
    if (may_be_confined_ == false) return false;
    return connections_.to_leader()->read(queries::IsConfined{std::string(file.path()), labels_},
                                          Consistency::linearizable);
  }

  Result<void> add(const store::FileRecord& file, std::string_view chunk) override {
    if (!upload_) {
      upload_ = std::make_shared<Upload>(file.upload);
      unkept_.insert(file.upload);
      filling_ = {std::string(file.path()), labels_, {file.upload, 0}};
    }
    // Most files are small, so a whole block's memory is only taken once a few chunks have come.
    if (filling_.chunks == piece_chunks) filling_.bytes.reserve(store::block_bytes_max);
    filling_.bytes += chunk;
    if (filling_.chunks++ < store::block_chunks) return {};
    filling_.chunks = store::block_chunks;
    return send(std::exchange(filling_, NewBlock{filling_.path,
                                                 labels_,
                                                 {file.upload, filling_.id.first_chunk + store::block_chunks},
                                                 1,
                                                 std::string(chunk)}));
  }

  Result<void> end_file() override {
    auto sent = send(std::exchange(filling_, {}));
    if (ended_.empty()) first_ended_ns_ = monotonic_ns();
    ended_.push_back(std::move(upload_));
    return sent;
  }

  bool is_due() const override { return !ended_.empty() && monotonic_ns() >= first_ended_ns_ + visible_within_ns; }

  Result<void> await_ended() override {
    std::unique_lock lock(mutex_);
    for (const auto& upload : ended_) {
      changed_.wait(lock, [&] { return upload->unplaced == 0 || failure_; });
      if (upload->unplaced > 0 && failure_) return std::unexpected(*failure_);
    }
    ended_.clear();
    return {};
  }

  void keep(const store::UploadId& upload) override { unkept_.erase(upload); }

 private:
  struct Upload {
    explicit Upload(const store::UploadId& given) : id(given) {}
    const store::UploadId id;
    std::once_flag once;
    Result<void> opened;
    std::size_t unplaced = 0;  // mutex_ guards it.
  };

  // Small blocks share a seed, and so their holders, until they fill a run of about a block's size. A flow reads such a
  // run in one split, and sends one result for it.
  std::uint64_t seed_for(std::size_t bytes) {
    if (run_bytes_ + bytes / 2 > store::block_bytes_max) {
      run_seed_ = random_word();
      run_bytes_ = 0;
    }
    run_bytes_ += bytes;
    return run_seed_;
  }

  Result<void> send(NewBlock block) {
    const std::size_t bytes = block.bytes.size();
    const std::uint64_t seed = seed_for(bytes);
    small_files_allowed_ =
        std::min<std::size_t>(small_files_allowed_ + bytes / store::stored_chunk_bytes, store::block_chunks);
    std::unique_lock lock(mutex_);
    ++upload_->unplaced;
    changed_.wait(lock, [&] {
      return failure_ || (under_way_ < blocks_under_way_max && bytes_under_way_ + bytes <= bytes_under_way_max);
    });
    if (failure_) return std::unexpected(*failure_);
    ++under_way_;
    bytes_under_way_ += bytes;
    threads_.submit([this, upload = upload_, block = std::move(block), bytes, seed]() mutable {
      const Result<void> placed = place(*upload, std::move(block), seed);
      if (!placed) fail(placed.error());
      const std::lock_guard finished(mutex_);
      upload->unplaced -= placed.has_value();
      --under_way_;
      bytes_under_way_ -= bytes;
      changed_.notify_all();
    });
    return {};
  }

  // A holder keeps a block that no row names only while its upload is open, so that comes first.
  Result<void> place(Upload& upload, NewBlock block, std::uint64_t seed) try {
    std::call_once(upload.once, [&] {
      const std::vector<store::Change> changes{store::BeginUpload{upload.id, store::file_part(block.path)}};
      upload.opened = store::without_value(connections_.to_leader()->write(write_of(changes)));
    });
    if (!upload.opened) return upload.opened;
    BlockPlacing placing(std::move(block), seed);
    for (;;) {
      if (const auto& outcome = placing.outcome()) return *outcome;
      auto [question, pause_ns] = placing.next();
      if (std::unique_lock lock(mutex_); has_failed_within(lock, pause_ns))
        return std::unexpected(store::Error{store::ErrorCode::unavailable, "another block has failed"});
      const ConnectionPool::Lent leader = holder_of(question) ? ConnectionPool::Lent() : connections_.to_leader();
      const auto answer = leader ? leader->ask(std::move(question)) : connections_.ask_holder(std::move(question));
      placing.came(answer, leader ? leader->client().generation() : 0, monotonic_ns());
    }
  } catch (const std::bad_alloc&) {
    return std::unexpected(store::Error{store::ErrorCode::no_memory, "there is not enough memory to store the file"});
  }

  bool has_failed_within(std::unique_lock<std::mutex>& lock, std::uint64_t time_ns) {
    if (time_ns > 0)
      changed_.wait_for(lock, std::chrono::nanoseconds(time_ns), [this] { return failure_.has_value(); });
    return failure_.has_value();
  }

  void fail(store::Error error) {
    const std::lock_guard lock(mutex_);
    if (!failure_) failure_ = without_doubt(std::move(error));
    changed_.notify_all();
  }

  ConnectionPool& connections_;
  const std::vector<store::Label> labels_;
  std::optional<bool> may_be_confined_;
  std::shared_ptr<Upload> upload_;  // of the file that is open
  NewBlock filling_;
  std::vector<std::shared_ptr<Upload>> ended_;
  std::uint64_t first_ended_ns_ = 0;
  std::set<store::UploadId> unkept_;
  std::uint64_t run_seed_ = random_word();
  std::size_t run_bytes_ = 0, small_files_allowed_ = 0;

  std::mutex mutex_;  // guards:
  std::condition_variable changed_;
  std::size_t under_way_ = 0, bytes_under_way_ = 0;
  std::optional<store::Error> failure_;

  BlockingPool threads_{blocks_under_way_max};
};

}  // namespace

std::unique_ptr<store::BlockSink> make_block_uploader(ConnectionPool& connections,
                                                      std::span<const store::Label> labels) {
  return std::make_unique<BlockUploader>(connections, labels);
}

}  // namespace m31::runtime::replication
