// DerivedColumns: the columns that the rows of a stream would have, for a result that turns out to have no rows.
//
// It takes the place of a reader where the columns are not simply the reader's own: in the stream of an empty table,
// and after a `map` that builds records.
#pragma once

#include "kernel/code/flows/reshaping_stages.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::formats {

struct DerivedColumns final : words::ItemStream {
  NativeStatus next(NativeCall& call) override { return done(call, call.args[1] = 0); }

  // Returns the reader behind a source, which is the stream of that reader or of a DerivedColumns, or null.
  static words::RowStream* reader_of(Slot source);
  static DerivedColumns* after(Slot source, const code::RecordParts& mapping);
  // Returns the record that the mapping makes of the record `input`. Either is null if it is not known.
  const types::Type* mapped(const types::Type* input) const;

  words::Counted<words::RowStream> reader;
  const types::Type* row = nullptr;  // Without a reader, the mapping gets this record.
  code::RecordParts mapping;
  bool needs_note = false;  // A stage that changes columns may be stopped before it sets RowStream::extended_type.
};

}  // namespace m31::formats
