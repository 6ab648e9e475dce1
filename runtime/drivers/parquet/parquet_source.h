// The source behind `parquet`. When it is first read, it asks a Decoder for the columns of the files, and then passes
// on its batches.
//
// Thread: the processor on which its fibril runs.
#pragma once

#include <memory>

#include "kernel/vm/column_source.h"
#include "runtime/drivers/parquet/decoder.h"
#include "runtime/drivers/parquet/idle_decoder.h"

namespace m31::runtime {

struct ParquetReader {
  Decoder::Setting decoder;
  IoThread& io;
  std::weak_ptr<IdleDecoder> idle;  // It is empty in a sandbox, whose limit an idle decoder would count against.
  Refusal refusal;
};
// Returns a source with one count, or null if the borders of the files are not known. REQUIRES: `files` is unread.
vm::ColumnSource* make_parquet_source(FlowSource& files, ParquetReader reader);

}  // namespace m31::runtime
