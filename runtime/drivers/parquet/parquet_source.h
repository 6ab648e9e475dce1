// The source behind `parquet`: it starts m31-duck in the jail when it is first read, tells it the columns and the
// files, and passes on its batches.
//
// Thread: the processor on which its fibril runs.
#pragma once

#include <memory>

#include "kernel/vm/column_source.h"
#include "runtime/drivers/sh/program_flow.h"
#include "runtime/drivers/sh/sh_driver.h"

namespace m31::runtime {

// Returns the command that runs m31-duck with this option.
ShCommand duck_command(std::string_view option);

struct ParquetReader {
  ShDriver& programs;
  std::shared_ptr<Sandbox> sandbox;  // The program is charged to it. It may be null.
  MakeWake make_wake;
  Refusal refusal;
  ProgramFlow::ShowErrors show_errors;
};
// Returns a source with one count, or null if the borders of the files are not known. REQUIRES: `files` is unread.
vm::ColumnSource* make_parquet_source(FlowSource& files, ParquetReader reader);

}  // namespace m31::runtime
