// StreamPass: runs a whole stream of text through a pipeline, which counts its pieces. This is what `freq` and `count`
// of a stream do.
//
// It is owned by one fibril at a time.
#pragma once

#include <memory>

#include "kernel/words/streams/native_state.h"

namespace m31::words {

class StreamPass {
 public:
  // These add to a table or a number, which must outlive them. REQUIRES: stream.can_use().
  StreamPass(TextStream& stream, FreqTable& table) : pipeline_(make_freq(stream.stages(), table)), reader_(stream.use()) {}
  StreamPass(TextStream& stream, std::int64_t& count) : pipeline_(make_count(stream.stages(), count)), reader_(stream.use()) {}

  NativeStatus run(NativeCall& call);

 private:
  bool end_text(NativeCall& call);

  std::unique_ptr<Pipeline> pipeline_;
  ChunkReader reader_;
};

}  // namespace m31::words
