// CutSource: a source of text that stops at cuts, where its reader may hand over to another one
// (kernel/dataflow/splits).
//
// At a cut, poll returns `again` until somebody calls pass. A reader that is between two records there ends its stream
// for the time being. Any other reader passes the cut and reads on.
#pragma once

#include <cstdint>

#include "kernel/words/streams/counted_source.h"

namespace m31::words {

class CutSource : public CountedSource<> {
 public:
  enum class Cut : std::uint8_t { none, in_text, after_text };
  virtual Cut cut() const = 0;  // Returns where it stands.
  virtual void pass() = 0;
};

}  // namespace m31::words
