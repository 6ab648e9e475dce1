// ShardArrival: a new copy of a shard while it is being filled. It begins empty, or fetches the rows of another copy,
// or is sent them by a restore. It only gets its place once it is whole.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "runtime/shared_store/replica/disk/shard_folder.h"
#include "runtime/shared_store/replica/host/loopback.h"
#include "store/lmdb/lmdb.h"

namespace m31::runtime::replication {

class ShardArrival {
 public:
  // `ended` is called once, and may destroy it.
  ShardArrival(Host& host, Loopback& loopback, const ShardFolder& folder, ShardFolder::Place place,
               std::function<void()> ended);
  ~ShardArrival();

  void begin_empty();
  void fetch_from(const ShardCopy& source);
  // REQUIRES: it is not writing, and has not ended.
  void write(RowPage page, std::function<void(const store::Result<void>&)> written);

  const ShardFolder::Place& place() const { return place_; }
  bool is_writing() const { return is_writing_; }
  bool is_fetching() const { return source_.has_value() && !result_; }
  const std::optional<Holder>& source() const { return source_; }
  std::uint64_t pages() const { return pages_; }
  std::uint64_t used_bytes() const { return used_bytes_; }
  std::uint64_t active_ns() const { return active_ns_; }
  const std::optional<store::Result<void>>& result() const { return result_; }
  bool has_failed_on_disk() const { return has_failed_on_disk_; }

 private:
  void fetch(RowCursor from);
  void end(store::Result<void> result);

  Host& host_;
  const ShardFolder& folder_;
  const ShardFolder::Place place_;
  const std::string path_;
  const std::function<void()> ended_;
  Jobs jobs_;
  Loopback::Line line_;
  std::optional<Holder> source_;
  std::shared_ptr<store::lmdb::Environment> environment_;  // A job has it while it is writing.
  std::uint64_t view_ = 0, pages_ = 0, used_bytes_ = 0, active_ns_;
  bool is_writing_ = false, has_failed_on_disk_ = false;
  std::optional<store::Result<void>> result_;
};

}  // namespace m31::runtime::replication
