// SentRange: the bytes of a range of files, still packed if they are, which the shell sends to an agent that cannot
// read them by itself.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "runtime/drivers/sources/stream_source.h"

namespace m31::runtime {

struct SentRange {
  struct Begin {  // See vm::ChunkSource::TextBegin. Its texts are numbered from 0.
    std::size_t offset = 0, text = 0;
    bool is_separated = false;
    auto fields() { return std::tie(offset, text, is_separated); }
  };
  std::string bytes;
  std::vector<Begin> begins;
  std::size_t text_count = 0;
  bool can_seek = false;
  bool is_complete = false;  // It reaches to the end of its last text.

  std::string hash() const;
  auto fields() { return std::tie(bytes, begins, text_count, can_seek, is_complete); }
};

// Reads at most `bytes_max` of a range of the texts of `files`. `done` is called on the I/O thread, with nothing if
// they could not be read.
void read_range(IoThread& io, const ChunkProducer& files, const vm::TextRange& range, std::size_t bytes_max,
                std::function<void(std::optional<SentRange>)> done);

// Returns a source, with one count, that gives the sent for whatever range it is opened. It fails where an incomplete
// sent ends. Returns null if the sent is malformed.
vm::ChunkSource* make_range_source(SentRange sent);

}  // namespace m31::runtime
