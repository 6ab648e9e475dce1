// FetchedFile: the bytes of a Parquet file that can be read in parts. What the page cache has of a local file is read
// at once. All else is fetched ahead of the reader, and only the latest pieces are kept.
//
// Thread: that of the fibril that reads.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "kernel/formats/parquet/file/file_bytes.h"
#include "kernel/words/streams/text_stream.h"
#include "runtime/drivers/sources/stream_source.h"

namespace m31::runtime {

[[noreturn]] inline void fail_like(const vm::ChunkSource& source) {
  throw Failure{source.failure().kind, std::string(source.failure().message), source.failure().code};
}

class FetchedFile final : public parquet::FileBytes {
 public:
  using State = vm::ChunkSource::State;

  // It reads this input of `files`, which has to outlive it. `wake` is as for vm::InputSet::open. Unless the file
  // `is_whole`, it has to be the one that was listed. Throws Failure.
  FetchedFile(vm::ChunkSource& files, std::size_t text, bool is_whole, std::function<void()> wake);

  std::uint64_t size() const override { return size_bytes_; }
  std::size_t read(std::uint64_t offset, std::span<char> to) override;
  void expect(const std::vector<parquet::ExpectedRead>& reads) override;

  void ask_for_footer();
  void advance(vm::Fibril& fibril);  // Starts requests, and takes what has arrived.
  // Returns `ready` once the read that has found no bytes can be repeated. Throws Failure.
  State await(vm::Fibril& fibril, bool may_wait);

 private:
  struct Piece {
    std::uint64_t size = 0;
    std::string bytes;                       // These have arrived.
    words::Counted<vm::ChunkSource> source;  // It is null unless the piece is being fetched.
  };
  using Pieces = std::map<std::uint64_t, Piece>;

  Pieces::iterator piece_at(std::uint64_t offset);
  void ask(std::uint64_t offset, std::uint64_t size);
  void ask_ahead(std::uint64_t offset);
  State receive(vm::Fibril& fibril, Pieces::value_type& piece, bool may_wait);
  void note_complete(std::uint64_t offset);

  vm::ChunkSource& files_;
  const std::size_t text_;
  const std::function<void()> wake_;
  std::optional<LocalFile> local_;
  std::uint64_t size_bytes_;

  Pieces pieces_;                               // The key is the offset. No two overlap.
  std::deque<std::uint64_t> missing_, kept_;    // These are keys of pieces, in the order in which they were asked for.
  std::uint64_t kept_bytes_ = 0, awaited_ = 0;  // The second is the offset at which the last read has found no bytes.

  std::vector<parquet::ExpectedRead> expected_;
  std::map<std::uint64_t, std::size_t> expected_at_;
  std::vector<std::uint64_t> bytes_before_;  // Each is the total size of the earlier items of expected_.
  std::size_t asked_end_ = 0;                // The expected reads before this one have been considered.
};

}  // namespace m31::runtime
