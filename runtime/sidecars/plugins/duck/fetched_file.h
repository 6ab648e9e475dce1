// FetchedFile: a file whose bytes the decoder gets by asking for them (decoder_messages.h). It asks ahead for those
// that DuckDB is expected to read, and keeps only the footer and the latest ones.
//
// Thread: any.
#pragma once

#include <deque>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "runtime/sidecars/plugins/duck/row_groups.h"

namespace m31::duck {

class FetchedFile {
 public:
  FetchedFile(std::uint64_t text, std::uint64_t size_bytes);
  FetchedFile();  // Receives and keeps all bytes of a file that is streamed. Throws Error.

  std::uint64_t size_bytes() const { return size_bytes_; }
  // `text` is the number of the file in the present request.
  void expect(std::uint64_t text, std::vector<ExpectedRead> reads);
  bool read(std::uint64_t offset, std::span<char> to);  // REQUIRES: the bytes lie within the file.
  bool await_replies();                                 // Both return false if the request was stopped.

 private:
  struct Piece {
    std::uint64_t size = 0;
    std::string bytes;  // They are empty until they have come.
  };
  using Pieces = std::map<std::uint64_t, Piece>;
  Pieces::iterator piece_at(std::uint64_t offset);
  void ask(std::uint64_t offset, std::uint64_t size);
  void ask_ahead(std::uint64_t offset);
  void take_reply();
  void drop_oldest();

  std::mutex mutex_;
  std::uint64_t text_ = 0, size_bytes_ = 0;
  Pieces pieces_;                             // The key is the offset. No two overlap.
  std::deque<std::uint64_t> awaited_, kept_;  // These are keys of pieces, in the order in which they were asked for.
  std::uint64_t kept_bytes_ = 0;
  std::string questions_;  // These frames have not been sent yet.
  bool has_footer_ = false, is_stopped_ = false;

  std::vector<ExpectedRead> expected_;
  std::map<std::uint64_t, std::size_t> expected_at_;
  std::vector<std::uint64_t> bytes_before_;  // Each is the total size of the earlier items of expected_.
  // All expected reads between these two have been asked for, and DuckDB has not been seen to skip one of them.
  std::size_t run_begin_ = 0, run_end_ = 0;
};

}  // namespace m31::duck
