// Storing files or objects, step by step: each step is a bounded piece of blocking work for the pool, so that an import of any
// size can be cancelled and lets other jobs run. A file whose bytes are stored already is left alone; each other one is replaced
// whole. What was stored stays stored if a later file fails.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "runtime/drivers/driver.h"
#include "runtime/drivers/store/import_input.h"
#include "store/files/file_writer.h"

namespace m31::runtime {

class FileImport {
 public:
  // `from` and `to` are of one length: origins, and paths of the store. `open` gets an index into them.
  using Open = std::function<ImportInput::Opened(std::size_t)>;
  using Begin = std::function<void(store::FileWriter&, std::size_t)>;   // It begins the file with that number.
  FileImport(store::FileStore& files, std::vector<std::string> from, std::vector<std::string> to, Open open, Begin begin, std::vector<store::Label> labels);
  FileImport(const FileImport&) = delete;

  // True when all is done and durable.
  std::expected<bool, Failure> step();

  void end_after_open_file() { from_.resize(next_); }
  void count_earlier_files(std::size_t count) { earlier_count_ = count; }

  enum class Change : std::uint8_t { stored, replaced, unchanged, last = unchanged };
  struct Row {
    std::string path;
    std::uint64_t size_bytes = 0;
    Change change = Change::stored;
    std::string proof;
    auto fields() { return std::tie(path, size_bytes, change, proof); }
  };
  const std::vector<Row>& rows() const { return rows_; }
  // After `hold_back`, nothing becomes visible. `hand_over` returns the rows of the files that have ended, even after an error, with the
  // proofs by which the shell publishes them.
  void hold_back() { writer_.hold_back(), is_for_other_ = true; }
  std::expected<std::vector<Row>, Failure> hand_over();
  // Returns how far it has come in the local files. It goes back when a file turns out to differ from the stored one.
  std::uint64_t done_bytes() const { return closed_bytes_ + read_bytes_; }

 private:
  std::expected<void, Failure> open_next();
  std::expected<void, Failure> open_input();
  std::expected<std::optional<std::size_t>, Failure> read(std::span<char> to);
  std::expected<void, Failure> compare_some();
  std::expected<void, Failure> copy_some();
  void close_file(Change change);
  Failure failed(const store::Error& error) const;

  store::FileStore& files_;
  std::vector<std::string> from_, to_;
  Open open_;
  Begin begin_;
  store::FileWriter writer_;
  std::vector<Row> rows_;
  std::size_t next_ = 0;                   // file to be opened
  std::size_t ended_count_ = 0, earlier_count_ = 0;
  bool is_for_other_ = false;
  std::unique_ptr<ImportInput> input_;
  std::optional<store::FileRecord> before_;   // what stands under the open file's path
  bool compares_ = false;                  // the open file may be what is stored: its hash is being made
  store::FileHash hash_;
  std::uint64_t closed_bytes_ = 0, read_bytes_ = 0;   // of the files that are done, and of the open one
  std::vector<char> buffer_;
};

}  // namespace m31::runtime
