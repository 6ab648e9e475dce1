// Takes a stream that nobody has read apart into its source and the arguments of its stages, so that its consumer can
// run the same code as if the stages were written there (kernel/code/flows/followed_streams.h).
#pragma once

#include <cstdint>
#include <string_view>

#include "kernel/code/flows/stream_loans.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::dataflow {

// A pattern has one line for each stream in a tree, in preorder. That is the identity of the function or the name of
// the native function that has made it, or the name of a source. An empty line matches any stream.
bool matches_pattern(vm::Heap& heap, Slot stream, std::string_view pattern);

using code::Loan;

// Returns a tuple of this type. In preorder, it has each source, and for each stage its other arguments in place.
// Before the arguments of a function comes a handle that counts its items. It returns 0 if the
// pattern does not match.
Slot take_apart(vm::Fibril& fibril, Slot stream, std::string_view pattern, const types::Type* tuple, Loan loan);

// `parts` is that tuple. The next reader of the stream gets all fields again.
void end_loan(vm::Fibril& fibril, Slot parts, const types::Type* tuple, bool is_read_to_end);

// What `explain` finds below the stages of a stream.
struct StreamRoot {
  words::Counted<vm::ChunkSource>
      source;               // It is null if the stream comes from none, or if a stage has been read from.
  bool has_stages = false;  // There are stages that a flow does not find by itself.
  bool has_rows = false, is_parquet = false;
};
StreamRoot root_of(vm::Heap& heap, Slot stream);
// Returns what the stream reads, without reading from it. May collect.
std::string source_text_of(vm::Heap& heap, Slot stream);

}  // namespace m31::dataflow
