// The source behind `parquet`. It passes on the batches of a Decoder, either for all files at once or for each range
// of rows that a flow asks for.
#pragma once

#include <memory>

#include "kernel/vm/column_source.h"
#include "runtime/drivers/parquet/idle_decoders.h"
#include "runtime/drivers/parquet/jailed_decoder.h"

namespace m31::runtime {

struct ParquetReader {
  ShDriver& programs;
  std::shared_ptr<Sandbox> sandbox;  // It may be null.
  MakeWake make_wake;
  ProgramFlow::ShowErrors show_errors;
  IoThread& io;
  std::weak_ptr<IdleDecoders> idle;  // It is empty in a sandbox, whose limit an idle decoder would count against.
  Refusal refusal;
};
// Returns a source with one count, or null if the borders of the files are not known. REQUIRES: `files` is unread.
vm::ColumnSource* make_parquet_source(FlowSource& files, ParquetReader reader);

}  // namespace m31::runtime
