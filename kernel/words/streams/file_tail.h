// FileTail: the last lines of some files, which it finds without reading the rest of those that are plain text. If
// they are very long, it gives all lines instead, because its own memory would not count against any limit.
#pragma once

#include <string>

#include "kernel/words/streams/counted_source.h"
#include "kernel/words/streams/text_stream.h"

namespace m31::words {

class FileTail final : public CountedSource<> {
 public:
  // REQUIRES: the reader gives text, and has inputs.
  FileTail(ChunkReader files, std::size_t lines)
      : files_(std::move(files)), lines_wanted_(lines), texts_left_(files_.source()->inputs().count()) {}

  State poll(vm::Fibril& fibril) override;
  data::Text take() override { return is_too_long() ? files_.source()->take() : data::Text(std::exchange(found_, {})); }
  vm::SourceFailure failure() const override { return is_too_long() ? files_.failure() : reading_->failure(); }
  bool is_all_there() const override { return true; }
  std::string plan() const override { return "the end of " + files_.source()->plan(); }

 private:
  ~FileTail() override = default;
  void open(std::uint64_t offset);
  void add_chunk();
  void end_text();
  bool is_too_long() const { return found_.size() + kept_bytes_ > std::size_t{8} << 20; }

  const ChunkReader files_;
  std::size_t lines_wanted_, texts_left_;
  std::string found_;  // These are whole lines.

  Counted<vm::ChunkSource> reading_;  // It reads the last of the texts that are left.
  std::uint64_t offset_ = 0;          // It began here.
  bool may_skip_ = true;
  std::string read_;  // This is the end of what it has given.
  std::size_t kept_bytes_ = 0;
};

}  // namespace m31::words
