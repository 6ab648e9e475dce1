// FileStore: stored files, wherever they are kept. Files (store/files/files.h) keeps them in a directory of this
// machine, and a shared store has an implementation of its own. Every function blocks, and may be called on any thread.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "store/entry.h"
#include "store/files/file_record.h"
#include "store/lmdb/lock_file.h"

namespace m31::store {

// A run of a file's bytes, and the names of the agents that answer and have a sound copy of it. They also have the
// chunk that follows it. Any node can read it.
struct Extent {
  std::uint64_t begin = 0, end = 0;
  std::vector<std::string> holders;
};

// Takes the chunks of the files that a FileWriter does not put into the state. Its functions block. When it is
// destroyed, it abandons the uploads that were not passed to `keep`.
class BlockSink {
 public:
  virtual ~BlockSink() = default;

  // Returns whether a file that is smaller than a chunk has to become a block all the same.
  virtual Result<bool> wants(const FileRecord& file) = 0;
  virtual Result<void> add(const FileRecord& file, std::string_view chunk) = 0;  // The chunk begins with its checksum.
  virtual Result<void> end_file() = 0;
  // Returns whether files that have ended have waited long enough to become visible.
  virtual bool is_due() const = 0;
  // Waits until the blocks of the files that have ended are durable and recorded.
  virtual Result<void> await_ended() = 0;
  virtual void keep(const UploadId& upload) = 0;
};

class FileStore {
 public:
  virtual ~FileStore() = default;

  virtual Result<std::optional<FileRecord>> find(std::string_view path) = 0;
  // Returns the files whose paths begin with the prefix and are accepted by `wants`, in the order of their paths.
  virtual Result<std::vector<FileRecord>> list(std::string_view path_prefix,
                                               const std::function<bool(std::string_view)>& wants) = 0;
  // Returns the paths of the files that have labels for which all conditions hold.
  virtual Result<std::vector<std::string>> labeled(const std::vector<Condition>& conditions) = 0;
  // Copies bytes from `at` on, until `to` is full or the file ends. It checks the sums of the chunks that it reads.
  virtual Result<std::size_t> read(const FileRecord& file, std::uint64_t at, std::span<char> to) = 0;
  // Returns whether the bytes from `at` on can be read. It is asked about consecutive parts, and may overwrite `room`.
  virtual bool is_intact(const FileRecord& file, std::uint64_t at, std::span<char> room) {
    return read(file, at, room).has_value();
  }
  // Returns for each file the extents that cover it, in order. Those of a local store have no holders.
  virtual Result<std::vector<std::vector<Extent>>> extents(std::span<const FileRecord> files) = 0;
  virtual Result<std::vector<Placement>> placements() = 0;

  // Returns null if the store keeps all chunks in its state. The files are going to get these labels.
  virtual std::unique_ptr<BlockSink> make_block_sink(std::span<const Label> /*labels*/) { return nullptr; }
  // Applies the changes in one transaction, and returns the outcome of the last one.
  virtual Result<Outcome> commit(std::vector<Change> changes) = 0;
  // Removes those of the files that exist, all in one transaction, and returns how many there were.
  Result<std::size_t> remove(const std::vector<std::string>& paths) {
    const auto outcome = commit({RemoveFiles{paths}});
    return outcome ? Result<std::size_t>(outcome->number) : std::unexpected(outcome.error());
  }

  // Deletes the chunks of uploads whose process was killed, and of files that were replaced or removed.
  // REQUIRES: this thread has no FileWriter or FileReader of the store.
  virtual Result<void> sweep() { return {}; }
  // While these locks are held, a sweep spares unfinished uploads, and the chunks of replaced files.
  virtual LockFile spare_uploads() { return {}; }
  virtual LockFile spare_replaced_files() { return {}; }
};

// Reads the bytes of the files that were found after it was created, even if they have been replaced since.
class FileReader {
 public:
  explicit FileReader(FileStore& files) : files_(&files), lock_(files.spare_replaced_files()) {}
  Result<std::size_t> read(const FileRecord& file, std::uint64_t at, std::span<char> to) {
    return files_->read(file, at, to);
  }
  // REQUIRES: `to` has the size of the file.
  Result<void> read_all(const FileRecord& file, std::span<char> to) {
    constexpr std::size_t step_bytes = 32 * chunk_bytes_max;
    for (std::size_t at = 0; at < to.size();) {
      const Result<std::size_t> got = read(file, at, to.subspan(at, std::min(step_bytes, to.size() - at)));
      if (!got) return std::unexpected(got.error());
      at += *got;
    }
    return {};
  }

 private:
  FileStore* files_;
  LockFile lock_;
};

}  // namespace m31::store
