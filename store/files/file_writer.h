// Writes stored files (store/files/files.h): begin a file, fill chunks, end it. What has been written goes to the disk in transactions of a
// few MiB, many small files in one, so memory stays bounded and a fsync serves many. A file of several transactions is noted as
// begun, and a sweep deletes what a killed process left of it; its record stands in the last of them, so whoever reads sees the old
// file or the new one.
//
// A shared store has a BlockSink, which takes the chunks of all files that fill one. Their records are written in the same way.
//
// Blocking; one thread at a time. Files are durable when flush() gives success; a writer that ends before leaves nothing of
// those not flushed.
#pragma once

#include <deque>
#include <span>
#include <string>
#include <vector>

#include "store/files/files.h"

namespace m31::store {

class FileWriter {
 public:
  // Each file is given the labels.
  explicit FileWriter(FileStore& files, std::vector<Label> labels = {});

  // REQUIRES: no file is open; `path` has path_bytes_max bytes at most and no NUL.
  void begin(std::string path, Provenance provenance, std::string lineage = {});
  // Where the next bytes go, and how many came there.
  std::span<char> room();
  Result<void> commit(std::size_t size_bytes);
  Result<void> add(std::string_view bytes);      // both, with a copy
  Result<void> end();
  // Gives the labels to a file that is stored already, at the next flush.
  void label(const std::string& path);
  Result<void> flush();

  // From now on, the files that end stay invisible until `release`, which also removes other files in the same transaction.
  void hold_back() { holds_back_ = true; }
  // Gives each file that is held back the lineage that the function returns for its path.
  void set_lineage(const std::function<std::string(std::string_view)>& lineage_for);
  // If `required_path` is given and there is no such file, it fails with `not_found`, changes nothing, and may be repeated.
  Result<void> release(std::vector<std::string> removed_paths, std::string required_path = {});   // REQUIRES: no file is open.
  // One writer makes the files that it has held back durable, and returns a proof for each. Another one begins the same
  // path, ends it with that proof, and releases it. The second function returns false if the proof is malformed.
  Result<std::vector<std::string>> leave_to_other();
  bool end_as_written(std::string_view proof);
  FileStore& files() const { return files_; }

 private:
  Result<void> close_chunk();
  Result<void> pass_chunk_on();

  FileStore& files_;
  std::vector<Label> labels_;
  LockFile lock_;
  const std::unique_ptr<BlockSink> sink_;
  FileHash hash_;
  FileRecord file_;                              // the one that is open
  std::uint32_t part_ = 0, next_chunk_ = 0;
  bool is_noted_ = false;                        // in database m as begun
  bool is_in_blocks_ = false;
  std::string filling_;                          // the chunk's head and room
  std::size_t filled_ = 0;
  std::vector<Chunk> chunks_;                    // to be written
  std::size_t chunk_bytes_ = 0;
  std::vector<FileRecord> ended_;                // to be made visible
  std::vector<std::string> to_label_, to_remove_;
  std::string required_path_;
  bool holds_back_ = false;
  std::vector<FileRecord> held_;
  std::vector<BeginUpload> to_note_;             // These are held, so a sweep has to find their chunks after a kill.
  std::vector<std::string> spare_;               // buffers of chunks
};

}  // namespace m31::store
